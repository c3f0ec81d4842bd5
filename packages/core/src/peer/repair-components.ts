import { TrackerStatusBits } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { RepairComponents } from '../controllers/placement/index.ts'
import type { ShardFinder } from '../content/shards/index.ts'
import type { PeerComponents } from './components.ts'
import { MEMBER_TIMEOUT, OVERVIEW_TIMEOUT } from '../members/defaults.ts'
import type { Member } from '../members/member.ts'
import { labelOf } from '../members/metrics.ts'

export interface RepairSources extends Pick<
  RepairComponents,
  | 'logger'
  | 'peerId'
  | 'allocator'
  | 'sizes'
  | 'space'
  | 'policies'
  | 'isTrustedToStore'
  | 'schedulingStates'
  | 'holdings'
  | 'canRebuild'
  | 'requestScan'
> {
  consensus: PeerComponents['consensus']
  metrics: PeerComponents['metrics']
  known: PeerComponents['known']
  finder: Pick<ShardFinder, 'neighbours'>
  local: Pick<Member, 'peers'>
  member: (peer: PeerId) => Member
  /** Members that refuse calls of this peer. */
  refusing: () => readonly PeerId[]
}

/** Connects the repair of pins with the members of the cluster. */
export function repairComponents(sources: RepairSources): RepairComponents {
  const { peerId, consensus, metrics, finder, local, member } = sources
  return {
    ...sources,
    latest: (name) => metrics.latest(name),
    names: () => metrics.names(),
    label: (peer) => labelOf(metrics, peer),
    livePeers: async (options) => {
      const live = new Set(metrics.latest('ping').map(({ peer }) => peer))
      return (await consensus.peers(options)).filter((peer) => peer === peerId || live.has(peer))
    },
    isKnownMember: (peer) => sources.known.tags().has(peer),
    ids: (options) => local.peers(options),
    repoStat: (peer, options) => member(peer).repoStat(options),
    hasContent: (peer, cid, options) => hasContent(member(peer), cid, options),
    statusOn: (peer, cid, options) =>
      member(peer).status(cid, { signal: withTimeout(OVERVIEW_TIMEOUT, options.signal) }),
    neighbours: (pin, options) => finder.neighbours(pin, options),
    failedPins: (peer, options) => failedPins(member(peer), options)
  }
}

async function hasContent(member: Member, cid: CID, options: AbortOptions = {}): Promise<boolean> {
  try {
    const { status } = await member.status(cid, { signal: withTimeout(MEMBER_TIMEOUT, options.signal) })
    return status === 'pinned'
  } catch (err) {
    options.signal?.throwIfAborted()
    if (isRefusal(err)) throw err
    return false
  }
}

async function* failedPins(member: Member, options: AbortOptions): AsyncGenerator<CID, void, undefined> {
  const limited = { signal: withTimeout(MEMBER_TIMEOUT, options.signal) }
  for await (const { cid } of member.statusAll(TrackerStatusBits.pin_error, limited)) yield cid
}
