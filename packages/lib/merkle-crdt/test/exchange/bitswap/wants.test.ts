import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { beforeEach, describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { blockIdOf } from '../../../src/index.ts'
import { BLOCK_TIMEOUT, HEDGE_DELAY, REBROADCAST_DELAY } from '../../../src/exchange/bitswap/defaults.ts'
import { Wants } from '../../../src/exchange/bitswap/wants.ts'
import type { OutgoingWant } from '../../../src/exchange/bitswap/wants.ts'

const one = someCid('one')
const two = someCid('two')
const id = blockIdOf(one)

/** For example `a have`, `b block`, `c cancel`. */
function shown(asks: readonly OutgoingWant[]): string[] {
  return asks.map(({ peer, entry }) => `${peer} ${entry.cancel ? 'cancel' : entry.kind}`)
}

describe('wants', () => {
  let wants: Wants

  beforeEach(() => {
    wants = new Wants()
    for (const peer of ['a', 'b', 'c']) wants.onConnect(peer, 0)
  })

  it('asks all peers for the presence of a block, and one of those for the block', () => {
    expect(shown(wants.add(one, 0))).toEqual(['a have', 'b have', 'c have'])
    expect(shown(wants.onPresence('a', id, false, 1))).toEqual([])
    expect(shown(wants.onPresence('b', id, true, 2))).toEqual(['b block'])
    expect(shown(wants.onPresence('c', id, true, 3))).toEqual([])
    expect(shown(wants.remove(id, 'b'))).toEqual(['c cancel'])
    expect(wants.size).toBe(0)
  })

  it('asks only the provider of the last block while it is fast and has the next one', () => {
    wants.add(one, 0)
    wants.remove(id, 'b')
    expect(shown(wants.add(two, 10))).toEqual(['b block'])
    expect(shown(wants.tick(10 + HEDGE_DELAY - 1))).toEqual([])
    expect(shown(wants.tick(10 + HEDGE_DELAY))).toEqual(['a have', 'c have'])
    wants.remove(blockIdOf(two), 'b')
    expect(shown(wants.add(one, 20))).toEqual(['b block'])
    expect(shown(wants.onPresence('b', id, false, 21))).toEqual(['a have', 'c have'])
  })

  it('asks the next peer when one that has the block is slow or disconnects', () => {
    wants.add(one, 0)
    wants.onPresence('a', id, true, 1)
    wants.onPresence('b', id, true, 2)
    wants.onPresence('c', id, true, 3)
    expect(shown(wants.tick(BLOCK_TIMEOUT))).toEqual([])
    expect(shown(wants.tick(1 + BLOCK_TIMEOUT))).toEqual(['b block'])
    expect(shown(wants.onDisconnect('b', 2 + BLOCK_TIMEOUT))).toEqual(['c block'])
  })

  it('repeats the broadcast after a while, and asks new connections at once', () => {
    wants.add(one, 0)
    for (const peer of ['a', 'b', 'c']) wants.onPresence(peer, id, false, 1)
    expect(shown(wants.tick(REBROADCAST_DELAY - 1))).toEqual([])
    expect(shown(wants.onConnect('d', 2))).toEqual(['d have'])
    expect(shown(wants.tick(REBROADCAST_DELAY))).toEqual(['a have', 'b have', 'c have', 'd have'])
  })

  it('asks the only peer for the block itself', () => {
    wants.onDisconnect('b', 0)
    wants.onDisconnect('c', 0)
    expect(shown(wants.add(one, 0))).toEqual(['a block'])
  })

  it('ignores presences from peers that were not asked, and of unwanted blocks', () => {
    wants.add(one, 0)
    expect(wants.onPresence('x', id, true, 1)).toEqual([])
    expect(wants.onPresence('a', blockIdOf(two), true, 1)).toEqual([])
    expect(wants.remove(blockIdOf(two), 'a')).toEqual([])
  })

  it('eventually requests every wanted block from a connected peer that has it, after any history', async () => {
    const peer = fc.constantFrom('a', 'b', 'c', 'd')
    const event = fc.oneof(
      fc.record({ type: fc.constantFrom('connected' as const, 'disconnected' as const), peer }),
      fc.record({ type: fc.constant('heard' as const), peer, isThere: fc.boolean() }),
      fc.record({ type: fc.constant('wait' as const), time: fc.nat(BLOCK_TIMEOUT) }),
      fc.record({ type: fc.constant('given' as const), peer })
    )
    await fc.assert(
      fc.property(fc.array(event, { maxLength: 40 }), (events) => {
        const all = new Wants()
        let now = 0
        all.add(two, now)
        for (const each of events) {
          if (each.type === 'wait') {
            now += each.time
            all.tick(now)
          } else if (each.type === 'heard') all.onPresence(each.peer, blockIdOf(two), each.isThere, now)
          else if (each.type === 'given') {
            all.add(one, now)
            all.remove(id, each.peer)
          } else if (each.type === 'connected') all.onConnect(each.peer, now)
          else all.onDisconnect(each.peer, now)
        }
        for (const gone of ['a', 'b', 'c', 'd']) all.onDisconnect(gone, now)
        const asks = all.onConnect('holder', now)
        // Always responds with HAVE, but never sends the block.
        for (let i = 0; i < 200; i++) {
          const asked = asks.filter((ask) => ask.peer === 'holder' && ask.entry.cid.equals(two))
          if (asked.some(({ entry }) => entry.kind === 'block')) return
          if (asked.length > 0) asks.push(...all.onPresence('holder', blockIdOf(two), true, now))
          now += 100
          asks.push(...all.tick(now))
        }
        throw new Error('the peer was never asked for the block')
      })
    )
  })
})

describe('wants among untrusted peers', () => {
  let wants: Wants

  beforeEach(() => {
    wants = new Wants((peer) => peer === 'trusted')
    for (const peer of ['liar', 'honest', 'trusted']) wants.onConnect(peer, 0)
    wants.add(one, 0)
    wants.onPresence('liar', id, true, 1)
  })

  it('asks a trusted peer that has the block at once', () => {
    expect(shown(wants.onPresence('trusted', id, true, 2))).toEqual(['trusted block'])
  })

  it('gives a peer that claims the block and stays silent one short turn', () => {
    wants.onPresence('honest', id, true, 2)
    expect(shown(wants.tick(1 + HEDGE_DELAY))).toEqual(['honest block'])
    wants.onPresence('liar', id, false, 3 * HEDGE_DELAY)
    expect(shown(wants.onPresence('liar', id, true, 3 * HEDGE_DELAY))).toEqual([])
  })

  it('does not depend on the untrusted provider of the last block', () => {
    wants.remove(id, 'liar')
    expect(shown(wants.add(two, 10))).toEqual(['liar block', 'trusted have'])
  })
})
