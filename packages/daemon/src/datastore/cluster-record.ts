/**
 * Detects that a published configuration now describes another cluster, in which case the peer would merge both
 * pinsets. To detect that, the peer directory stores a record of the cluster that its datastore belongs to.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { quote, shellWord } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { loadFacts, writeFileAtomic } from '@ipfs-cluster/config'
import type { PeerConfig, PeerDirectory, ServiceConfig } from '@ipfs-cluster/config'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'

export const CLUSTER_RECORD = 'cluster.json'

/** The values that identify a cluster. The secret is not among them, because it can be rotated. */
export interface ClusterRecord {
  /** `consensus.crdt.cluster_name`. */
  readonly name: string
  /** The trusted peers. Empty if the configuration trusts all peers, or none. */
  readonly trusted: readonly PeerId[]
}

export function recordOf({ consensus: { crdt } }: ServiceConfig): ClusterRecord {
  const { clusterName: name = '', trustedPeers = '*' } = crdt ?? {}
  return { name, trusted: trustedPeers === '*' ? [] : trustedPeers }
}

/** @returns how the clusters differ; undefined if they are the same */
export function whyReplaced(former: ClusterRecord, current: ClusterRecord): string | undefined {
  if (former.name !== current.name)
    return `cluster_name has changed from ${quote(former.name)} to ${quote(current.name)}`
  const areListed = former.trusted.length > 0 && current.trusted.length > 0
  const hasCommonPeer = current.trusted.some((peer) => former.trusted.includes(peer))
  return areListed && !hasCommonPeer ? 'all trusted peers have changed' : undefined
}

/**
 * Reads the record, and adds the peers that the cluster has trusted since.
 *
 * @param fallback - the record to use if the file is absent or damaged
 */
export async function readRecord(directory: PeerDirectory, fallback: ClusterRecord): Promise<ClusterRecord> {
  const stored: unknown = await readFile(join(directory.path, CLUSTER_RECORD), 'utf8')
    .then(JSON.parse)
    .catch(() => undefined)
  const { name, trusted } = isRecord(stored) ? stored : fallback
  const facts = await loadFacts(directory.facts)
  return { name, trusted: [...new Set([...trusted, ...facts.trusted])] }
}

/**
 * @param former - the earlier record of the same cluster. Its trusted peers are kept while the configuration lists none
 */
export function saveRecord(directory: PeerDirectory, current: ClusterRecord, former?: ClusterRecord): Promise<void> {
  const trusted = current.trusted.length > 0 ? current.trusted : (former?.trusted ?? [])
  return writeFileAtomic(join(directory.path, CLUSTER_RECORD), `${JSON.stringify({ ...current, trusted })}\n`, 0o600)
}

/** Warns at each start of a peer whose remote configuration describes a different cluster than its datastore. */
export async function warnIfReplaced(
  { config, directory }: Pick<PeerConfig, 'config' | 'directory'>,
  log: Logger
): Promise<void> {
  const current = recordOf(config)
  try {
    const former = await readRecord(directory, current)
    const reason = whyReplaced(former, current)
    if (reason === undefined) return await saveRecord(directory, current, former)
    log.warn(
      `the remote configuration describes a different cluster: ${reason}. This peer still has the pinset of the former one. ` +
        `To drop it, stop the peer and run "ipfs-cluster-service -c ${shellWord(directory.path)} state cleanup". ` +
        `To keep it, delete ${join(directory.path, CLUSTER_RECORD)}`
    )
  } catch (err) {
    log.warn(`could not check whether the remote configuration describes the same cluster: ${messageOf(err)}`)
  }
}

function isRecord(value: unknown): value is ClusterRecord {
  const { name, trusted } = (value ?? {}) as Record<string, unknown>
  return typeof name === 'string' && Array.isArray(trusted)
}
