import { collect, OTHER_PEER, PEER, testCid, testPin, viewOf } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import { LATE_FOLLOWER, Time } from '@ipfs-cluster/api'
import type { GlobalPinInfo, PeerId, PinInfo, TrackerStatus } from '@ipfs-cluster/api'
import { WaitBudget } from '@ipfs-cluster/runtime'
import * as fc from 'fast-check'
import type { CID } from 'multiformats/cid'
import { decodeStatusEntry } from '../../../src/members/status/global-pin-info.ts'
import type { MergeListingsInit } from '../../../src/members/status/merge-listings.ts'
import { mergeListings } from '../../../src/members/status/merge-listings.ts'
import { encodePin, pinKey, pinKeyToCid } from '../../../src/state/codec/index.ts'
import type { StatusEntry, MemberEntry } from '../../../src/tracker/index.ts'
import { detailedEntry, settledStatuses } from '../../../src/tracker/index.ts'
import type { StatusSource } from '../../../src/tracker/status.ts'
import { pinInfo } from '../../../src/tracker/status.ts'
import type { PinView } from '../../../src/state/interface.ts'

const THIRD_PEER = '12D3KooWG5GFPyrHAH2MziL7Ud8sD6vLJkg2qyV8nbT4BSQuZsi9'
const PEERS = [PEER, OTHER_PEER, THIRD_PEER]

type Listing = AsyncGenerator<readonly MemberEntry[], void, undefined>
/** Creates a pin as listed by a peer. */
type Listed = (peer: PeerId) => MemberEntry

function sourceOf(peerId: PeerId): StatusSource {
  return { peerId, peername: `name of ${peerId}`, ipfsPeerId: '', ipfsPeerAddresses: [] }
}

function stored(n: number, name = 'a pin'): PinView {
  const cid = testCid(n)
  return viewOf({ key: pinKey(cid), value: encodePin(testPin(cid, { name, timestamp: new Time(1_700_000_000) })) })
}

/** Sorts numbers by the keys of their CIDs, in which digits come before letters. */
function byKey(a: number, b: number): number {
  return stored(a).key < stored(b).key ? -1 : 1
}

function settled(n: number, status: TrackerStatus = 'pinned', name?: string): Listed {
  return (peer) => ({ key: stored(n).key, pin: stored(n, name), peers: settledStatuses(sourceOf(peer))(status) })
}

/** A pin that was not sent, as this peer should have it. */
function brief(n: number, status: TrackerStatus = 'pinned', name?: string): Listed {
  return (peer) => {
    const { key, seconds } = stored(n, name)
    const pinnedAt = seconds + (name === 'later' ? 1 : 0)
    return { key, pin: undefined, peers: settledStatuses(sourceOf(peer))(status), pinnedAt }
  }
}

function active(n: number): Listed {
  return (peer) => {
    const info = pinInfo(testPin(testCid(n), { name: 'a pin' }), sourceOf(peer), 'pinning')
    return detailedEntry(pinKey(testCid(n)), info)
  }
}

async function* listing(peer: PeerId, ...batches: (readonly Listed[] | Error)[]): Listing {
  for (const pins of batches) {
    if (pins instanceof Error) throw pins
    yield pins.map((each) => each(peer))
  }
}

async function merged(
  listings: Record<PeerId, Listing>,
  init: Partial<MergeListingsInit> = {}
): Promise<StatusEntry[]> {
  const batches = mergeListings({
    listings: new Map(Object.entries(listings)),
    onFailure: () => true,
    failure: (cid, peer, err) => ({
      ...pinInfo(testPin(cid), sourceOf(peer), 'cluster_error'),
      error: (err as Error).message
    }),
    isExpectedOn: () => true,
    ownPins: nothing,
    async *details(peer, keys) {
      yield keys.map((key) => {
        const info = pinInfo(testPin(pinKeyToCid(key), { name: 'theirs' }), sourceOf(peer), 'pinned')
        return detailedEntry(key, info)
      })
    },
    ...init
  })
  return (await collect(batches)).flat()
}

async function* nothing(): AsyncGenerator<never> {}

/** Summarizes pins by their numbers, each with the status on its peers: `PEER:status`. */
function summary(pins: readonly StatusEntry[]): [number, string[]][] {
  return pins.map((pin) => {
    const { cid, peerMap } = decodeStatusEntry(pin)
    const { digest } = cid.multihash
    const statuses = Object.entries(peerMap).map(([peer, { status }]) => `${PEERS.indexOf(peer)}:${status}`)
    return [new DataView(digest.buffer, digest.byteOffset).getUint32(0), statuses.sort()]
  })
}

