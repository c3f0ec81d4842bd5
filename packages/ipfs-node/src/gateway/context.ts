import type { Denylist } from '@ipfs-cluster/denylist'
import type { Account } from '@ipfs-cluster/runtime'
import type { NodeComponents } from '../components.ts'
import type { AdmissionRequest, ContentRoot, GatewayInit } from './interface.ts'
import type { GatewayRequest, Host } from './request.ts'
import type { Subdomain } from './subdomains.ts'

export type GatewayComponents = Pick<NodeComponents, 'blocks' | 'names'> & { denylist: Denylist }

/** A host that the operator has configured: a site with its path, a subdomain gateway, or one of its subdomains. */
export type ConfiguredHost =
  | { kind: 'site'; host: Host; path: string }
  | { kind: 'gateway'; host: Host }
  | { kind: 'subdomain'; host: Host; subdomain: Subdomain }

/** Content that a URL refers to. */
export interface Route {
  via: AdmissionRequest['via']
  root: ContentRoot
  /** Start of the content path, which the client cannot leave: namespace, root, and the directory of a site. */
  prefix: readonly string[]
  /** Rest of the content path. */
  segments: readonly string[]
  /** Host and port of the subdomain gateway or the site. */
  authority: string
  /** True for `/routing/v1/ipns/NAME`, whose only format is the signed record. @default false */
  isRecord?: boolean
}

/** A request, with the state that its handlers need. */
export interface RequestContext {
  node: GatewayComponents
  init: GatewayInit
  request: GatewayRequest
  /** Aborted when the response ends or stalls. */
  signal: AbortSignal
  /** Restarts the time after which the response counts as stalled. */
  onProgress: () => void
  /** The account that is charged for the bytes that the request keeps in memory. */
  memory: Account
}
