import { setTimeout as sleep } from 'node:timers/promises'
import {
  cidToText,
  clientMetadata,
  ClusterError,
  defaultAddParams,
  pickLabels,
  replicasOf,
  shortfallOf,
  verdictOf
} from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, GlobalPinInfo, PeerId, Pin, Policy, Redundancy } from '@ipfs-cluster/api'
import { blockKey } from '@ipfs-cluster/dag'
import { decodeManifest, whyReplicas } from '@ipfs-cluster/erasure'
import type { ErasureCode, RedundancyPlan } from '@ipfs-cluster/erasure'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { factorsOf } from '../../allocation/policies/index.ts'
import { dagBlocks } from '../../content/import/dag-blocks.ts'
import type { ReadBlock } from '../../content/import/dag-blocks.ts'
import type { Adder } from '../../content/import/interface.ts'
import type { ShardFinder } from '../../content/shards/index.ts'
import type { ContentSource, IpfsConnector } from '../../ipfs/interface.ts'
import { withPolicyName } from '../../state/index.ts'
import type { Pinning } from '../pin/pinning.ts'
import { CONVERSION_CHECK_INTERVAL, CONVERSION_TIMEOUT } from './defaults.ts'

export interface ConvertingComponents {
  /** The placement policy of the result. */
  policy: Policy | undefined
  pinning: Pick<Pinning, 'get' | 'change'>
  ipfs: Pick<IpfsConnector, 'getBlock'>
  adder: Pick<Adder, 'add'>
  /** Selects the erasure code for the requested redundancy, see `planAdd`. */
  plan(params: AddParams, options: AbortOptions): Promise<RedundancyPlan | undefined>
  /** Peers whose replicas of a pin add nothing to its redundancy. */
  untrusted: (pin: Pin) => PeerId[]
  /** Opens a pin for reading. */
  reader(pin: Pin, options: AbortOptions): Promise<ReadBlock>
}

/**
 * Converts a pin to another erasure code, or to replicas. Its existing blocks are added again, so its CID stays
 * the same, and the former shards or replicas are kept until the new ones are complete.
 *
 * @yields the progress, and finally the pin, whose `redundancy` describes the result
 * @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset, `ERR_PIN_CONFLICT` if the pin is not
 *   recursive, `ERR_NOT_ENOUGH_PEERS` if too few peers are available
 */
export async function* convert(
  components: ConvertingComponents,
  root: CID,
  redundancy: Redundancy,
  options: AbortOptions
): AsyncGenerator<AddedOutput, void, undefined> {
  const { pinning, adder, policy } = components
  const pin = await pinning.get(root, options)
  checkConvertible(pin)
  const params = {
    ...addParamsOf(policy ? { ...withPolicyName(pin, policy.name), ...factorsOf(policy) } : pin),
    redundancy
  }
  const plan = await components.plan(params, options)
  const readBlock = await components.reader(pin, options)
  const unchanged = await findReasonToKeep(components, pin, plan, readBlock, options)
  if (unchanged !== undefined) {
    const { allocations } = await pinning.get(root, options)
    yield { name: pin.name, cid: root, bytes: 0, size: 0, allocations: [...(allocations ?? [])], redundancy: unchanged }
    return
  }
  const dag = { kind: 'dag', path: '', blocks: dagBlocks(root, readBlock, options) } as const
  for await (const output of adder.add(only(dag), params, { ...options, redundancy: plan, isConversion: true })) {
    yield { ...output, name: pin.name }
  }
}

/**
 * Waits until the child pins of a pin are pinned. A cluster DAG is allocated to every peer, but two replicas are
 * sufficient.
 *
 * @throws ClusterError `ERR_SHARDS_LOST` after a timeout
 */
export async function untilPinned(
  status: (cid: CID, options: AbortOptions) => Promise<GlobalPinInfo>,
  childPins: AsyncIterable<Pin>,
  options: AbortOptions
): Promise<void> {
  for await (const { cid, replicationFactorMin: replicas } of childPins) {
    const since = performance.now()
    for (;;) {
      const holders = replicasOf(await status(cid, options))
      const needsAll = replicas <= 0 && holders.length <= 2
      const verdict = verdictOf({ replicationFactorMin: replicas > 0 || needsAll ? replicas : 2, needsAll }, holders)
      if (verdict.state === 'stored') break
      if (performance.now() - since > CONVERSION_TIMEOUT)
        throw new ClusterError('ERR_SHARDS_LOST', `${cidToText(cid)} was not pinned in time: ${shortfallOf(verdict)}`)
      await sleep(CONVERSION_CHECK_INTERVAL, undefined, options)
    }
  }
}

