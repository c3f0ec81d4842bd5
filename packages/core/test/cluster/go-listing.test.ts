import { describe, expect, it } from '@jest/globals'
import type { PeerId, Pin, PinInfo, TrackerStatus } from '@ipfs-cluster/api'
import { encodeGlobalPinInfoLine, pinInfoToJSON, stringify, Time } from '@ipfs-cluster/api'
import fc from 'fast-check'
import { decodeListedPin } from '../../src/cluster/global-pin-info.ts'
import { decodeGoListing, STATUS_ALL } from '../../src/cluster/go-listing.ts'
import { mergeListings } from '../../src/cluster/merge-listings.ts'
import { decodePin, encodePin, msgpack, peerIdToBytes, pinKey } from '../../src/codec/index.ts'
import type { DetailedStatus, PeerPin } from '../../src/pintracker/index.ts'
import { detailedPin, settledStatuses } from '../../src/pintracker/index.ts'
import { pinInfo, settledInfo } from '../../src/pintracker/status.ts'
import { multiaddrs, storedPins } from '../codec/arbitraries.ts'
import { fromHex, readVectors } from '../codec/vectors.ts'
import { collect, IPFS_ID, OTHER_PEER, PEER, testCid, testPin } from '../pintracker/fakes.ts'

const SOURCE = { peerId: OTHER_PEER, peername: 'näme', ipfsPeerId: IPFS_ID, ipfsPeerAddresses: [] as string[] }
const SECOND = Time.parse('2026-11-21T08:55:10Z')

function encode(info: PinInfo): Uint8Array {
  return msgpack.encodeMsgpack(msgpack.pinInfoMsgpack, info)
}

type Listing = AsyncGenerator<readonly PeerPin[], void, undefined>

/** The listing of a Go peer, sent as bytes. */
function fromGoPeer(infos: readonly Uint8Array[], peer: PeerId = OTHER_PEER): Listing {
  async function* batches(): AsyncGenerator<readonly Uint8Array[]> {
    for (let i = 0; i < infos.length; i += 3) {
      yield infos.slice(i, i + 3).map((bytes) => msgpack.decodeMsgpack(STATUS_ALL.reply, bytes))
    }
  }
  return decodeGoListing(peer, batches())
}

/** The same listing, completely decoded. */
async function* decoded(infos: readonly PinInfo[]): Listing {
  for (const info of infos) yield [detailedPin(pinKey(info.cid), info)]
}

async function* ownListing(pins: readonly Pin[]): Listing {
  const settled = settledStatuses({ ...SOURCE, peerId: PEER })
  for (const pin of pins) yield [{ key: pinKey(pin.cid), value: encodePin(pin), peers: settled('pinned') }]
}

/** Merges the listings of this peer and another one to lines of JSON. */
async function merged(pins: readonly Pin[], other: Listing): Promise<string[]> {
  const batches = mergeListings({
    listings: new Map([
      [PEER, ownListing(pins)],
      [OTHER_PEER, other]
    ]),
    onFailure: (_peer, err) => {
      throw err
    },
    failure: (cid) => pinInfo(testPin(cid), SOURCE, 'cluster_error'),
    isExpectedOn: () => true,
    ownPins: () => {
      throw new Error('a Go peer sends all details')
    },
    details: () => {
      throw new Error('a Go peer sends all details')
    }
  })
  return (await collect(batches)).flat().map((pin) => encodeGlobalPinInfoLine(decodeListedPin(pin)))
}

function settledPinInfo(n: number, fields: Partial<PinInfo> = {}): PinInfo {
  return { ...settledInfo(testPin(testCid(n), { name: 'a pin', timestamp: SECOND }), SOURCE, 'pinned'), ...fields }
}

/** The status of a pin from a Go peer, which is never an encoded pin. */
function statusOf(pin: PeerPin | undefined): DetailedStatus {
  if (pin === undefined || pin.value !== undefined || 'pinnedAt' in pin) throw new TypeError('not a pin of a Go peer')
  return pin.peers[0]
}

const infoText = (info: PinInfo): string => stringify(pinInfoToJSON(info))

