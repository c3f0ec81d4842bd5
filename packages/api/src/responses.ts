import { integer, text } from './json/codec.ts'
import { field, struct } from './json/struct.ts'
import type { Infer } from './json/struct.ts'

/** The body of an HTTP error response. */
export interface ErrorBody extends Infer<typeof ErrorBody> {}
export const ErrorBody = struct('Error', {
  /** HTTP status code. Clients report 500 for a failure during a stream, and 0 if there was no response. */
  code: field('code', integer),
  /** Description of the error. */
  message: field('message', text)
})

/** The response of `GET /version`. */
export interface Version extends Infer<typeof Version> {}
export const Version = struct('Version', {
  /** Version of the peer. */
  version: field('version', text)
})

/** The response of `POST /token`. */
export interface Token extends Infer<typeof Token> {}
export const Token = struct('Token', {
  /** The bearer token. */
  token: field('token', text)
})

/** A secret that logs a browser in, and that can be used once. */
export interface Ticket extends Infer<typeof Ticket> {}
export const Ticket = struct('Ticket', {
  /** The ticket. */
  ticket: field('ticket', text)
})
