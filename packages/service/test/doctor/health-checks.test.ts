import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, expect, it } from '@jest/globals'
import { defaultServiceConfig } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { readHealth } from '../../src/doctor/health-checks.ts'
import type { Finding } from '../../src/doctor/finding.ts'

const text = 'node2 is gone, last seen 2026-11-20T09:36:40Z'
const advice = 'start node2 again'
const CHECKS = [
  { name: 'replicas', state: 'critical', text: '1 pin has no copy left', advice },
  { name: 'peers', state: 'warning', text },
  { name: 'shards', state: 'unknown', text: 'not known yet' },
  { name: 'clock', state: 'ok', text: 'the clocks agree' }
]

/** @param password - password of the only user of the API */
async function findings(answer: string, password = ''): Promise<readonly Finding[]> {
  const server = createServer(({ url, headers }, response) => {
    const isAllowed = password === '' || headers.authorization === `Basic ${btoa(`me:${password}`)}`
    response.writeHead(isAllowed ? 200 : 401).end(url === '/health/checks' ? answer : '{}')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
  const { restapi } = config.api
  if (restapi === undefined) throw new Error('there is no REST API')
  restapi.httpListenMultiaddress = [`/ip4/0.0.0.0/tcp/${(server.address() as AddressInfo).port}`]
  if (password !== '') restapi.basicAuthCredentials = { me: password }
  const { problems: found } = await readHealth({ config, directory: { path: '/missing' } } as PeerConfig)
  server.closeAllConnections()
  server.close()
  return found
}

describe('the health checks of a running peer', () => {
  it.each(['', 'secret'])('are reported unless they pass, with the password %j', async (password) => {
    const automatic = 'No action is needed. The cluster recovers automatically.'
    expect(await findings(JSON.stringify(CHECKS), password)).toEqual([
      { check: 'replicas', level: 'fail', message: '1 pin has no copy left', advice },
      { check: 'peers', level: 'warn', message: text, advice: automatic },
      { check: 'shards', level: 'warn', message: 'not known yet', advice: automatic }
    ])
  })

  it.each(['', '[null, 1, {"state": 5}]'])('do not count as passed if the response is %j', async (answer) => {
    expect(await findings(answer)).toMatchObject([{ check: 'health', level: 'warn' }])
  })
})
