import { parseTypedPath, tryParseCidOrRootPath } from '@ipfs-cluster/api'
import { listedCid, MAX_CID } from './row.ts'
import type { ListedPin, ListOptions } from './row.ts'

/** Maximum length of the path or URL of a CID. */
const MAX_URL = 4 * MAX_CID

/** Reads a CID, also as a path or a gateway URL. @throws Error for any other text, unless it is an accepted path */
export function readTarget(text: string, { hasPaths = false }: ListOptions): ListedPin['target'] {
  if (!isPathLike(text)) return listedCid(text)
  return rootOf(text) ?? (hasPaths ? parseTypedPath(text).text : listedCid(text))
}

export function isPathLike(text: string): boolean {
  return /[/:]/.test(text)
}

/** Returns the CID of a path or URL without a path below that CID. */
export function rootOf(text: string): ReturnType<typeof tryParseCidOrRootPath> {
  return text.length > MAX_URL ? undefined : tryParseCidOrRootPath(text)
}