/**
 * Returns the reason why no conversion is needed, or undefined if one is needed. Content that stays in replicas gets as
 * many as the requested tolerance needs.
 */
async function findReasonToKeep(
  { pinning, ipfs, untrusted, policy }: ConvertingComponents,
  pin: Pin,
  plan: RedundancyPlan | undefined,
  readBlock: ReadBlock,
  options: AbortOptions
): Promise<string | undefined> {
  if (pin.type === 'meta-pin') {
    if (pin.reference === null) return undefined
    // The manifest is decoded even without a plan, because decoding refuses a newer format.
    const code = decodeManifest(await ipfs.getBlock(pin.reference, options))?.code
    const isSame = plan !== undefined && code?.data === plan.code.data && code.parity === plan.code.parity
    return isSame ? `unchanged: ${plan.text}` : undefined
  }
  if (plan === undefined) return 'unchanged: stored as replicas'
  const { code } = plan
  const size = await sizeOfFirstBlocks(pin.cid, code, readBlock, options)
  if (whyReplicas(code, size) === undefined) return undefined
  const { replicationFactorMin: min, replicationFactorMax: max } = pin
  const replicas = min < 0 ? min : Math.max(min, code.parity + 1)
  if (replicas !== min && policy === undefined) {
    const factors = { replicationFactorMin: replicas, replicationFactorMax: Math.max(replicas, max) }
    await pinning.change(pin.cid, factors, { ...options, exclude: untrusted(pin) })
  }
  return whyReplicas(code, size, replicas)
}

/** Size of the first blocks in bytes, as many as are needed to decide whether an erasure code saves space. */
async function sizeOfFirstBlocks(
  root: CID,
  code: ErasureCode,
  readBlock: ReadBlock,
  options: AbortOptions
): Promise<number> {
  const seen = new Set<string>()
  let size = 0
  if (whyReplicas(code, Infinity) !== undefined) return size
  for await (const { cid, data } of dagBlocks(root, readBlock, options)) {
    const key = blockKey(cid)
    if (!seen.has(key)) size += data.length
    seen.add(key)
    if (whyReplicas(code, size) === undefined) break
  }
  return size
}

/**
 * Opens a pin for reading. Replicas are read from the IPFS nodes that store them, so that the node of this peer does
 * not store them.
 */
export async function openReader(
  { cid: root, type }: Pin,
  { finder, content }: { finder: Pick<ShardFinder, 'locate' | 'read'>; content: ContentSource },
  options: AbortOptions
): Promise<ReadBlock> {
  const { holders } = type === 'pin' ? await finder.locate(root, options) : { holders: [] }
  if (holders.length === 0) return (cid, each) => content.getBlock(cid, each)
  return async (cid, each) => {
    try {
      return await finder.read(holders, cid, each)
    } catch {
      each.signal?.throwIfAborted()
      return content.getBlock(cid, each)
    }
  }
}

/** @throws ClusterError `ERR_PIN_CONFLICT` if the pin is not recursive, or is a part of sharded content */
function checkConvertible({ type, maxDepth }: Pin): void {
  if (type === 'meta-pin' || (type === 'pin' && maxDepth !== 0)) return
  const reason = type === 'pin' ? 'this pin is not recursive' : 'this pin is a shard of other content'
  throw new ClusterError('ERR_PIN_CONFLICT', `only the root of a recursive pin can be converted: ${reason}`)
}

/** Returns the parameters that add the content of a pin again, with the same labels and replication factors. */
function addParamsOf(pin: Pin): AddParams {
  const { replicationFactorMin, replicationFactorMax } = pin
  const labels = { ...pickLabels(pin), metadata: clientMetadata(pin.metadata) }
  return { ...defaultAddParams(), ...labels, replicationFactorMin, replicationFactorMax, progress: true }
}

async function* only<T>(item: T): AsyncGenerator<T, void, undefined> {
  yield item
}
