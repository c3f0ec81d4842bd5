import { describe, expect, it } from '@jest/globals'
import { emptyPin, GlobalPinInfo, Time } from '@ipfs-cluster/api'
import type { Pin, TrackerStatus } from '@ipfs-cluster/api'
import { decodeStatusEntry, settledInfo } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type { StatusEntry, SettledStatus } from '@ipfs-cluster/core'
import { encodePin, pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { PinView } from '@ipfs-cluster/core/internal-do-not-import/state'
import { linesOfPins, viewsOf } from '@ipfs-cluster/core/internal-do-not-import/state'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { statusLines } from '../../../src/rest/listing/status-lines.ts'

const PEERS = [
  '12D3KooWG7cNSH8CAfiCZ619K5XxHCrEMcZggvhF9M96EEBeVDo6',
  '12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF'
]

const cids = fc.tuple(fc.boolean(), fc.uint8Array({ minLength: 32, maxLength: 32 })).map(([isV0, bytes]) => {
  const hash = create(0x12, bytes)
  return isV0 ? CID.createV0(hash) : CID.createV1(0x55, hash)
})

const pins = fc
  .record({
    cid: cids,
    name: fc.string({ unit: 'grapheme' }),
    metadata: fc.option(fc.dictionary(fc.string({ minLength: 1 }), fc.string(), { minKeys: 1, noNullPrototype: true })),
    allocations: fc.subarray(PEERS),
    origins: fc.subarray(['/ip4/127.0.0.1/tcp/4001', '/dns4/example.org/tcp/4001']),
    timestamp: fc.integer({ min: 1, max: 4e9 }).map((seconds) => new Time(seconds))
  })
  .map((fields) => ({ ...emptyPin(fields.cid), ...fields }))

const statuses = fc.constantFrom<TrackerStatus>('pinned', 'unexpectedly_unpinned', 'remote', 'sharded')

const sources = fc.constantFrom(...PEERS).chain((peerId) =>
  fc.record({
    peerId: fc.constant(peerId),
    peername: fc.oneof(fc.string({ unit: 'grapheme' }), fc.constant('"timestamp":"0001-01-01T00:00:00Z"')),
    ipfsPeerId: fc.constantFrom('', ...PEERS),
    ipfsPeerAddresses: fc.subarray(['/ip4/127.0.0.1/tcp/4001']),
    isRemote: fc.boolean()
  })
)

/** A pin as this peer lists it. */
function viewOf(pin: Pin, value = encodePin(pin)): PinView {
  return [...linesOfPins([{ key: pinKey(pin.cid), value }])].flatMap(viewsOf)[0]!
}

async function linesOf(...pins: StatusEntry[]): Promise<string> {
  async function* batches(): AsyncGenerator<readonly StatusEntry[]> {
    yield pins
  }
  let text = ''
  for await (const part of statusLines(batches())) text += part.bytes.toString()
  return text
}

describe('statusLines', () => {
  it('encodes times of this peer in its time zone, and those of others in UTC', async () => {
    const pin = { ...emptyPin(CID.parse('bafkqabtimvwgy3yk')), timestamp: new Time(1795297759) }
    const peers = PEERS.map((peerId, i): SettledStatus => {
      const source = { peerId, peername: '', ipfsPeerId: '', ipfsPeerAddresses: [], isRemote: i === 1 }
      return { source, status: 'pinned' }
    })
    const line = await linesOf({ key: pinKey(pin.cid), pin: viewOf(pin), peers })
    expect(line.match(/"timestamp":"[^"]*"/g)).toEqual([
      `"timestamp":"${pin.timestamp.toString()}"`,
      '"timestamp":"2026-11-21T21:49:19Z"'
    ])
  })

  it('equals the encoding of the full status', async () => {
    const peers = fc
      .uniqueArray(fc.tuple(sources, statuses, fc.boolean()), {
        selector: ([{ peerId }]) => peerId,
        minLength: 1
      })
      .map((each) => each.sort(([a], [b]) => (a.peerId < b.peerId ? -1 : 1)))
    await fc.assert(
      fc.property(pins, peers, fc.boolean(), async (pin, each, isKnown) => {
        const listed: StatusEntry = {
          key: pinKey(pin.cid),
          pin: isKnown ? viewOf(pin) : undefined,
          peers: each.map(([source, status, hasDetails]) => {
            if (hasDetails || !isKnown) return { info: settledInfo(pin, source, status) }
            return { source, status }
          })
        }
        expect(await linesOf(listed, listed)).toBe(GlobalPinInfo.toLine(decodeStatusEntry(listed)).repeat(2))
      })
    )
  })

  it('throws the errors of damaged pins at the end', async () => {
    const source = { peerId: PEERS[0] ?? '', peername: '', ipfsPeerId: '', ipfsPeerAddresses: [] }
    const peers: SettledStatus[] = [{ source, status: 'pinned' }]
    const { cid } = emptyPin(CID.parse('bafkqabtimvwgy3yk'))
    const whole = { key: pinKey(cid), pin: viewOf(emptyPin(cid)), peers }
    const damaged = { ...whole, pin: viewOf(emptyPin(cid), Uint8Array.of(0xff)) }
    await expect(linesOf(damaged, whole)).rejects.toMatchObject({ message: '1 pins cannot be read' })
  })
})
