import { readFile } from 'node:fs/promises'
import { ClusterFacts, parseJSON, stringify } from '@ipfs-cluster/api'
import { ConfigError } from './errors.ts'
import { fileFailure, writeFileAtomic } from './files.ts'

/**
 * Reads the cluster facts of a peer; they are empty if the file does not exist.
 *
 * @throws ConfigError if the file is unreadable or malformed, because the peer could then trust a revoked peer
 */
export async function loadFacts(path: string): Promise<ClusterFacts> {
  try {
    return ClusterFacts.fromJSON(parseJSON(await readFile(path, 'utf8')))
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return ClusterFacts.zero()
    const fault = { path: [], allowed: 'a copy of this file from another peer of the cluster' }
    throw new ConfigError(fileFailure('read', path, cause), fault, { cause })
  }
}

/** Replaces the cluster facts of a peer. Resolves when they are on disk. */
export async function saveFacts(path: string, facts: ClusterFacts): Promise<void> {
  await writeFileAtomic(path, `${stringify(ClusterFacts.toJSON(facts), 2)}\n`, 0o600)
}
