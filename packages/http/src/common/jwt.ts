import { createHmac, timingSafeEqual } from 'node:crypto'

/** Hashes by accepted algorithm. All are HMACs, with the password of the user as the key. */
const HASHES: ReadonlyMap<unknown, string> = new Map([
  ['HS256', 'sha256'],
  ['HS384', 'sha384'],
  ['HS512', 'sha512']
])

const HEADER = encode('{"alg":"HS256","typ":"JWT"}')

/**
 * Issues a token. Without an expiry it has no claim but the user name, as in the Go release: it is always the same and
 * does not expire.
 *
 * @param expiry - seconds since the Unix epoch
 */
export function signToken(issuer: string, password: string, expiry: number = Infinity): string {
  const claims = expiry === Infinity ? { iss: issuer } : { iss: issuer, exp: expiry }
  const content = `${HEADER}.${encode(JSON.stringify(claims))}`
  return `${content}.${createHmac('sha256', password).update(content).digest('base64url')}`
}

/** Claims of a token with a valid signature. */
interface VerifiedToken {
  readonly user: string
  /** Seconds since the Unix epoch; `Infinity` if the token does not expire. */
  readonly expiry: number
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
export function verifyToken(
  token: string,
  passwordOf: (user: string) => string | undefined,
  now: number = Date.now() / 1000
): VerifiedToken | undefined {
  const [head, body, signature, more] = token.split('.')
  if (head === undefined || body === undefined || signature === undefined || more !== undefined) return undefined
  const hash = HASHES.get(decode(head)?.['alg'])
  const claims = decode(body)
  const issuer = claims?.['iss']
  if (hash === undefined || claims === undefined || typeof issuer !== 'string') return undefined
  const password = passwordOf(issuer)
  // Anyone could sign with an empty password, and Basic authentication accepts none either.
  if (password === undefined || password === '') return undefined
  const expected = createHmac(hash, password).update(`${head}.${body}`).digest()
  const given = Buffer.from(signature, 'base64url')
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) return undefined
  const { exp = Infinity, nbf = 0, iat = 0 } = claims
  if (typeof exp !== 'number' || typeof nbf !== 'number' || typeof iat !== 'number') return undefined
  return { user: issuer, expiry: exp, isTimely: now < exp && now >= nbf && now >= iat }
}

function encode(text: string): string {
  return Buffer.from(text).toString('base64url')
}

function decode(part: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(Buffer.from(part, 'base64url').toString())
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined
  } catch {
    return undefined
  }
}
