import { ClusterError } from '@ipfs-cluster/api'
import type { PinInfo } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { failureDomainsOf } from '../allocation/failure-domains.ts'
import type { ContentPeers } from '../content/create.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { reportedShares } from '../tracker/volunteer/index.ts'
import { MEMBER_TIMEOUT } from './defaults.ts'
import type { PeerDirectory } from './directory.ts'
import type { Member } from './member.ts'
import { pingOf } from './metrics.ts'
import type { ClusterMetrics } from './metrics.ts'
import type { PeerTable } from './peer-table.ts'
import { Bridges } from './bridges.ts'
import type { BridgesComponents } from './bridges.ts'

export interface ContentPeersComponents extends Omit<BridgesComponents, 'peers'> {
  ipfs: Pick<IpfsConnector, 'getBlock' | 'swarmPeers'>
  metrics: ClusterMetrics
  peerTable: Pick<PeerTable, 'get' | 'members'>
}

/** Gives the `content` directory its access to the members of the cluster. */
export function contentPeers(
  { ipfs, metrics, peerTable, extensionRpc }: ContentPeersComponents,
  peers: PeerDirectory
): ContentPeers {
  const { member } = peers
  const bridges = new Bridges({ peers, metrics, ipfs, extensionRpc })
  return {
    ...peers,
    fetchThroughBridge: (cid, options) => bridges.fetch(cid, options),
    isMaintained: (peer) => peerTable.get(peer).scheduling === 'maintenance',
    hasContent: async (peer, cid, { timeout = MEMBER_TIMEOUT, signal }) => {
      try {
        return isPinned(await member(peer).status(cid, { signal: withTimeout(timeout, signal) }))
      } catch (err) {
        signal?.throwIfAborted()
        return isRefusal(err) ? false : undefined
      }
    },
    readBlock: (peer, cid, options) => readBlock(member(peer), ipfs, cid, options),
    holder: member,
    nodeOf: (peer) => pingOf(metrics, peer).ipfsId,
    incarnationOf: (peer) => pingOf(metrics, peer).incarnation,
    domain: (peer) => {
      const domains = failureDomainsOf(metrics)(peer).filter((domain) => !domain.endsWith('='))
      return domains.join(', ').replaceAll('tag:', '')
    },
    everyPeer: () => {
      // A volunteer stores only a share of these pins, and followers come and go.
      const volunteers = reportedShares(metrics)
      const all = peerTable.members().map(({ id }) => id)
      return all.filter((id) => id === peers.peerId || (!volunteers.has(id) && peers.trustOf(id) === 'trusted'))
    }
  }
}

function isPinned({ status }: PinInfo): boolean {
  return status === 'pinned'
}

/**
 * Reads a block from the IPFS node of a peer. Go peers do not support that, so the IPFS node of this peer fetches the
 * block instead.
 */
async function readBlock(
  member: Member,
  ipfs: Pick<IpfsConnector, 'getBlock'>,
  cid: CID,
  options: AbortOptions
): Promise<Uint8Array> {
  const limited = { ...options, signal: withTimeout(MEMBER_TIMEOUT, options.signal) }
  try {
    return await member.getBlock(cid, limited)
  } catch (err) {
    if (!(err instanceof ClusterError) || err.code !== 'ERR_RPC_SERVER') throw err
    return ipfs.getBlock(cid, limited)
  }
}
