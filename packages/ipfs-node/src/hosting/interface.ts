import type { CID } from 'multiformats/cid'
import type { GatewayOptions } from '../gateway/interface.ts'

/** Values of {@link HostingInit.serve}. */
export const SERVE_MODES = ['auto', 'pinned', 'any'] as const

/** Extent of a pin: the whole DAG below its CID, only that block, or nothing because the CID is not pinned. */
export type PinScope = 'dag' | 'block' | 'none'

/** The content that a gateway publishes. If a method rejects, the request fails with status 503. */
export interface Catalog {
  /** Looks up exactly these CIDs. @returns their scopes, in the same order */
  pinScopes(cids: readonly CID[]): Promise<PinScope[]>
  /** @returns the current CID; undefined if the alias does not point to one */
  resolveAlias(name: string): Promise<CID | undefined>
  /**
   * Returns the signed record of an IPNS name in base36, or undefined unless the catalog publishes that name. A catalog
   * without this method publishes no names.
   */
  ipnsRecord?(name: string): Promise<Uint8Array | undefined>
}

/** Selects what the gateway serves. */
export interface HostingInit extends GatewayOptions {
  /**
   * `pinned` serves only the content of the catalog, and `any` fetches any CID. `auto` means `pinned` if the gateway
   * listens beyond loopback, if there are `hosts`, or if a request includes the header `Forwarded` or
   * `X-Forwarded-For`.
   *
   * @default 'auto'
   */
  serve?: (typeof SERVE_MODES)[number] | undefined
  /**
   * Websites by lowercase host name: `alias:NAME`, or a path that starts with `/ipfs/` or `/ipns/`.
   *
   * @default {}
   */
  hosts?: Readonly<Record<string, string>> | undefined
  /** @default the pins of the node, and no aliases */
  catalog?: Catalog | undefined
}

/** Traffic of the gateway since the node started. */
export interface GatewayStats {
  /** Number of finished requests by HTTP status. 499 counts clients that disconnected before the response. */
  requests: Record<string, number>
  /** Bytes of finished responses, including headers. */
  sentBytes: number
}

/** Problems of the gateway's configuration, each with a sentence for operators. */
export interface HostingProblems {
  /** The public can make the gateway fetch any CID. */
  openGateway?: string | undefined
  /** A host has no content. */
  missingSite?: string | undefined
}
