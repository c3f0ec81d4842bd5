import { ClusterError, Ticket, Token } from '@ipfs-cluster/api'
import type { Auth } from '../auth/auth.ts'
import type { ConsoleLogins } from '../auth/console-logins.ts'
import { document } from '../reply/reply.ts'
import { readStrict } from '../routing/body.ts'
import { route } from '../routing/route.ts'
import type { Route } from '../routing/route.ts'

const COMMON = { method: 'POST', isExtension: true, headers: ['Cache-Control', 'no-store'] } as const

/** The routes with which `ipfs-cluster-ctl console` logs a browser in. */
export function ticketRoutes(auth: Pick<Auth, 'sessionFor'>, logins: ConsoleLogins): Route<unknown>[] {
  return [
    route<unknown>()({
      ...COMMON,
      name: 'issueTicket',
      path: '/token/ticket',
      access: 'account:read',
      summary: 'Issues a ticket that logs a browser in as the caller. It is valid once, on this peer, for five minutes',
      responses: [{ status: 200, doc: 'The ticket', type: Ticket }],
      errors: { 401: 'The request has no valid credentials, and does not use the local socket' },
      handle: async (_context, _values, { raw }) => {
        const token = await auth.sessionFor(raw)
        if (token === undefined) throw new ClusterError('ERR_UNAUTHORIZED', 'unauthorized')
        return document(Ticket.toText({ ticket: logins.issueTicket(token) }))
      }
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
