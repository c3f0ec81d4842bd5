import { ClusterError } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { AdmissionCheck, Change } from '../../access/admission/index.ts'
import type { PeerDirectory } from '../directory.ts'
import { epochAdvice } from './epochs.ts'
import type { Facts } from './facts.ts'
import type { TrustWatch } from './trust-watch.ts'

/** Changes that are useful without the other peers. */
const ALLOWED: ReadonlySet<Change['kind']> = new Set<Change['kind']>(['recover', 'verify', 'repo-gc', 'set-log-levels'])

/** Changes that can end the exclusion of a peer that is not revoked. */
const REMEDIES: ReadonlySet<Change['kind']> = new Set<Change['kind']>(['trust-peer', 'remove-peer'])

/**
 * Changes that are allowed on a peer that lacks a required feature. None of them can remove content or grant access.
 */
const VERSION_INDEPENDENT: ReadonlySet<Change['kind']> = new Set<Change['kind']>([
  'revoke-token',
  'revoke-user-tokens',
  'remove-user',
  'unshare-alias',
  'remove-peer',
  'verify',
  'set-log-levels'
])

export interface ExclusionComponents {
  facts: Pick<Facts, 'isRevoked' | 'newerEpoch' | 'unsupported' | 'checkSupported'>
  peers: Pick<PeerDirectory, 'peerId' | 'isExposed'>
  trust: Pick<TrustWatch, 'findRejection'>
}

/**
 * Keeps a peer from acknowledging changes that the cluster ignores, and from accepting content that it would publish.
 */
export class Exclusion {
  readonly #components: ExclusionComponents

  constructor(components: ExclusionComponents) {
    this.#components = components
  }

  /** Returns the reason why this peer refuses changes, with the next step, or undefined if it accepts them. */
  async reason(options?: AbortOptions): Promise<string | undefined> {
    return this.#components.facts.unsupported?.reason ?? this.#whyExcluded(options)
  }

  async #whyExcluded(options?: AbortOptions): Promise<string | undefined> {
    const { facts, peers, trust } = this.#components
    if (facts.isRevoked(peers.peerId)) return REVOKED
    const { newerEpoch: epoch } = facts
    if (epoch !== undefined)
      return `the other peers are in the newer epoch ${epoch}. If you started it, ${epochAdvice('this peer', epoch)}`
    if (peers.isExposed(peers.peerId)) return `its ${PUBLIC_NODE}`
    const refusing = await trust.findRejection(options)
    return (
      refusing &&
      `it is not trusted by ${refusing}. Run "ipfs-cluster-ctl peers set --trust ${peers.peerId}" on a trusted peer`
    )
  }

  readonly check: AdmissionCheck = async ({ kind }, _caller, options) => {
    const { facts, peers } = this.#components
    if (!VERSION_INDEPENDENT.has(kind)) facts.checkSupported()
    const isAllowed = ALLOWED.has(kind) || (REMEDIES.has(kind) && !facts.isRevoked(peers.peerId))
    const reason = isAllowed ? undefined : await this.#whyExcluded(options)
    if (reason !== undefined) throw new ClusterError('ERR_PEER_EXCLUDED', `this peer refuses changes: ${reason}`)
  }
}

const REVOKED =
  'it was removed from the cluster. If you did not remove it, a peer is compromised: keep this directory, and see ' +
  '"ipfs-cluster-service access new-epoch --help". Otherwise, join again with a new peer directory'

const PUBLIC_NODE =
  'IPFS node is public, but the cluster is private. Set ipfs_node.profile to "private", and restart it'

/** Error for content that would reach a public IPFS node. */
export function exposedNode(): ClusterError {
  return new ClusterError('ERR_PEER_EXCLUDED', `the peer gets no content: its ${PUBLIC_NODE}`)
}
