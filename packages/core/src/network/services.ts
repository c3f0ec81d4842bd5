import type { OwnAddresses, RelayReservation, StaleConnections } from '@ipfs-cluster/p2p/libp2p'
import type { CircuitRelayService } from '@libp2p/circuit-relay-v2'
import type { Identify, IdentifyPush } from '@libp2p/identify'
import type { KadDHT } from '@libp2p/kad-dht'
import type { Ping } from '@libp2p/ping'
import type { Listening } from './listening.ts'
import type { NatTraversal } from './nat/nat-traversal.ts'
import type { ValidatingGossipSub } from './pubsub/gossip-options.ts'

/** Services of every host. */
export interface HostServices {
  [name: string]: unknown
  identify: Identify
  identifyPush: IdentifyPush
  listening: Listening
  ownAddresses: OwnAddresses
  staleConnections: StaleConnections
  natTraversal: NatTraversal
  /** Reservation on the configured relay. */
  relayReservation: RelayReservation
  ping: Ping
  dht: KadDHT
  pubsub: ValidatingGossipSub
  relay?: CircuitRelayService
}
