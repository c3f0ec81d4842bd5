/** Accepts the loss of blocks that no peer stores (docs/dev/decisions/0068-verify.md). */
import { ACCEPTED_LOSS_FEATURE, cidToText, ClusterError, MAX_LISTED_BLOCKS, Time } from '@ipfs-cluster/api'
import type { LostBlocks, PeerId, Pin } from '@ipfs-cluster/api'
import { DAG_CBOR, IDENTITY } from '@ipfs-cluster/dag'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import { ACCEPTED_LOSSES, blockId } from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'
import type { HoldingsWatch } from '../content/replicas/index.ts'
import { isIntact } from '../content/shards/stored-blocks.ts'
import type { AcceptedLosses } from '../content/verify/index.ts'
import { damageOf } from '../ipfs/index.ts'
import { MEMBER_TIMEOUT } from '../members/defaults.ts'
import type { PeerDirectory } from '../members/directory.ts'
import type { PeerTable } from '../members/peer-table.ts'
import type { RemovalGate } from '../members/removal-gate.ts'
import type { Facts } from '../members/trust/facts.ts'
import { pinKeyToCid } from '../state/codec/index.ts'
import { isCodedShard, notPinned, requestTimeOf } from '../state/index.ts'
import type { PinState } from '../state/index.ts'
import type { ChildPins } from './pin/sharded/child-pins.ts'

/** The maximum number of blocks whose loss a cluster can accept. Each peer keeps them in memory. */
const MAX_ACCEPTED_LOSSES = 100_000

/** The number of concurrent block reads from one peer. */
const READS_AT_ONCE = 8

export interface AcceptLossComponents {
  consensus: { state: Pick<PinState, 'get'> }
  records: Pick<Records, 'change'>
  losses: Pick<AcceptedLosses, 'size' | 'has'>
  facts: Pick<Facts, 'current'>
  peerTable: Pick<PeerTable, 'members' | 'get'>
  peers: Pick<PeerDirectory, 'member' | 'nameOf'>
  holdings: Pick<HoldingsWatch, 'latest'>
  removalGate: Pick<RemovalGate, 'whyOutdated'>
  childPins: Pick<ChildPins, 'pinsOf'>
}

export interface AcceptLossOptions extends AbortOptions {
  /** Only checks that no peer stores the blocks. @default false */
  dryRun?: boolean | undefined
}

/**
 * @param cid - a pin that links the blocks
 * @param blocks - the damaged blocks that a verification of the pin could not repair
 * @returns the distinct blocks
 * @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset; `ERR_BAD_REQUEST` for no or too many blocks,
 *   an inline block, or a block that lists shards; `ERR_LOSS_UNPROVEN` if a peer stores or may store a block;
 *   `ERR_UPGRADE_NEEDED` if the cluster does not require this feature yet
 */
export async function acceptLoss(
  components: AcceptLossComponents,
  cid: CID,
  blocks: readonly CID[],
  { dryRun = false, signal }: AcceptLossOptions = {}
): Promise<LostBlocks> {
  const { consensus, records, facts, losses, removalGate } = components
  const pin = await consensus.state.get(cid, { signal })
  if (pin === undefined) throw notPinned()
  const lost = [...new Map(blocks.map((block) => [blockId(block), block])).values()]
  checkBlocks(lost, losses)
  await checkIsContent(consensus.state, pin, lost, { signal })
  const outdated = await removalGate.whyOutdated({ signal })
  if (outdated !== undefined) throw unproven(`${outdated}. Start any peers that are down, and try again`)
  const holders = await possibleHolders(components, pin, { signal })
  await Promise.all(
    Array.from(holders, ([peer, isRequired]) => checkLacks(components, { peer, isRequired }, lost, { signal }))
  )
  if (dryRun) return { blocks: lost }
  if (!Object.hasOwn(facts.current.requiredFeatures, ACCEPTED_LOSS_FEATURE)) {
    const problem = 'cannot accept the loss: all peers must support that, and the cluster does not require it yet'
    throw new ClusterError('ERR_UPGRADE_NEEDED', `${problem}. Run "ipfs-cluster-ctl peers upgrade", and try again`)
  }
  // The acceptance covers this pin even if it was requested by a clock that is ahead.
  const created = Time.fromDate(
    new Date(Math.max(Date.now(), 1000 * (await lastRequestOf(components, pin, { signal }))))
  )
  await records.change(lost.map((block) => ACCEPTED_LOSSES.put(blockId(block), { cid: block, created })))
  return { blocks: lost }
}

/** The Unix seconds of the last request for a pin, or for one of its shards. */
async function lastRequestOf({ childPins }: AcceptLossComponents, pin: Pin, options: AbortOptions): Promise<number> {
  let last = requestTimeOf(pin)
  for await (const child of pin.type === 'meta-pin' ? childPins.pinsOf(pin, options) : [])
    last = Math.max(last, requestTimeOf(child))
  return last
}

