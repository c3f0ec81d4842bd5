import { isHeld, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PeerId, PinInfo } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Consensus } from '../../consensus/index.ts'
import type { ShardFinder } from '../../content/shards/index.ts'
import { MEMBER_TIMEOUT, OVERVIEW_TIMEOUT } from '../../members/defaults.ts'
import type { PeerDirectory } from '../../members/directory.ts'
import type { Member, MemberStatusOptions } from '../../members/member.ts'
import type { ClusterMetrics } from '../../members/metrics.ts'
import type { TrustWatch } from '../../members/trust/trust-watch.ts'
import type { MemberCalls } from './interface.ts'

export interface MemberSources {
  peers: PeerDirectory
  consensus: Pick<Consensus, 'peers'>
  metrics: ClusterMetrics
  trust: Pick<TrustWatch, 'refusing'>
  finder: Pick<ShardFinder, 'neighbours'>
}

/** Connects the placement of pins with the members of the cluster. */
export function memberCalls({ peers, consensus, metrics, trust, finder }: MemberSources): MemberCalls {
  const { peerId, member, canRebuild, isTrustedToStore, isSupplementary } = peers
  return {
    peerId,
    canRebuild,
    isTrustedToStore,
    isSupplementary,
    volunteers: () => peers.volunteers().filter((peer) => !peers.isExposed(peer)),
    refusing: () => trust.refusing,
    latest: (name) => metrics.latest(name),
    names: () => metrics.names(),
    label: peers.label,
    livePeers: async (options) => {
      const live = new Set(peers.livePeers())
      return (await consensus.peers(options)).filter((peer) => live.has(peer))
    },
    ids: (options) => member(peerId).peers(options),
    repoStat: (peer, options) => member(peer).repoStat(options),
    hasContent: (peer, cid, options) => hasContent(peers, peer, cid, options),
    isSettling: (cid, holders) => peers.settling.isSettling(cid, holders),
    statusOn: (peer, cid, options) =>
      member(peer).status(cid, { signal: withTimeout(OVERVIEW_TIMEOUT, options.signal) }),
    neighbours: (pin, options) => finder.neighbours(pin, options),
    failedPins: (peer, options) => failedPins(member(peer), options)
  }
}

async function hasContent(
  { member, settling }: PeerDirectory,
  peer: PeerId,
  cid: CID,
  { proof = 'sample', ...options }: MemberStatusOptions = {}
): Promise<boolean> {
  const query = (): Promise<PinInfo> =>
    member(peer).status(cid, { proof, signal: withTimeout(MEMBER_TIMEOUT, options.signal) })
  try {
    const info = await (proof === 'verification' ? settling.status(peer, cid, query) : query())
    return isHeld(info, { toleratesLoss: true })
  } catch (err) {
    options.signal?.throwIfAborted()
    if (isRefusal(err)) throw err
    return false
  }
}

async function* failedPins(member: Member, options: AbortOptions): AsyncGenerator<CID, void, undefined> {
  const limited = { signal: withTimeout(MEMBER_TIMEOUT, options.signal) }
  for await (const info of member.statusAll(TrackerStatusBits.pin_error, limited))
    if (!isHeld(info, { toleratesLoss: true })) yield info.cid
}
