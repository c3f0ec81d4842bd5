import { stringify, VERSION } from '@ipfs-cluster/api'
import type { JsonObject } from '@ipfs-cluster/api'
import { ConsoleLogins } from '../../auth/console-logins.ts'
import { document } from '../../reply/reply.ts'
import { healthRoute, tokenRoute } from '../../server/common-routes.ts'
import { ticketRoutes } from '../../server/ticket-routes.ts'
import { route } from '../../routing/route.ts'
import type { Route } from '../../routing/route.ts'
import { openApiDocument } from '../openapi/document.ts'
import type { DescribedRoute } from '../openapi/document.ts'
import * as schemas from '../openapi/schemas.ts'

const INFO = {
  title: 'IPFS Cluster',
  version: VERSION,
  description:
    'The REST API of an IPFS Cluster peer. Streamed responses contain one JSON object per line. Endpoints of the Go ' +
    'release label them as `application/json`, unless the request has `Accept: application/x-ndjson`. ' +
    'Write boolean parameters as `true` or `false`. Empty or blank text is refused in parameters, list items, JSON ' +
    'members and their keys, and so is an empty list. The exceptions are the parameters of the Go release, and those ' +
    'parameters and members whose `x-empty` describes the effect.'
}

/** Generates the OpenAPI document of the given REST routes, and of the routes that are common to all APIs. */
export function restOpenApi(routes: readonly DescribedRoute[]): JsonObject {
  const auth = { tokenFor: async () => undefined, sessionFor: async () => undefined, endSession: async () => {} }
  return openApiDocument(INFO, [...routes, ...ticketRoutes(auth, new ConsoleLogins()), tokenRoute(auth), healthRoute])
}

/** Serves the OpenAPI document of all routes, including this one. */
export function openApiRoute(routes: readonly DescribedRoute[]): Route<unknown> {
  let text: string | undefined
  const self: Route<unknown> = route<unknown>()({
    name: 'openapi',
    method: 'GET',
    path: '/openapi.json',
    access: 'identity',
    isExtension: true,
    summary: 'Returns the OpenAPI description of this API',
    responses: [{ status: 200, doc: 'The OpenAPI 3.1 document', type: schemas.openApi }],
    errors: {},
    handle: () => document((text ??= stringify(restOpenApi([...routes, self]))))
  })
  return self
}
