/** Controls which responses web pages can read from the gateway. */
import type { OutgoingHttpHeaders } from 'node:http'
import { isAllowedHost, isCrossOrigin } from '@ipfs-cluster/runtime'
import type { ConfiguredHost, RequestContext } from './context.ts'
import { GatewayError } from './errors.ts'
import type { GatewayOptions } from './interface.ts'

/**
 * CORS headers that allow any origin. Lists are sent as one header line per value, which the conformance suite
 * requires.
 */
const ANY_ORIGIN: OutgoingHttpHeaders = {
  'Access-Control-Allow-Origin': '*',
  'Access-Control-Allow-Methods': ['GET', 'HEAD', 'OPTIONS'],
  'Access-Control-Allow-Headers': ['Content-Type', 'Range', 'User-Agent', 'X-Requested-With'],
  'Access-Control-Expose-Headers': [
    'Content-Length',
    'Content-Range',
    'ETag',
    'X-Chunked-Output',
    'X-Ipfs-Path',
    'X-Ipfs-Roots',
    'X-Stream-Output'
  ]
}

/** Headers that prevent embedding, even where browsers send no `Sec-Fetch-Site`. */
const SAME_ORIGIN: OutgoingHttpHeaders = {
  'Cross-Origin-Resource-Policy': 'same-origin',
  'X-Frame-Options': 'SAMEORIGIN'
}

/**
 * All paths share one origin, and any page can open a document there, for example with an inline CID. Such a document
 * must neither run scripts nor contact other hosts. It keeps its origin, so that its images and styles load.
 */
const SHARED_ORIGIN: OutgoingHttpHeaders = {
  ...SAME_ORIGIN,
  'Content-Security-Policy':
    "sandbox allow-same-origin allow-downloads; default-src 'self' data:; style-src 'self' data: 'unsafe-inline'"
}

/** Headers of all responses for a host, including errors. */
export function originHeaders({ sameOrigin }: GatewayOptions, configured?: ConfiguredHost): OutgoingHttpHeaders {
  if (sameOrigin !== true || configured?.kind === 'site') return ANY_ORIGIN
  return configured?.kind === 'subdomain' ? SAME_ORIGIN : SHARED_ORIGIN
}

/** @throws GatewayError with status 403 if a page of another origin may have sent the request */
export function checkOrigin({ init, request }: RequestContext, configured: ConfiguredHost | undefined): void {
  if (init.sameOrigin !== true || configured?.kind === 'site') return
  const { host, headers } = request
  // This check applies to all clients: after DNS rebinding, a page can send a request without any browser header.
  if (configured?.host !== host && host.name !== '' && !isAllowedHost(host.name, init.allowedHosts ?? [])) {
    throw new GatewayError(
      403,
      `refused a request for the host ${host.name}: this gateway is private. ` +
        'Add the name to ipfs_node.gateway.allowed_hosts to allow it'
    )
  }
  // Navigation is allowed, because a page cannot read the document that one of its links opens.
  if (isCrossOrigin(request) && headers['sec-fetch-dest'] !== 'document') {
    throw new GatewayError(
      403,
      'refused a request from another origin: this gateway is private. Set ipfs_node.gateway.cross_origin to allow it'
    )
  }
}
