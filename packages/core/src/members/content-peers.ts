import { ClusterError, isHeld } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { Backlog, withIdleTimeout } from '@ipfs-cluster/runtime'
import type { WaitOptions } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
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
  peerTable: Pick<PeerTable, 'get' | 'members' | 'isRemoved'>
}

/** Maximum number of peers whose recent reads are tracked. */
const MAX_BACKLOGS = 1000

/** Gives the `content` directory its access to the members of the cluster. */
export function contentPeers(
  { ipfs, metrics, peerTable, extensionRpc }: ContentPeersComponents,
  peers: PeerDirectory
): ContentPeers {
  const { member } = peers
  const bridges = new Bridges({ peers, metrics, ipfs, extensionRpc })
  const backlogs = new LRUCache<PeerId, Backlog>({ max: MAX_BACKLOGS, memoMethod: () => new Backlog() })
  /** The response to a call waits behind the blocks that the peer is still sending. */
  const call = <T>(
    peer: PeerId,
    timeout: number,
    options: WaitOptions,
    run: (options: WaitOptions) => Promise<T>
  ): Promise<T> =>
    withIdleTimeout(timeout, options, (limited) =>
      backlogs.memo(peer).run(limited, (onProgress) => run({ signal: limited.signal, onProgress }))
    )
  return {
    ...peers,
    fetchThroughBridge: (cid, options) => bridges.fetch(cid, options),
    isMaintained: (peer) => peerTable.get(peer).scheduling === 'maintenance',
    hasContent: async (peer, cid, { timeout = MEMBER_TIMEOUT, ...options }) => {
      try {
        const info = await call(peer, timeout, options, ({ signal }) => member(peer).status(cid, { signal }))
        return isHeld(info, { toleratesLoss: true })
      } catch (err) {
        options.signal?.throwIfAborted()
        return isRefusal(err) ? false : undefined
      }
    },
    readBlock: (peer, cid, options) =>
      call(peer, MEMBER_TIMEOUT, options, (each) => readBlock(member(peer), ipfs, cid, { ...options, ...each })),
    holder: member,
    nodeOf: (peer) => pingOf(metrics, peer).ipfsId,
    incarnationOf: (peer) => pingOf(metrics, peer).incarnation,
    isRemoved: (peer) => peerTable.isRemoved(peer),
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

/**
 * Reads a block from the IPFS node of a peer. Go peers do not support that, so the IPFS node of this peer fetches the
 * block instead.
 */
async function readBlock(
  member: Member,
  ipfs: Pick<IpfsConnector, 'getBlock'>,
  cid: CID,
  options: WaitOptions
): Promise<Uint8Array> {
  try {
    return await member.getBlock(cid, options)
  } catch (err) {
    if (!(err instanceof ClusterError) || err.code !== 'ERR_RPC_SERVER') throw err
    return ipfs.getBlock(cid, options)
  }
}
