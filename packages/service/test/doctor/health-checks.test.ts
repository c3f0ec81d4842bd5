import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, expect, it } from '@jest/globals'
import { defaultServiceConfig } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { checkHealth } from '../../src/doctor/health-checks.ts'
import type { CheckContext, Finding } from '../../src/doctor/finding.ts'

const text = 'node2 is gone, last seen 2026-11-20T09:36:40Z'
const advice = 'start node2 again'
const CHECKS = [
  { name: 'replicas', state: 'critical', text: '1 pin has no copy left', advice },
  { name: 'trust', state: 'warning', text: 'examined by the doctor itself' },
  { name: 'peers', state: 'warning', text },
  { name: 'shards', state: 'unknown', text: 'not known yet' },
  { name: 'clock', state: 'ok', text: 'the clocks agree' }
]

/** @param password - password of the only user of the API */
async function findings(answer: string, { isRunning = true, password = '' } = {}): Promise<readonly Finding[]> {
  const server = createServer(({ url, headers }, response) => {
    const isAllowed = password === '' || headers.authorization === `Basic ${btoa(`me:${password}`)}`
    response.writeHead(url === '/health/checks' && isAllowed ? 200 : 401).end(answer)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
  const { restapi } = config.api
  if (restapi === undefined) throw new Error('there is no REST API')
  restapi.httpListenMultiaddress = [`/ip4/0.0.0.0/tcp/${(server.address() as AddressInfo).port}`]
  if (password !== '') restapi.basicAuthCredentials = { me: password }
  const found = await checkHealth({ loaded: { config } as PeerConfig, isRunning } as CheckContext)
  server.closeAllConnections()
  server.close()
  return found
}

describe('the health checks of a running peer', () => {
  it('are reported on failure unless doctor has its own check', async () => {
    for (const password of ['', 'secret']) {
      expect(await findings(JSON.stringify(CHECKS), { password })).toEqual([
        { check: 'replicas', level: 'fail', message: '1 pin has no copy left', advice },
        {
          check: 'peers',
          level: 'warn',
          message: text,
          advice: 'No action is needed. The cluster recovers automatically.'
        }
      ])
    }
  })

  it('are skipped if the peer is stopped or sends an invalid response', async () => {
    expect(await findings(JSON.stringify(CHECKS), { isRunning: false })).toEqual([])
    for (const answer of ['', '{}', '[null, 1, {"state": 5}]']) expect(await findings(answer)).toEqual([])
  })
})
