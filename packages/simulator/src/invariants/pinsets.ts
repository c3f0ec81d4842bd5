/** Checks of the final state. Each returns the first problem, or undefined. */
import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { dagBlocks } from '@ipfs-cluster/core/adder'
import type { Cluster } from '@ipfs-cluster/core'
import { blockKey } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Machine } from '../cluster/machine.ts'
import { describePin } from '../cluster/world.ts'
import type { World } from '../cluster/world.ts'
import type { Durability } from './durability.ts'

/** Pins by the text of their CID. */
export type Pinset = ReadonlyMap<string, Pin>

export async function pinsetOf({ state }: Cluster): Promise<Pinset> {
  return new Map(await Array.fromAsync(state.list(), (pin) => [cidToText(pin.cid), pin] as const))
}

/** Checks that every member is ready, and has received the metrics of all others. */
export async function checkMembership({ members, config }: World): Promise<string | undefined> {
  const names = ['ping', ...(config.informer.disk ? [config.informer.disk.metricType] : [])]
  const check = (cluster: Cluster): string | undefined => {
    for (const name of names) {
      const peers = new Set(cluster.metrics.latest(name).map(({ peer }) => peer))
      const missing = members.find(({ id }) => !peers.has(id))
      // A full node publishes no valid metric of its free space.
      if (missing && (name === 'ping' || missing.node.repository.size === 0))
        return `no ${name} metric of ${missing.name}`
    }
    return cluster.waitingFor() ?? (cluster.consensus.outage && 'no Raft leader')
  }
  for (const machine of members) {
    const problem = await machine.call(check).catch(messageOf)
    if (problem !== undefined) return `${machine.name} is not ready: ${problem}`
  }
  return undefined
}

/** Checks that the pinset of every machine equals the pinset of the first. */
export async function checkConvergence(
  [first, ...others]: readonly Machine[],
  expected: Pinset
): Promise<string | undefined> {
  const describe = (pin: Pin | undefined): string => (pin === undefined ? 'absent' : describePin(pin))
  for (const machine of others) {
    const actual = await machine.call(pinsetOf)
    for (const cid of (actual.size > expected.size ? actual : expected).keys()) {
      const ours = describe(expected.get(cid))
      const theirs = describe(actual.get(cid))
      if (ours !== theirs) return `${cid} is ${ours} on ${first?.name}, but ${theirs} on ${machine.name}`
    }
  }
  return undefined
}

/** Checks that the IPFS nodes store each pin that can still be fetched or rebuilt, and nothing else. */
export function checkReplication(
  world: World,
  { index, repositories, everPinned, uploads }: Durability,
  pinset: Pinset,
  isEligible: (pin: Pin, machine: Machine) => boolean
): string | undefined {
  const { members, externalBlocks, config, finalChecks } = world
  const mayKeepUpload = (machine: Machine, cid: string): boolean =>
    uploads.isOrphaned(machine, cid) && everPinned.get(cid)?.has(machine) !== true
  for (const machine of members) {
    const { name, node } = machine
    const isDue = (cid: string): boolean =>
      finalChecks.applies('replication', {
        'orphaned-upload': mayKeepUpload(machine, cid),
        'upload-cleanup':
          world.scenario.uploadCleanup === 'skip' && !everPinned.has(cid) && uploads.isFromFailure(machine, cid)
      })
    const stray = node.repository.pins.keys().find((cid) => !pinset.has(cid) && isDue(cid))
    if (stray !== undefined) return `${stray} is not in the pinset, but the IPFS node of ${name} still pins it`
  }
  for (const [cid, pin] of pinset) {
    const key = blockKey(pin.cid)
    const min = pin.replicationFactorMin
    const holders = members.filter(({ node }) => node.repository.holds(cid))
    const isHeld = holders.some((holder) => !hasLostBlock(holder, cid, members))
    const hasSource = isHeld || externalBlocks.has(key) || index.isRebuildable(key, repositories)
    if (pin.type === 'meta-pin' || !finalChecks.applies('replication', { 'lost-content': !hasSource })) continue
    const usable = members.filter((each) => holders.includes(each) || each.node.freeSpace >= world.scenario.pinSize)
    const allocated = usable.filter(({ id }) => min < 0 || pin.allocations?.includes(id))
    const lacking = allocated.find((machine) => !holders.includes(machine))
    const surplus = holders.find(
      (machine) =>
        !allocated.includes(machine) &&
        finalChecks.applies('replication', {
          'orphaned-upload': mayKeepUpload(machine, cid),
          'missing-replicas': allocated.length < min
        })
    )
    if (lacking !== undefined) return `${cid} ${describePin(pin)} is missing on the IPFS node of ${lacking.name}`
    if (surplus) return `${cid} ${describePin(pin)} is still retained by ${surplus.name}`
    const { length } = usable.filter((each) => allocated.includes(each) || isEligible(pin, each))
    if (allocated.length < min && length >= min && !config.cluster.disableRepinning) {
      return `${cid} ${describePin(pin)} was not reallocated, although ${length} peers remain`
    }
  }
  return undefined
}

/** True if a block of a machine's pin is corrupt, and intact nowhere. A node can pin corrupt blocks from its cache. */
function hasLostBlock({ node: { repository } }: Machine, cid: string, members: readonly Machine[]): boolean {
  const corrupt = repository.corrupt.values().filter((key) => repository.pins.get(cid)?.blocks.has(key))
  return corrupt.some((key) => members.every(({ node }) => node.repository.intact(key) === undefined))
}

/** Reads uploaded content through a peer, which shows that the pinset leads to its blocks. */
export async function checkReadable(
  { members, finalChecks }: World,
  durability: Durability
): Promise<string | undefined> {
  for (const content of durability.wanted) {
    const { pin, root, blocks } = content
    const machine = members[pin % members.length]
    if (machine === undefined || blocks.length === 1) continue
    const isChecked = finalChecks.applies('durability', {
      'no-redundancy': !durability.isGuaranteed(content),
      'corrupt-block': blocks.some((key) => machine.node.repository.corrupt.has(key))
    })
    if (!isChecked) continue
    const error = await tryRead(machine, root)
    if (error !== undefined) return `${machine.name} cannot read pin${pin}: ${error}`
  }
  return undefined
}

/**
 * Reads all blocks of a DAG through a peer.
 *
 * @returns the message of the error, if any
 */
export function tryRead(machine: Machine, root: CID): Promise<string | undefined> {
  const read = async (cluster: Cluster): Promise<undefined> => {
    const source = cluster.content.open(root)
    await Array.fromAsync(dagBlocks(root, (cid) => source.getBlock(cid)))
  }
  return machine.call(read).catch(messageOf)
}
