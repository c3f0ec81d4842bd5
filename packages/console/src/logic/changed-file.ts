import type { AddEntry } from '@ipfs-cluster/client'

/**
 * Returns the name of the first file that was changed or removed after it was chosen. Browsers refuse to read such a
 * file.
 */
export async function changedFile(entries: readonly AddEntry[]): Promise<string | undefined> {
  for (const entry of entries) {
    if (entry.type !== 'file' || !(entry.content instanceof Blob)) continue
    try {
      await entry.content.slice(0, 1).arrayBuffer()
    } catch {
      return entry.name
    }
  }
  return undefined
}
