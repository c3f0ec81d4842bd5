import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import type { IncomingHttpHeaders } from 'node:http'
import { join } from 'node:path'
import { failure, refused, restErrorBody } from '../../reply/failure.ts'
import { empty } from '../../reply/reply.ts'
import type { HeaderList, Reply } from '../../reply/reply.ts'

/** Content types of the files that are served, by extension. */
const TYPES: ReadonlyMap<string, string> = new Map([
  ['html', 'text/html; charset=utf-8'],
  ['js', 'text/javascript; charset=utf-8'],
  ['css', 'text/css; charset=utf-8'],
  ['svg', 'image/svg+xml']
])

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' blob:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'self'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'"
].join('; ')

/**
 * Security headers. The page shows untrusted names and errors, and holds a token, so no text may run as a script or
 * leave the origin.
 */
const SECURITY: HeaderList = [
  ...['Content-Security-Policy', POLICY],
  ...['Cross-Origin-Opener-Policy', 'same-origin'],
  ...['Cross-Origin-Resource-Policy', 'same-origin'],
  ...['Referrer-Policy', 'no-referrer'],
  ...['X-Content-Type-Options', 'nosniff']
]

/** Files with a hash of their content in the name never change. */
const HASHED_NAME = /-[0-9A-Z]{8}\.\w+$/
const IMMUTABLE = 'max-age=31536000, immutable'

/** Sends a file of the console. Uses the precompressed file if the browser accepts Brotli. */
export async function pageFile(directory: string, name: string, headers: IncomingHttpHeaders): Promise<Reply> {
  const [, extension = ''] = /^[\w-]+\.(\w+)$/.exec(name) ?? []
  const contentType = TYPES.get(extension)
  if (contentType === undefined) return failure(restErrorBody, refused('ERR_NO_ROUTE', 'not found'))
  const isCompressed = /\bbr\b/.test(String(headers['accept-encoding']))
  let bytes: Buffer
  try {
    bytes = await readFile(join(directory, isCompressed ? `${name}.br` : name))
  } catch {
    return failure(restErrorBody, refused('ERR_NO_ROUTE', 'not found'))
  }
  const tag = `"${createHash('sha256').update(bytes).digest('base64url').slice(0, 22)}"`
  const own = [
    ...SECURITY,
    ...['ETag', tag, 'Vary', 'Accept-Encoding'],
    ...['Cache-Control', HASHED_NAME.test(name) ? IMMUTABLE : 'no-cache'],
    ...(isCompressed ? ['Content-Encoding', 'br'] : [])
  ]
  const head = { headers: own, contentType, ownContentType: true, withoutCors: true }
  if (headers['if-none-match']?.includes(tag) === true) return { ...empty(304), ...head }
  return { kind: 'bytes', status: 200, ...head, bytes: once(bytes), length: bytes.length }
}

async function* once(bytes: Buffer): AsyncGenerator<Buffer, void, void> {
  yield bytes
}
