/** Lets a version in the current format follow an authentic one in an older format. */
import { randomBytes } from 'node:crypto'
import type { LocalEntry } from '../files/interface.ts'
import type { Index } from '../format/pages.ts'
import type { PagedRow } from '../tree/encrypted-directory.ts'
import type { EncryptedTree } from '../tree/encrypted-tree.ts'
import { WholeFileTree } from './whole-file-tree.ts'

/** Returns what an edit needs to write all pages of an older format again. */
export function editBaseOf(
  tree: EncryptedTree,
  index: Index
): { index: Index; convert: (row: PagedRow) => LocalEntry | undefined } {
  if (!(tree instanceof WholeFileTree)) return { index, convert: () => undefined }
  // Format 1 has kept its page key after a change of recipients, so former recipients have that key.
  return { index: { ...index, key: randomBytes(32).toString('hex') }, convert: (row) => tree.entryOf(row) }
}
