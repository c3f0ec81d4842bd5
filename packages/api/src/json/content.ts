import type { ContentEntry } from '../content/content.ts'
import { field, struct, text, unsigned } from './codec.ts'
import type { JsonCodec } from './codec.ts'
import { document } from './document.ts'
import { cid } from './kinds/cid.ts'

export const contentEntryCodec: JsonCodec<ContentEntry> = struct<ContentEntry>({
  name: field('name', text),
  cid: field('cid', cid),
  size: field('size', unsigned)
})

export const {
  toJSON: contentEntryToJSON,
  fromJSON: contentEntryFromJSON,
  toLine: encodeContentEntryLine
} = document(contentEntryCodec)
