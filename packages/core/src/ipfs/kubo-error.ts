import { ClusterError, tryParseCid } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { Endpoint } from './endpoint.ts'

/** Longest excerpt of a response in an error message, in characters. */
export const MAX_EXCERPT = 512

const NOT_PINNED: readonly string[] = ['not pinned or pinned indirectly', 'pin is not part of the pinset']

/** An error returned by the IPFS node. */
export class KuboError extends ClusterError {
  /** Message of the node. */
  readonly kuboMessage: string
  readonly path: string
  /** HTTP status of the node's response. */
  readonly kuboStatus: number

  /** @param path - path of the call after `/api/v0/`, including the query */
  constructor(path: string, status: number, kuboMessage: string) {
    super('ERR_IPFS', `IPFS error (${path}). Code: ${status}. Message: ${kuboMessage}`)
    this.kuboMessage = kuboMessage
    this.path = path
    this.kuboStatus = status
  }

  /** True if Kubo, or the IPFS proxy of a cluster, reports that there is no such pin. */
  get isNotPinned(): boolean {
    return isNotPinned(this.kuboMessage)
  }
}

/** True if the error in this response body is that there is no such pin. */
export function isNotPinnedResponse(body: Uint8Array): boolean {
  return isNotPinned(kuboMessageIn(textOf(body)) ?? '')
}

function isNotPinned(message: string): boolean {
  return message.endsWith('not pinned') || NOT_PINNED.includes(message)
}

/** True if the IPFS node was unreachable or shutting down, so the error is no evidence about the pin or block. */
export function isNodeUnreachable(error: unknown): boolean {
  // While it shuts down, Kubo cancels the calls in progress.
  if (error instanceof KuboError) return error.kuboMessage.endsWith('context canceled')
  return error instanceof ClusterError && error.code === 'ERR_IPFS_UNAVAILABLE'
}

/** Ignores the error of a node that forbids, lacks or fails a command. Rethrows outages, timeouts and aborts. */
export function ifRefused(error: unknown): undefined {
  const isRefusal = error instanceof ClusterError && (error.code === 'ERR_IPFS' || error.code === 'ERR_IPFS_AUTH')
  if (!isRefusal || isNodeUnreachable(error)) throw error
  return undefined
}

/** True if the IPFS node lacks the command, as a node that only imitates Kubo can. */
export function isUnknownCommand(error: unknown): boolean {
  return error instanceof KuboError && error.kuboMessage.startsWith('command not found')
}

/** True if a message mentions a full disk or a storage limit. Errors can quote content, so confirm it with a test write. */
export function isOutOfSpace(message: string): boolean {
  return /no space left on device|disk quota exceeded/i.test(message)
}

/** The error for a response with a status other than 200. */
export function responseError(path: string, status: number, body: Uint8Array): ClusterError {
  const text = textOf(body)
  const message = kuboMessageIn(text)
  if (message !== undefined) return new KuboError(path, status, message)
  const excerpt = text.slice(0, MAX_EXCERPT)
  if (status === 401 || status === 403) {
    const reason = `the IPFS node denied access; check ipfs_connector.ipfshttp.auth_secret (${excerpt.trim()})`
    return new ClusterError('ERR_IPFS_AUTH', `IPFS request failed (${path}). Code ${status}: ${reason}`)
  }
  return new ClusterError('ERR_IPFS', `IPFS request failed (is it running?) (${path}). Code ${status}: ${excerpt}`)
}

/** The error for a response that is incomplete or malformed. */
export function invalidResponse(path: string, reason: string): ClusterError {
  return new ClusterError('ERR_IPFS', `invalid response from IPFS (${path}): ${reason.slice(0, MAX_EXCERPT)}`)
}

/**
 * Parses a CID in a response.
 *
 * @throws ClusterError `ERR_IPFS` if the text is missing or is not a CID
 */
export function parseResponseCid(path: string, text: string | undefined): CID {
  const cid = tryParseCid(text ?? '')
  if (cid === undefined) throw invalidResponse(path, `expected a CID, got ${text ?? 'nothing'}`)
  return cid
}

/** The error for a node that could not be reached or disconnected, with Go's message. */
export function unavailableError(path: string, endpoint: Endpoint, cause: unknown): ClusterError {
  const message = `Post "${endpoint.apiUrl}/${path}": ${connectReason(cause, endpoint)}`
  return new ClusterError('ERR_IPFS_UNAVAILABLE', message, { cause })
}

const CONNECT_REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connect: connection refused',
  EHOSTUNREACH: 'connect: no route to host',
  ENETUNREACH: 'connect: network is unreachable',
  ENOENT: 'connect: no such file or directory',
  EACCES: 'connect: permission denied',
  ETIMEDOUT: 'i/o timeout',
  UND_ERR_CONNECT_TIMEOUT: 'i/o timeout'
}

/** The shape of errors from Node and undici. It is not a class, since errors from another realm fail `instanceof`. */
interface SystemError {
  code?: string
  message?: string
  /** The host name that could not be resolved. It can be the name of a proxy. */
  hostname?: string
  /** One error for each address, if there were several. */
  errors?: SystemError[]
}

/** The reason why a node could not be reached or disconnected, worded as in Go. */
export function connectReason(cause: unknown, endpoint: Endpoint): string {
  const outer = (cause ?? {}) as SystemError
  const { code = '', message = String(cause) } = outer.errors?.[0] ?? outer
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') {
    return `dial tcp: lookup ${outer.hostname ?? new URL(endpoint.origin).hostname}: no such host`
  }
  const connect = CONNECT_REASONS[code]
  if (connect !== undefined) return `dial ${endpoint.dial}: ${connect}`
  if (code === 'ECONNRESET' || code === 'EPIPE') return 'connection reset by peer'
  return code === 'UND_ERR_SOCKET' ? 'unexpected EOF' : message
}

function textOf({ buffer, byteOffset, byteLength }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString('utf8')
}

function kuboMessageIn(text: string): string | undefined {
  try {
    const { Message } = JSON.parse(text) as { Message?: unknown }
    return typeof Message === 'string' ? Message : undefined
  } catch {
    return undefined
  }
}

/** The error of the Go release for an unpin with `unpin_disable`. Statuses include only the text, not an error code. */
export const UNPIN_DISABLED = 'ipfs unpinning is disallowed by configuration on this peer'
