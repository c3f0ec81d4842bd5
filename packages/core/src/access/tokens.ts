import { hash, randomBytes, timingSafeEqual } from 'node:crypto'
import {
  ClusterError,
  creatorsOf,
  LIMITS,
  quote,
  StoredToken,
  Time,
  TOKEN_PREFIX,
  TOKEN_SCOPES,
  unknownRestrictionsOf,
  UPLOAD_SCOPES,
  VERSION
} from '@ipfs-cluster/api'
import type { CreatedToken, Creator, Role, TokenInfo, TokenSettings } from '@ipfs-cluster/api'
import { KeyedQueue, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { REVOKED_CREATORS, REVOKED_FAMILIES, REVOKED_TOKENS, TOKENS } from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'
import type { TokenUse, UsedToken } from './token-use.ts'
import type { Users } from './users.ts'

const TOKEN = new RegExp(`^${TOKEN_PREFIX}([0-9a-f]{16})_[0-9a-f]{48}$`)

/** The maximum number of valid tokens per user. */
const MAX_TOKENS = 1000

/** Milliseconds for which expired tokens stay, so that a peer whose clock is ahead does not delete valid tokens. */
const EXPIRED_RETENTION = 86_400_000

/** The user name under which an invitation is stored if its creator is an administrator without a user record. */
export const NO_USER = ''

/** The maximum lifetime of a token in seconds. Timestamps allow only four digits for the year. */
const MAX_LIFETIME = 100 * 365 * 86_400

/** Milliseconds for which a request waits after the start, until the peer has merged the changes of the other peers. */
const CATCH_UP_TIMEOUT = 15_000

/** The result of verifying a token. `isGuess` is false for a token that once was valid. */
export type Login =
  | { readonly token: TokenInfo; readonly role: Role }
  | { readonly reason: string; readonly isGuess: boolean }

/** Limits that a new token inherits from the credentials that create it. */
export interface TokenOrigin extends Creator {
  /** The latest allowed expiry in Unix milliseconds. @default no limit */
  readonly notAfter?: number | undefined
  /** See `TokenInfo.parent`. @default none */
  readonly parent?: string
  /** The token of the caller. @default none */
  readonly creator?: TokenInfo | undefined
}

/** The tokens of all users. Does not check permissions. */
export class Tokens {
  readonly #records: Records
  readonly #users: Users
  readonly #use: TokenUse | undefined
  readonly #creations = new KeyedQueue<string>()
  /** Sessions whose revocation could not be recorded, as on a full disk. */
  readonly #endedSessions = new Set<string>()
  #hasCaughtUp = false

  constructor(records: Records, users: Users, use?: TokenUse) {
    this.#use = use
    this.#records = records
    this.#users = users
  }

  /** @throws ClusterError `ERR_RECORDS_INCOMPLETE` if this peer may have missed a revocation */
  async authenticate(text: string, options: AbortOptions = {}): Promise<Login> {
    const id = TOKEN.exec(text)?.[1]
    if (id === undefined) return { reason: 'the token is malformed. Check that you copied all of it', isGuess: true }
    await this.checkRecords(options)
    const stored = await this.#records.get(TOKENS, id)
    const expected = Buffer.from(stored?.hash ?? '')
    const given = Buffer.from(hash('sha256', text))
    if (
      stored === undefined ||
      isInvitation(stored) ||
      expected.length !== given.length ||
      !timingSafeEqual(expected, given)
    ) {
      return { reason: 'invalid token', isGuess: true }
    }
    this.#use?.record(stored)
    return this.#login(stored)
  }

  /** The tokens that clients have presented to this peer lately, including expired ones. */
  async recentlyUsed(): Promise<UsedToken[]> {
    const find = async (id: string): Promise<TokenInfo | undefined> => {
      const stored = await this.#records.get(TOKENS, id)
      const token = stored && (await this.#describe(stored))
      return token?.revoked === false && (await this.#users.find(token.user)) !== undefined ? token : undefined
    }
    return (await this.#use?.list(find)) ?? []
  }

  /** @throws ClusterError `ERR_UNAUTHORIZED` if a token that was authenticated earlier has become invalid */
  async recheck(id: string): Promise<void> {
    const stored = await this.#records.get(TOKENS, id)
    const login = stored === undefined ? { reason: 'invalid token' } : await this.#login(stored)
    if ('reason' in login) throw new ClusterError('ERR_UNAUTHORIZED', `unauthorized: ${login.reason}`)
  }

  /** The tokens of a user, oldest first. Expired and revoked tokens are listed until a later creation deletes them. */
  async list(user: string): Promise<TokenInfo[]> {
    const stored = await this.#records.getMany(TOKENS, await this.#records.index.tokenIds(user))
    const tokens = await Promise.all(
      stored.filter((token) => token !== undefined).map((token) => this.#describe(token))
    )
    return tokens.sort((a, b) => a.created.toMilliseconds() - b.created.toMilliseconds())
  }

  /** Like {@link list}, without expired and revoked tokens. */
  async listValid(user: string): Promise<TokenInfo[]> {
    return (await this.list(user)).filter((token) => !token.revoked && !hasExpired(token))
  }

  /**
   * @throws ClusterError `ERR_UNKNOWN_USER` if the user does not exist, `ERR_BAD_REQUEST` if the settings are invalid,
   *   `ERR_FORBIDDEN` if the token would outlive `notAfter`, `ERR_QUOTA` if the user has too many tokens
   */
  async create(
    user: string,
    settings: TokenSettings,
    { notAfter = Infinity, parent = '', creator, createdBy, createdVia }: TokenOrigin = {}
  ): Promise<CreatedToken> {
    const { name = '', scope = 'full', maxBytes = 0, expiresIn } = settings
    const problem = settingsProblem(settings, (await this.#users.get(user)).role)
    if (problem !== undefined) throw new ClusterError('ERR_BAD_REQUEST', `cannot create the token: ${problem}`)
    const end = expiresIn === undefined ? notAfter : Date.now() + 1000 * expiresIn
    if (end > notAfter) {
      throw new ClusterError(
        'ERR_FORBIDDEN',
        `the token would outlive your credentials, which expire at ${new Date(notAfter).toISOString()}. Choose a shorter lifetime`
      )
    }
    const id = randomBytes(8).toString('hex')
    const token = `${TOKEN_PREFIX}${id}_${randomBytes(24).toString('hex')}`
    const expires = end === Infinity ? Time.ZERO : Time.fromDate(new Date(end))
    const family = creator?.user === user ? familyOf(creator) : ''
    const info = {
      id,
      user,
      name,
      scope,
      maxBytes,
      created: Time.fromDate(new Date()),
      expires,
      parent,
      family,
      createdBy,
      createdVia
    }
    await this.#creations.run(user, () => this.#store({ ...info, hash: hash('sha256', token) }))
    return { ...info, token }
  }

  /**
   * Adds an invitation to the tokens of its creator. The record contains no secret, and does not count toward the
   * creator's token limit.
   *
   * @param expires - Unix milliseconds
   * @returns the ID of the invitation
   */
  async addInvitation(name: string, expires: number, { creator, createdBy, createdVia }: TokenOrigin): Promise<string> {
    const token: StoredToken = {
      ...StoredToken.zero(),
      id: randomBytes(8).toString('hex'),
      user: creator?.user ?? NO_USER,
      name,
      scope: 'join',
      created: Time.fromDate(new Date()),
      expires: Time.fromDate(new Date(expires)),
      parent: creator === undefined ? '' : creator.parent || creator.id,
      family: creator === undefined ? '' : familyOf(creator),
      createdBy,
      createdVia
    }
    await this.#creations.run(token.user, () => this.#store(token))
    return token.id
  }

  /**
   * @returns the invitation, or why it cannot be used
   * @throws ClusterError `ERR_RECORDS_INCOMPLETE` if this peer may have missed a revocation
   */
  async checkInvitation(id: string): Promise<TokenInfo | string> {
    await this.checkRecords()
    const stored = await this.#records.get(TOKENS, id)
    const token = stored && (await this.#describe(stored))
    if (token === undefined || token.revoked) return 'the invitation was revoked'
    const account = token.user === NO_USER ? undefined : await this.#users.findAccount(token.user)
    const isAuthorized = token.user === NO_USER || account?.user.role === 'admin'
    if (isAuthorized) return whyUnenforceable(token, account) ?? token
    return 'the administrator who created the invitation was removed, or has lost that role'
  }

  /** Takes a used invitation off the list, because revoking it would have no effect. */
  removeInvitation(id: string): Promise<void> {
    return this.#records.change([TOKENS.delete(id)])
  }

  /**
   * @param user - the user that the token must belong to; undefined for any
   * @throws ClusterError `ERR_UNKNOWN_TOKEN` if no token has this ID, or the token belongs to another user
   */
  async revoke(id: string, user: string | undefined): Promise<TokenInfo> {
    const stored = await this.#records.get(TOKENS, id)
    if (stored === undefined || stored.user !== (user ?? stored.user)) {
      throw new ClusterError('ERR_UNKNOWN_TOKEN', 'there is no token with this ID')
    }
    // Revocations have no rate limit, so repeating one must not grow the records.
    if (!(await this.#records.has(REVOKED_TOKENS, id)))
      await this.#records.change([REVOKED_TOKENS.put(id, { at: Time.now() })])
    return this.#describe(stored)
  }

  /** Revokes the session of a password. If that cannot be recorded, it still ends on this peer until a restart. */
  async endSession(id: string): Promise<void> {
    this.#endedSessions.add(id)
    await this.#records.change([REVOKED_TOKENS.put(id, { at: Time.now() })])
    this.#endedSessions.delete(id)
  }

  /** Does not wait for complete records, because administrators need the console to repair them. */
  async hasEnded(session: string): Promise<boolean> {
    return this.#endedSessions.has(session) || this.#records.has(REVOKED_TOKENS, session)
  }

  /**
   * Revokes the families of all tokens of a user. That includes tokens that they create concurrently on other peers.
   *
   * @throws ClusterError `ERR_UNKNOWN_USER` if the user does not exist, `ERR_RECORDS_INCOMPLETE` if this peer may lack
   *   records
   */
  async revokeAll(user: string): Promise<void> {
    await this.checkRecords()
    await this.#users.get(user)
    // No token of the user is created on this peer meanwhile. That would delete invalid tokens, which could hide a
    // family from the listing.
    await this.#creations.run(user, async () => {
      const families = new Set((await this.list(user)).map(familyOf))
      await this.#records.change([...families].map((family) => REVOKED_FAMILIES.put(family, { at: Time.now() })))
    })
  }

  /**
   * Stores a token, and deletes the invalid tokens of its user. Their revocations stay, so that a backup cannot restore
   * them.
   */
  async #store(token: StoredToken): Promise<void> {
    const existing = await this.list(token.user)
    const invalid = existing.filter((each) => each.revoked || hasExpired(each))
    const valid = existing.filter((each) => !isInvitation(each) && !invalid.includes(each))
    if (valid.length >= MAX_TOKENS && !isInvitation(token)) {
      throw new ClusterError(
        'ERR_QUOTA',
        `the user ${quote(token.user)} has the maximum of ${MAX_TOKENS} tokens. Revoke unused tokens, or use shorter lifetimes`
      )
    }
    const cutoff = Date.now() - (existing.length < MAX_TOKENS ? EXPIRED_RETENTION : 0)
    const obsolete = invalid.filter(({ revoked, expires }) => revoked || expires.toMilliseconds() <= cutoff)
    await this.#records.change([TOKENS.put(token.id, token), ...obsolete.map(({ id }) => TOKENS.delete(id))])
  }

  async #login(stored: StoredToken): Promise<Login> {
    const [token, account] = await Promise.all([this.#describe(stored), this.#users.findAccount(stored.user)])
    const refusal = (cause: string): Login => ({
      reason: `${cause}. Log in again, or ask an administrator for a new token`,
      isGuess: false
    })
    if (account === undefined) return refusal('the user of the token was removed')
    if (token.revoked) return refusal('the token was revoked')
    if (hasExpired(token))
      return refusal(
        `the token expired at ${token.expires.truncate().toString()}, and the clock of this peer shows ${Time.now().truncate().toString()}`
      )
    const reason = whyUnenforceable(stored, account)
    return reason === undefined ? { token, role: account.user.role } : { reason, isGuess: false }
  }

  async #describe({ hash: _hash, ...token }: StoredToken): Promise<TokenInfo> {
    const isRevoked = async (id: string): Promise<boolean> => id !== '' && this.#records.has(REVOKED_TOKENS, id)
    const revocations = await Promise.all([
      isRevoked(token.id),
      isRevoked(token.parent),
      this.#records.has(REVOKED_FAMILIES, familyOf(token)),
      ...creatorsOf(token)
        .filter((name) => name !== token.user)
        .map((name) => this.#records.has(REVOKED_CREATORS, name))
    ])
    return { ...token, revoked: revocations.includes(true) }
  }

  /**
   * @throws ClusterError `ERR_RECORDS_INCOMPLETE` if this peer has lost records, or has not merged the records of other
   *   peers
   */
  async checkRecords({ signal }: AbortOptions = {}): Promise<void> {
    if (!this.#hasCaughtUp) {
      await withDeadline(CATCH_UP_TIMEOUT, signal, (end) => this.#records.caughtUp({ signal: end })).then(
        () => (this.#hasCaughtUp = true),
        () => {}
      )
    }
    if (this.#hasCaughtUp && this.#records.isJoining) await this.#records.waitUntilComplete({ signal })
    if (await this.#records.hasLoss()) {
      throw new ClusterError(
        'ERR_RECORDS_INCOMPLETE',
        'cannot verify the token: this peer has lost records, which may include revocations. Use another peer, or contact an administrator'
      )
    }
    if (this.#hasCaughtUp && !this.#records.isStalled && !this.#records.isJoining) return
    throw new ClusterError(
      'ERR_RECORDS_INCOMPLETE',
      'cannot verify the token: this peer has not merged the latest changes to users and tokens. Retry, or use another peer'
    )
  }
}

/** Fails closed if a token or its user has a restriction of a newer version. */
function whyUnenforceable(
  token: Pick<TokenInfo, 'scope'>,
  account: { unknown: readonly string[] } | undefined
): string | undefined {
  const scope = TOKEN_SCOPES.includes(token.scope) ? [] : [token.scope]
  const [name] = [...scope, ...unknownRestrictionsOf(token), ...(account?.unknown ?? [])]
  return name === undefined
    ? undefined
    : `the restriction ${quote(name)} needs a newer version than ${VERSION}. Use another peer, or upgrade this one`
}

function isInvitation({ scope }: Pick<TokenInfo, 'scope'>): boolean {
  return scope === 'join'
}

function familyOf({ family, id }: Pick<TokenInfo, 'family' | 'id'>): string {
  return family || id
}

function hasExpired({ expires }: TokenInfo): boolean {
  return !expires.isZero && expires.toMilliseconds() <= Date.now()
}

function settingsProblem(
  { name = '', scope = 'full', maxBytes = 0, expiresIn = 1 }: TokenSettings,
  role: Role
): string | undefined {
  if (name.length > LIMITS.tokenName) return `use a name of at most ${LIMITS.tokenName} characters`
  if (!(expiresIn >= 1 && expiresIn <= MAX_LIFETIME)) return 'use a lifetime between 1 second and 100 years'
  if (scope in UPLOAD_SCOPES && role !== 'user') return `the scope "${scope}" requires a user with the role "user"`
  return maxBytes > 0 && scope !== 'add-only' ? 'a size limit requires the scope "add-only"' : undefined
}
