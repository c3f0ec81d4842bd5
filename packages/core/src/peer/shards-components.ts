import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId, PinInfo } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { failureDomainsOf } from '../allocation/failure-domains.ts'
import type { ClusterHoldings } from '../content/replicas/index.ts'
import type { ErasureComponents, ShardsComponents } from '../content/shards/index.ts'
import type { VerifyComponents } from '../content/verify/index.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { MEMBER_TIMEOUT } from '../members/defaults.ts'
import type { Member } from '../members/member.ts'
import { labelOf, livePeers, peernameOf } from '../members/metrics.ts'
import type { SchedulingStates } from '../members/scheduling-states.ts'
import { shardsOfClusterDag } from '../operations/pin/sharded/meta-pins.ts'
import { pinKey } from '../state/codec/index.ts'
import { reportedShares } from '../tracker/volunteer/index.ts'
import type { PeerComponents } from './components.ts'

export interface ShardSources extends Pick<
  PeerComponents,
  'logger' | 'peerId' | 'consensus' | 'ipfs' | 'metrics' | 'known'
> {
  schedulingStates: Pick<SchedulingStates, 'subscribers' | 'kindOf'>
  holdings: ClusterHoldings
  member: (peer: PeerId) => Member
}

/** Connects the search for shards, and their reconstruction, with the members of the cluster. */
export function shardsComponents(sources: ShardSources): ShardsComponents {
  const { logger, peerId, consensus, ipfs, metrics, known, schedulingStates, member } = sources
  return {
    logger,
    peerId,
    state: consensus.state,
    ipfs,
    livePeers: () => livePeers(metrics, peerId),
    retainersOf: (shard) => sources.holdings.retainersOf(pinKey(shard)),
    canRebuild: (peer) => peer === peerId || schedulingStates.subscribers().includes(peer),
    isMaintained: (peer) => schedulingStates.kindOf(peer) === 'maintenance',
    label: (peer) => labelOf(metrics, peer, known.down()),
    hasContent: async (peer, cid, { timeout = MEMBER_TIMEOUT, signal }) => {
      try {
        return isPinned(await member(peer).status(cid, { signal: withTimeout(timeout, signal) }))
      } catch (err) {
        signal?.throwIfAborted()
        return isRefusal(err) ? false : undefined
      }
    },
    readBlock: (peer, cid, options) => readBlock(member(peer), ipfs, cid, options)
  }
}

/** Connects status, check and repair of erasure-coded items with the members of the cluster. */
export function erasureComponents(
  sources: ShardSources
): Omit<ErasureComponents, keyof ShardsComponents | 'reallocateLost'> {
  const { metrics, known, member } = sources
  return {
    holdings: sources.holdings,
    holder: member,
    peername: (peer) => peernameOf(metrics, peer, known.down()),
    domain: (peer) => {
      const domains = failureDomainsOf(metrics)(peer).filter((domain) => !domain.endsWith('='))
      return domains.join(', ').replaceAll('tag:', '')
    }
  }
}

/** Connects the verification of pins with the members of the cluster. */
export function verifyComponents({ peerId, consensus, ipfs, metrics, known, member }: ShardSources): VerifyComponents {
  const { state } = consensus
  return {
    peerId,
    state,
    livePeers: () => livePeers(metrics, peerId),
    everyPeer: () => {
      // A volunteer stores only a share of these pins.
      const volunteers = reportedShares(metrics)
      return [...livePeers(metrics, peerId), ...known.down().map(({ id }) => id)].filter((id) => !volunteers.has(id))
    },
    isTrusted: (peer) => consensus.isTrusted(peer),
    holder: member,
    peername: (peer) => peernameOf(metrics, peer, known.down()),
    shardsOf: (clusterDag, options) => shardsOfClusterDag({ state, ipfs }, clusterDag, options)
  }
}

function isPinned({ status }: PinInfo): boolean {
  return status === 'pinned'
}

/**
 * Reads a block from the IPFS node of a peer. Go peers do not support that, so the IPFS node of this peer fetches it.
 */
async function readBlock(
  member: Member,
  ipfs: Pick<IpfsConnector, 'getBlock'>,
  cid: CID,
  options: AbortOptions
): Promise<Uint8Array> {
  const limited = { signal: withTimeout(MEMBER_TIMEOUT, options.signal) }
  try {
    return await member.getBlock(cid, limited)
  } catch (err) {
    if (!(err instanceof ClusterError) || err.code !== 'ERR_RPC_SERVER') throw err
    return ipfs.getBlock(cid, limited)
  }
}
