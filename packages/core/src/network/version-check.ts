import type { PeerId } from '@ipfs-cluster/api'
import { limitedLogger } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { MAX_WARNINGS_PER_MINUTE, VERSION_CHECK_DELAY } from './defaults.ts'

/** Prefix of the protocols that only IPFS Cluster uses. */
const FAMILY = '/ipfscluster/'

/** A peer according to identify. */
export interface IdentifiedPeer {
  peer: PeerId
  agent: string
}

/** Options of a {@link VersionCheck}. */
export interface VersionCheckInit {
  log: Logger
  now: () => number
  /** Protocols that a peer supports now; undefined if it has disconnected. */
  supportedProtocols: (peer: PeerId) => Promise<readonly string[] | undefined>
}

/**
 * Logs peers that use the secret but cannot be members of the cluster, because they lack a protocol that all members of
 * this version support. Otherwise only failing calls would show it.
 */
export class VersionCheck {
  readonly #init: VersionCheckInit
  readonly #log: Logger
  readonly #required = new Set<string>()
  /** Peers whose check is pending, or that were logged recently. */
  readonly #seen = new Set<PeerId>()

  constructor(init: VersionCheckInit) {
    this.#init = init
    this.#log = limitedLogger(init.log, MAX_WARNINGS_PER_MINUTE, init.now)
  }

  /** Adds a protocol that every peer must support. Protocols that are not specific to IPFS Cluster are ignored. */
  require(protocol: string): void {
    if (protocol.startsWith(FAMILY)) this.#required.add(protocol)
  }

  /**
   * Schedules the check of a peer. The check is delayed, because a peer that has just started does not support all
   * protocols yet.
   */
  schedule(described: IdentifiedPeer): void {
    if (this.#seen.has(described.peer) || this.#seen.size >= MAX_SEEN) return
    this.#seen.add(described.peer)
    setTimeout(() => void this.#check(described), VERSION_CHECK_DELAY).unref()
  }

  async #check({ peer, agent }: IdentifiedPeer): Promise<void> {
    const offered = await this.#init.supportedProtocols(peer).catch(() => undefined)
    const missing = offered && [...this.#required].filter((protocol) => !offered.includes(protocol))
    if (offered === undefined || missing === undefined || missing.length === 0) {
      this.#seen.delete(peer)
      return
    }
    // The peer stays in `#seen`, so that it is not logged again at each reconnect.
    setTimeout(() => this.#seen.delete(peer), WARNING_INTERVAL).unref()
    const others = offered.filter((protocol) => protocol.startsWith(FAMILY))
    const name = `peer ${peer} (${agent.slice(0, MAX_AGENT)})`
    if (others.length > 0) {
      this.#log.warn(
        `${name} supports ${others.join(', ')}, but not ${missing.join(', ')}: it runs an ` +
          'incompatible version of IPFS Cluster. Run the same version on both peers'
      )
    } else {
      this.#log.info(`${name} has the secret, but does not support ${missing.join(', ')}: it is not a cluster peer`)
    }
  }
}

/** Maximum number of tracked peers; further peers are not checked. */
const MAX_SEEN = 1024

/** Milliseconds until the same peer is logged again. */
const WARNING_INTERVAL = 10 * 60_000

/** Maximum length of an agent version in the log. */
const MAX_AGENT = 100
