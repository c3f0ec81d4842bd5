import { text, unsigned } from '../json/codec.ts'
import { cid } from '../json/kinds.ts'
import { field, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** An entry of a directory. */
export interface ContentEntry extends Infer<typeof ContentEntry> {}
export const ContentEntry = struct('ContentEntry', {
  /** Name of the entry. */
  name: field('name', text),
  /** CID of the entry. */
  cid: field('cid', cid),
  /** Cumulative size of the blocks of the entry in bytes, as recorded in the directory. */
  size: field('size', unsigned)
})
