import { escapeControls } from '@ipfs-cluster/api'
import type { PeerId, TrashEntry } from '@ipfs-cluster/api'
import { duration, ExitError, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues, TextSink } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'

/** Flags that select entries of the trash. */
export const trashFlags = {
  since: duration({ summary: 'only the pins that were removed within this duration, such as 30m' }),
  search: string({ helpValue: 'TEXT', summary: 'only the pins whose name, owner or CID contains this text' })
}

export interface TrashSelection extends Partial<FlagValues<typeof trashFlags>> {
  /** The names of the flags on the command line. */
  readonly given: ReadonlySet<string>
  /** @default no limit */
  readonly limit?: number
  /** Called after the last entry if those of a peer are missing. */
  readonly onIncomplete?: () => void
}

/** Lists the selected entries of the trash, the newest first. Then warns of each peer whose entries are missing. */
export async function* selectTrash(
  client: ClusterClient,
  { since = 0, search = '', limit = 0, given, onIncomplete }: TrashSelection,
  stderr: TextSink
): AsyncGenerator<TrashEntry, void, void> {
  if (given.has('since') && since <= 0) throw new ExitError('error : --since must be positive, such as 30m')
  // An unset variable in a script would otherwise select everything.
  if (given.has('search') && search === '') throw new ExitError('error : --search is empty. Omit it to select all pins')
  if (limit < 0) throw new ExitError('error : --limit must not be negative')
  let silent: readonly PeerId[] = []
  let count = 0
  const selection = { search, since: since || undefined }
  for await (const entry of client.trash.list({ ...selection, onSummary: (each) => (silent = each.silentPeers) })) {
    yield entry
    if (++count === limit) break
  }
  if (silent.length === 0) return
  onIncomplete?.()
  // The role "user" cannot read the names of the peers.
  const known = await client.knownPeers().catch(() => [])
  for (const peer of silent) {
    const name = escapeControls(known.find(({ id }) => id === peer)?.peername || peer)
    stderr.write(
      `warning : ${name} did not respond, so the pins that only it keeps are missing. Start it, and repeat the command\n`
    )
  }
}
