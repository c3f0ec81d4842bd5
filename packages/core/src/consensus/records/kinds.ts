import {
  AcceptedLoss,
  ALIAS_NAME,
  ClusterError,
  DefaultPolicy,
  Denial,
  EventRecord,
  FollowFailure,
  IdentityRecord,
  isDefined,
  NumberRecord,
  parsePolicy,
  PeerCreator,
  PinRequest,
  ReleaseRecord,
  RemovedVersion,
  RoleRecord,
  ShareRecord,
  SignedName,
  SizeRecord,
  StoredIpnsKey,
  StoredKeys,
  StoredPolicy,
  StoredToken,
  User,
  Webhook
} from '@ipfs-cluster/api'
import type { JsonDocument, JsonObject } from '@ipfs-cluster/api'
import type { Change, Put, Removal } from '@ipfs-cluster/merkle-crdt'
import { isDagSize } from '../../ipfs/dag-size.ts'
import { findWebhookError } from './check-webhook.ts'

/** The format of all keys. Datastore keys and backups rely on it. */
const KEY = /^[a-z-]+:[\w.@+:-]{0,4096}$/

/** A type of record. Its keys have the form `KIND:ID`, and its values are JSON. */
export class RecordKind<T> {
  /** The key prefixes of all kinds. */
  static readonly prefixes = new Set<string>()

  readonly prefix: string
  readonly codec: JsonDocument<T>
  readonly #isValid: (value: T, id: string, json: JsonObject) => boolean

  constructor(
    name: string,
    codec: JsonDocument<T>,
    isValid: (value: T, id: string, json: JsonObject) => boolean = () => true
  ) {
    this.prefix = `${name}:`
    RecordKind.prefixes.add(this.prefix)
    this.codec = codec
    this.#isValid = isValid
  }

  /** Returns the ID in a key, or undefined for a key of another kind. */
  idOf(key: string): string | undefined {
    return key.startsWith(this.prefix) ? key.slice(this.prefix.length) : undefined
  }

  /** @throws ClusterError `ERR_BAD_REQUEST` if the record would be read back as malformed, or with another value */
  put(id: string, value: T): Put {
    const key = this.prefix + id
    const bytes = Buffer.from(this.codec.toText(value))
    const stored = this.decode(key, bytes)
    if (stored !== undefined && bytes.equals(Buffer.from(this.codec.toText(stored))))
      return { type: 'put', key, value: bytes }
    throw new ClusterError(
      'ERR_BAD_REQUEST',
      `cannot store the ${this.prefix.slice(0, -1)}: it has an empty, malformed or oversized value. Check the input`
    )
  }

  delete(id: string): Removal {
    return { type: 'delete', key: this.prefix + id }
  }

  /** Returns undefined for an absent or malformed value, and for a key of another kind. */
  decode(key: string, bytes: Uint8Array | undefined): T | undefined {
    const id = this.idOf(key)
    if (id === undefined || bytes === undefined || !KEY.test(key)) return undefined
    try {
      const json = JSON.parse(Buffer.from(bytes).toString()) as JsonObject
      const value = this.codec.fromJSON(json)
      return this.#isValid(value, id, json) ? value : undefined
    } catch {
      return undefined
    }
  }
}

/** Names cannot contain the separators of keys, nor the colon that ends a name in Basic authentication. */
export const USER_NAME = /^[a-z0-9][a-z0-9._@+-]{0,63}$/

/** The owner of the aliases that belong to no user. This owner has no quotas, and is not a valid user name. */
export const CLUSTER_OWNER = '_cluster'

/**
 * The format of a request ID: the creation time and a random number, so that the requests of a user are stored in
 * chronological order.
 */
export const REQUEST_ID = /^[0-9a-f]{24}$/

/** Users, keyed by name. */
export const USERS = new RecordKind('user', User, ({ name }, id) => name === id && USER_NAME.test(name))

/**
 * Roles, keyed by user name. A role record overrides the role in the user record, so that changing a quota cannot undo
 * a concurrent demotion.
 */
export const ASSIGNED_ROLES = new RecordKind('role', RoleRecord)

/**
 * Public keys, keyed by user name. They are separate from the user record, so that publishing a key cannot undo a
 * concurrent change of a quota.
 */
export const PUBLIC_KEYS = new RecordKind('keys', StoredKeys)

/** Webhooks, keyed by webhook ID. Immutable. */
export const WEBHOOKS = new RecordKind(
  'webhook',
  Webhook,
  (webhook, id) => webhook.id === id && findWebhookError(webhook) === undefined
)

/** Tokens, keyed by token ID. Immutable. */
export const TOKENS = new RecordKind('token', StoredToken, (token, id) => token.id === id)

/** The creators of peers, keyed by peer ID. */
export const PEER_CREATORS = new RecordKind('peer-creator', PeerCreator)

/**
 * Number of characters of an identity's ID that end the name of its account. The suffix prevents the identity from
 * logging in as any other user.
 */
export const IDENTITY_SUFFIX_LENGTH = 8

/**
 * External identities, keyed by the SHA-256 hash of issuer and subject. A record outlives its user, so that a removed
 * user cannot get a new account.
 */
export const IDENTITIES = new RecordKind(
  'identity',
  IdentityRecord,
  ({ user }, id) => USER_NAME.test(user) && user.endsWith(`+${id.slice(0, IDENTITY_SUFFIX_LENGTH)}`)
)

// In the set, an addition wins over a concurrent removal. Withdrawing access must always win, so it adds a record.

