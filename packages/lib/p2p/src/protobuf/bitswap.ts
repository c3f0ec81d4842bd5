import { reader } from 'protons-runtime'
import { Block, BlockPresence, Entry, RawMessage, RawWantlist } from '../../proto/bitswap.js'

export { Message } from '../../proto/bitswap.js'
export type { Block, BlockPresence, Entry }

/** Values of `Entry.wantType`. */
export const WantType = { BLOCK: 0, HAVE: 1 } as const

/** Values of `BlockPresence.type`. */
export const PresenceType = { HAVE: 0, DONT_HAVE: 1 } as const

/** Priority of all our wants. Go peers and Kubo serve 0 last. */
export const WANT_PRIORITY = 1

/**
 * Maximum number of fields in a message and its wantlists: more CIDs with a usual hash do not fit into its 4 MiB.
 * The limits of protons are per list, and would not stop a million empty wantlists.
 */
const MAX_FIELDS = 128 * 1024

/** The fields of a received Bitswap message. All bytes are views of the message. */
export interface BitswapFields {
  readonly entries: Entry[]
  /** True if the entries replace the wantlist of the sender, instead of adding to it. */
  readonly full: boolean
  /** The blocks. In version 1.0.0 they have no prefix. */
  readonly blocks: Block[]
  readonly presences: BlockPresence[]
}

/**
 * Decodes a Bitswap message of any version.
 *
 * @param max - maximum number each of entries, blocks and presences to decode. Further ones are ignored: valid
 * wantlists can be longer, and peers repeat wants that get no response.
 * @throws Error if the message is malformed
 */
export function decodeBitswap(bytes: Uint8Array, max: number): BitswapFields {
  const entries: Entry[] = []
  const blocks: Block[] = []
  const presences: BlockPresence[] = []
  let full = false
  let count = 0
  for (const { field, value } of fieldsOf(bytes)) {
    if (++count > MAX_FIELDS) throw new RangeError(`the Bitswap message has more than ${MAX_FIELDS} fields`)
    if (field === '$.full') full ||= value
    else if (field === '$.entries[]' && entries.length < max) entries.push(Entry.decode(value))
    else if (field === '$.blocks[]' && blocks.length < max) blocks.push({ data: value })
    else if (field === '$.payload[]' && blocks.length < max) blocks.push(Block.decode(value))
    else if (field === '$.blockPresences[]' && presences.length < max) presences.push(BlockPresence.decode(value))
  }
  return { entries, full, blocks, presences }
}

type FieldOf<Stream> = Stream extends (bytes: Uint8Array) => Generator<infer Field> ? Field : never
type MessageField = FieldOf<typeof RawMessage.stream>
type WantlistField = FieldOf<typeof RawWantlist.stream>

/**
 * Prefix of the declared field names. `stream()` of protons-runtime 7.1.2 passes a different prefix, so the codecs are
 * called directly.
 */
const ROOT = '$'

/** Yields the fields of a message. Each wantlist is followed by its own fields. */
function* fieldsOf(bytes: Uint8Array): Generator<MessageField | WantlistField> {
  for (const event of RawMessage.codec().stream(reader(bytes), undefined, ROOT) as Generator<MessageField>) {
    yield event
    if (event.field !== '$.wantlist') continue
    yield* RawWantlist.codec().stream(reader(event.value), undefined, ROOT) as Generator<WantlistField>
  }
}
