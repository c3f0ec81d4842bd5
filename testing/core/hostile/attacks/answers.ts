import * as fc from 'fast-check'
import { blockIdOf } from '@ipfs-cluster/merkle-crdt'
import { encodeResponse, EndStatus } from '../../../../packages/lib/merkle-crdt/src/exchange/messages.ts'
import { until } from '../../../until.ts'
import { sample } from '../attack.ts'
import type { Attack } from '../attack.ts'
import {
  anyBytes,
  anyFields,
  dagBlock,
  field,
  framed,
  HUGE_NUMBERS,
  invalidCids,
  missingCid,
  mutated,
  numberField,
  preview,
  randomCid,
  repeat,
  text
} from '../bytes.ts'

const good = encodeResponse({ heads: [missingCid(1)], blocks: [dagBlock(numberField(3, 1n)).bytes] })
const block = (bytes: Uint8Array): Uint8Array => field(2, bytes)

const MALFORMED: readonly Uint8Array[] = [
  new Uint8Array(0),
  ...invalidCids().flatMap((cid) => [field(1, cid), block(cid)]),
  repeat(field(1, missingCid(2).bytes), 512),
  repeat(field(1, missingCid(2).bytes), 513),
  repeat(block(new Uint8Array(0)), 50_000),
  repeat(block(dagBlock(numberField(3, 2n ** 64n - 1n)).bytes), 5000),
  block(new Uint8Array(3_000_000)),
  block(dagBlock(text('no delta')).bytes),
  ...HUGE_NUMBERS.map((n) => numberField(3, n))
]

/** Malformed responses to the requests that the target sends to a newly connected peer. */
export const responsesAttack: Attack = {
  name: 'answers',
  verifyDelivery: async (peer) => {
    const head = randomCid()
    await peer.respondWith(framed(encodeResponse({ heads: [head], end: EndStatus.DONE })))
    await until('the target requests the head', () => peer.blocks.read.includes(blockIdOf(head)))
  },
  inputs: async (seed, count) => {
    const random = fc.oneof(anyBytes, anyFields.map(framed), mutated([good]).map(framed), mutated([framed(good)]))
    const several = MALFORMED.map((message) => Buffer.concat([framed(good), framed(message)]))
    const made = [...MALFORMED.map(framed), ...several, repeat(framed(good), 1000)]
    return [...made, ...(await sample(random, seed, Math.max(0, count - made.length)))].map((bytes) => ({
      description: `response: ${preview(bytes)}`,
      send: (peer) => peer.respondWith(bytes)
    }))
  }
}
