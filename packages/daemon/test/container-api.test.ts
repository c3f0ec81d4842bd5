import { RecordingLog } from '@ipfs-cluster/testing/daemon/recording-log'
import { expect, it } from '@jest/globals'
import { defaultServiceConfig } from '@ipfs-cluster/config'
import { logContainerApiHint } from '../src/container-api.ts'

function loggedHint(addresses: readonly string[], env: Record<string, string>): string {
  const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
  if (config.api.restapi !== undefined) config.api.restapi.httpListenMultiaddress = [...addresses]
  const log = new RecordingLog()
  logContainerApiHint(config, env, log.forComponent())
  return log.messages.join('\n')
}

it('logs how to open an API that is reachable only within the container', () => {
  expect(loggedHint(['/ip4/127.0.0.1/tcp/9094'], { container: 'podman' })).toContain(
    'CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS='
  )
  expect(loggedHint(['/ip4/127.0.0.1/tcp/9094', '/ip6/::1/tcp/9094'], { container: 'oci' })).toContain(
    'inside this container'
  )
})

it('logs nothing for an open API, a Unix socket, and outside containers', () => {
  expect(loggedHint(['/ip4/127.0.0.1/tcp/9094', '/ip4/0.0.0.0/tcp/9094'], { container: 'oci' })).toBe('')
  expect(loggedHint(['/unix/run/api'], { container: 'oci' })).toBe('')
  expect(loggedHint([], { container: 'oci' })).toBe('')
  expect(loggedHint(['/ip4/127.0.0.1/tcp/9094'], {})).toBe('')
})
