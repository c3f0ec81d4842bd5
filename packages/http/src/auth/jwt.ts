import { randomBytes } from 'node:crypto'
import { compactVerify, decodeJwt, SignJWT } from 'jose'

/** The accepted algorithms. All are HMACs, with the password of the user as the key. */
const ALGORITHMS = ['HS256', 'HS384', 'HS512']

/** Other programs can sign tokens too, and their `jti` names no session. */
const SESSION_ID = /^session-[0-9a-f]{32}$/

export function newSessionId(): string {
  return `session-${randomBytes(16).toString('hex')}`
}

/**
 * Issues a token. Without an expiry, the only claim is the user name, as in the Go release. Such a token is always the
 * same and does not expire.
 *
 * @param expiry - seconds since the Unix epoch
 * @param session - the ID by which the token can be revoked
 */
export async function signToken(
  issuer: string,
  password: string,
  expiry: number = Infinity,
  session?: string
): Promise<string> {
  const claims = {
    iss: issuer,
    ...(expiry !== Infinity && { exp: expiry }),
    ...(session !== undefined && { jti: session })
  }
  return new SignJWT(claims).setProtectedHeader({ alg: 'HS256', typ: 'JWT' }).sign(Buffer.from(password))
}

/** Claims of a token with a valid signature. */
interface VerifiedToken {
  readonly user: string
  /** Seconds since the Unix epoch; `Infinity` if the token does not expire. */
  readonly expiry: number
  /** The ID of the session, if the token belongs to one. */
  readonly session?: string
  /** False if the token has expired, or is not valid yet. */
  readonly isTimely: boolean
}

/**
 * Verifies the signature of a token.
 *
 * @param passwordOf - returns the password of the user that the token names
 * @param now - seconds since the Unix epoch
 * @returns undefined if the token is malformed or its signature is wrong
 */
export async function verifyToken(
  token: string,
  passwordOf: (user: string) => string | undefined,
  now: number = Date.now() / 1000
): Promise<VerifiedToken | undefined> {
  try {
    const { iss: user, exp = Infinity, nbf = 0, iat = 0, jti } = decodeJwt(token)
    if (typeof user !== 'string' || [exp, nbf, iat].some((time) => typeof time !== 'number')) return undefined
    const password = passwordOf(user)
    // Anyone could sign with an empty password. Basic authentication rejects empty passwords too.
    if (password === undefined || password === '') return undefined
    await compactVerify(token, Buffer.from(password), { algorithms: ALGORITHMS })
    const session = typeof jti === 'string' && SESSION_ID.test(jti) && { session: jti }
    return { user, expiry: exp, isTimely: now < exp && now >= nbf && now >= iat, ...session }
  } catch {
    return undefined
  }
}
