import { stringify, VERSION } from '@ipfs-cluster/api'
import { document } from '../../reply/reply.ts'
import { route } from '../../routing/route.ts'
import type { Route } from '../../routing/route.ts'
import { openApiDocument } from '../openapi/document.ts'
import type { DescribedRoute } from '../openapi/document.ts'
import * as schemas from '../openapi/schemas.ts'

const INFO = {
  title: 'IPFS Cluster',
  version: VERSION,
  description: 'The REST API of a peer. Lists are streams of JSON documents, one on each line.'
}

/** Serves the OpenAPI document of all routes, including this one. */
export function openApiRoute(routes: readonly DescribedRoute[]): Route<unknown> {
  let text: string | undefined
  const self: Route<unknown> = route<unknown>()({
    name: 'openapi',
    method: 'GET',
    path: '/openapi.json',
    isExtension: true,
    summary: 'Returns this document',
    responses: [{ status: 200, doc: 'The OpenAPI 3.1 document', type: schemas.openApi }],
    errors: {},
    handle: () => document((text ??= stringify(openApiDocument(INFO, [...routes, self]))))
  })
  return self
}
