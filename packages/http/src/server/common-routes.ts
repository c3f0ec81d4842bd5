import { ClusterError, Token } from '@ipfs-cluster/api'
import { document, empty } from '../reply/reply.ts'
import type { Auth } from '../auth/auth.ts'
import { route } from '../routing/route.ts'
import type { Route } from '../routing/route.ts'
import { durationParameter } from '../routing/duration-parameter.ts'

/** Liveness probe for load balancers; needs no credentials. */
export const healthRoute: Route<unknown> = route<unknown>()({
  name: 'health',
  method: 'GET',
  path: '/health',
  access: 'public',
  summary: 'Liveness probe. Requires no credentials',
  responses: [{ status: 204, doc: 'The peer is serving requests' }],
  errors: {},
  handle: () => empty()
})

/** Issues a token for valid credentials. */
export function tokenRoute(auth: Pick<Auth, 'tokenFor'>): Route<unknown> {
  return route<unknown>()({
    name: 'token',
    method: 'POST',
    path: '/token',
    access: 'account:read',
    summary: 'Issues a bearer token that you can use instead of a username and password',
    query: {
      lifetime: durationParameter(
        'for',
        'Lifetime of the token, such as `12h`. By default, the token does not expire. If you authenticate this ' +
          'request with a token, the new token cannot outlive the token that you used'
      )
    },
    responses: [{ status: 200, doc: 'The token', type: Token }],
    errors: { 400: 'The duration is malformed', 401: 'No users are configured, or the credentials are invalid' },
    handle: async (_context, { lifetime }, { raw }) => {
      const token = await auth.tokenFor(raw, lifetime)
      if (token === undefined) throw new ClusterError('ERR_UNAUTHORIZED', 'unauthorized')
      return document(Token.toText({ token }))
    }
  })
}
