/**
 * The guard against a collapsed source, such as an unmounted volume with one stray file, whose versions would push out
 * all snapshots. A peer applies it to stored sizes, and an encrypting client to those of the plaintext.
 */
import { readableSize } from '../byte-size.ts'

/** Content has *collapsed* if it is under this fraction of a version that has at least this many bytes. */
const COLLAPSE = { fraction: 0.1, minBytes: 100_000 }

/**
 * @param version - the ID of the version that the content replaces
 * @param bytes - the size of the new content, and of that version
 * @returns the reason for a refusal; undefined unless the content has collapsed
 */
export function describeCollapse(version: string, bytes: { added: number; replaced: number }): string | undefined {
  if (bytes.replaced < COLLAPSE.minBytes || bytes.added >= COLLAPSE.fraction * bytes.replaced) return undefined
  return `the content has ${readableSize(bytes.added)}, under a tenth of the ${readableSize(bytes.replaced)} of version ${version}, so the alias is unchanged`
}
