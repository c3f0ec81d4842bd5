import type {
  CreatedToken,
  Creation,
  PinRequest,
  Role,
  Scope,
  TokenInfo,
  TokenSettings,
  UserInfo,
  UserSettings,
  WhoAmI
} from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Login } from './tokens.ts'

/** The access that a verified OpenID Connect identity gets. */
export interface IdentityGrant {
  readonly issuer: string
  readonly subject: string
  /** An existing user, or a personal account. The first login creates that account with a name based on `label`. */
  readonly account: { readonly user: string } | { readonly label: string; readonly maxBytes: number }
  /** A personal account gets this role. An existing user must already have it. */
  readonly role: Role
  readonly scope: Scope
  /** Lifetime of the token in seconds. */
  readonly expiresIn: number
}

/**
 * Users, tokens and the backup of the records, for one caller. A method throws ClusterError `ERR_FORBIDDEN` if the caller
 * lacks the permission, and `ERR_UNKNOWN_USER` if a named user does not exist.
 */
export interface ClusterAccess {
  /**
   * Verifies a token, and looks up the current role of its user.
   *
   * @throws ClusterError `ERR_RECORDS_INCOMPLETE` if this peer may have missed a revocation
   */
  authenticate(token: string, options?: AbortOptions): Promise<Login>
  whoami(): Promise<WhoAmI>

  /** Lists the users by name, without removed users. */
  users(options?: AbortOptions): AsyncIterable<UserInfo>
  user(name: string): Promise<UserInfo>
  /** @throws ClusterError `ERR_BAD_REQUEST` if the name is invalid, reserved or in use */
  addUser(name: string, settings: UserSettings): Promise<UserInfo>
  /** Lowering a quota below the current usage removes nothing. */
  changeUser(name: string, settings: UserSettings): Promise<UserInfo>
  /**
   * Invalidates all tokens of a user. The name stays reserved.
   *
   * @param options - `unpin` also removes the pin requests, and `revoke` revokes the tokens, webhooks and public keys
   * in the result. Both are possible for a user that was removed earlier
   * @returns the objects that the user has created for others
   */
  removeUser(name: string, options?: AbortOptions & { unpin?: boolean; revoke?: boolean }): Promise<Creation[]>
  /** Public keys for client-side encryption. Every user can read them. */
  publicKeys(name: string): Promise<string[]>
  setPublicKeys(name: string, keys: readonly string[]): Promise<void>

  /** @param options - by default, `user` is the caller. For an administrator, the default is all users */
  tokens(options?: AbortOptions & { user?: string | undefined }): AsyncIterable<TokenInfo>
  /** @throws ClusterError `ERR_FORBIDDEN` if the token would outlive the credentials of the caller */
  createToken(settings: TokenSettings): Promise<CreatedToken>
  /**
   * Creates a token with the scope of the caller's token. It ends when that token expires or is revoked.
   *
   * @param lifetime - milliseconds
   */
  createSession(lifetime?: number): Promise<CreatedToken>
  /**
   * Revokes the token or the session of the caller.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` if the caller has neither
   */
  endSession(): Promise<void>
  /** True if a session was revoked. See `Caller.session`. */
  hasEnded(session: string): Promise<boolean>
  /**
   * Creates a token for an identity that the caller has verified. Requires the permission `admin:write`.
   *
   * @throws ClusterError `ERR_FORBIDDEN` if the user is absent, was removed or has another role; `ERR_QUOTA`;
   * `ERR_RECORDS_INCOMPLETE`
   */
  logIn(grant: IdentityGrant): Promise<CreatedToken>
  /** @throws ClusterError `ERR_UNKNOWN_TOKEN`, also for the token of another user unless the caller is an administrator */
  revokeToken(id: string): Promise<TokenInfo>
  /**
   * Revokes all tokens of a user, who keeps their pins and can get new tokens. Requires the permission `admin:write`.
   *
   * @returns the trusted peers that the user could have invited. They stay trusted
   * @throws ClusterError `ERR_RECORDS_INCOMPLETE` if this peer may have missed a token
   */
  revokeUserTokens(user: string): Promise<Creation[]>

  /** Lists pin requests. The role `user` gets only its own. With `cid` and no `user`, failed requests can be omitted. */
  requests(options?: AbortOptions & { user?: string | undefined; cid?: CID | undefined }): AsyncIterable<PinRequest>
}
