import type { IncomingHttpHeaders } from 'node:http'
import type { BlockReader } from '@ipfs-cluster/dag/read'
import type { AbortOptions } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'

/** Options of the gateway. Host names are in lower case and have no port. */
export interface GatewayOptions {
  /**
   * Hosts that act as [subdomain gateways](https://specs.ipfs.tech/http-gateways/subdomain-gateway/): they redirect
   * `HOST/ipfs/CID` to `CID.ipfs.HOST`, so that each site has its own origin.
   *
   * @default []
   */
  subdomainHosts?: readonly string[] | undefined
  /**
   * Serves the [DNSLink](https://specs.ipfs.tech/http-gateways/dnslink-gateway/) of the `Host` of a request, if the
   * host publishes one and the node resolves names.
   *
   * @default true
   */
  dnslink?: boolean | undefined
  /**
   * Sends only responses that clients can verify: blocks, CARs and IPNS records. Other requests fail with status 406.
   * Does not apply to the sites of `GatewayHooks.site`.
   *
   * @default false
   */
  trustlessOnly?: boolean | undefined
  /**
   * Hides content from web pages of other origins: refuses their requests and unknown hosts with status 403, and runs
   * no scripts on `/ipfs/` and `/ipns/` paths. Does not apply to the sites of `GatewayHooks.site`.
   *
   * @default false
   */
  sameOrigin?: boolean | undefined
  /**
   * Hosts that `sameOrigin` allows besides `localhost`, IP addresses and `subdomainHosts`. `*` allows all.
   *
   * @default []
   */
  allowedHosts?: readonly string[] | undefined
  /**
   * Milliseconds without progress after which a request ends, because a block is missing or the client does not read.
   *
   * @default 60_000
   */
  stallTimeout?: number | undefined
  /**
   * Bytes of memory for all requests. One client can use half. Beyond that, the slowest downloads are ended, and
   * requests fail with status 429 or 503.
   *
   * @default 256 MiB
   */
  maxMemory?: number | undefined
}

/** Format that a client requests with `?format=` or `Accept`. */
export type GatewayFormat = 'raw' | 'car' | 'ipns-record' | 'tar' | 'json' | 'cbor' | 'dag-json' | 'dag-cbor'

/** First part of a content path. A name is a domain with a DNSLink, or an IPNS name in any encoding. */
export type ContentRoot = { namespace: 'ipfs'; cid: CID } | { namespace: 'ipns'; name: string }

/** A request for which the gateway has neither resolved a name nor read a block yet. */
export interface AdmissionRequest {
  headers: IncomingHttpHeaders
  root: ContentRoot
  /** Decoded path below the root. */
  segments: readonly string[]
  /** Undefined for a file, a directory or a block in its own codec. */
  format: GatewayFormat | undefined
  /** Source of the root: the URL's path, a subdomain, the DNSLink of `Host`, or `GatewayHooks.site`. */
  via: 'path' | 'subdomain' | 'dnslink' | 'site'
}

/** Restrictions of an admitted request. */
export interface Admission {
  /**
   * Source of all blocks of the response. It must honor `offline`, and throw `BlockNotFoundError` for status 404.
   *
   * @default the blocks of the node, which fetches missing ones from any peer
   */
  blocks?: BlockReader
}

/** The node of a gateway. */
export interface Provider {
  /** Peer ID. */
  id: string
  /** Announced multiaddrs. Only the addresses of HTTP servers are published. */
  addresses: readonly string[]
}

/** Decisions of the gateway's operator. To refuse a request, a hook throws a `GatewayError`. */
export interface GatewayHooks {
  /**
   * Maps a host to the root of its site. Called once per request, so a response never mixes versions. The host serves
   * only that site, with its `_redirects`, and caches must revalidate each response.
   *
   * @param host - in lower case, without port and final dot
   * @returns a path such as `/ipfs/CID`, `/ipfs/CID/dist` or `/ipns/NAME`; undefined if the host has no site
   */
  site?(host: string, options: AbortOptions): string | undefined | Promise<string | undefined>
  /**
   * Admits a request. For a name, it is called before the name is resolved, and again with the resulting CID. If it
   * refuses the name of a `Host` (`via: 'dnslink'`), there is no DNS query, and the host acts as a path gateway.
   */
  admit?(request: AdmissionRequest, options: AbortOptions): Admission | Promise<Admission>
  /** Answers `/routing/v1/providers`. @returns undefined if the gateway does not advertise the CID */
  providerOf?(cid: CID): Promise<Provider | undefined>
}

export interface GatewayInit extends GatewayOptions, GatewayHooks {}
