import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Logger } from '@ipfs-cluster/runtime'
import type { HeaderList } from '../reply/reply.ts'
import { REALM } from '../server/defaults.ts'
import { LoginThrottle, TOO_MANY_LOGINS } from './login-throttle.ts'
import type { HttpRequest } from '../routing/request.ts'

/** Refusal of a request without valid credentials. */
export interface Refusal {
  readonly status: number
  readonly message: string
  readonly headers: HeaderList
}

const BEARER = `Bearer realm="${REALM}"`
const BASIC = `Basic realm="${REALM}"`

const NO_AUTH: Refusal = {
  status: 401,
  message: 'unauthorized: no auth provided',
  headers: ['Www-Authenticate', BEARER, 'Www-Authenticate', BASIC]
}
const WRONG_PASSWORD: Refusal = {
  status: 401,
  message: 'unauthorized: access denied',
  headers: ['Www-Authenticate', BASIC]
}
const WRONG_TOKEN: Refusal = {
  status: 401,
  message: 'unauthorized: invalid token',
  headers: ['Www-Authenticate', `${BEARER}, error="invalid_token"`]
}

/** Challenge for pages with a login of their own: at `Basic`, browsers would open their password box. */
const PAGE_CHALLENGE: HeaderList = ['Www-Authenticate', BEARER]

/** User of a request with the expiry of its credentials in seconds since the Unix epoch, or its refusal. */
type AuthResult =
  | { readonly user: string; readonly expiry: number }
  | { readonly refusal: Refusal; readonly isGuess: boolean }

/**
 * Basic and Bearer authentication against the configured users (docs/spec/rest.md#7-authentication-cors-tls-libp2p).
 */
export class Auth {
  readonly #passwords: ReadonlyMap<string, string> | undefined
  readonly #throttle: LoginThrottle

  /** @param credentials - passwords by user name; null: no authentication */
  constructor(credentials: Readonly<Record<string, string>> | null, log: Logger) {
    this.#throttle = new LoginThrottle({ log })
    this.#passwords = credentials === null ? undefined : new Map(Object.entries(credentials))
  }

  /** True without authentication: every client may do everything. */
  get isOpen(): boolean {
    return this.#passwords === undefined
  }

  /**
   * @param isOpen - true if the route needs no credentials
   * @returns the refusal; or the user, who is undefined if the request needs no credentials
   */
  async check({ raw, signal }: HttpRequest, isOpen: boolean): Promise<Refusal | { user?: string }> {
    if (this.#passwords === undefined || raw.method === 'OPTIONS' || isOpen) return {}
    const isThrottled = this.#throttle.mustWait(raw)
    if (isThrottled && !(await this.#throttle.turn(raw, signal))) return TOO_MANY_LOGINS
    const result = await this.#authenticate(raw, this.#passwords)
    // Concurrent guesses may have used up the allowance meanwhile. Then this result also waits for a turn.
    if (!isThrottled && this.#throttle.mustWait(raw) && !(await this.#throttle.turn(raw, signal)))
      return TOO_MANY_LOGINS
    if (!('refusal' in result)) {
      this.#throttle.succeed(raw)
      return { user: result.user }
    }
    if (result.isGuess && this.#throttle.fail(raw)) return TOO_MANY_LOGINS
    const isPage = raw.headers['x-requested-with'] !== undefined
    return isPage ? { ...result.refusal, headers: PAGE_CHALLENGE } : result.refusal
  }

  /**
   * Issues a token for the user of a request. It expires no later than the token of that request.
   *
   * @param lifetime - milliseconds until the token expires
   * @returns undefined without valid credentials or without authentication
   */
  async tokenFor(request: IncomingMessage, lifetime: number = Infinity): Promise<string | undefined> {
    if (this.#passwords === undefined) return undefined
    const result = await this.#authenticate(request, this.#passwords)
    if (!('user' in result)) return undefined
    const password = this.#passwords.get(result.user)
    const expiry = Math.min(result.expiry, Math.ceil((Date.now() + lifetime) / 1000))
    const { signToken } = await import('./jwt.ts')
    return password === undefined ? undefined : signToken(result.user, password, expiry)
  }

  async #authenticate(request: IncomingMessage, passwords: ReadonlyMap<string, string>): Promise<AuthResult> {
    const header = request.headers.authorization ?? ''
    const basic = readBasic(header)
    if (basic !== undefined) {
      const isValid = basic.user !== '' && basic.password !== '' && equals(passwords.get(basic.user), basic.password)
      return isValid ? { user: basic.user, expiry: Infinity } : { refusal: WRONG_PASSWORD, isGuess: true }
    }
    const [, token] = /^bearer (.*)$/i.exec(header) ?? []
    if (token === undefined) return { refusal: NO_AUTH, isGuess: false }
    const { verifyToken } = await import('./jwt.ts')
    const verified = await verifyToken(token, (name) => passwords.get(name))
    // An expired token always gets 401, which makes its client log in again.
    return verified?.isTimely === true ? verified : { refusal: WRONG_TOKEN, isGuess: verified === undefined }
  }
}

/** User name and password of a Basic header; undefined if it is malformed or has another scheme. */
export function readBasic(header: string): { user: string; password: string } | undefined {
  const [, encoded] = /^basic ([A-Za-z0-9+/]+={0,2})$/i.exec(header) ?? []
  if (encoded === undefined || encoded.length % 4 !== 0) return undefined
  const text = Buffer.from(encoded, 'base64').toString()
  const colon = text.indexOf(':')
  return colon < 0 ? undefined : { user: text.slice(0, colon), password: text.slice(colon + 1) }
}

/** Compares in constant time: digests have the same length whatever the passwords are. */
function equals(expected: string | undefined, given: string): boolean {
  return timingSafeEqual(digest(expected ?? ''), digest(given)) && expected !== undefined
}

function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}
