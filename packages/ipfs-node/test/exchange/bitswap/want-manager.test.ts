import { randomUUID } from 'node:crypto'
import { rawBlock } from '@ipfs-cluster/testing/ipfs-node/exchange/direct/support'
import { Neighbors } from '@ipfs-cluster/testing/ipfs-node/exchange/neighbors'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import type { WantKind } from '../../../src/exchange/bitswap/message.ts'
import { WantManager } from '../../../src/exchange/bitswap/want-manager.ts'
import type { WantPeer } from '../../../src/exchange/bitswap/want-manager.ts'
import { HEDGE_DELAY, STALL_TIMEOUT } from '../../../src/network/hedging.ts'
import { keyOf } from '../../../src/store/block-store.ts'

const one = rawBlock('one')
const other = rawBlock('other')
const keyOfCid = ({ multihash }: CID): string => keyOf(multihash.bytes)
const never = new AbortController().signal

class RecordingPeer implements WantPeer {
  readonly id: string
  sent: WantKind[] = []

  constructor(id: string = randomUUID()) {
    this.id = id
  }

  sendWant(_cid: CID, kind: WantKind): void {
    this.sent.push(kind)
  }
}

/** A want manager with connected peers, which records the blocks that it needs more peers for. */
function connectPeers(
  count: number,
  { areProven = true } = {}
): { manager: WantManager; peers: RecordingPeer[]; notFound: CID[] } {
  const notFound: CID[] = []
  const { reputation } = new Neighbors()
  const manager = new WantManager(reputation, (cid) => notFound.push(cid))
  const peers = Array.from({ length: count }, () => new RecordingPeer())
  for (const peer of peers) manager.onConnect(peer)
  if (areProven) for (const { id } of peers) reputation.onDelivered(id, 0)
  return { manager, peers, notFound }
}

/** Wants sent to each peer since the last call. */
const takeSent = (peers: readonly RecordingPeer[]): WantKind[][] => peers.map(({ sent }) => sent.splice(0))

beforeEach(() => void jest.useFakeTimers())
afterEach(() => void jest.useRealTimers())

