import { blockIdOf } from '@ipfs-cluster/merkle-crdt'
import { encodeMessage } from '../../../../packages/lib/merkle-crdt/src/exchange/bitswap/message.ts'
import type { Attack } from '../attack.ts'
import { field, framed, HUGE_NUMBERS, invalidCids, missingCid, numberField, randomCid, repeat, text } from '../bytes.ts'
import { sendUntil } from '../send-until.ts'
import { streamAttack } from './streams.ts'

const PROTOCOL = '/ipfs/bitswap/1.2.0'
const DIALECT = { presences: true, prefixes: true }
const PREFIX = Uint8Array.of(1, 0x70, 0x12, 0x20)

const want = (cid: Uint8Array, ...rest: Uint8Array[]): Uint8Array =>
  field(1, field(1, Buffer.concat([field(1, cid), ...rest])))
const wants = Array.from({ length: 3000 }, (_, i) => missingCid(i))
const entries = wants.map((cid) => ({ cid, kind: 'block' as const, cancel: false, sendDontHave: true }))
const block = (bytes: Uint8Array, prefix: Uint8Array = PREFIX): Uint8Array =>
  field(3, Buffer.concat([field(1, prefix), field(2, bytes)]))

/** Huge wantlists, unsolicited and corrupt blocks, and malformed messages. */
export const bitswapAttack: Attack = streamAttack({
  name: 'bitswap',
  verifyDelivery: async (peer) => {
    const cid = randomCid()
    const asked = { wants: [{ cid, kind: 'block' as const, cancel: false, sendDontHave: true }], full: false }
    const message = framed(encodeMessage({ ...asked, presences: [], blocks: [] }, DIALECT))
    const ask = (): Promise<void> => peer.send(PROTOCOL, message, 'close')
    await sendUntil('the target sends DONT_HAVE', ask, () => peer.dontHaves.has(blockIdOf(cid)))
  },
  protocol: PROTOCOL,
  isFramed: true,
  valid: [
    encodeMessage(
      {
        wants: entries.slice(0, 2),
        full: true,
        presences: [{ cid: missingCid(1), isThere: true }],
        blocks: [{ prefix: PREFIX, bytes: text('block') }]
      },
      DIALECT
    )
  ],
  malformed: [
    ...invalidCids().flatMap((cid) => [want(cid), field(4, field(1, cid)), want(cid, numberField(3, 1n))]),
    encodeMessage({ wants: entries, full: true, presences: [], blocks: [] }, DIALECT),
    encodeMessage(
      { wants: entries, full: false, presences: wants.map((cid) => ({ cid, isThere: true })), blocks: [] },
      DIALECT
    ),
    ...HUGE_NUMBERS.flatMap((n) => [
      want(missingCid(0).bytes, numberField(2, n), numberField(4, n), numberField(5, n)),
      numberField(5, n)
    ]),
    repeat(field(1, new Uint8Array(0)), 50_000),
    repeat(field(3, new Uint8Array(0)), 50_000),
    repeat(block(new Uint8Array(0)), 5000),
    block(new Uint8Array(2 ** 21)),
    block(new Uint8Array(2 ** 21 + 2 ** 20)),
    block(text('unasked')),
    block(text('wrong'), new Uint8Array(70)),
    field(2, new Uint8Array(1_000_000)),
    repeat(field(2, text('raw')), 100_000)
  ]
})
