import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { expect, it } from '@jest/globals'
import { run } from '../run.ts'

const LEVELS = { crdt: 'info', raft: 'debug' }
const LINE = { level: 'warn', ts: '2026-01-02T03:04:05.678Z', logger: 'crdt', msg: 'hello' }

it('log shows and changes the levels of the peer, and its last lines', async () => {
  await using peer = await cannedPeer((request) => {
    if (request === 'GET /version') return { document: { version: '1.1.6+ts.0.1.0' } }
    return request.startsWith('GET /logs?') ? { stream: [LINE] } : { document: LEVELS }
  })
  const log = async (...args: string[]): Promise<string> => (await run(['--host', peer.host, 'log', ...args])).stdout
  expect(await log('level')).toBe('COMPONENT  LEVEL\ncrdt       info\nraft       debug\n')
  expect(await log('level', 'crdt')).toBe('COMPONENT  LEVEL\ncrdt       info\n')
  expect(await log('level', 'raft', 'debug')).toBe('COMPONENT  LEVEL\nraft       debug\n')
  expect([peer.requests.at(-1), peer.bodies.at(-1)]).toEqual(['PUT /logs/levels', '{"raft":"debug"}'])
  expect(await log('tail', '--follow')).toBe('2026-01-02T03:04:05.678Z WARN  crdt: hello\n')
  expect(peer.requests.at(-1)).toBe('GET /logs?follow=true')
})