describe('WantManager', () => {
  it('broadcasts a want, fetches from one holder, and reuses that holder for the next block', async () => {
    const { manager, peers, notFound } = connectPeers(3)
    const [, second, third] = peers as [RecordingPeer, RecordingPeer, RecordingPeer]
    const received = manager.request(one.cid, never)
    expect(takeSent(peers)).toEqual([['have'], ['have'], ['have']])
    expect(notFound).toEqual([one.cid])
    manager.onPresence(second, keyOfCid(one.cid), true)
    manager.onPresence(third, keyOfCid(one.cid), true)
    expect(takeSent(peers)).toEqual([[], ['block'], []])
    manager.onBlock(second, keyOfCid(one.cid), one.bytes)
    expect(await received).toBe(one.bytes)
    expect(takeSent(peers)).toEqual([['cancel'], [], ['cancel']])

    void manager.request(other.cid, never)
    expect(takeSent(peers)).toEqual([[], ['block'], []])
    manager.onPresence(second, keyOfCid(other.cid), false)
    expect(takeSent(peers)).toEqual([['have'], [], ['have']])
  })

  it('asks another peer if the sender stalls or disconnects, but not while it sends other blocks', () => {
    const { manager, peers } = connectPeers(3)
    const [first, second, third] = peers as [RecordingPeer, RecordingPeer, RecordingPeer]
    void manager.request(one.cid, never)
    for (const peer of peers) manager.onPresence(peer, keyOfCid(one.cid), true)
    takeSent(peers)
    void manager.request(other.cid, never)
    jest.advanceTimersByTime(STALL_TIMEOUT / 2)
    manager.onBlock(first, keyOfCid(other.cid), other.bytes)
    takeSent(peers)
    jest.advanceTimersByTime(STALL_TIMEOUT / 2)
    expect(takeSent(peers)).toEqual([[], [], []])
    jest.advanceTimersByTime(STALL_TIMEOUT)
    expect(takeSent(peers)).toEqual([[], ['block'], []])
    manager.onDisconnect(second)
    expect(takeSent(peers)).toEqual([[], [], ['block']])
    manager.onBlock(third, keyOfCid(one.cid), one.bytes)
    const next = new RecordingPeer()
    manager.onConnect(next)
    expect(next.sent).toEqual([])
  })

  it('asks a trusted peer at once, although a stranger has claimed the block before', () => {
    const { manager, peers } = connectPeers(2, { areProven: false })
    const trusted = new RecordingPeer('trusted')
    manager.onConnect(trusted)
    void manager.request(one.cid, never)
    for (const peer of [...peers, trusted]) manager.onPresence(peer, keyOfCid(one.cid), true)
    expect(takeSent([...peers, trusted])).toEqual([['have', 'block'], ['have'], ['have', 'block']])
  })

  it.each(['stay silent', 'then deny it'])(
    'reaches an unproven source behind 100 peers that claim a block and %s',
    (how) => {
      const { manager, peers } = connectPeers(101, { areProven: false })
      void manager.request(one.cid, never)
      for (const peer of peers) manager.onPresence(peer, keyOfCid(one.cid), true)
      for (let hedge = 0; hedge < 3; hedge++) {
        jest.advanceTimersByTime(HEDGE_DELAY - 1)
        const asked = peers.filter(({ sent }) => sent.includes('block'))
        if (how === 'stay silent') jest.advanceTimersByTime(1)
        else for (const peer of asked) manager.onPresence(peer, keyOfCid(one.cid), false)
      }
      expect(peers.at(-1)?.sent).toEqual(['have', 'block'])
    }
  )

  it('leaves a sender that trickles blocks once another peer has overtaken it', () => {
    const { manager, peers } = connectPeers(2)
    const [slow, fast] = peers as [RecordingPeer, RecordingPeer]
    const blocks = Array.from({ length: 10 }, (_, i) => rawBlock(`${i}`))
    const deliver = (peer: RecordingPeer): void => {
      const { cid, bytes } = blocks.pop()!
      manager.onBlock(peer, keyOfCid(cid), bytes)
    }
    void manager.request(blocks.at(-1)!.cid, never)
    deliver(slow)
    for (const { cid } of blocks) void manager.request(cid, never)
    takeSent(peers)
    for (let step = 0; step < 2; step++) {
      jest.advanceTimersByTime(STALL_TIMEOUT / 2)
      deliver(slow)
      jest.advanceTimersByTime(STALL_TIMEOUT / 2)
    }
    // One block tests the other peer: the link of this node could be the bottleneck.
    expect(fast.sent.splice(0)).toEqual(['have'])
    blocks.reverse()
    deliver(fast)
    expect(fast.sent).toEqual(blocks.map(() => 'have'))
  })

  it('asks peers that connect later, and sends a cancel when the request is aborted', async () => {
    const { manager } = connectPeers(0)
    const late = new RecordingPeer()
    const abort = new AbortController()
    const received = manager.request(one.cid, abort.signal)
    manager.onConnect(late)
    expect(late.sent).toEqual(['have'])
    abort.abort(new Error('enough'))
    await expect(received).rejects.toThrow('enough')
    expect(late.sent).toEqual(['have', 'cancel'])
    const next = new RecordingPeer()
    manager.onConnect(next)
    expect(next.sent).toEqual([])
  })
})

it.each([true, false])('demotes a stalled sender unless it is sending blocks directly (%s)', (isSendingDirectly) => {
  const { reputation } = new Neighbors()
  const manager = new WantManager(reputation, undefined, () => isSendingDirectly)
  const peer = new RecordingPeer()
  manager.onConnect(peer)
  void manager.request(one.cid, never)
  jest.advanceTimersByTime(STALL_TIMEOUT)
  expect(reputation.isDemoted(peer.id)).toBe(!isSendingDirectly)
})
