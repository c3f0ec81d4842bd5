import { DEFAULT_API, DEFAULT_GATEWAY, DEFAULT_SWARM, DEFAULT_SWARM_LOOPBACK } from '../defaults.ts'

/**
 * Networks that a node connects to: `offline` for none, `loopback` for nodes on this machine, `private` for the nodes
 * of its cluster or of a swarm with its `swarm.key`, and `online` for the public IPFS network.
 */
export type Profile = 'offline' | 'loopback' | 'private' | 'online'

export const PROFILES: readonly Profile[] = ['offline', 'loopback', 'private', 'online']

/**
 * Content that an `online` node announces to the DHT: every block of its pins, only their roots, or nothing. `auto` is
 * `pinned` up to a million blocks, and `roots` beyond.
 */
export type AnnounceStrategy = 'auto' | 'pinned' | 'roots' | 'none'

export const ANNOUNCE_STRATEGIES: readonly AnnounceStrategy[] = ['auto', 'pinned', 'roots', 'none']

/** Contents of the file `config`. Keys that also exist in Kubo mean the same as there. */
export interface NodeConfig {
  Identity: { PeerID: string; PrivKey: string }
  /** ID of the cluster peer that uses the node. See `IpfsNodeInit.owner`. */
  Owner?: string
  /** The first peer ID, if the key was renewed since. */
  StorageID?: string
  Addresses: { API: string; Gateway: string; Swarm: string[] }
  /**
   * Multiaddrs of the first nodes to connect to. With the profile `online`, `auto` stands for the public bootstrap
   * peers.
   */
  Bootstrap: string[] | null
  Profile: Profile
}

/** Configuration of a new repo. */
export function newConfig(identity: NodeConfig['Identity'], profile: Profile): NodeConfig {
  const swarm = { offline: [], loopback: DEFAULT_SWARM_LOOPBACK, private: DEFAULT_SWARM, online: DEFAULT_SWARM }
  return {
    Identity: identity,
    Addresses: { API: DEFAULT_API, Gateway: DEFAULT_GATEWAY, Swarm: [...swarm[profile]] },
    Bootstrap: ['auto'],
    Profile: profile
  }
}