function checkBlocks(blocks: readonly CID[], losses: AcceptLossComponents['losses']): void {
  if (
    blocks.length === 0 ||
    blocks.length > MAX_LISTED_BLOCKS ||
    blocks.some(({ multihash }) => multihash.code === IDENTITY)
  )
    throw new ClusterError(
      'ERR_BAD_REQUEST',
      `name 1 to ${MAX_LISTED_BLOCKS} of the blocks that a verification has listed`
    )
  if (losses.size + blocks.filter((block) => !losses.has(block)).length <= MAX_ACCEPTED_LOSSES) return
  const problem = `cannot accept the loss of more than ${MAX_ACCEPTED_LOSSES} blocks`
  const advice = 'Restore the intact files with "ipfs-cluster-ctl get CID", add them, and remove the damaged pin'
  throw new ClusterError('ERR_BAD_REQUEST', `${problem}. ${advice}`)
}

/**
 * Refuses the blocks that list shards. They keep the content pinned, so garbage collection would delete intact files
 * without them.
 */
async function checkIsContent(
  state: Pick<PinState, 'get'>,
  pin: Pin,
  blocks: readonly CID[],
  options: AbortOptions
): Promise<void> {
  for (const block of blocks.filter(({ code }) => code === DAG_CBOR)) {
    const listingPin = pin.type === 'pin' ? await state.get(block, options) : pin
    if (listingPin === undefined || listingPin.type === 'pin') continue
    const problem = `cannot accept the loss of block ${cidToText(block)}: it lists the blocks of sharded content, which may be intact`
    const advice = 'Add the source again with the same options, which restores that block'
    throw new ClusterError('ERR_BAD_REQUEST', `${problem}. ${advice}`)
  }
}

/**
 * Lists the peers to query. Any trusted peer can store a block, for another pin or as garbage. A follower must respond
 * only if it is allocated to this pin or to another damaged pin, which may link the same blocks.
 *
 * @returns the members, each mapped to true if it must respond
 */
async function possibleHolders(
  { consensus, childPins, holdings, peerTable }: AcceptLossComponents,
  pin: Pin,
  options: AbortOptions
): Promise<Map<PeerId, boolean>> {
  const allocated = new Set(pin.allocations)
  for await (const child of pin.type === 'meta-pin' ? childPins.pinsOf(pin, options) : [pin]) {
    if (isCodedShard(child)) {
      const advice = `Run "ipfs-cluster-ctl ec show ${cidToText(pin.cid)}" to find the peers that it needs`
      throw unproven(`the pin is erasure-coded, so its other shards may rebuild the blocks. ${advice}`)
    }
    for (const peer of child.allocations ?? []) allocated.add(peer)
  }
  const reports = [...holdings.latest().reliable().values()]
  const damagedKeys = new Set(reports.flatMap((report) => (report.node === 'up' ? [...(report.damaged ?? [])] : [])))
  for (const key of damagedKeys)
    for (const peer of (await consensus.state.get(pinKeyToCid(key), options))?.allocations ?? []) allocated.add(peer)
  const rows = [...peerTable.members(), ...Array.from(allocated, (peer) => peerTable.get(peer))]
  const members = rows.filter(({ liveness }) => liveness !== 'gone')
  return new Map(members.map(({ id, trust }) => [id, trust === 'trusted' || allocated.has(id)]))
}

/** @throws ClusterError `ERR_LOSS_UNPROVEN` if the peer stores a block, or must respond and does not */
async function checkLacks(
  { peers, peerTable }: AcceptLossComponents,
  { peer, isRequired }: { peer: PeerId; isRequired: boolean },
  blocks: readonly CID[],
  options: AbortOptions
): Promise<void> {
  const name = peers.nameOf(peer)
  const { liveness, role } = peerTable.get(peer)
  const remove = `remove it with "ipfs-cluster-ctl peers rm ${peer}"`
  if (liveness !== 'up' || role === 'go') {
    if (!isRequired) return
    if (liveness !== 'up') throw unproven(`${name} is down, and may have the blocks. Start it, or ${remove}`)
    throw unproven(`${name} runs the Go release, which cannot report its blocks. Upgrade it, or ${remove}`)
  }
  const check = async (cid: CID): Promise<void> => {
    const read = (signal: AbortSignal): Promise<Uint8Array> => peers.member(peer).getBlock(cid, { signal })
    const data = await withDeadline(MEMBER_TIMEOUT, options.signal, read).catch((err: unknown) => {
      if (damageOf(err) !== undefined) return undefined
      throw unproven(`${name} may have block ${cidToText(cid)}: ${messageOf(err)}. Fix that, and try again`, err)
    })
    if (data === undefined || !isIntact({ cid, data })) return
    throw unproven(`${name} has block ${cidToText(cid)}. Verify the pin again to repair it`)
  }
  await pMap(blocks, check, { concurrency: READS_AT_ONCE }).catch((err: unknown) => {
    options.signal?.throwIfAborted()
    const hasNoResponse = err instanceof ClusterError && err.cause !== undefined
    if (isRequired || !hasNoResponse) throw err
  })
}

function unproven(reason: string, cause?: unknown): ClusterError {
  return new ClusterError(
    'ERR_LOSS_UNPROVEN',
    `cannot accept the loss: ${reason}`,
    cause === undefined ? {} : { cause }
  )
}
