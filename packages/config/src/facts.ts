import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { ClusterFacts, parseJSON, stringify } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { replaceIn } from './edit.ts'
import { ConfigError } from './errors.ts'
import { fileFailure, writeFileAtomic } from './files.ts'
import { loadRevokedPeers } from './legacy/revoked-peers.ts'
import { parseDocument, parseServiceConfig, sourceOf } from './service-config.ts'

/**
 * Reads the cluster facts of a peer; they are empty if the file does not exist.
 *
 * @throws ConfigError if the file is unreadable or malformed, because the peer could then trust a revoked peer
 */
export async function loadFacts(path: string): Promise<ClusterFacts> {
  const facts = await readFacts(path)
  const earlier = await loadRevokedPeers(dirname(path))
  return earlier.length === 0 ? facts : { ...facts, revoked: [...new Set([...facts.revoked, ...earlier])] }
}

async function readFacts(path: string): Promise<ClusterFacts> {
  try {
    return ClusterFacts.fromJSON(parseJSON(await readFile(path, 'utf8')))
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return ClusterFacts.zero()
    const fault = { path: [], allowed: 'a copy of this file from another peer of the cluster' }
    throw new ConfigError(fileFailure('read', path, cause), fault, { cause })
  }
}

/**
 * Replaces the cluster facts of a peer. Resolves when they are on disk.
 *
 * @param owner - the owner of the file. @default the account of this process
 */
export async function saveFacts(
  path: string,
  facts: ClusterFacts,
  owner?: { uid: number; gid: number }
): Promise<void> {
  await writeFileAtomic(path, `${stringify(ClusterFacts.toJSON(facts), 2)}\n`, 0o600, owner)
}

/**
 * Replaces `trusted_peers` in a service.json, and keeps all other content.
 *
 * @param file - name of the document for error messages
 * @returns undefined for Raft, and for a configuration that is loaded from a URL
 * @throws ConfigError if the configuration is invalid
 */
export function withTrustedPeers(text: string, peers: readonly PeerId[], file: string): string | undefined {
  if (sourceOf(text) !== undefined || parseServiceConfig(text, file).consensus.crdt === undefined) return undefined
  return stringify(replaceIn(parseDocument(text), ['consensus', 'crdt', 'trusted_peers'], [...peers]), 2)
}
