import { multiaddrs, storedPins } from '@ipfs-cluster/testing/core/state/codec/arbitraries'
import { fromHex, readVectors } from '@ipfs-cluster/testing/core/state/codec/vectors'
import { collect, IPFS_ID, OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import { PinInfo, stringify, Time } from '@ipfs-cluster/api'
import type { PeerId, TrackerStatus } from '@ipfs-cluster/api'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import * as fc from 'fast-check'
import { listRemote } from '../../../src/members/rpc/remote-listing.ts'
import { msgpack, peerIdToBytes, pinKey } from '../../../src/state/codec/index.ts'
import type { DetailedStatus, MemberEntry } from '../../../src/tracker/index.ts'
import { pinInfo, settledInfo } from '../../../src/tracker/status.ts'

const SOURCE = { peerId: OTHER_PEER, peername: 'näme', ipfsPeerId: IPFS_ID, ipfsPeerAddresses: [] as string[] }
const SECOND = Time.parse('2026-11-21T08:55:10Z')

function encode(info: PinInfo): Uint8Array {
  return msgpack.encodeMsgpack(msgpack.pinInfoMsgpack, info)
}

type Listing = AsyncGenerator<readonly MemberEntry[], void, undefined>

/** The listing of a Go peer, sent as bytes. */
function fromGoPeer(infos: readonly Uint8Array[], peer: PeerId = OTHER_PEER): Listing {
  const unexpected = (): never => {
    throw new Error('unexpected call')
  }
  const rpc: RpcClient = {
    call: unexpected,
    stream: unexpected,
    async *streamBatches(_peer, { reply }) {
      for (let i = 0; i < infos.length; i += 3) {
        yield infos.slice(i, i + 3).map((bytes) => msgpack.decodeMsgpack(reply, bytes))
      }
    }
  }
  return listRemote({ peer, rpc }, 0, {})
}

function settledPinInfo(n: number, fields: Partial<PinInfo> = {}): PinInfo {
  return { ...settledInfo(testPin(testCid(n), { name: 'a pin', timestamp: SECOND }), SOURCE, 'pinned'), ...fields }
}

/** The status of a pin from a Go peer, which is never an encoded pin. */
function statusOf(pin: MemberEntry | undefined): DetailedStatus {
  if (pin?.peers[0].info === undefined || pin.pin !== undefined || 'pinnedAt' in pin)
    throw new TypeError('not a pin of a Go peer')
  return pin.peers[0]
}

const infoText = (info: PinInfo): string => stringify(PinInfo.toJSON(info))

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
      fc.property(fc.array(infos, { maxLength: 10 }), async (all) => {
        const pins = (await collect(fromGoPeer(all.map(encode)))).flat()
        expect(pins.map(({ key }) => key)).toEqual(all.map(({ cid }) => pinKey(cid)))
        for (const [i, pin] of pins.entries()) {
          expect(infoText(statusOf(pin).info)).toBe(infoText(all[i]!))
        }
      })
    )
  })

  it('is attributed to the peer of the connection', async () => {
    const [pin] = (await collect(fromGoPeer([encode(settledPinInfo(1, { peer: PEER }))]))).flat()
    expect(statusOf(pin).info.peer).toBe(OTHER_PEER)
  })

  it('fails if a pin is malformed', async () => {
    const bad = Buffer.from(encode(settledPinInfo(2, { allocations: [PEER] })))
    const peer = peerIdToBytes(PEER)
    bad[bad.indexOf(peer)] = 0xff
    await expect(collect(fromGoPeer([new Uint8Array(bad)]))).rejects.toThrow('is not valid for a peer ID')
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
    expect(pin?.key).toBe(pinKey(info.cid))
    expect(statusOf(pin).info).toMatchObject({ status: 'pinned', peername: 'peer1', ipfsPeerId: info.ipfsPeerId })
    expect(statusOf(pin).info.timestamp.seconds).toBe(Date.parse('2026-11-21T08:55:10Z') / 1000)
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