/** Removed users, keyed by user name. */
export const REMOVED_USERS = new RecordKind('removed', EventRecord)

/** Revoked tokens, keyed by token ID. */
export const REVOKED_TOKENS = new RecordKind('revoked', EventRecord)

/** Revoked token families, keyed by the ID of their first token. See `TokenInfo.family`. */
export const REVOKED_FAMILIES = new RecordKind('revoked-family', EventRecord)

/** Keyed by the name of a removed user. A record revokes all tokens that name that user as a creator. */
export const REVOKED_CREATORS = new RecordKind('revoked-creator', EventRecord)

/** Pin requests, keyed by {@link requestKey}. */
export const REQUESTS = new RecordKind(
  'request',
  PinRequest,
  (request, id) => requestKey(request) === id && isRequest(request)
)

/** Failures to follow a source, keyed by the full name of the alias. */
export const FOLLOW_FAILURES = new RecordKind('follow-failure', FollowFailure)

/**
 * The highest number among the removed versions of an alias, so that no number is used twice. Keyed by the full name of
 * the alias.
 */
export const VERSION_NUMBERS = new RecordKind('version-number', NumberRecord)

/**
 * Alias rules, keyed by `ALIAS:RULE:VALUE` with the full alias name, so that no concurrent change overwrites another.
 */
export const ALIAS_RULES = new RecordKind(
  'alias-rule',
  NumberRecord,
  ({ value }, id) => value > 0 && id.endsWith(`:${value}`)
)

/** Removed alias versions, keyed by {@link removedVersionKey}. */
export const REMOVED_VERSIONS = new RecordKind(
  'removed-version',
  RemovedVersion,
  ({ version }, id) => version.alias !== undefined && removedVersionKey(version) === id && isRequest(version)
)

/** Secret IPNS keys, keyed by IPNS name, so that a key belongs to one alias even after concurrent imports. */
export const IPNS_KEYS = new RecordKind('ipns-key', StoredIpnsKey, ({ name }, id) => name === id)

/**
 * Signed IPNS records, keyed by {@link signedNameKey}, so that the highest sequence number wins over a concurrent
 * renewal of a lower one.
 */
export const SIGNED_NAMES = new RecordKind('ipns-record', SignedName, (signed, id) => signedNameKey(signed) === id)

/** Shares, keyed by `OWNER:ALIAS:USER`. */
export const SHARES = new RecordKind('share', ShareRecord)
/**
 * Revoked shares, keyed by share ID. They are separate from the shares, so that a revocation wins over a concurrent
 * change.
 */
export const REVOKED_SHARES = new RecordKind('revoked-share', ShareRecord)
/**
 * Evidence that the last request of a CID was removed, keyed by pin key. Without this record, no peer removes the pin.
 */
export const RELEASES = new RecordKind('released', ReleaseRecord)

/** DAG sizes, keyed by pin key. */
export const SIZES = new RecordKind('size', SizeRecord, ({ bytes }) => isDagSize(bytes))

/**
 * Policies, keyed by name. A policy with a rule of a newer version counts as malformed, so that nothing is placed
 * against that rule.
 */
export const POLICIES = new RecordKind('policy', StoredPolicy, (_, id, json) => parsePolicy(json['policy']).name === id)

/** The default policy, in a single record. */
export const DEFAULT_POLICIES = new RecordKind('default-policy', DefaultPolicy)

/** Denials, keyed by {@link blockId}. A denial wins over its concurrent removal. */
export const DENIALS = new RecordKind('deny', Denial, ({ cid }, id) => isDefined(cid) && blockId(cid) === id)

/** Blocks whose loss was accepted, keyed by {@link blockId}. */
export const ACCEPTED_LOSSES = new RecordKind(
  'lost-block',
  AcceptedLoss,
  ({ cid }, id) => isDefined(cid) && blockId(cid) === id
)

const REVOCATIONS = [REMOVED_USERS, REVOKED_TOKENS, REVOKED_FAMILIES, REVOKED_CREATORS, REVOKED_SHARES]

/** True for a change that only withdraws access. */
export function isRevocation({ type, key }: Change): boolean {
  return (type === 'delete' ? [PUBLIC_KEYS, WEBHOOKS] : REVOCATIONS).some((kind) => kind.idOf(key) !== undefined)
}

/** ID of a record about a block: its multihash in hexadecimal. */
export function blockId({ multihash }: Denial['cid']): string {
  return Buffer.from(multihash.bytes).toString('hex')
}

/** ID of the record of a request. */
export function requestKey({ owner, id }: Pick<PinRequest, 'owner' | 'id'>): string {
  return `${owner}:${id}`
}

/** ID of the record of a removed version. With an empty `id`, the prefix for its alias. */
export function removedVersionKey({
  owner,
  alias,
  id
}: Pick<PinRequest, 'owner' | 'id'> & { alias?: { name: string } | undefined }): string {
  return `${owner}:${alias?.name}:${id}`
}

/** ID of the record of a signed IPNS record. */
export function signedNameKey({ name, sequence }: SignedName): string {
  return `${name}:${sequence}`
}

function isRequest({ owner, id, cid, alias }: PinRequest): boolean {
  return (
    (USER_NAME.test(owner) || owner === CLUSTER_OWNER) &&
    REQUEST_ID.test(id) &&
    isDefined(cid) &&
    (alias === undefined || (ALIAS_NAME.test(alias.name) && alias.follow?.interval !== 0))
  )
}
