import type { Metric, PeerId } from '@ipfs-cluster/api'
import type { AllocatorComponents } from './interface.ts'

/**
 * Milliseconds for which a replica stays reserved. After `min`, it stays reserved only while its peer reports it as
 * missing.
 */
const REPLICA_TTL = { min: 30_000, max: 3_600_000 }

/** The maximum number of reservations per peer that can outlast a `freespace` metric. */
const MAX_REPLICAS = 10_000

/** Bytes that are on their way to a peer. */
export interface Reserved {
  /** Bytes that other pins cannot use. */
  readonly firm: number
  /** Further bytes that only lower the rank of the peer, because they are a guess or an unproven claim. */
  readonly estimated: number
}

/** An upload in progress. */
export interface Claim {
  readonly peers: readonly PeerId[]
  remaining(): Reserved
}

/** The disk space of a peer in bytes. */
export interface PeerSpace {
  /** Free space minus firm reservations. */
  readonly available: number
  /** The sum of firm and estimated reservations. */
  readonly reserved: number
}

export interface FreeSpaceComponents extends Pick<AllocatorComponents, 'metrics'> {
  /** True if a peer last reported that it lacks the pin with this key. */
  isMissing: (peer: PeerId, key: string) => boolean
}

interface Account {
  metric: Metric
  firm: number
  estimated: number
  /** The part of `firm` that can outlast the metric, oldest first. */
  replicas: { key: string; bytes: number; at: number }[]
}

/**
 * Corrects the `freespace` metrics by the bytes that this peer has allocated or sent since. Other peers do not see
 * these bytes.
 */
export class FreeSpace {
  readonly #components: FreeSpaceComponents
  readonly #claims = new Set<Claim>()
  #accounts = new Map<PeerId, Account>()

  constructor(components: FreeSpaceComponents) {
    this.#components = components
  }

  /** Returns the disk space of each peer with a valid `freespace` metric. */
  peers(): Map<PeerId, PeerSpace> {
    const claims = Array.from(this.#claims, (claim) => ({ peers: claim.peers, ...claim.remaining() }))
    return new Map(
      Array.from(this.#update(), ([peer, account]) => {
        const all: Reserved[] = [account, ...claims.filter(({ peers }) => peers.includes(peer))]
        const sum = (kind: keyof Reserved): number => all.reduce((bytes, each) => bytes + each[kind], 0)
        const available = Math.max(0, Number(account.metric.weight) - sum('firm'))
        return [peer, { available, reserved: sum('firm') + sum('estimated') }]
      })
    )
  }

  /**
   * Reserves bytes until the next metric of each peer.
   *
   * @param key - the key of a pin that the peers must fetch. Its firm bytes stay reserved while they fetch it
   */
  reserve(peers: readonly PeerId[], { firm = 0, estimated = 0 }: Partial<Reserved>, key?: string): void {
    const accounts = this.#update()
    for (const account of peers.flatMap((peer) => accounts.get(peer) ?? [])) {
      account.firm += firm
      account.estimated += estimated
      if (key !== undefined && firm > 0 && account.replicas.length < MAX_REPLICAS)
        account.replicas.push({ key, bytes: firm, at: performance.now() })
    }
  }

  /** @returns a function that ends the claim */
  claim(claim: Claim): () => void {
    this.#claims.add(claim)
    return () => void this.#claims.delete(claim)
  }

  #update(): Map<PeerId, Account> {
    const metrics = this.#components.metrics.latest('freespace')
    this.#accounts = new Map(metrics.map((metric) => [metric.peer, this.#accountAt(metric)]))
    return this.#accounts
  }

  #accountAt(metric: Metric): Account {
    const before = this.#accounts.get(metric.peer) ?? { metric, firm: 0, estimated: 0, replicas: [] }
    if (before.metric === metric) return before
    const now = performance.now()
    const replicas = before.replicas.filter(
      ({ key, at }) => now - at < (this.#components.isMissing(metric.peer, key) ? REPLICA_TTL.max : REPLICA_TTL.min)
    )
    const pending = (): number => replicas.reduce((sum, { bytes }) => sum + bytes, 0)
    // The new metric includes the part of these replicas that has arrived, which must not count twice.
    let arrived = Math.max(0, Number(before.metric.weight - metric.weight) - (before.firm - pending()))
    for (const replica of replicas) {
      const part = Math.min(arrived, replica.bytes)
      replica.bytes -= part
      arrived -= part
    }
    return { metric, firm: pending(), estimated: 0, replicas }
  }
}
