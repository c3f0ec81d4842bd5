/** The checks of a request that need no content. */
import { hash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { nameFromBytes } from '@ipfs-cluster/api'
import { requestedRange } from '@ipfs-cluster/dag/read'
import { isFileName } from '@ipfs-cluster/snapshots/files'
import { FINITE_DEPTH } from './documents.ts'
import type { ByteRange } from '@ipfs-cluster/snapshots/tree'

export const METHODS = ['OPTIONS', 'GET', 'HEAD', 'PROPFIND']

/** Maximum size of a request body, in bytes. Only `PROPFIND` sends one, with a few property names. */
const MAX_BODY = 64 * 1024

/** A response for a mistake of the client. The message is its body. */
export class Refusal extends Error {
  readonly status: number
  readonly headers: OutgoingHttpHeaders

  constructor(status: number, message: string, headers: OutgoingHttpHeaders = {}) {
    super(message)
    this.status = status
    this.headers = headers
  }
}

export interface Access {
  /** The accepted values of `Host`. */
  readonly hosts: readonly string[]
  /** `USER:PASSWORD` */
  readonly credential: string
}

/** Checks the sender and the method, and discards the body. @throws Refusal, which closes the connection */
export async function admit(request: IncomingMessage, { hosts, credential }: Access): Promise<void> {
  const { host = '', authorization = '' } = request.headers
  const refusal = (status: number, message: string, headers = {}): Refusal =>
    new Refusal(status, message, { ...headers, connection: 'close' })
  // The host is checked first, so that a DNS rebinding attack cannot prompt the user for the password.
  if (!hosts.includes(host.toLowerCase())) throw refusal(403, `Unknown host. Use http://${hosts[0]}/.`)
  const given = Buffer.from(/^Basic +(\S+)$/i.exec(authorization)?.[1] ?? '', 'base64')
  if (!timingSafeEqual(hash('sha256', given, 'buffer'), hash('sha256', credential, 'buffer')))
    throw refusal(401, 'Log in with the user and the password that the command has printed.', {
      'www-authenticate': 'Basic realm="ipfs-cluster-ctl"'
    })
  if (!METHODS.includes(request.method ?? ''))
    throw refusal(405, 'This server is read-only.', { allow: METHODS.join(', ') })
  let size = 0
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    size += (chunk as Buffer).length
    if (size > MAX_BODY) throw refusal(413, 'The request body is too large.')
  }
}

/**
 * Splits the path into names. They can be any bytes, so `URL` cannot parse the path.
 *
 * @throws Refusal if the path is invalid
 */
export function stepsOf({ url = '' }: IncomingMessage): string[] {
  const [path = ''] = url.split('?', 1)
  const decode = (step: string): string => {
    const bytes = step.replace(/%(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
    return nameFromBytes(Buffer.from(bytes, 'latin1'))
  }
  const steps = path.split('/').filter(Boolean).map(decode)
  if (!/^\/[!-~]*$/.test(path) || /%(?![0-9a-f]{2})/i.test(path) || !steps.every(isFileName))
    throw new Refusal(400, 'The path is invalid.')
  return steps
}

/** @throws Refusal if the header `Depth` is neither 0 nor 1 */
export function depthOf({ headers: { depth = 'infinity' } }: IncomingMessage): 0 | 1 {
  if (depth === '0') return 0
  if (depth === '1') return 1
  if (String(depth).toLowerCase() !== 'infinity') throw new Refusal(400, 'Set the header Depth to 0 or 1.')
  throw new Refusal(403, FINITE_DEPTH, { 'content-type': 'application/xml; charset=utf-8' })
}

/** @returns undefined for the whole file, also for several ranges @throws Refusal if the range is outside the file */
export function rangeOf({ headers }: IncomingMessage, etag: string, size: number): ByteRange | undefined {
  try {
    return requestedRange(headers, etag, size)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw new Refusal(416, 'The range is outside the file.', { 'content-range': `bytes */${size}` })
  }
}
