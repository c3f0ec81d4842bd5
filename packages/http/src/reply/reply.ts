import type { ErrorCode } from '@ipfs-cluster/api'

/** A flat list of alternating header names and values, which node:http writes fastest. */
export type HeaderList = readonly string[]

/** Status and headers of a reply. */
export interface ReplyHead {
  readonly status: number
  /** Headers of this reply alone. */
  readonly headers?: HeaderList
  /** Code of an error. The code is sent in a header, because the clients of the Go release parse the body. */
  readonly errorCode?: ErrorCode | undefined
  /** Leaves out the configured headers and the content type. */
  readonly bare?: boolean
  /** Leaves out the CORS headers: the request was refused before CORS was checked. */
  readonly withoutCors?: boolean
  /** Replaces a configured content type instead of adding a second one. */
  readonly ownContentType?: boolean
  /** @default `application/json` */
  readonly contentType?: string
}

/** A reply whose whole body is known. */
export interface DocumentReply extends ReplyHead {
  readonly kind: 'document'
  readonly body: string
}

/** A reply without a body. */
export interface EmptyReply extends ReplyHead {
  readonly kind: 'empty'
}

/** Whole lines in UTF-8. */
export interface LineBytes {
  readonly bytes: Buffer
  /** Frees the bytes after they are sent, because a long list would outpace the garbage collector. */
  release(): void
}

/** A stream of lines, usually JSON. Lines that follow each other quickly share a chunk. */
export interface LinesReply extends ReplyHead {
  readonly kind: 'lines'
  readonly lines: AsyncIterable<string | LineBytes>
  /**
   * Follows Kubo's conventions: an empty stream gets the status 200, and only a failure gets a trailer. Without this
   * flag, an empty stream gets the status 204, and every other stream gets a trailer.
   */
  readonly eager?: boolean
  /**
   * Resets the connection if the stream fails after its first line. A truncated file must not look complete, and an
   * endless stream never reaches its trailer. Individual unreadable items do not reset the connection, and are reported
   * in the trailer.
   */
  readonly resetOnError?: boolean
}

/**
 * A stream of bytes. A failure resets the connection, so that the client detects the truncation. Clients that
 * accept a framed stream get the reason in its closing record instead, if the length is not known.
 */
export interface BytesReply extends ReplyHead {
  readonly kind: 'bytes'
  readonly bytes: AsyncIterable<Uint8Array>
  /** Number of bytes, if it is known in advance. */
  readonly length?: number | undefined
}

/** Response as a route handler returns it; {@link writeReply} sends it. */
export type Reply = DocumentReply | EmptyReply | LinesReply | BytesReply

/** A JSON document. @param text - without a newline at its end */
export function document(text: string, status: number = 200): DocumentReply {
  return { kind: 'document', status, body: `${text}\n` }
}

/** A JSON document that ends in a newline already. */
export function line(text: string): DocumentReply {
  return { kind: 'document', status: 200, body: text }
}

export function empty(status: number = 204): EmptyReply {
  return { kind: 'empty', status }
}

export function lines(source: AsyncIterable<string | LineBytes>): LinesReply {
  return { kind: 'lines', status: 200, lines: source }
}