describe('the merged listings of several members', () => {
  it('are sorted by key, whatever the batches are', async () => {
    const numbers = fc.uniqueArray(fc.integer({ min: 1, max: 30 }), { maxLength: 20 })
    const cuts = fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 4 })
    const member = fc.tuple(numbers, cuts, fc.constantFrom<TrackerStatus>('pinned', 'remote', 'sharded'), fc.boolean())
    await fc.assert(
      fc.property(fc.tuple(member, member, member), async (members) => {
        const model = new Map<number, string[]>()
        const listings = members.map(([held, sizes, status, isActive], i) => {
          const peer = PEERS[i] ?? ''
          const pins = held.sort(byKey).map((n) => {
            model.set(n, [...(model.get(n) ?? []), `${i}:${isActive ? 'pinning' : status}`])
            return isActive ? active(n) : settled(n, status)
          })
          const batches: Listed[][] = []
          for (let turn = 0; pins.length > 0; turn++) batches.push(pins.splice(0, sizes[turn % sizes.length]))
          return [peer, listing(peer, ...batches)] as const
        })
        const pins = await merged(Object.fromEntries(listings))
        expect(summary(pins)).toEqual([...model].sort(([a], [b]) => byKey(a, b)))
      })
    )
  })

  it('request the pins that were not sent, and that this peer lacks or has in another version', async () => {
    const looked: string[] = []
    const requested: string[] = []
    const pins = await merged(
      {
        [PEER]: listing(PEER, [settled(1), settled(3), settled(4)]),
        [OTHER_PEER]: listing(OTHER_PEER, [brief(1), brief(2), brief(3, 'remote', 'later'), brief(5), brief(6)]),
        [THIRD_PEER]: listing(THIRD_PEER, [brief(1), brief(2), active(4)])
      },
      {
        async *ownPins(keys) {
          looked.push(...keys)
          if (keys.includes(stored(6).key)) yield [stored(6)]
        },
        async *details(peer, keys) {
          requested.push(...keys.map((key) => `${key} of ${PEERS.indexOf(peer)}`))
          if (peer === THIRD_PEER) throw new Error('gone')
          // That pin was removed meanwhile.
          const held = keys.filter((key) => key !== stored(5).key)
          const infos = held.map((key) => pinInfo(testPin(pinKeyToCid(key)), sourceOf(peer), 'pinned'))
          yield infos.map((info) => detailedEntry(pinKey(info.cid), info))
        }
      }
    )
    expect(summary(pins)).toEqual([
      [1, ['0:pinned', '1:pinned', '2:pinned']],
      [2, ['1:pinned', '2:cluster_error']],
      [3, ['0:pinned', '1:pinned']],
      [4, ['0:pinned', '2:pinning']],
      [6, ['1:pinned']]
    ])
    expect(looked).toEqual([2, 5, 6].map((n) => stored(n).key))
    expect(requested.sort()).toEqual([2, 2, 3, 5].map((n, i) => `${stored(n).key} of ${i === 1 ? 2 : 1}`))
  })

  it('keep the pin of each member if they differ', async () => {
    const [pin] = await merged({
      [PEER]: listing(PEER, [settled(1, 'pinned', 'before')]),
      [OTHER_PEER]: listing(OTHER_PEER, [settled(1, 'remote', 'after')]),
      [THIRD_PEER]: listing(THIRD_PEER, [active(1)])
    })
    const names = pin?.peers.map((peer) => (peer.info === undefined ? pin.pin!.decode().name : peer.info.name))
    expect(names?.sort()).toEqual(['a pin', 'after', 'before'])
    const { peerMap }: GlobalPinInfo = decodeStatusEntry(pin!)
    expect(peerMap[OTHER_PEER]).toEqual(
      expect.objectContaining({ peername: `name of ${OTHER_PEER}`, status: 'remote' })
    )
  })

  it('end with the pins that arrived out of order', async () => {
    const pins = await merged({
      [PEER]: listing(PEER, [settled(1), settled(5), settled(2)], [settled(6), settled(6)]),
      [OTHER_PEER]: listing(OTHER_PEER, [settled(1), settled(2), settled(6)])
    })
    expect(summary(pins)).toEqual([
      [1, ['0:pinned', '1:pinned']],
      [2, ['1:pinned']],
      [5, ['0:pinned']],
      [6, ['0:pinned', '1:pinned']],
      [2, ['0:pinned']],
      [6, ['0:pinned']]
    ])
  })

  it('show an error for a member that has failed, also for pins that only that member has', async () => {
    const seen: (string | undefined)[] = []
    const pins = await merged(
      {
        [PEER]: listing(PEER, [settled(1), settled(4)]),
        [OTHER_PEER]: listing(OTHER_PEER, [settled(1), settled(2)], new Error('gone'))
      },
      {
        async *expected(after) {
          seen.push(after)
          yield [3, 4, 5, 6].map((n) => stored(n))
        },
        isExpectedOn: ({ key }, peer) => peer === OTHER_PEER && key !== stored(6).key
      }
    )
    expect(summary(pins)).toEqual([
      [1, ['0:pinned', '1:pinned']],
      [2, ['1:pinned']],
      [3, ['1:cluster_error']],
      [4, ['0:pinned', '1:cluster_error']],
      [5, ['1:cluster_error']]
    ])
    expect(seen).toEqual([stored(2).key])
    expect(decodeStatusEntry(pins[2]!)).toMatchObject({ name: 'a pin', cid: pinKeyToCid(stored(3).key) })
  })

  it('omit members whose failure is ignored, and fail if `onFailure` throws', async () => {
    const listings = (): Record<PeerId, Listing> => ({
      [PEER]: listing(PEER, [settled(1)]),
      [OTHER_PEER]: listing(OTHER_PEER, new Error('refused'))
    })
    expect(summary(await merged(listings(), { onFailure: () => false }))).toEqual([[1, ['0:pinned']]])
    const onFailure = (): never => {
      throw new Error('enough')
    }
    await expect(merged(listings(), { onFailure })).rejects.toThrow('enough')
  })

  it('close the listings of all members when the consumer stops', async () => {
    const closed: PeerId[] = []
    async function* watched(peer: PeerId): Listing {
      try {
        yield* listing(peer, [settled(1)], [settled(2)])
      } finally {
        closed.push(peer)
      }
    }
    const listings = new Map([PEER, OTHER_PEER].map((peer) => [peer, watched(peer)]))
    const failure = (cid: CID): PinInfo => pinInfo(testPin(cid), sourceOf(PEER), 'cluster_error')
    const sources = { ownPins: nothing, details: nothing }
    for await (const _ of mergeListings({
      listings,
      failure,
      onFailure: () => true,
      isExpectedOn: () => true,
      ...sources
    }))
      break
    await new Promise((resolve) => setImmediate(resolve))
    expect(closed.sort()).toEqual([PEER, OTHER_PEER].sort())
  })
})

