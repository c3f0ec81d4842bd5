/** Decides whether an upload may store plaintext (docs/reference/aliases.md#plain-snapshots). */
import type { Alias } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import { refusal } from '../errors.ts'
import { liveVersions } from './alias.ts'
import type { Session } from './session.ts'

/**
 * Checks a plain snapshot whose user has not chosen plaintext. A backup is no request to publish.
 *
 * @param alias - undefined without an alias, and before its first version
 * @throws SnapshotError `ERR_PUBLIC_CLUSTER` unless the alias is plain already, or the cluster is known to be private
 */
export async function checkNotPublished(session: Session, alias: Alias | undefined): Promise<void> {
  const [newest] = liveVersions(alias)
  if (newest !== undefined && newest.isEncrypted !== true) return
  const reason = await whyPublic(session)
  if (reason === undefined) return
  const hasKey = (await session.keys().catch(() => undefined)) !== undefined
  throw refusal(
    'ERR_PUBLIC_CLUSTER',
    `the snapshot is not encrypted, and the cluster may publish it: ${reason}`,
    { text: 'To encrypt it', add: { encrypt: true }, ...(!hasKey && { command: ['key', 'add'] }) },
    { text: 'Only if anyone may read all of its files', add: { encrypt: false } }
  )
}

/** @returns undefined if the cluster is known to be private */
async function whyPublic({ client, signal }: Session): Promise<string | undefined> {
  const unknown = 'the peer does not report whether its IPFS nodes are private'
  try {
    const { isPrivate, reason = unknown } = await client.privacy({ signal })
    return isPrivate ? undefined : reason
  } catch (error) {
    // Go peers and earlier releases lack the route.
    if (hasCode(error, 'ERR_NO_ROUTE')) return unknown
    throw error
  }
}
