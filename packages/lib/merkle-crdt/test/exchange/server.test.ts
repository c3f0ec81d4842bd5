import { MapBlocks, someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { MemoryStream } from '@ipfs-cluster/testing/p2p/memory-streams'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { nullLogger } from '@ipfs-cluster/runtime'
import { frame } from '@ipfs-cluster/p2p'
import { MAX_REQUESTS, STALL_TIMEOUT, UNTRUSTED_REQUESTS } from '../../src/exchange/defaults.ts'
import { Subscribers } from '../../src/exchange/subscribers.ts'
import { decodeResponse, encodeRequest, EndStatus } from '../../src/exchange/messages.ts'
import { DeltaServer } from '../../src/exchange/server.ts'

beforeEach(() => void jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate'] }))
afterEach(() => void jest.useRealTimers())

/** A server whose disk never responds. */
function server(isTrusted: (peer: string) => boolean = () => true): DeltaServer {
  const blocks = new MapBlocks()
  blocks.get = () => new Promise(() => {})
  const log = nullLogger.forComponent('test')
  return new DeltaServer({ blocks, heads: () => [], isTrusted, subscribers: new Subscribers(), log })
}

async function settle(): Promise<void> {
  for (let i = 0; i < 10; i++) await new Promise((resolve) => setImmediate(resolve))
}

describe('DeltaServer', () => {
  it('limits concurrent requests, and rejects others as busy', async () => {
    const serving = server()
    const request = frame(encodeRequest({ kind: 'range', wanted: [someCid('wanted')], known: [] }))
    const ends: (number | undefined)[] = []
    for (let i = 0; i <= MAX_REQUESTS; i++) {
      const [here, there] = MemoryStream.pair()
      void serving.serve(here, 'a peer')
      await there.write(request)
      await settle()
      ends.push(here.written[0] && decodeResponse(here.written[0].subarray(1)).end)
    }
    expect(ends).toEqual([...Array.from({ length: MAX_REQUESTS }, () => undefined), EndStatus.BUSY])
  })

  it('keeps its slots for trusted peers, however many untrusted ones ask', async () => {
    const serving = server((peer) => peer === 'trusted')
    const isServed = async (peer: string): Promise<boolean> => {
      const [here, there] = MemoryStream.pair()
      void serving.serve(here, peer)
      await there.write(frame(encodeRequest({ kind: 'range', wanted: [someCid('wanted')], known: [] })))
      await settle()
      return here.written.length === 0 && !here.broken.aborted
    }
    let served = 0
    for (let i = 0; i < 100; i++) if (await isServed(`follower ${i}`)) served++
    expect(served).toBe(UNTRUSTED_REQUESTS.total)
    for (let i = 0; i < MAX_REQUESTS; i++) expect(await isServed('trusted')).toBe(true)
    // Requests that never finish give up their slot to another follower.
    jest.advanceTimersByTime(STALL_TIMEOUT / 2)
    expect(await isServed('honest follower')).toBe(true)
  })

  it('resets a stream without a request after a timeout', async () => {
    const [here, there] = MemoryStream.pair()
    void server().serve(here, 'a peer')
    await settle()
    jest.advanceTimersByTime(STALL_TIMEOUT - 1)
    await settle()
    expect(there.broken.aborted).toBe(false)
    jest.advanceTimersByTime(1)
    await settle()
    expect(there.broken.aborted).toBe(true)
  })
})