describe('the listing of a Go peer', () => {
  it('contains every status as it was sent', async () => {
    const infos = fc
      .record({
        pin: storedPins,
        status: fc.constantFrom<TrackerStatus>('pinned', 'remote', 'sharded', 'pin_error', 'unexpectedly_unpinned'),
        error: fc.constantFrom('', '', 'no space'),
        attemptCount: fc.constantFrom(0, 0, 2),
        ipfsPeerAddresses: fc.array(multiaddrs, { maxLength: 2 }),
        peername: fc.constantFrom('a', 'b')
      })
      .map(({ pin, ...said }): PinInfo => {
        const timestamp = pin.timestamp.isZero ? pin.timestamp : new Time(pin.timestamp.seconds, 0, 0)
        return { ...pinInfo({ ...pin, timestamp }, SOURCE, said.status), ...said }
      })
    await fc.assert(
      fc.asyncProperty(fc.array(infos, { maxLength: 10 }), async (all) => {
        const pins = (await collect(fromGoPeer(all.map(encode)))).flat()
        expect(pins.map(({ key }) => key)).toEqual(all.map(({ cid }) => pinKey(cid)))
        for (const [i, pin] of pins.entries()) {
          const info = all[i]!
          const { settled, settledAt, info: reported } = statusOf(pin)
          expect(infoText(reported)).toBe(infoText(info))
          if (settled === undefined) continue
          expect([info.error, info.attemptCount, info.status]).toEqual(['', 0, settled.status])
          expect(settledAt).toBe(info.timestamp.seconds)
          const { peername, ipfsPeerAddresses } = info
          expect(settled.source).toMatchObject({ peername, ipfsPeerAddresses })
        }
      })
    )
  })

  it('has settled pins, unless there are details', async () => {
    const cases: Partial<PinInfo>[] = [
      {},
      { status: 'remote' },
      { status: 'pinning' },
      { error: 'no space' },
      { attemptCount: 1 },
      { priorityPin: true },
      { timestamp: Time.ZERO },
      { timestamp: new Time(1, 5, 0) },
      { peer: PEER }
    ]
    const pins = (await collect(fromGoPeer(cases.map((fields) => encode(settledPinInfo(1, fields)))))).flat()
    expect(pins.map((pin) => statusOf(pin).settled?.status)).toEqual([
      'pinned',
      'remote',
      ...Array<undefined>(7).fill(undefined)
    ])
  })

  it('merges to the same result as if it were completely decoded, also if this peer has another version of a pin', async () => {
    const item = fc.record({
      pin: storedPins,
      isSame: fc.boolean(),
      isHere: fc.boolean(),
      status: fc.constantFrom<TrackerStatus>('pinned', 'remote', 'pin_error')
    })
    const items = fc.uniqueArray(item, { maxLength: 8, selector: ({ pin }) => pinKey(pin.cid) })
    await fc.assert(
      fc.asyncProperty(items, async (all) => {
        const sorted = all
          .map((each) => ({ ...each, pin: decodePin(encodePin(each.pin), each.pin.cid) }))
          .sort((a, b) => (pinKey(a.pin.cid) < pinKey(b.pin.cid) ? -1 : 1))
        const here = sorted.filter(({ isHere }) => isHere).map(({ pin }) => pin)
        const infos = sorted.map(({ pin, isSame, status }) => {
          const seconds = pin.timestamp.isZero ? 5 : pin.timestamp.seconds + (isSame ? 0 : 1)
          return settledInfo({ ...pin, timestamp: new Time(seconds, 0, 0) }, SOURCE, status)
        })
        expect(await merged(here, fromGoPeer(infos.map(encode)))).toEqual(await merged(here, decoded(infos)))
      })
    )
  })

  it('shares the status of settled pins as long as the source is the same', async () => {
    const names = ['a', 'a', 'b', 'b', 'b', 'a']
    const infos = names.map((peername, i) => encode(settledPinInfo(i, { peername })))
    const statuses = (await collect(fromGoPeer(infos))).flat().map((pin) => statusOf(pin).settled)
    expect(statuses.map((settled) => settled?.source.peername)).toEqual(names)
    expect(new Set(statuses).size).toBe(3)
  })

  it('shows an error for a pin that turns out to be malformed', async () => {
    const bad = Buffer.from(encode(settledPinInfo(2, { allocations: [PEER] })))
    const peer = peerIdToBytes(PEER)
    bad[bad.indexOf(peer)] = 0xff
    const lines = await merged([], fromGoPeer([encode(settledPinInfo(1)), new Uint8Array(bad)]))
    const statuses = lines.map((line) => /"status":"(\w+)"/.exec(line)?.[1])
    expect(statuses.sort()).toEqual(['cluster_error', 'pinned'])
    await expect(collect(fromGoPeer([Uint8Array.of(0x81, 0xa1, 0x63)]))).rejects.toMatchObject({
      code: 'ERR_BAD_ENCODING'
    })
  })

  it('has settled pins in the encoding of the Go release', async () => {
    // Recorded reply to `StatusAll`.
    const hex =
      '8ca163da0024015512201bf97fa34f8d867519c6bca758e2d9a9aca6cbe08d6b1178f5ff4c1f420c2aaca16da570696e2030' +
      'a170da00260024080112204e7a0f705ee515ac81aa305a0bccb73d78e7e3387b9dea43424f6ea5eb7447d4a16f90a16790a174' +
      'a46b015c6ea26d6481a16ba130a2706ea57065657231a169da0026002408011220a3986cc4209b4bcc78c4496920aaf3b3b4db' +
      'fa78f4645e0d8675389fd47d016fa2737410a27473a46b015c6ea165a0'
    const info = msgpack.decodeMsgpack(msgpack.pinInfoMsgpack, fromHex(hex))
    const [pin] = (await collect(fromGoPeer([fromHex(hex)], info.peer))).flat()
    const { settled, settledAt } = statusOf(pin)
    expect(pin?.key).toBe(pinKey(info.cid))
    expect(settled).toMatchObject({ status: 'pinned', source: { peername: 'peer1', ipfsPeerId: info.ipfsPeerId } })
    expect(settledAt).toBe(Date.parse('2026-11-21T08:55:10Z') / 1000)
  })

  it('is decoded as encoded by the Go release', async () => {
    const vectors = readVectors('msgpack_types.json').filter(({ go_type }) => go_type === 'api.PinInfo')
    expect(vectors.length).toBeGreaterThan(0)
    for (const { hex = '' } of vectors) {
      const info = msgpack.decodeMsgpack(msgpack.pinInfoMsgpack, fromHex(hex))
      const peer = info.peer === '' ? OTHER_PEER : info.peer
      const pins = (await collect(fromGoPeer([fromHex(hex)], peer))).flat()
      expect(infoText(statusOf(pins[0]).info)).toBe(infoText({ ...info, peer }))
    }
  })
})
