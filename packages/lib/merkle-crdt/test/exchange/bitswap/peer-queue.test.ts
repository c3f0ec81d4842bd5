import { nullLogger } from '@ipfs-cluster/runtime'
import { readFrames } from '@ipfs-cluster/p2p'
import { blockUpon, MapBlocks, someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { MemoryStream } from '@ipfs-cluster/testing/p2p/memory-streams'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import type { BlockReader } from '../../../src/index.ts'
import { MAX_UNMET_WANTS, MAX_WANTS, TARGET_MESSAGE_SIZE } from '../../../src/exchange/bitswap/defaults.ts'
import { decodeMessage } from '../../../src/exchange/bitswap/message.ts'
import type { ReceivedMessage, WantEntry, WantKind } from '../../../src/exchange/bitswap/message.ts'
import { PeerQueue } from '../../../src/exchange/bitswap/peer-queue.ts'

const dialect = { presences: true, prefixes: true }
const queues: PeerQueue[] = []

afterEach(() => {
  for (const queue of queues.splice(0)) queue.stop()
})

function want(cid: CID, kind: WantKind = 'block', sendDontHave = true): WantEntry {
  return { cid, kind, cancel: false, sendDontHave }
}

interface Setup {
  queue: PeerQueue
  /** The remote end of each opened stream. */
  streams: MemoryStream[]
  next: () => Promise<ReceivedMessage>
}

function setUp(blocks: BlockReader): Setup {
  const streams: MemoryStream[] = []
  let messages: AsyncGenerator<Uint8Array> | undefined
  const queue = new PeerQueue({
    open: async () => {
      const [here, there] = MemoryStream.pair()
      streams.push(there)
      messages = readFrames(there, 8 << 20)
      return { bytes: here, dialect }
    },
    blocks,
    log: nullLogger.forComponent('test')
  })
  queues.push(queue)
  const next = async (): Promise<ReceivedMessage> => {
    await until(() => messages !== undefined)
    return decodeMessage(Buffer.from((await messages!.next()).value as Uint8Array))
  }
  return { queue, streams, next }
}

describe('PeerQueue', () => {
  it('answers a have request with small blocks themselves, and with the presence of large ones', async () => {
    const small = blockUpon([], 'small')
    const large = blockUpon([], 'large', 2000)
    const { queue, next } = setUp(new MapBlocks([small, large]))
    queue.receiveWants([want(small.cid, 'have'), want(large.cid, 'have'), want(someCid('none'))], false)
    const { blocks, presences } = await next()
    expect(blocks.map((bytes) => Buffer.from(bytes))).toEqual([Buffer.from(small.bytes)])
    expect(presences).toEqual([
      { cid: large.cid, isThere: true },
      { cid: someCid('none'), isThere: false }
    ])
    queue.receiveWants([want(large.cid)], false)
    expect((await next()).blocks[0]).toHaveLength(large.bytes.length)
  })

  it('sends a block that arrives later, unless the want was cancelled', async () => {
    const [first, second, third] = ['1', '2', '3'].map((label) => blockUpon([], label))
    const stored = new MapBlocks()
    const { queue, next } = setUp(stored)
    queue.receiveWants([want(first!.cid), want(second!.cid), want(third!.cid, 'block', false)], false)
    expect((await next()).presences).toHaveLength(2)
    queue.receiveWants([{ ...want(second!.cid), cancel: true }], false)
    stored.add(first!, second!, third!)
    queue.onStored([first!, second!, third!].map(({ id }) => id))
    const given = [...(await next()).blocks]
    if (given.length === 1) given.push(...(await next()).blocks)
    expect(given.map((bytes) => Buffer.from(bytes))).toEqual([first!, third!].map(({ bytes }) => Buffer.from(bytes)))
  })

  it('reads blocks only as fast as the peer takes them', async () => {
    const blocks = Array.from({ length: 40 }, (_, i) => blockUpon([], `${i}`, 100_000))
    const stored = new MapBlocks(blocks)
    const { queue, next, streams } = setUp(stored)
    queue.receiveWants(
      blocks.map(({ cid }) => want(cid)),
      false
    )
    await until(() => streams.length > 0)
    await new Promise((resolve) => setTimeout(resolve, 20))
    expect(stored.read.length * 100_000).toBeLessThan(2 * TARGET_MESSAGE_SIZE + 200_000)
    let received = 0
    while (received < blocks.length) received += (await next()).blocks.length
    expect(received).toBe(blocks.length)
  })

  it('bounds the queued wants of a peer', async () => {
    const stored = new MapBlocks()
    const { queue, next } = setUp(stored)
    const cids = Array.from({ length: MAX_WANTS + 500 }, (_, i) => someCid(`${i}`))
    queue.receiveWants(
      cids.map((cid) => want(cid)),
      false
    )
    await next()
    expect(stored.read).toHaveLength(MAX_WANTS)
    const met = cids.map((_, i) => blockUpon([], `${i}`))
    stored.add(...met)
    queue.receiveWants(
      met.map(({ cid }) => want(cid)),
      true
    )
    let blocks = 0
    while (blocks < MAX_WANTS) blocks += (await next()).blocks.length
    expect(blocks).toBe(MAX_WANTS)
  })

  it('drops the oldest unmet wants', async () => {
    const stored = new MapBlocks()
    const { queue, next } = setUp(stored)
    const blocks = Array.from({ length: MAX_UNMET_WANTS + 1 }, (_, i) => blockUpon([], `${i}`))
    const wants = blocks.map(({ cid }) => want(cid))
    queue.receiveWants(wants, false)
    await next()
    stored.add(...blocks)
    queue.onStored([blocks[0]!.id, blocks.at(-1)!.id])
    expect((await next()).blocks.map((bytes) => Buffer.from(bytes))).toEqual([Buffer.from(blocks.at(-1)!.bytes)])
  })

  it('opens a new stream when the peer has closed the one before', async () => {
    const { queue, next, streams } = setUp(new MapBlocks())
    queue.sendWant(want(someCid('one')))
    expect((await next()).wants).toHaveLength(1)
    streams[0]!.abort(new Error('idle'))
    queue.sendWant(want(someCid('two')))
    await until(() => streams.length === 2)
    expect((await next()).wants[0]!.cid.equals(someCid('two'))).toBe(true)
  })

  it('continues after an unreadable block', async () => {
    const stored = new MapBlocks()
    stored.get = async () => {
      throw new Error('the disk is broken')
    }
    const { queue, next } = setUp(stored)
    queue.receiveWants([want(someCid('one'))], false)
    expect((await next()).presences).toEqual([{ cid: someCid('one'), isThere: false }])
  })
})
