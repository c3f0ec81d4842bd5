import * as msgpack from './msgpack/index.ts'

const { field, int, optional, struct, text } = msgpack

/** The called method. */
export interface ServiceId {
  service: string
  method: string
}

export const serviceIdMsgpack: msgpack.MsgpackCodec<ServiceId> = struct<ServiceId>({
  service: field('Name', text),
  method: field('Method', text)
})

/** First value of a request. */
export interface RequestHeader extends ServiceId {
  /** Span of the caller; empty outside of traces, and for Go peers (docs/dev/spec/wire.md#27-persistent-streams). */
  traceparent: string
  /** The name of the cluster of the caller. Absent in the calls of the Go release, and before a peer has joined. */
  cluster?: string | undefined
}

export const requestHeaderMsgpack: msgpack.MsgpackCodec<RequestHeader> = struct<RequestHeader>({
  service: field('Name', text),
  method: field('Method', text),
  traceparent: optional('Traceparent', text),
  cluster: optional('Cluster', msgpack.absentable(text))
})

/** Origin of an error; client errors are never sent (docs/dev/spec/wire.md#21-streams-and-headers). */
export const ErrorType = { APPLICATION: 0, SERVER: 1, CLIENT: 2, AUTHORIZATION: 3 } as const

/** Precedes each reply. */
export interface ResponseHeader {
  id: ServiceId
  /** Empty if there is no error. */
  error: string
  /** One of {@link ErrorType}. */
  errorType: number
}

export const responseHeaderMsgpack: msgpack.MsgpackCodec<ResponseHeader> = struct<ResponseHeader>({
  id: optional('Service', serviceIdMsgpack),
  error: optional('Error', text),
  errorType: optional('ErrType', int)
})

/** Maximum size of an encoded {@link RequestHeader}: ample for all existing ones. */
export const MAX_REQUEST_HEADER_BYTES = 4096

/** Maximum size of an encoded {@link ResponseHeader}, whose error may name many peers. */
export const MAX_RESPONSE_HEADER_BYTES = 256 * 1024
