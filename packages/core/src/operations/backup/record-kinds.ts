import {
  ASSIGNED_ROLES,
  DEFAULT_POLICIES,
  DENIALS,
  IDENTITIES,
  IPNS_KEYS,
  PEER_CREATORS,
  POLICIES,
  PUBLIC_KEYS,
  REMOVED_USERS,
  REVOKED_CREATORS,
  REVOKED_FAMILIES,
  REVOKED_SHARES,
  REVOKED_TOKENS,
  SHARES,
  SIGNED_NAMES,
  TOKENS,
  USERS,
  VERSION_NUMBERS,
  WEBHOOKS
} from '../../consensus/records/index.ts'
import type { RecordKind } from '../../consensus/records/index.ts'
import { REMOVED_ALIASES } from '../../legacy/aliases.ts'

export type AnyKind = Pick<RecordKind<unknown>, 'prefix' | 'idOf' | 'decode'>

/**
 * The records of IPNS names, which only a caller who may export the keys gets. A key follows its records, so that it
 * never lacks its sequence number.
 */
export const IPNS_KINDS: readonly AnyKind[] = [SIGNED_NAMES, IPNS_KEYS]

/**
 * The records of a backup, in the order of a restore. Access is withdrawn before it is granted, so that an interruption
 * cannot revive a token. Pin requests and sizes are stored with their pins, and rules with their aliases. Releases and
 * removed versions are left out, because they belong to the trash. Accepted losses are left out too, because their
 * blocks may have been recovered.
 */
export const BACKUP_KINDS: readonly AnyKind[] = [
  REMOVED_USERS,
  REVOKED_TOKENS,
  REVOKED_FAMILIES,
  REVOKED_CREATORS,
  REVOKED_SHARES,
  DENIALS,
  POLICIES,
  DEFAULT_POLICIES,
  USERS,
  ASSIGNED_ROLES,
  PUBLIC_KEYS,
  IDENTITIES,
  TOKENS,
  PEER_CREATORS,
  VERSION_NUMBERS,
  REMOVED_ALIASES,
  SHARES,
  ...IPNS_KINDS,
  WEBHOOKS
]
