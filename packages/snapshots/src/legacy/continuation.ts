/** Lets a version in the current format follow an authentic one in an older format. */
import { randomBytes } from 'node:crypto'
import { isFatal } from '../errors.ts'
import type { LocalEntry, Source } from '../files/interface.ts'
import { entriesOf } from '../files/survey.ts'
import type { Filters } from '../files/walk.ts'
import type { Index } from '../format/pages.ts'
import { mapPages } from '../tree/encrypted-directory.ts'
import type { PagedRow } from '../tree/encrypted-directory.ts'
import type { EncryptedTree } from '../tree/encrypted-tree.ts'
import { WholeFileTree } from './whole-file-tree.ts'

/** The fraction of the previous size under which a peer refuses content as collapsed. */
const COLLAPSE = 0.1

/** Returns what an edit needs to write all pages of an older format again. */
export function editBaseOf(
  tree: EncryptedTree,
  index: Index
): { index: Index; convert: (row: PagedRow) => LocalEntry | undefined } {
  if (!(tree instanceof WholeFileTree)) return { index, convert: () => undefined }
  // Format 1 has kept its page key after a change of recipients, so former recipients have that key.
  return { index: { ...index, key: randomBytes(32).toString('hex') }, convert: (row) => tree.entryOf(row) }
}

/**
 * True if the plaintext of the sources has not collapsed since a version. The peer compares stored sizes, so it would
 * take the first compressed version for a collapse.
 */
export async function hasKeptItsSize(
  { directory }: WholeFileTree,
  sources: readonly Source[],
  filters: Filters
): Promise<boolean> {
  let needed = 0
  try {
    for await (const { rows } of mapPages(directory.pages, (page) => directory.load(page)))
      for (const { row } of rows) if (row.type === 'file') needed += COLLAPSE * row.size
  } catch (error) {
    if (isFatal(error)) throw error
    return false
  }
  const paths = sources.filter((source) => typeof source === 'string')
  for (const { stats } of entriesOf(paths, filters, () => {})) {
    if (stats.isFile()) needed -= Number(stats.size)
    if (needed <= 0) return true
  }
  return false
}
