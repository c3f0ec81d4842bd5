import { ApiError } from '@ipfs-cluster/client'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedResponse } from '@ipfs-cluster/testing/ctl/canned-peer'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { untilReply } from '../src/wait/retry.ts'
import { run } from './run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const PEER = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'

const withStatus = (status: string): object => ({ cid: CID, peer_map: { [PEER]: { status } } })
const gateway =
  (status: number): CannedResponse =>
  (_, response) =>
    void response.writeHead(status, { 'content-type': 'text/html' }).end('<h1>Gateway</h1>')

const FAULTS: Record<string, CannedResponse> = {
  '502': gateway(502),
  '503': gateway(503),
  '504': gateway(504),
  'a lost connection': (request) => void request.socket.destroy(),
  'half a reply': (request, response) => {
    response.writeHead(200, { 'content-type': 'application/json', 'content-length': 100 })
    response.write('{', () => request.socket.destroy())
  }
}

/** The commands that wait, each with the request that it repeats, and the reply that ends the wait. */
const WAITS: Record<string, { argv: string[]; request: string; done: object }> = {
  'pin add': { argv: ['pin', 'add', '--wait', CID], request: 'GET /pins/', done: withStatus('pinned') },
  'pin rm': { argv: ['pin', 'rm', '--wait', CID], request: 'GET /pins/', done: withStatus('unpinned') },
  rebalance: { argv: ['rebalance', '--wait'], request: 'GET /rebalance', done: { state: 'idle' } }
}

describe.each(Object.entries(WAITS))('%s --wait', (_, { argv, request, done }) => {
  const runWith = async (faults: CannedResponse[], ...flags: string[]): ReturnType<typeof run> => {
    await using peer = await cannedPeer((each) =>
      each.startsWith(request) ? (faults.shift() ?? { document: done }) : { document: { cid: CID } }
    )
    return await run(['--host', peer.host, ...argv, ...flags])
  }

  it.concurrent.each(Object.entries(FAULTS))('repeats its request after %s', async (_fault, fault) => {
    expect(await runWith([fault, fault])).toMatchObject({ status: 0 })
  })

  it('ends at once after another error', async () => {
    const { status, stderr } = await runWith([{ status: 500, document: { code: 500, message: 'broken' } }])
    expect([status === 0, stderr]).toEqual([false, expect.stringContaining('broken')])
  })

  it('ends at its own limit', async () => {
    expect(await runWith([() => {}], '--wait-timeout', '200ms')).toMatchObject({ status: 62 })
  })
})

describe('a peer that never replies', () => {
  afterEach(() => void jest.restoreAllMocks())

  it('ends the wait after five minutes', async () => {
    let minutes = 0
    jest.spyOn(performance, 'now').mockImplementation(() => minutes * 60_000)
    const request = async (): Promise<never> => {
      minutes += 2
      throw new ApiError(503, 'starting')
    }
    await expect(untilReply(request)).rejects.toThrow('the peer has not replied for 5 minutes: starting')
    expect(minutes).toBe(6)
  })
})
