import { collect, IPFS_ID, PEER, testCid, testPin, viewOf } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import { compareText } from '@ipfs-cluster/api'
import type { TrackerStatus } from '@ipfs-cluster/api'
import * as fc from 'fast-check'
import { EXTENSIONS } from '../../../src/members/rpc/extensions.ts'
import { decodeListing, encodeListing } from '../../../src/members/rpc/listing-messages.ts'
import { encodePin, msgpack, pinKey } from '../../../src/state/codec/index.ts'
import type { MemberEntry } from '../../../src/tracker/index.ts'
import { detailedEntry, infoOf, settledStatuses } from '../../../src/tracker/index.ts'
import { pinInfo } from '../../../src/tracker/status.ts'

const SOURCE = { peerId: PEER, peername: 'näme', ipfsPeerId: IPFS_ID, ipfsPeerAddresses: ['/ip4/127.0.0.1/tcp/4001'] }
const { reply } = EXTENSIONS.PinTracker.Select

type Message = ReturnType<typeof reply.zero>

async function* from<T>(...items: T[]): AsyncGenerator<T> {
  yield* items
}

const settled = settledStatuses(SOURCE)

/** Sends batches as bytes. */
async function transfer(
  withPins: boolean,
  ...batches: (readonly MemberEntry[])[]
): Promise<(readonly MemberEntry[])[]> {
  const messages = await collect(encodeListing(from(...batches), withPins))
  const received = messages.map((each) => msgpack.decodeMsgpack(reply, msgpack.encodeMsgpack(reply, each)))
  return collect(decodeListing(PEER, from(...received)))
}

function decode(message: Partial<Message>): Promise<(readonly MemberEntry[])[]> {
  return collect(decodeListing(PEER, from({ ...reply.zero(), ...message })))
}

describe('messages with a listing of pins', () => {
  it('contain all pins with their status', async () => {
    const numbers = fc.uniqueArray(fc.tuple(fc.integer({ min: 0, max: 2 ** 31 }), fc.string(), fc.boolean()), {
      minLength: 1,
      selector: ([n]) => n
    })
    const statuses = fc.constantFrom<TrackerStatus>('pinned', 'unexpectedly_unpinned', 'remote', 'sharded')
    await fc.assert(
      fc.property(numbers, statuses, async (items, status) => {
        const unsorted = items.map(([n, name, isSettled]): MemberEntry => {
          const pin = testPin(testCid(n), { name })
          const key = pinKey(pin.cid)
          if (isSettled)
            return { key, pin: viewOf({ key: pinKey(pin.cid), value: encodePin(pin) }), peers: settled(status) }
          return detailedEntry(key, { ...pinInfo(pin, SOURCE, 'pin_error'), error: 'no space', attemptCount: 3 })
        })
        const pins = unsorted.sort((a, b) => compareText(a.key, b.key))
        const [batch] = await transfer(false, pins)
        expect(batch?.map(summary)).toEqual(pins.map(summary))
        const [full] = await transfer(true, pins)
        expect(full?.map((pin) => summary(detailedEntry(pin.key, infoOf(pin))))).toEqual(
          pins.map((pin) => summary(detailedEntry(pin.key, infoOf(pin))))
        )
      })
    )
  })

  it('omit unreadable pins, and keys that encode no CID', async () => {
    const { cid } = testPin(testCid(1))
    const pin = viewOf({ key: pinKey(cid), value: encodePin(testPin(cid)) })
    const pins: MemberEntry[] = [
      { key: 'CIQ', pin, peers: settled('pinned') },
      {
        key: pinKey(testCid(2)),
        pin: viewOf({ key: pinKey(testCid(2)), value: Uint8Array.of(0xff) }),
        peers: settled('cluster_error')
      },
      { key: pinKey(cid), pin, peers: settled('pinned') }
    ]
    for (const withPins of [false, true]) {
      const [batch] = await transfer(withPins, pins)
      expect(batch?.map(({ key }) => key)).toEqual([pinKey(cid)])
    }
  })

  it('share the status of settled pins as long as the source is the same', async () => {
    const sources = [SOURCE, SOURCE, { ...SOURCE, peername: 'other' }]
    const batches = sources.map((source): MemberEntry[] => {
      const pin = testPin(testCid(1))
      return [
        {
          key: pinKey(pin.cid),
          pin: viewOf({ key: pinKey(pin.cid), value: encodePin(pin) }),
          peers: settledStatuses(source)('pinned')
        }
      ]
    })
    const [first, second, third] = (await transfer(false, ...batches)).map(([pin]) => pin?.peers[0])
    expect(first).toEqual({ source: { ...SOURCE, isRemote: true }, status: 'pinned' })
    expect(second).toBe(first)
    expect(third).toMatchObject({ source: { peerId: PEER, peername: 'other' } })
  })

  it.each([
    ['truncated in the header', Uint8Array.of(0, 0, 0), 'truncated'],
    ['truncated in the value', Uint8Array.of(0, 0, 0, 0, 1, 0, 0, 0, 9, 0x41), 'truncated'],
    ['with an invalid key', Uint8Array.of(0, 0, 0, 0, 1, 0, 0, 0, 0, 0x22), 'invalid key'],
    ['without a key', Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0), 'invalid key'],
    ['with an invalid status', Uint8Array.of(9, 0, 0, 0, 1, 0, 0, 0, 0, 0x41), 'invalid status 9'],
    ['with a pin that is not msgpack', Uint8Array.of(255, 0, 0, 0, 1, 0, 0, 0, 1, 0x41, 0xc1), 'msgpack decode error']
  ])('are rejected if %s', async (_, pins, message) => {
    await expect(decode({ pins })).rejects.toMatchObject({ code: 'ERR_BAD_ENCODING' })
    await expect(decode({ pins })).rejects.toThrow(message)
  })
})

describe('messages with settled pins', () => {
  const pin = { keys: pinKey(testCid(1)), times: new Uint8Array(8), statuses: Uint8Array.of(0) }

  it.each([
    ['fewer times than keys', { ...pin, times: new Uint8Array(7) }, 'truncated'],
    ['fewer statuses than keys', { ...pin, statuses: new Uint8Array(0) }, 'truncated'],
    ['an invalid status', { ...pin, statuses: Uint8Array.of(5) }, 'invalid status 5'],
    ['an invalid key', { ...pin, keys: '"' }, 'invalid key']
  ])('are rejected if they have %s', async (_, message, reason) => {
    expect((await decode(pin)).flat()).toHaveLength(1)
    await expect(decode(message)).rejects.toMatchObject({ code: 'ERR_BAD_ENCODING' })
    await expect(decode(message)).rejects.toThrow(reason)
  })
})

function summary(pin: MemberEntry): unknown {
  if (pin.peers[0].info === undefined) return [pin.key, pin.pinnedAt ?? pin.pin?.seconds, pin.peers[0].status]
  const { cid, name, status, error, attemptCount, peername } = pin.peers[0].info
  return [pin.key, cid.toString(), name, status, error, attemptCount, peername]
}
