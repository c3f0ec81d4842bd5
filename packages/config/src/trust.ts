import { stringify, redactUrl } from '@ipfs-cluster/api'
import type { JsonObject, PeerId } from '@ipfs-cluster/api'
import { ConfigError } from './errors.ts'
import { isObject } from './go-type.ts'
import { keyIn } from './read.ts'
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
  const source = sourceOf(text)
  if (source !== undefined) {
    throw new ConfigError('the configuration is not in this file', {
      path: ['source'],
      found: redactUrl(source),
      allowed: 'a configuration of its own; change trusted_peers at that address'
    })
  }
  const config = parseServiceConfig(text, file)
  if (consensusOf(config) !== 'crdt') {
    throw new ConfigError('only the consensus "crdt" has trusted peers', { path: ['consensus'] })
  }
  const trusted = config.consensus.crdt?.trustedPeers ?? []
  if (trusted === '*') return undefined
  const all = peers === '*' ? ['*'] : [...new Set([...trusted, ...peers])]
  if (peers !== '*' && all.length === trusted.length) return undefined
  return stringify(replaceIn(parseDocument(text), KEY, all), 2)
}

function replaceIn(document: JsonObject, [name, ...rest]: readonly string[], value: string[]): JsonObject {
  if (name === undefined) return document
  const key = keyIn(document, name) ?? name
  const below = document[key] ?? null
  return { ...document, [key]: rest.length === 0 ? value : replaceIn(isObject(below) ? below : {}, rest, value) }
}
