import type { TrashEntry } from '@ipfs-cluster/api'
import { duration, ExitError } from '@ipfs-cluster/cli-kit'
import type { GoFlag } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'

export const sinceFlag: GoFlag<number> = duration({
  summary: 'only the pins that were removed within this duration, such as 30m'
})

/** Lists the entries of the trash that `--since` selects. */
export async function* selectTrash(
  client: ClusterClient,
  { since }: { since: number },
  given: ReadonlySet<string>
): AsyncGenerator<TrashEntry, void, void> {
  if (given.has('since') && since <= 0) throw new ExitError('error : --since must be positive, such as 30m')
  const start = since > 0 ? Date.now() - since : -Infinity
  for await (const entry of client.trash.list()) if (entry.removed.toMilliseconds() >= start) yield entry
}
