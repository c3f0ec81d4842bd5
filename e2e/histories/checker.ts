/**
 * Compares the promises of a history with the IPFS nodes. It reads the pinset to find what else must be stored, but never
 * relies on a status that a peer reports.
 */
import type { Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { linksOf, storesIntact } from '../harness/stored-dag.ts'
import type { KeptContent, Promises } from './history.ts'
import type { Host } from './testbed.ts'

/** The pinset of a peer and the recursive pins of its IPFS node, by CID. */
interface HostState {
  readonly host: Host
  readonly pinset: ReadonlyMap<string, Pin>
  readonly nodePins: ReadonlySet<string>
}

/** A DAG that several nodes must store. */
interface Replicated {
  readonly cid: CID
  readonly label: string
  readonly minReplicas: number
}

/** The state of all hosts at one time. */
export class Survey {
  readonly #states: readonly HostState[]
  readonly #pinset: HostState['pinset']
  readonly #promises: Promises

  private constructor(states: readonly HostState[], promises: Promises) {
    this.#states = states
    this.#pinset = states[0]!.pinset
    this.#promises = promises
  }

  static async take(hosts: readonly Host[], promises: Promises): Promise<Survey> {
    return new Survey(await Promise.all(hosts.map(readState)), promises)
  }

  /** Returns the first thing that the pinset or a replica still awaits. It reads no blocks, so it is cheap to poll. */
  findUnfinished(): string | undefined {
    const summaryOf = ({ pinset }: HostState): string =>
      [...pinset].map(([cid, pin]) => [cid, pin.replicationFactorMin, pin.allocations].join()).join('\n')
    if (new Set(this.#states.map(summaryOf)).size > 1) return 'the pinsets differ'
    const lacking = this.#replicated().find(({ cid, minReplicas }) => this.#holdersOf(cid).length < minReplicas)
    if (lacking !== undefined) return `${nameOf(lacking)} lacks replicas`
    const pinned = this.#promises.freed.find(({ cid }) => this.#isInPinset(cid))
    return pinned && `${nameOf(pinned)} is still in the pinset`
  }

  /** Finds removed content that is still pinned or stored. Call it before any read, which would cache blocks. */
  async findUnfreed(): Promise<string[]> {
    const problems: string[] = []
    for (const content of this.#promises.freed) {
      const places = this.#isInPinset(content.cid) ? ['the pinset'] : []
      for (const { host } of this.#states) if (await hasBlock(host, content.cid)) places.push(host.name)
      if (places.length > 0) problems.push(`not freed: ${nameOf(content)} is in ${places.join(', ')}`)
    }
    return problems
  }

  /** Hashes every replica, and finds the content of which too few are pinned and intact. */
  async findMissingReplicas(): Promise<string[]> {
    const problems: string[] = []
    for (const content of this.#replicated()) {
      const { cid, minReplicas } = content
      const results = await Promise.all(this.#holdersOf(cid).map(({ peer }) => storesIntact(peer, cid)))
      const { length } = results.filter(Boolean)
      if (length < minReplicas) problems.push(`replicas: ${nameOf(content)} has ${length} of ${minReplicas}`)
    }
    return problems
  }

  /** Finds the shards that the cluster DAG of kept content lists, but the pinset does not. Reads would not need them all. */
  async findMissingShards(): Promise<string[]> {
    const problems: string[] = []
    for (const content of this.#kept()) {
      const { type, reference } = this.#pinset.get(content.cid.toString()) ?? {}
      if (type !== 'meta-pin' || !reference) continue
      const holder = this.#holdersOf(reference)[0] ?? this.#states[0]!.host
      const block = await holder.peer.callNode(`block/get?arg=${reference.toString()}&offline=true`)
      if (!block.ok) problems.push(`shards: ${nameOf(content)} has lost its cluster DAG`)
      const children = block.ok ? [reference, ...linksOf(reference, await block.bytes())] : []
      const missing = children.filter((cid) => !this.#isInPinset(cid))
      if (missing.length > 0) problems.push(`shards: ${nameOf(content)} lacks ${missing.join(', ')}`)
    }
    return problems
  }

  /** Reads all content through one host after another, and finds what is not pinned, unreadable or different. */
  async findLost(): Promise<string[]> {
    const problems: string[] = []
    for (const [index, content] of this.#kept().entries()) {
      const { host } = this.#states[index % this.#states.length]!
      const problem = this.#isInPinset(content.cid) ? await findReadError(content, host) : 'is not in the pinset'
      if (problem !== undefined) problems.push(`lost: ${nameOf(content)} ${problem}`)
    }
    return problems
  }

  #kept(): KeptContent[] {
    return this.#promises.kept.filter(({ cid, isCertain }) => isCertain || this.#isInPinset(cid))
  }

  /** The promised content that has replicas, and all shards. The pinset can raise a promised minimum, but not lower it. */
  #replicated(): Replicated[] {
    const roots = this.#kept().flatMap(({ cid, label, minReplicas, isIncomplete = false }) => {
      const pin = this.#pinset.get(cid.toString())
      if (isIncomplete || pin?.type === 'meta-pin') return []
      return { cid, label, minReplicas: Math.max(minReplicas, pin?.replicationFactorMin ?? 0) }
    })
    const shards = [...this.#pinset.values()]
      .filter(({ type }) => type === 'shard-pin')
      .map(({ cid, name, replicationFactorMin }) => ({ cid, label: name, minReplicas: replicationFactorMin }))
    return [...roots, ...shards]
  }

  #isInPinset(cid: CID): boolean {
    return this.#pinset.has(cid.toString())
  }

  #holdersOf(cid: CID): Host[] {
    return this.#states.filter(({ nodePins }) => nodePins.has(cid.toString())).map(({ host }) => host)
  }
}

async function readState(host: Host): Promise<HostState> {
  const pins = await Array.fromAsync(host.client.allocations())
  const response = await host.peer.callNode('pin/ls?type=recursive')
  if (!response.ok) throw new Error(`the IPFS node of ${host.name} does not list its pins: ${await response.text()}`)
  const { Keys = {} } = (await response.json()) as { Keys?: object }
  return { host, pinset: new Map(pins.map((pin) => [pin.cid.toString(), pin])), nodePins: new Set(Object.keys(Keys)) }
}

async function hasBlock({ peer }: Host, cid: CID): Promise<boolean> {
  const response = await peer.callNode(`block/stat?arg=${cid.toString()}&offline=true`)
  await response.text()
  return response.ok
}

async function findReadError(content: KeptContent, host: Host): Promise<string | undefined> {
  try {
    return (await content.matches(host)) ? undefined : `has other bytes on ${host.name}`
  } catch (error) {
    return `is unreadable on ${host.name}: ${messageOf(error)}`
  }
}

function nameOf({ label, cid }: Pick<KeptContent, 'label' | 'cid'>): string {
  return `${label} (${cid.toString()})`
}
