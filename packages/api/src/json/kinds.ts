import type { CID } from 'multiformats/cid'
import { goQuote } from '../go-values.ts'
import { cidToText } from '../identifiers/cid-text.ts'
import { isDefined, parseCid, UNDEFINED_CID } from '../identifiers/cid.ts'
import { parseCidLazily } from '../identifiers/lazy-cid.ts'
import { parsePeerId } from '../identifiers/peer-id.ts'
import type { Multiaddr, PeerId } from '../identifiers/peer.ts'
import { TrackerStatusBits } from '../pins/status.ts'
import type { TrackerStatus } from '../pins/status.ts'
import { Time } from '../time.ts'
import { identity, parsed, refine } from './codec.ts'
import type { JsonCodec } from './codec.ts'
import { struct } from './struct.ts'
import type { JsonField, JsonFields, JsonStruct } from './struct.ts'

/** A peer ID. Empty text is accepted, because the Go release writes it for an unknown peer. */
export const peerId = refine(
  parsed<PeerId>('a peer ID', '', identity, (text) => (text === '' ? '' : parsePeerId(text))),
  { examples: ['12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF'] }
)

// Only the leading slash is checked, because an address with a protocol newer than this release must not break a
// listing.
export const multiaddr = parsed<Multiaddr>('a multiaddress', '', identity, (text) => {
  if (text.startsWith('/')) return text
  throw new SyntaxError(`failed to parse multiaddr ${goQuote(text)}: must begin with /`)
})

function cidCodec(parse: (text: string) => CID): JsonCodec<CID> {
  return refine(
    parsed<CID>('a CID', UNDEFINED_CID, (value) => (isDefined(value) ? cidToText(value) : null), parse),
    { examples: ['bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi'] }
  )
}

/** A CID; null is {@link UNDEFINED_CID}. */
export const cid = cidCodec(parseCid)

/** Derives a type that reads its member `cid` with {@link parseCidLazily}. */
export function withLazyCid<F extends JsonFields & { cid: JsonField<CID> | JsonField<CID | undefined> }>(
  type: JsonStruct<F>
): JsonStruct<F> {
  const lazy = cidCodec(parseCidLazily)
  const codec = {
    ...type.fields.cid.codec,
    fromJSON: (value: NonNullable<unknown>, path: string) => lazy.fromJSON(value, path)
  }
  return struct<F>(type.schemaName, { ...type.fields, cid: { ...type.fields.cid, codec } })
}

export const time: JsonCodec<Time> = {
  ...parsed('a time', Time.ZERO, String, (text) => Time.parse(text)),
  isEmpty: (value) => value.isZero,
  schema: () => ({ type: 'string', format: 'date-time' })
}

export const trackerStatus = refine(
  parsed<TrackerStatus>('a status', 'undefined', identity, (text) =>
    Object.hasOwn(TrackerStatusBits, text) ? (text as TrackerStatus) : 'undefined'
  ),
  { enum: Object.keys(TrackerStatusBits) }
)
