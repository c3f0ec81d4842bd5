/** Finds the keys that former writers have (docs/dev/spec/encryption.md#former-writers). Pure. */
import { hash } from 'node:crypto'
import { MAX_KEY_IDS } from '@ipfs-cluster/api'
import type { FormerWriter } from '@ipfs-cluster/api'
import type { Recipient } from '../format/pages.ts'
import { splitAliasName, writerKeys } from './record.ts'
import type { Exclusion } from './record.ts'

/** Identifies public keys to the peer. The IDs of one key differ between aliases. */
export function keyIdsOf(alias: string, publicKeys: readonly string[] = []): string[] {
  const { name } = splitAliasName(alias)
  return publicKeys
    .slice(0, MAX_KEY_IDS)
    .map((key) => hash('sha256', `ipfs-cluster-key-id\n${name}\n${key}`).slice(0, 32))
}

export interface ExclusionInputs {
  readonly alias: string
  /** The public keys to look for. */
  readonly keys: readonly string[]
  /** A version that a key of the user has written, for versions without key IDs. */
  readonly authenticated: { readonly version: string; readonly recipients: readonly Recipient[] } | undefined
  /** The peer's data, which can only cause refusals. */
  readonly reported: readonly FormerWriter[]
}

/** Returns the keys that the peer reports for former writers. */
export function reportedExclusions({ alias, keys, authenticated, reported }: ExclusionInputs): Exclusion[] {
  return reported.flatMap(({ name: user, version, keyIds }) => {
    const declared = keys.filter((key) => keyIdsOf(alias, [key]).some((id) => keyIds.includes(id)))
    const last = authenticated?.version === version ? writerKeys(authenticated.recipients) : []
    return [...new Set([...declared, ...last])].map((key) => ({ user, key, isTyped: false }))
  })
}

/** Adds exclusions to those of a record. A typed one replaces one that the peer has reported. */
export function withExclusions(recorded: readonly Exclusion[] = [], added: readonly Exclusion[]): Exclusion[] {
  const all = new Map<string, Exclusion>()
  for (const each of [...recorded, ...added]) {
    const id = `${each.key} ${each.user}`
    if (all.get(id)?.isTyped !== true) all.set(id, each)
  }
  return [...all.values()]
}
