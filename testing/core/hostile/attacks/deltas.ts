import { Readable } from 'node:stream'
import { DELTAS_PROTOCOL } from '@ipfs-cluster/merkle-crdt'
import { readFrames } from '@ipfs-cluster/p2p'
import { Manifest } from '../../../../packages/lib/merkle-crdt/src/base/manifest.ts'
import { decodeResponse, encodeRequest, EndStatus } from '../../../../packages/lib/merkle-crdt/src/exchange/messages.ts'
import type { Attack } from '../attack.ts'
import { field, framed, HUGE_NUMBERS, invalidCids, missingCid, numberField, preview, repeat } from '../bytes.ts'
import { streamAttack } from './streams.ts'

const range = (...fields: Uint8Array[]): Uint8Array => field(2, Buffer.concat(fields))
const many = Array.from({ length: 512 }, (_, i) => missingCid(i))

/** Malformed requests, and requests for too many blocks. */
export const deltasAttack: Attack = streamAttack({
  name: 'deltas',
  verifyDelivery: async (peer) => {
    const answer = await peer.request(DELTAS_PROTOCOL, framed(encodeRequest({ kind: 'heads' })))
    for await (const message of readFrames(Readable.from([answer]), answer.length)) {
      if (decodeResponse(message).end === EndStatus.DONE) return
    }
    throw new Error(`unexpected response to a request for the heads: ${preview(answer)}`)
  },
  protocol: DELTAS_PROTOCOL,
  isFramed: true,
  valid: [
    encodeRequest({ kind: 'heads' }),
    encodeRequest({ kind: 'range', wanted: [missingCid(1)], known: [missingCid(2)] }),
    encodeRequest({ kind: 'history', blocks: [missingCid(1)] }),
    encodeRequest({ kind: 'base', manifest: new Uint8Array(20), after: 'a/' })
  ],
  malformed: [
    ...invalidCids().flatMap((cid) => [range(field(1, cid)), range(field(2, cid))]),
    encodeRequest({ kind: 'range', wanted: many, known: many }),
    encodeRequest({ kind: 'range', wanted: [...many, missingCid(600)], known: [] }),
    encodeRequest({ kind: 'range', wanted: repeatOf(missingCid(1), 512), known: repeatOf(missingCid(1), 512) }),
    encodeRequest({ kind: 'history', blocks: many }),
    encodeRequest({ kind: 'history', blocks: [...many, missingCid(600)] }),
    ...['../..', '\u{10ffff}', 'k'.repeat(60_000)].map((after) =>
      encodeRequest({ kind: 'base', manifest: new Manifest().encode(), after })
    ),
    range(),
    repeat(range(), 10_000),
    repeat(field(1, new Uint8Array(0)), 20_000),
    ...HUGE_NUMBERS.map((n) => numberField(1, n)),
    ...HUGE_NUMBERS.map((n) => numberField(9, n)),
    ...[3, 4, 5, 100, 2 ** 20].map((number) => field(number, new Uint8Array(100)))
  ]
})

function repeatOf<T>(item: T, times: number): T[] {
  return Array.from({ length: times }, () => item)
}
