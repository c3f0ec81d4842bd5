import { cidToText } from '@ipfs-cluster/api'
import type { CodedStatusInfo, PeerId, ShardRepairInfo } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Holders } from '../replicas/index.ts'
import type { CodedPin, PinnedShard } from './coded-pins.ts'
import { placedShards } from './coded-pins.ts'
import type { DamagedShard, ErasureComponents } from './interface.ts'
import type { ShardHealth } from './shard-health.ts'
import { shardHealth } from './shard-health.ts'

/** A damaged shard with its peer. */
export interface DamageReport extends DamagedShard {
  readonly peer: PeerId
}

type Components = Pick<ErasureComponents, 'holder' | 'livePeers' | 'peername' | 'reallocateLost' | 'isMaintained'>

/** Collects the damaged shards of all peers. Ignores peers that do not respond, since they cannot be repaired now. */
export async function collectDamage({ holder, livePeers }: Components, options: AbortOptions): Promise<DamageReport[]> {
  const reports = await Promise.all(
    livePeers().map(async (peer) => {
      const damaged = await holder(peer)
        .damagedShards(options)
        .catch(() => [])
      return damaged.map((each) => ({ ...each, peer }))
    })
  )
  options.signal?.throwIfAborted()
  return reports.flat()
}

/** Returns shards that the IPFS nodes of their peers have unpinned, as the embedded node does with damaged shards. */
export function unpinnedShards({ shards }: CodedStatusInfo): DamageReport[] {
  return shards.flatMap(({ shard, size, holders }) =>
    holders
      .filter(({ status, damaged }) => damaged === 0 && (status === 'unexpectedly_unpinned' || status === 'pin_error'))
      .map(({ peer }) => ({ shard, peer, size, blocks: 0 }))
  )
}

/** Repairs the lost and damaged shards of a pin, or only plans it. */
export async function* repairCodedPin(
  components: Components,
  codedPin: CodedPin,
  { damage, holders }: { damage: ReadonlyMap<string, readonly DamageReport[]>; holders: Holders },
  { isDryRun = false, ...options }: AbortOptions & { isDryRun?: boolean }
): AsyncGenerator<ShardRepairInfo, void, undefined> {
  const { cid, data, parity } = codedPin.info
  /** New peers of lost shards, for each group. */
  const allocated = codedPin.groups.map((): PeerId[] => [])
  for (const { pinned, ...place } of placedShards(codedPin)) {
    // An index shard is copied from another peer, and may be on a peer with another shard of the group.
    const isIndex = place.index === data + parity
    const infoOf = (change: Change): ShardRepairInfo => {
      const peername = components.peername(change.peer)
      return { cid, ...place, ...change, peername, read: change.written * (isIndex ? 1 : data) }
    }
    for (const { peer, size } of damage.get(cidToText(place.shard)) ?? []) {
      const planned = { state: 'planned', error: '' }
      const outcome = isDryRun ? planned : await repairDamage(components, peer, place.shard, options)
      yield infoOf({ reason: 'damaged', peer, written: size, ...outcome })
    }
    const { state } = shardHealth(pinned, holders, true)
    // A peer that lacks its own shard has just been asked to rebuild it, so that shard is not reallocated.
    if (state === 'healthy' || (state === 'repairing' && damage.has(cidToText(place.shard)))) continue
    const avoid = isIndex ? [] : (allocated[place.group] ?? [])
    const changes = await reallocateShard(components, { ...pinned, state, holders }, avoid, { isDryRun, ...options })
    for (const change of changes) {
      avoid.push(change.peer)
      yield infoOf({ reason: 'lost', written: pinned.pin?.shardSize ?? 0, ...change })
    }
  }
}

type Change = Pick<ShardRepairInfo, 'reason' | 'peer' | 'state' | 'error' | 'written'>
type Outcome = Pick<ShardRepairInfo, 'state' | 'error'>

async function repairDamage(
  { holder }: Components,
  peer: PeerId,
  shard: DamagedShard['shard'],
  options: AbortOptions
): Promise<Outcome> {
  try {
    const blocks = await holder(peer).repairShard(shard, options)
    return { state: blocks > 0 ? 'repaired' : 'started', error: '' }
  } catch (err) {
    options.signal?.throwIfAborted()
    return { state: 'failed', error: messageOf(err) }
  }
}

/** Reallocates a lost shard. @returns an outcome for each new peer, or one outcome if there is no new peer */
async function reallocateShard(
  { reallocateLost, isMaintained }: Components,
  { pin, state, holders }: PinnedShard & { state: ShardHealth['state']; holders: Holders },
  avoid: readonly PeerId[],
  { isDryRun = false, ...options }: AbortOptions & { isDryRun?: boolean }
): Promise<(Outcome & Pick<ShardRepairInfo, 'peer'>)[]> {
  if (pin === undefined)
    return [{ peer: '', state: 'failed', error: 'the shard is missing from the pinset. Add the content again' }]
  const up = new Set([...holders.peers].flatMap(([peer, { node }]) => (node === 'down' ? [] : peer)))
  const listed = pin.allocations ?? []
  // Reallocation puts new peers behind the ones that stay and in front of the ones that they replace, so the last peer
  // that is up counts as the newest.
  const newest = listed.findLast((peer) => up.has(peer))
  if (state === 'repairing' && newest !== undefined) return [{ peer: newest, state: 'started', error: '' }]
  const maintained = listed.find((peer) => !up.has(peer) && isMaintained(peer))
  if (maintained !== undefined) return [{ peer: maintained, state: 'waiting', error: '' }]
  const peers = await reallocateLost(pin.cid, { isDryRun, avoid, ...options })
  if (peers.length === 0) return [{ peer: '', state: 'failed', error: 'no other peer can store the shard' }]
  return peers.map((peer) => ({ peer, state: isDryRun ? 'planned' : 'started', error: '' }))
}
