import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { ClusterError, TOKEN_PREFIX } from '@ipfs-cluster/api'
import { refusalOf } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type { Caller, Cluster } from '@ipfs-cluster/core'
import type { Logger } from '@ipfs-cluster/runtime'
import type { HeaderList } from '../reply/reply.ts'
import { abortRequest } from '../routing/request-memory.ts'
import { OWNER_SESSION_PREFIX, SESSION_LIFETIME } from './console-logins.ts'
import type { ConsoleLogins } from './console-logins.ts'
import { LoginThrottle, TOO_MANY_LOGINS } from './login-throttle.ts'
import type { Failure } from '../reply/failure.ts'
import type { Exchange } from '../routing/exchange.ts'
import type { RouteDoc } from '../routing/route.ts'
import type { HttpRequest } from '../routing/request.ts'

/** Authentication realm of the Go release. */
const REALM = 'Restricted IPFS Cluster API'

/** Refusal of a request without valid credentials, or without the permission. */
export interface Refusal extends Failure {
  readonly headers: HeaderList
}

const BEARER = `Bearer realm="${REALM}"`
const BASIC = `Basic realm="${REALM}"`

const NO_AUTH: Refusal = {
  status: 401,
  code: 'ERR_UNAUTHORIZED',
  message: 'unauthorized: no auth provided',
  headers: ['Www-Authenticate', BEARER, 'Www-Authenticate', BASIC]
}
const WRONG_PASSWORD: Refusal = {
  status: 401,
  code: 'ERR_UNAUTHORIZED',
  message: 'unauthorized: access denied',
  headers: ['Www-Authenticate', BASIC]
}
const WRONG_TOKEN: Refusal = {
  status: 401,
  code: 'ERR_UNAUTHORIZED',
  message: 'unauthorized: invalid token',
  headers: ['Www-Authenticate', `${BEARER}, error="invalid_token"`]
}

/** Challenge for pages with their own login form. A `Basic` challenge would open the password dialog of the browser. */
const PAGE_CHALLENGE: HeaderList = ['Www-Authenticate', BEARER]

/** Milliseconds between two checks of the token of a request that is still running. */
const RECHECK_INTERVAL = 500

type AuthResult = { readonly caller: Caller } | { readonly refusal: Refusal; readonly isGuess: boolean }

/** Options of an {@link Auth}. */
export interface AuthInit {
  /** Name of the API, such as `restapi`. */
  readonly api: string
  /**
   * Passwords of the administrators by name. If null, requests need no credentials, unless the cluster requires them.
   */
  readonly credentials: Readonly<Record<string, string>> | null
  /** True if only the OS account of the peer can connect, so that requests need no credentials. @default false */
  readonly isLocalSocket?: boolean | undefined
  /** @default none, so that the account of the peer has no sessions */
  readonly logins?: ConsoleLogins | undefined
  readonly cluster: Pick<Cluster, 'as' | 'access' | 'facts'>
  readonly log: Logger
}

/**
 * Authenticates and authorizes requests. Administrators from service.json use a password or a JWT
 * (docs/dev/spec/rest.md#7-authentication-cors-tls-libp2p). Users send a token as Bearer, or as the password of Basic.
 */
export class Auth {
  readonly #init: AuthInit
  readonly #passwords: ReadonlyMap<string, string>
  readonly #throttle: LoginThrottle
  readonly #rechecks = new Map<string, Promise<AuthResult>>()

  constructor(init: AuthInit) {
    this.#init = init
    this.#throttle = new LoginThrottle({ log: init.log })
    this.#passwords = new Map(Object.entries(init.credentials ?? {}))
  }

  /** True if a client without credentials may do everything. A client that sends a token still acts as its user. */
  get isOpen(): boolean {
    const { credentials, cluster, isLocalSocket = false } = this.#init
    return isLocalSocket || (credentials === null && !cluster.facts.requiresCredentials)
  }

  /**
   * Identifies the caller, and checks the permission of the route. Refusals go to the audit log.
   *
   * @param route - undefined if the request matches no route, which still requires valid credentials
   */
  async check(request: HttpRequest, route: Pick<RouteDoc, 'name' | 'access'> | undefined): Promise<Refusal | Caller> {
    const { name: operation = 'unknown', access = 'identity' } = route ?? {}
    const anonymous = this.#anonymous(request.raw)
    if (access === 'public') return anonymous
    const unsupported = this.#unsupported()
    if (unsupported !== undefined) return unsupported
    // An empty token comes from an unset variable, and must not make its sender the administrator of the local socket.
    const hasEmptyToken =
      this.#init.isLocalSocket === true && /^bearer\s*$/i.test(request.raw.headers.authorization ?? '')
    if (this.isOpen && userTokenOf(request.raw) === undefined && !hasEmptyToken) {
      // A peer that has just joined can receive the users before it receives the fact that requires credentials, so the
      // check is repeated once the facts are current.
      await this.#init.cluster.facts.untilCurrent()
      if (this.isOpen) return anonymous
    }
    const refuse = (refusal: Refusal, caller: Caller): Refusal => {
      const target = request.url.split('?', 1)[0]
      this.#init.cluster.as(caller).audit({ operation, target, status: refusal.status, error: refusal.message })
      return refusal
    }
    const result = await this.#throttled(request)
    if ('status' in result) return refuse(result, anonymous)
    request.tokenUser = result.token?.user
    request.role = result.role
    const message = refusalOf(result, access)
    return message === undefined ? result : refuse({ status: 403, code: 'ERR_FORBIDDEN', message, headers: [] }, result)
  }

