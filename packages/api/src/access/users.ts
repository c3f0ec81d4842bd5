import {
  absentable,
  boolean,
  choice,
  emptyMeans,
  integer,
  list,
  openChoice,
  text,
  unsigned,
  word
} from '../json/codec.ts'
import { time } from '../json/kinds.ts'
import { field, optional, storedStruct, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { ROLES, SCOPES, TOKEN_SCOPES } from './permissions.ts'

const role = choice('a role', ROLES)
const scope = choice('a scope', SCOPES)

/** The fields that record who created an object that grants access. */
export const CREATOR_FIELDS = {
  /** Name of the user or administrator who created the object. Omitted if the API required no credentials. */
  createdBy: optional('created_by', absentable(text)),
  /**
   * Users who issued the credentials of the creator, directly or through other tokens. Any of these users could have
   * used the credentials.
   */
  createdVia: optional('created_via', absentable(list(text)))
}

/** The creator of an object. */
export interface Creator {
  createdBy?: string | undefined
  createdVia?: string[] | undefined
}

/** Lists all users who could have created an object. */
export function creatorsOf({ createdBy, createdVia = [] }: Creator): string[] {
  return createdBy === undefined ? createdVia : [...createdVia, createdBy]
}

/** An object that a user has created, or could have created with a token that they issued. */
export interface Creation extends Infer<typeof Creation> {}
export const Creation = struct('Creation', {
  /** Type of the object. `user` also covers a user whose role was changed. */
  kind: field('kind', word('token', 'user', 'keys', 'webhook', 'peer')),
  /** ID of a token, a webhook or a trusted peer, or the name of a user. */
  id: field('id', text),
  /** Description, such as the user and the name of a token. */
  description: field('description', text),
  ...CREATOR_FIELDS
})

/** The record of the administrator who has invited or trusted a peer. */
export interface PeerCreator extends Infer<typeof PeerCreator> {}
export const PeerCreator = storedStruct('PeerCreator', {
  /** Time when the peer became trusted. */
  at: field('at', time),
  ...CREATOR_FIELDS
})

/** A user. The quotas apply to the role `user`, and 0 means unlimited. */
export interface User extends Infer<typeof User> {}
export const User = storedStruct('User', {
  /** Unique name. */
  name: field('name', text),
  /** Role of the user. */
  role: field('role', openChoice(ROLES)),
  /** Quota on the total size of the user's distinct CIDs, in bytes. */
  maxBytes: field('max_bytes', unsigned),
  /** Quota on the number of pin requests. */
  maxPins: field('max_pins', unsigned),
  /** Quota on the number of CIDs that are still being fetched. */
  maxInProgress: field('max_in_progress', unsigned),
  /** Placement policy of the user's new pins. Omitted if the default of the cluster applies. */
  policy: optional('policy', absentable(text)),
  /** Other placement policies that the user can select. */
  allowedPolicies: optional('allowed_policies', absentable(list(text))),
  /** True if the peers reject plaintext from this user, and in the aliases of this user. */
  encrypt: optional('encrypt', absentable(boolean)),
  /** Time when the user was created. */
  created: field('created', time),
  ...CREATOR_FIELDS
})

/** The latest role that was assigned to an existing user. */
export interface RoleRecord extends Infer<typeof RoleRecord> {}
export const RoleRecord = storedStruct('RoleRecord', {
  /** Role of the user. */
  role: field('role', openChoice(ROLES)),
  ...CREATOR_FIELDS
})

/** Settings of a user. An omitted setting keeps its value, or gets its default for a new user. */
export interface UserSettings extends Infer<typeof UserSettings> {}
export const UserSettings = struct('UserSettings', {
  /** Role of the user. The default is `user`. */
  role: optional('role', absentable(role)),
  /** Quota on bytes, or 0 for no limit. The default is 0. */
  maxBytes: optional('max_bytes', absentable(unsigned)),
  /** Quota on pin requests, or 0 for no limit. The default is 100,000. */
  maxPins: optional('max_pins', absentable(unsigned)),
  /** Quota on CIDs that are still being fetched, or 0 for no limit. The default is 100. */
  maxInProgress: optional('max_in_progress', absentable(unsigned)),
  /** Placement policy of the user's new pins. The default is empty, which selects the default of the cluster. */
  policy: optional('policy', absentable(emptyMeans(text, 'The default of the cluster'))),
  /** Other placement policies that the user can select. The default is none. */
  allowedPolicies: optional('allowed_policies', absentable(emptyMeans(list(text), 'No other policies'))),
  /** Makes the peers refuse plaintext from the user, and `ipfs-cluster-ctl add` encrypt. The default is false. */
  encrypt: optional('encrypt', absentable(boolean))
})

/** A user to add. */
export interface NewUser extends Infer<typeof NewUser> {}
export const NewUser = struct('NewUser', {
  /** Up to 64 lowercase letters, digits and characters of `._@+-`. */
  name: field('name', text),
  ...UserSettings.fields
})

/** Resources that count toward the quotas of a user. */
export interface Usage extends Infer<typeof Usage> {}
export const Usage = struct('Usage', {
  /** Total size of the distinct CIDs in bytes, excluding CIDs in progress. Replicas do not count. */
  bytes: field('bytes', integer),
  /**
   * Size of the content whose last request the user has removed within `access.unpin_after`, plus the data that the
   * user's failed uploads and fetches have recently left on this peer. The amount above the quota on bytes counts
   * toward that quota. Omitted if there is no such content.
   */
  removedBytes: optional('removed_bytes', absentable(integer)),
  /** Like `removed_bytes`, but counts pins. */
  removedPins: optional('removed_pins', absentable(integer)),
  /** Number of pin requests, including failed requests. */
  pins: field('pins', integer),
  /** Number of CIDs whose size is unknown, because no peer has reported the complete content yet. */
  inProgress: field('in_progress', integer),
  /** Number of pin requests that have failed permanently. */
  failed: field('failed', integer)
})

/** A user and their usage. */
export interface UserInfo extends Infer<typeof UserInfo> {}
export const UserInfo = struct('UserInfo', { ...User.fields, usage: field('usage', Usage) })

/** The public keys of a user, for client-side encryption. */
export interface PublicKeys extends Infer<typeof PublicKeys> {}
export const PublicKeys = struct('PublicKeys', {
  /** Recipients in the format of age, such as `age1…`. */
  keys: field('keys', emptyMeans(list(text), 'The user has no keys'))
})

/** Public keys as peers store them. */
export interface StoredKeys extends Infer<typeof StoredKeys> {}
export const StoredKeys = storedStruct('StoredKeys', { ...PublicKeys.fields, ...CREATOR_FIELDS })

/** Settings of a new token. */
export interface TokenSettings extends Infer<typeof TokenSettings> {}
export const TokenSettings = struct('TokenSettings', {
  /** User of the token. The default is the caller. Only administrators can name another user. */
  user: optional('user', absentable(text)),
  /** Description of the token, such as `deploy`. */
  name: optional('name', absentable(emptyMeans(text, 'No description'))),
  /** Scope of the token. The default is `full`. */
  scope: optional('scope', absentable(scope)),
  /** Lifetime in seconds. By default, the token expires with the credentials of the caller. */
  expiresIn: optional('expires_in', absentable(unsigned)),
  /** Maximum size of each upload in bytes. Requires the scope `add-only`. */
  maxBytes: optional('max_bytes', absentable(unsigned))
})

const TOKEN_FIELDS = {
  /** Public identifier, which is the second part of the token. */
  id: field('id', text),
  /** Name of the user. Empty for an invitation by an administrator who is not a user. */
  user: field('user', text),
  /** Description of the token. */
  name: field('name', text),
  /** Scope of the token. `join` is an unused invitation for a peer. */
  scope: field('scope', openChoice(TOKEN_SCOPES)),
  /** Maximum size of each upload in bytes. Omitted if only the quota of the user applies. */
  maxBytes: optional('max_bytes', unsigned),
  /** Time when the token was created. */
  created: field('created', time),
  /** Time when the token expires. Omitted if it does not expire. */
  expires: optional('expires', time),
  /**
   * ID of the token that created this invitation, or this session from `POST /token`. Revoking the parent revokes both
   * tokens.
   */
  parent: optional('parent', text),
  /** ID of the first token in the chain, if another token of the same user created this token. */
  family: optional('family', text),
  ...CREATOR_FIELDS
}

/** A token without its secret. */
export interface TokenInfo extends Infer<typeof TokenInfo> {}
export const TokenInfo = struct('TokenInfo', {
  ...TOKEN_FIELDS,
  /** True if the token was revoked. */
  revoked: field('revoked', boolean)
})

/** A new token. */
export interface CreatedToken extends Infer<typeof CreatedToken> {}
export const CreatedToken = struct('CreatedToken', {
  ...TOKEN_FIELDS,
  /** The token. Peers store only its hash, so it cannot be shown again. */
  token: field('token', text)
})

/** A token as peers store it. */
export interface StoredToken extends Infer<typeof StoredToken> {}
export const StoredToken = storedStruct('StoredToken', {
  ...TOKEN_FIELDS,
  /** SHA-256 of the token, in hex. */
  hash: field('hash', text)
})

/** The identity of the caller. */
export interface WhoAmI extends Infer<typeof WhoAmI> {}
export const WhoAmI = struct('WhoAmI', {
  /** Name of the user. Empty if the API requires no credentials. */
  name: field('name', text),
  /** Role of the caller. */
  role: field('role', role),
  /** Permissions that the role and the scope of the token grant. */
  permissions: field('permissions', list(text)),
  /** Quotas and usage. Omitted for administrators from `service.json`, and for add-only tokens. */
  user: optional('user', absentable(UserInfo)),
  /** The setting `encrypt` of the user, which add-only tokens need too. */
  encrypt: optional('encrypt', absentable(boolean)),
  /** The token of this request. Omitted for administrators from `service.json`. */
  token: optional('token', absentable(TokenInfo))
})

/** Returns the remaining quota in bytes. It is Infinity without a quota on bytes, and negative above the quota. */
export function bytesLeft({ maxBytes, usage }: UserInfo): number {
  return maxBytes === 0 ? Infinity : maxBytes - usage.bytes - beyondAllowance(usage.removedBytes, maxBytes)
}

/**
 * The part of the removed content that counts toward a quota. Removed content stays for a while. One quota of it is
 * free, so that a user can replace all content.
 */
export function beyondAllowance(removed: number | undefined, quota: number): number {
  return Math.max(0, (removed ?? 0) - quota)
}
