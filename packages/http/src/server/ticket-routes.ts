import type { IncomingMessage } from 'node:http'
import { ClusterError, Ticket, Token } from '@ipfs-cluster/api'
import type { Auth } from '../auth/auth.ts'
import type { ConsoleLogins } from '../auth/console-logins.ts'
import { document, empty } from '../reply/reply.ts'
import { readStrict } from '../routing/body.ts'
import { route } from '../routing/route.ts'
import type { Route } from '../routing/route.ts'

const COMMON = { method: 'POST', isExtension: true, headers: ['Cache-Control', 'no-store'] } as const
const NO_CREDENTIALS = 'The request has no valid credentials, and does not use the local socket'

/** The routes that log a browser in and out. `ipfs-cluster-ctl console` passes its login on with a ticket. */
export function ticketRoutes(auth: Pick<Auth, 'sessionFor' | 'endSession'>, logins: ConsoleLogins): Route<unknown>[] {
  const sessionFor = async (request: IncomingMessage): Promise<string> => {
    const token = await auth.sessionFor(request)
    if (token === undefined) throw new ClusterError('ERR_UNAUTHORIZED', 'unauthorized')
    return token
  }
  return [
    route<unknown>()({
      ...COMMON,
      name: 'startSession',
      path: '/token/session',
      access: 'account:read',
      summary: 'Exchanges the credentials of the caller for a token that can be revoked, even if they are a password',
      responses: [{ status: 200, doc: 'A token that is valid for up to 12 hours', type: Token }],
      errors: { 401: NO_CREDENTIALS },
      handle: async (_context, _values, { raw }) => document(Token.toText({ token: await sessionFor(raw) }))
    }),
    route<unknown>()({
      ...COMMON,
      method: 'DELETE',
      name: 'endSession',
      path: '/token/session',
      access: 'identity',
      summary: 'Revokes the token of this request, and the tokens that `POST /token` has issued for it',
      responses: [{ status: 204, doc: 'The token was revoked' }],
      errors: { 400: 'The credentials are a password, or a token that a password got from `POST /token`' },
      handle: async (_context, _values, { raw }) => {
        await auth.endSession(raw)
        return empty()
      }
    }),
    route<unknown>()({
      ...COMMON,
      name: 'issueTicket',
      path: '/token/ticket',
      access: 'account:read',
      summary: 'Issues a ticket that logs a browser in as the caller. It is valid once, on this peer, for five minutes',
      responses: [{ status: 200, doc: 'The ticket', type: Ticket }],
      errors: { 401: NO_CREDENTIALS },
      handle: async (_context, _values, { raw }) =>
        document(Ticket.toText({ ticket: logins.issueTicket(await sessionFor(raw)) }))
    }),
    route<unknown>()({
      ...COMMON,
      name: 'redeemTicket',
      path: '/token/redeem',
      access: 'public',
      summary: 'Exchanges a ticket for a token',
      body: { contentType: 'application/json', doc: 'The ticket', type: Ticket },
      responses: [{ status: 200, doc: 'A token that is valid for up to 12 hours', type: Token }],
      errors: { 400: 'The body is malformed', 401: 'The ticket is unknown, used or expired' },
      handle: async (_context, _values, request) => {
        const token = logins.redeem((await readStrict(request, Ticket)).ticket)
        if (token === undefined)
          throw new ClusterError('ERR_UNAUTHORIZED', 'unauthorized: the ticket was used or has expired')
        return document(Token.toText({ token }))
      }
    })
  ]
}
