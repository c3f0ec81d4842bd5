import { readFile } from 'node:fs/promises'
import { parsePeerId, stringify } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { ConfigError } from './errors.ts'
import { fileFailure, writeFileAtomic } from './files.ts'
import type { PeerDirectory } from './directory.ts'
import { replaceIn, requireLocal } from './edit.ts'
import { consensusOf, parseDocument, parseServiceConfig, sourceOf } from './service-config.ts'

/** Path of the trusted peers in service.json. */
const KEY = ['consensus', 'crdt', 'trusted_peers'] as const

/**
 * Adds trusted peers to a service.json, and keeps its other content. Returns the new text; undefined if they are
 * trusted already.
 *
 * @param file - name of the document for error messages
 * @throws ConfigError if it is invalid, refers to a remote configuration, or is for Raft
 */
export function trustMore(text: string, peers: readonly PeerId[] | '*', file: string): string | undefined {
  requireLocal(text, 'trusted_peers')
  const config = parseServiceConfig(text, file)
  if (consensusOf(config) !== 'crdt') {
    throw new ConfigError('trusted peers apply only to CRDT consensus')
  }
  const trusted = config.consensus.crdt?.trustedPeers ?? []
  if (trusted === '*') return undefined
  const all = peers === '*' ? ['*'] : [...new Set([...trusted, ...peers])]
  if (peers !== '*' && all.length === trusted.length) return undefined
  return stringify(replaceIn(parseDocument(text), KEY, all), 2)
}

/**
 * Removes peers from the list of trusted peers in a service.json, and keeps its other content. Returns the new text;
 * undefined if the file lists none of them.
 *
 * @param file - name of the document for error messages
 * @throws ConfigError if it is invalid
 */
export function trustLess(text: string, peers: readonly PeerId[], file: string): string | undefined {
  if (sourceOf(text) !== undefined) return undefined
  const trusted = parseServiceConfig(text, file).consensus.crdt?.trustedPeers ?? '*'
  if (trusted === '*') return undefined
  const rest = trusted.filter((peer) => !peers.includes(peer))
  return rest.length === trusted.length ? undefined : stringify(replaceIn(parseDocument(text), KEY, rest), 2)
}

/**
 * Reads the revoked peers of a directory; none if it has no such file. They are not in service.json, which may be remote,
 * read-only, or overridden by the environment.
 *
 * @throws ConfigError if the file is unreadable, or has a line that is no peer ID, comment or blank
 */
export async function loadRevokedPeers({ revoked: path }: Pick<PeerDirectory, 'revoked'>): Promise<PeerId[]> {
  const allowed = 'a readable file with one peer ID per line'
  const text = await readFile(path, 'utf8').catch((cause: unknown) => {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw new ConfigError(fileFailure('open', path, cause), { path: [], allowed }, { cause })
  })
  return text.split('\n').flatMap((line, index) => {
    const id = line.replace(/#.*/, '').trim()
    try {
      return id === '' ? [] : [parsePeerId(id)]
    } catch (cause) {
      throw new ConfigError(`line ${index + 1} of ${path} is not a peer ID`, { path: [], allowed }, { cause })
    }
  })
}

/** Replaces the revoked peers of a directory. The file is world-readable, since the daemon may run as another user. */
export async function saveRevokedPeers(
  directory: Pick<PeerDirectory, 'revoked'>,
  peers: readonly PeerId[]
): Promise<void> {
  await writeFileAtomic(directory.revoked, peers.map((peer) => `${peer}\n`).join(''), 0o644)
}