describe('the listing of an untrusted member', () => {
  const [first, second, third] = [1, 2, 3].sort(byKey) as [number, number, number]
  const untrusted = (timeout: number): Partial<MergeListingsInit> => ({
    untrusted: { peers: new Set([OTHER_PEER, THIRD_PEER]), budget: new WaitBudget(timeout), timePerPin: 0 },
    async *ownPins(keys) {
      yield [stored(first), stored(second)].filter(({ key }) => keys.includes(key))
    }
  })

  it('adds only its status, and only to pins of this peer', async () => {
    const forged = [settled(first, 'pinned', 'forged'), brief(second, 'pinned', 'later'), active(third)]
    const pins = await merged(
      { [PEER]: listing(PEER, [active(first)]), [OTHER_PEER]: listing(OTHER_PEER, forged, [active(first)]) },
      untrusted(600_000)
    )
    expect(summary(pins)).toEqual([
      [first, ['0:pinning', '1:pinned']],
      [second, ['1:pinned']]
    ])
    expect(pins.map((pin) => decodeStatusEntry(pin).name)).toEqual(['a pin', 'a pin'])
  })

  it('fails when the time is spent, without affecting members that respond', async () => {
    async function* stalling(): Listing {
      yield [settled(first)(OTHER_PEER)]
      await new Promise(() => {})
    }
    const both = (peer: PeerId): Listing => listing(peer, [settled(first)], [settled(second)])
    const pins = await merged(
      { [PEER]: both(PEER), [OTHER_PEER]: stalling(), [THIRD_PEER]: both(THIRD_PEER) },
      untrusted(10)
    )
    expect(summary(pins)).toEqual([
      [first, ['0:pinned', '1:pinned', '2:pinned']],
      [second, ['0:pinned', '1:cluster_error', '2:pinned']]
    ])
  })
})

describe('a member whose listing times out', () => {
  async function errors(isLate: boolean): Promise<(string | undefined)[]> {
    const [first, second, third, fourth] = [1, 2, 3, 4].sort(byKey)
    const listed = (n = 0, allocations: PeerId[] = []): Listed => {
      const value = encodePin(testPin(testCid(n), { allocations }))
      return (peer) => ({ ...settled(n)(peer), pin: viewOf({ key: stored(n).key, value }) })
    }
    const pins = [listed(first, [OTHER_PEER]), listed(second), listed(third, [PEER]), listed(fourth, [OTHER_PEER])]
    const entries = await merged(
      { [PEER]: listing(PEER, pins), [OTHER_PEER]: listing(OTHER_PEER, new Error('timeout')) },
      { isLate: () => isLate }
    )
    return entries.map((entry) => decodeStatusEntry(entry).peerMap[OTHER_PEER]?.error)
  }

  it('is reported once and for its allocations if it is a late follower', async () => {
    expect(await errors(true)).toEqual(['timeout', `timeout${LATE_FOLLOWER}`, undefined, 'timeout'])
  })

  it('is reported for each pin otherwise', async () => {
    expect(await errors(false)).toEqual(['timeout', 'timeout', 'timeout', 'timeout'])
  })
})
