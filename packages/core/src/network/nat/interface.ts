import type { Logger } from '@ipfs-cluster/runtime'
import type { DCUtRServiceComponents } from '@libp2p/dcutr'
import type { Connection } from '@libp2p/interface'
import type { UPnPNATComponents } from '@libp2p/upnp-nat'
import type { DialBackInit } from './dial-back.ts'

/** Components of libp2p that NAT traversal uses. */
export type NatComponents = DCUtRServiceComponents & UPnPNATComponents

/** Settings of NAT traversal. */
export interface NatTraversalInit extends DialBackInit {
  log: Logger
  /** Maps the listen port by UPnP if this peer is behind NAT and cannot be dialled. */
  portMapping: boolean
  /** True if the user has configured the addresses or the relay of this peer. */
  isManual: boolean
}

/** A direct connection with a public IP address on at least one end, and the results of identify on it. */
export interface PublicConnection {
  readonly connection: Connection
  readonly protocols: readonly string[]
  /** Public IP address at which the other side sees this peer. */
  readonly observedIp: string | undefined
}
