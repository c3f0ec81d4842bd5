/** `get` deletes nothing, so the next upload of its output would undo the edits that have removed or moved a path. */
import { lstat } from 'node:fs/promises'
import { join } from 'node:path'
import { escapeBytes, escapeControls } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { findAlias } from '../find-alias.ts'
import { locate } from '../get/locate.ts'
import type { LocateOptions, Location } from '../get/locate.ts'
import { explain } from '../snapshot-errors.ts'
import { seenVersion } from './seen.ts'
import type { Copy } from './seen.ts'

/**
 * Warns of the paths in a copy that edits have removed since its previous version. Never rejects: the download has succeeded.
 *
 * @returns false if there are some, or if that is unknown
 */
export async function checkLeftovers(
  client: ClusterClient,
  io: Io,
  copy: Copy,
  { downloaded, ...options }: LocateOptions & { downloaded: Location }
): Promise<boolean> {
  const warn = (text: string): void => void io.stderr.write(`warning: ${escapeControls(escapeBytes(text))}\n`)
  try {
    const alias = await findAlias(client, copy.local.name)
    const [seen, versions] = [await seenVersion(io, copy, alias), alias?.versions ?? []]
    const position = versions.findIndex(({ version }) => version === seen)
    if (position < 0 || !versions.slice(0, position).some(({ isEdit }) => isEdit)) return true
    const before = await locate(client, io, `@${copy.local.name}@${seen}`, { ...options, onWarning: () => {} })
    let count = 0
    for await (const { change, path } of downloaded.tree.changesSince(before.tree)) {
      const local = join(copy.paths[0] ?? '', path)
      if (change !== 'removed' || (await lstat(local).catch(() => undefined)) === undefined) continue
      warn(`an edit has removed ${local} from the alias`)
      count++
    }
    if (count > 0) io.stderr.write('Before the next "add", delete these paths, and repeat this command.\n')
    return count === 0
  } catch (error) {
    warn(`cannot list the paths that edits have removed, so the next "add" needs --force: ${explain(error)}`)
    return false
  }
}
