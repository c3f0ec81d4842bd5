import { DEFAULT_API, DEFAULT_GATEWAY, DEFAULT_SWARM, DEFAULT_SWARM_LOOPBACK } from '../defaults.ts'
import { KuboError } from '../errors.ts'

/**
 * Networks that a node connects to: `offline` for none, `loopback` for nodes on this machine, `private` for the nodes of
 * its cluster or of a swarm with its `swarm.key`, and `online` for the public IPFS network.
 */
export type Profile = 'offline' | 'loopback' | 'private' | 'online'

export const PROFILES: readonly Profile[] = ['offline', 'loopback', 'private', 'online']

/**
 * Content that an `online` node announces to the DHT: every block of its pins, only their roots, or nothing. `auto` is
 * `pinned` up to a million blocks, and `roots` beyond.
 */
export type AnnounceStrategy = 'auto' | 'pinned' | 'roots' | 'none'

export const ANNOUNCE_STRATEGIES: readonly AnnounceStrategy[] = ['auto', 'pinned', 'roots', 'none']

/** Contents of the file `config`. Keys that Kubo has, too, have the same meaning. */
export interface NodeConfig {
  Identity: { PeerID: string; PrivKey: string }
  Addresses: { API: string; Gateway: string; Swarm: string[] }
  /** Multiaddrs of the first nodes to connect to. With the profile `online`, `auto` stands for those of the public network. */
  Bootstrap: string[] | null
  Profile: Profile
  [key: string]: unknown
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

/** Reads the value at a dotted key, such as `Addresses.API`. @throws KuboError with Kubo's message */
export function getKey(config: Record<string, unknown>, key: string): unknown {
  let current: unknown = config
  const parts = key.split('.')
  for (const [i, part] of parts.entries()) {
    if (current === null || typeof current !== 'object') {
      throw new KuboError(`failed to get config value: "${parts.slice(0, i).join('.')} key is not a map"`)
    }
    if (!Object.hasOwn(current, part)) {
      throw new KuboError(`failed to get config value: "${parts.slice(0, i + 1).join('.')} not found"`)
    }
    current = (current as Record<string, unknown>)[part]
  }
  return current
}

/** Sets the value at a dotted key. Missing objects on the way are created. */
export function setKey(config: Record<string, unknown>, key: string, value: unknown): void {
  const parts = key.split('.')
  const last = parts.pop() ?? ''
  let current = config
  for (const part of parts) {
    const next = Object.hasOwn(current, part) ? current[part] : (current[part] = {})
    if (next === null || typeof next !== 'object') throw new KuboError(`${part} key is not a map`)
    current = next as Record<string, unknown>
  }
  // An assignment to `__proto__` would change the prototype.
  Object.defineProperty(current, last, { value, writable: true, enumerable: true, configurable: true })
}

/** @throws KuboError if required keys are missing */
export function checkConfig(value: unknown): NodeConfig {
  const config = value as Partial<NodeConfig> | null
  if (typeof config?.Identity?.PrivKey === 'string' && typeof config.Addresses?.API === 'string')
    return config as NodeConfig
  throw new KuboError('the config must have Identity and Addresses')
}
