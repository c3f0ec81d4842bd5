import { isHeld } from '@ipfs-cluster/api'
import type { CodedShardInfo, CodedStatusInfo, PeerId, ShardHolderInfo } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import type { Holders } from '../replicas/index.ts'
import type { CodedPin, PinnedShard, PlacedShard } from './coded-pins.ts'
import { placedShards } from './coded-pins.ts'
import type { ErasureComponents } from './interface.ts'
import type { DamageReport } from './coded-repair.ts'
import type { ShardHealth } from './shard-health.ts'
import { codedCondition, shardHealth, toleratedLosses } from './shard-health.ts'

/** Number of shards whose peers are called at the same time. */
const SHARDS_AT_ONCE = 32

type Components = Pick<ErasureComponents, 'holder' | 'peername' | 'trustOf' | 'domain' | 'livePeers' | 'retainersOf'>

/** Asks the peers of a pin for the status of each shard. */
export async function codedStatus(
  components: Components,
  codedPin: CodedPin,
  { damage, holders: holdings }: { damage: readonly DamageReport[]; holders: Holders },
  options: AbortOptions
): Promise<CodedStatusInfo> {
  const { data, parity } = codedPin.info
  const up = new Set(components.livePeers())
  const statusOf = async ({ pinned, ...place }: PlacedShard): Promise<CodedShardInfo> => {
    const damaged = damage.filter(({ shard }) => shard.equals(place.shard))
    const holders = (await holdersOf(components, pinned, up, options)).map((holder) => ({
      ...holder,
      damaged: damaged.find(({ peer }) => peer === holder.peer)?.blocks ?? 0
    }))
    const kind = kindOf(place.index, data, parity)
    return { ...place, kind, size: pinned.pin?.shardSize ?? 0, state: stateOf(pinned, holders, holdings), holders }
  }
  const shards = await pMap(placedShards(codedPin), statusOf, { concurrency: SHARDS_AT_ONCE })
  const groups = [...Map.groupBy(shards, ({ group }) => group).values()]
  const tolerated = (unitOf: (holder: ShardHolderInfo) => string): number => {
    const holders = groups.map((group) => group.map((shard) => pinnedHolders(shard).map(unitOf)))
    return Math.min(...holders.map((group) => toleratedLosses(codedPin.info, group)))
  }
  const domains = new Set(shards.flatMap((shard) => pinnedHolders(shard).map(({ domain }) => domain)))
  return {
    ...codedPin.info,
    ...codedCondition(
      codedPin,
      groups.map((group) => group.map(healthOf))
    ),
    ...(domains.size > 1 && { toleratedDomains: tolerated(({ domain }) => domain) }),
    shards
  }
}

function kindOf(index: number, data: number, parity: number): 'data' | 'parity' | 'index' {
  if (index < data) return 'data'
  return index < data + parity ? 'parity' : 'index'
}

async function holdersOf(
  components: Components,
  { cid, pin }: PinnedShard,
  up: ReadonlySet<PeerId>,
  options: AbortOptions
): Promise<Omit<ShardHolderInfo, 'damaged'>[]> {
  const allocations = pin?.allocations ?? []
  const statusOn = async (peer: PeerId): Promise<Pick<ShardHolderInfo, 'status' | 'detail'>> => {
    if (!up.has(peer)) return { status: 'down', detail: components.trustOf(peer) === 'revoked' ? 'revoked' : '' }
    return allocations.includes(peer) ? pinStatusOn(components, peer, cid, options) : { status: 'retained', detail: '' }
  }
  return Promise.all(
    [...new Set([...allocations, ...components.retainersOf(cid)])].map(async (peer) => {
      const { status, detail } = await statusOn(peer)
      return { peer, peername: components.peername(peer), domain: components.domain(peer), status, detail }
    })
  )
}

async function pinStatusOn(
  { holder }: Components,
  peer: PeerId,
  shard: CID,
  options: AbortOptions
): Promise<Pick<ShardHolderInfo, 'status' | 'detail'>> {
  try {
    const info = await holder(peer).status(shard, options)
    return { status: info.status, detail: isHeld(info) ? '' : info.error || (info.detail?.reason ?? '') }
  } catch (err) {
    return { status: 'cluster_error', detail: messageOf(err) }
  }
}

function pinnedHolders({ holders }: Pick<CodedShardInfo, 'holders'>): ShardHolderInfo[] {
  return holders.filter(({ status }) => isHeld({ status }) || status === 'retained')
}

/** State of a shard according to its peers, which may not have pinned it yet. */
function stateOf(shard: PinnedShard, holders: ShardHolderInfo[], holdings: Holders): string {
  if (pinnedHolders({ holders }).length >= Math.max(1, shard.pin?.replicationFactorMin ?? 1)) return 'healthy'
  if (holders.some(({ status }) => status === 'pinning' || status === 'pin_queued')) return 'repairing'
  const { state } = shardHealth(shard, holdings, true)
  return state === 'lost' || state === 'reduced' ? state : 'suspect'
}

function healthOf(shard: CodedShardInfo): ShardHealth {
  const holders = pinnedHolders(shard).map(({ peer }) => peer)
  if (shard.state === 'healthy' || shard.state === 'repairing') return { holders, state: shard.state }
  return { holders, state: holders.length > 0 ? 'reduced' : 'lost' }
}