  /**
   * Ends a request, such as an upload or an event stream, when its token becomes invalid or its user's role changes.
   */
  watch({ request, response }: Exchange, caller: Caller): void {
    if ((caller.token ?? caller.session) === undefined || response.closed) return
    const recheck = async (): Promise<void> => {
      const result = await this.#recheck(request.raw)
      if (response.closed || ('caller' in result && result.caller.role === caller.role)) return
      clearInterval(timer)
      const message = 'refusal' in result ? result.refusal.message : 'unauthorized: the role of the user has changed'
      abortRequest({ request, response }, new ClusterError('ERR_UNAUTHORIZED', message))
    }
    const timer = setInterval(() => void recheck(), RECHECK_INTERVAL).unref()
    response.once('close', () => clearInterval(timer))
  }

  /**
   * Issues a token for the user of a request. The new token expires no later than the token of that request.
   *
   * @param lifetime - milliseconds until the token expires
   * @returns undefined without valid credentials
   */
  tokenFor(request: IncomingMessage, lifetime: number = Infinity): Promise<string | undefined> {
    return this.#issue(request, { lifetime, isSession: false })
  }

  async #issue(
    request: IncomingMessage,
    { lifetime, isSession }: { lifetime: number; isSession: boolean }
  ): Promise<string | undefined> {
    const result = await this.#authenticate(request)
    if ('refusal' in result) return undefined
    const { user = '', token, expiresAt = Infinity } = result.caller
    if (token !== undefined) return (await this.#init.cluster.as(result.caller).access.createSession(lifetime)).token
    const password = this.#passwords.get(user)
    const expiry = Math.min(expiresAt / 1000, Math.ceil((Date.now() + lifetime) / 1000))
    const { newSessionId, signToken } = await import('./jwt.ts')
    // A token that a session creates ends with that session.
    const session = result.caller.session ?? (isSession ? newSessionId() : undefined)
    return password === undefined ? undefined : signToken(user, password, expiry, session)
  }

  /**
   * Issues the token of a browser session for the caller of a request.
   *
   * @returns undefined for an anonymous caller of an open API, who would otherwise keep access after it is closed
   */
  async sessionFor(request: IncomingMessage): Promise<string | undefined> {
    const { isLocalSocket = false, logins } = this.#init
    if (isLocalSocket && userTokenOf(request) === undefined) return logins?.startOwnerSession()
    return this.#issue(request, { lifetime: SESSION_LIFETIME, isSession: true })
  }

  /**
   * Revokes the token of a request.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` for credentials that cannot be revoked, such as a password
   */
  async endSession(request: IncomingMessage): Promise<void> {
    const { logins, cluster } = this.#init
    if (logins?.endOwnerSession(readBearer(request.headers.authorization ?? '') ?? '') === true) return
    const result = await this.#authenticate(request)
    if ('refusal' in result) throw new ClusterError('ERR_UNAUTHORIZED', result.refusal.message)
    await cluster.as(result.caller).access.endSession()
  }

  /**
   * Authenticates a running request again. Requests with the same token share the result, because there can be
   * hundreds.
   */
  #recheck(request: IncomingMessage): Promise<AuthResult> {
    const { authorization = '' } = request.headers
    const known = this.#rechecks.get(authorization)
    if (known !== undefined) return known
    const result = this.#authenticate(request)
    this.#rechecks.set(authorization, result)
    setTimeout(() => this.#rechecks.delete(authorization), RECHECK_INTERVAL / 2).unref()
    return result
  }

  async #throttled({ raw, signal }: HttpRequest): Promise<Refusal | Caller> {
    const isThrottled = this.#throttle.mustWait(raw)
    if (isThrottled && !(await this.#throttle.turn(raw, signal))) return TOO_MANY_LOGINS
    const result = await this.#authenticate(raw)
    // Concurrent guesses may have used up the allowance meanwhile. Then this result also waits for a turn.
    if (!isThrottled && this.#throttle.mustWait(raw) && !(await this.#throttle.turn(raw, signal)))
      return TOO_MANY_LOGINS
    if ('caller' in result) {
      this.#throttle.succeed(raw)
      return result.caller
    }
    if (result.isGuess && this.#throttle.fail(raw)) return TOO_MANY_LOGINS
    const isPage = raw.headers['x-requested-with'] !== undefined
    return isPage ? { ...result.refusal, headers: PAGE_CHALLENGE } : result.refusal
  }

  async #authenticate(request: IncomingMessage): Promise<AuthResult> {
    const unsupported = this.#unsupported()
    if (unsupported !== undefined) return { refusal: unsupported, isGuess: false }
    const header = request.headers.authorization ?? ''
    const anonymous = this.#anonymous(request)
    const basic = readBasic(header)
    if (
      basic !== undefined &&
      basic.user !== '' &&
      basic.password !== '' &&
      equals(this.#passwords.get(basic.user), basic.password)
    ) {
      return { caller: { ...anonymous, user: basic.user } }
    }
    const userToken = userTokenOf(request)
    if (userToken !== undefined)
      return this.#authenticateUser(userToken, anonymous, basic === undefined ? WRONG_TOKEN : WRONG_PASSWORD)
    if (basic !== undefined) return { refusal: WRONG_PASSWORD, isGuess: true }
    const bearer = readBearer(header)
    if (bearer === undefined) return { refusal: NO_AUTH, isGuess: false }
    // A restart ends these sessions, so an unknown one is no sign of guessing.
    if (bearer.startsWith(OWNER_SESSION_PREFIX))
      return this.#init.logins?.isOwnerSession(bearer)
        ? { caller: anonymous }
        : { refusal: WRONG_TOKEN, isGuess: false }
    const { verifyToken } = await import('./jwt.ts')
    const verified = await verifyToken(bearer, (name) => this.#passwords.get(name))
    // An expired token always gets 401, which makes its client log in again.
    if (verified?.isTimely !== true) return { refusal: WRONG_TOKEN, isGuess: verified === undefined }
    const { user, expiry, session } = verified
    try {
      if (session !== undefined && (await this.#init.cluster.access.hasEnded(session)))
        return { refusal: WRONG_TOKEN, isGuess: false }
    } catch (err) {
      return unverifiable(err)
    }
    return { caller: { ...anonymous, user, expiresAt: 1000 * expiry, ...(session !== undefined && { session }) } }
  }

  async #authenticateUser(text: string, anonymous: Caller, refusal: Refusal): Promise<AuthResult> {
    try {
      const login = await this.#init.cluster.access.authenticate(text)
      if ('reason' in login)
        return { refusal: { ...refusal, message: `unauthorized: ${login.reason}` }, isGuess: login.isGuess }
      const { user, expires } = login.token
      return {
        caller: { ...anonymous, ...login, user, ...(!expires.isZero && { expiresAt: expires.toMilliseconds() }) }
      }
    } catch (err) {
      return unverifiable(err)
    }
  }

  /**
   * Rejects all callers except the OS account of the peer, if the cluster restricts access in a way that this version
   * does not support.
   */
  #unsupported(): Refusal | undefined {
    const { unsupported } = this.#init.cluster.facts
    if (unsupported?.concernsAccess !== true || this.#init.isLocalSocket === true) return undefined
    return {
      status: 503,
      code: 'ERR_PEER_EXCLUDED',
      message: `this peer refuses clients: ${unsupported.reason}`,
      headers: []
    }
  }

  #anonymous({ socket }: IncomingMessage): Caller {
    return { api: this.#init.api, address: this.#init.isLocalSocket === true ? 'local' : socket.remoteAddress }
  }
}

/** Refuses a token whose records cannot be read. */
function unverifiable(err: unknown): AuthResult {
  // The client is not authenticated, so it does not get the paths in an error of the datastore.
  const isIncomplete = err instanceof ClusterError && err.code === 'ERR_RECORDS_INCOMPLETE'
  const message = isIncomplete
    ? err.message
    : 'cannot verify the token: this peer cannot read its records. Use another peer'
  return { refusal: { status: 503, code: 'ERR_RECORDS_INCOMPLETE', message, headers: [] }, isGuess: false }
}

/** The token of a user in a request. The name in Basic authentication is ignored. */
export function userTokenOf({ headers: { authorization = '' } }: IncomingMessage): string | undefined {
  const secret = readBasic(authorization)?.password ?? readBearer(authorization)
  return secret?.startsWith(TOKEN_PREFIX) === true ? secret : undefined
}

function readBearer(header: string): string | undefined {
  return /^bearer (.*)$/i.exec(header)?.[1]
}

/** User name and password of a Basic header; undefined if it is malformed or has another scheme. */
export function readBasic(header: string): { user: string; password: string } | undefined {
  const [, encoded] = /^basic ([A-Za-z0-9+/]+={0,2})$/i.exec(header) ?? []
  if (encoded === undefined || encoded.length % 4 !== 0) return undefined
  const text = Buffer.from(encoded, 'base64').toString()
  const colon = text.indexOf(':')
  return colon < 0 ? undefined : { user: text.slice(0, colon), password: text.slice(colon + 1) }
}

/** Compares passwords in constant time. Their digests are equally long, regardless of the passwords. */
function equals(expected: string | undefined, given: string): boolean {
  return timingSafeEqual(digest(expected ?? ''), digest(given)) && expected !== undefined
}

function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}
