/**
 * An IPFS node lists its pins even if it has lost their blocks, for example with an unmounted disk. A *sample* reads
 * the root of a replica and a random path to a leaf, from the storage of the node. A failed sample marks that replica
 * as damaged, and puts all others *in doubt* until more samples pass.
 */
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { cidToText } from '@ipfs-cluster/api'
import { pinKey } from '../../state/codec/index.ts'
import type { IpfsConnector } from '../../ipfs/index.ts'
import type { PinState } from '../../state/index.ts'
import { decoding, linksOf } from '@ipfs-cluster/dag/read'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { messageOf, withDeadline, yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { damageOf, isPinnedAs, readFailureOf } from '../../ipfs/index.ts'
import { notPinned } from '../../state/index.ts'
import { operationFor } from '../../tracker/index.ts'
import { isIntact } from '../shards/stored-blocks.ts'
import type { DamageRecord } from './damage-record.ts'

/**
 * Number of consecutive samples that must pass after a failure. An audit takes this many samples after a failure or a
 * restart, and otherwise one.
 */
const PROBATION = 8

/** Milliseconds between two audits, and for the samples of one. A report of the holdings waits for them. */
const AUDIT = { interval: 10_000, timeout: 1000 }

/** Number of pins that an audit lists to find pins that are allocated to this peer. */
const PAGE_SIZE = 200

/** Maximum depth of the path of one sample. Files are far shallower, but a DAG can be a long chain. */
const MAX_DEPTH = 32

const IDENTITY = 0x00

export interface SamplerComponents {
  log: Logger
  peerId: PeerId
  state: Pick<PinState, 'get' | 'list'>
  ipfs: Pick<IpfsConnector, 'getBlock' | 'pinStatus' | 'isCluster'>
  damaged: Pick<DamageRecord, 'add' | 'has' | 'isAccepted'>
}

export class Sampler {
  readonly #components: SamplerComponents
  /** Number of samples that must still pass before the doubt ends. */
  #doubt = 0
  /** Key of the last audited pin. */
  #after: string | undefined
  /** The time of the next audit, from `performance.now()`. 0 until the first audit. */
  #dueAt = 0

  constructor(components: SamplerComponents) {
    this.#components = components
  }

  get isInDoubt(): boolean {
    return this.#doubt > 0
  }

  /**
   * Samples a replica that another peer is about to rely on, several times if the node is in doubt.
   *
   * @throws ClusterError if the IPFS node or its bucket does not respond
   */
  async check(cid: CID, options: AbortOptions = {}): Promise<void> {
    const { state, damaged } = this.#components
    const pin = await state.get(cid, options)
    if (pin === undefined) throw notPinned()
    for (let left = this.isInDoubt ? PROBATION : 1; left > 0 && !damaged.has(cid); left--)
      await this.#sample(pin, options)
  }

  /** Samples the next replicas, if that is due. @param isNodeNew - true if the node may have restarted */
  async audit(isNodeNew: boolean, options: AbortOptions): Promise<void> {
    if (!isNodeNew && performance.now() < this.#dueAt) return
    const count = isNodeNew || this.#dueAt === 0 || this.isInDoubt ? PROBATION : 1
    this.#dueAt = performance.now() + AUDIT.interval
    try {
      await withDeadline(AUDIT.timeout, options.signal, (signal) => this.#sampleNext(count, { signal }))
    } catch (err) {
      this.#components.log.debug(`could not sample a replica: ${messageOf(err)}`)
    }
  }

  async #sampleNext(count: number, options: AbortOptions): Promise<void> {
    const { peerId, state, damaged } = this.#components
    const read = (after: string | undefined): Promise<Pin[]> =>
      Array.fromAsync(state.list({ ...options, limit: PAGE_SIZE, ...(after !== undefined && { after }) }))
    const page = await read(this.#after)
    if (page.length < PAGE_SIZE && this.#after !== undefined) page.push(...(await read(undefined)))
    let left = count
    let hasFailed = false
    for (const pin of page) {
      this.#after = pinKey(pin.cid)
      if (operationFor(pin, peerId) !== 'pin' || damaged.has(pin.cid)) continue
      const result = await this.#sample(pin, options)
      if (result === 'passed' && this.isInDoubt) this.#doubt--
      hasFailed ||= result === 'failed'
      if (--left === 0) return
    }
    // Every replica of a small pinset has been sampled by now.
    if (page.length < PAGE_SIZE && !hasFailed) this.#doubt = 0
  }

  async #sample(pin: Pin, options: AbortOptions): Promise<'passed' | 'failed' | 'skipped'> {
    const { log, ipfs, damaged } = this.#components
    const isPinned = async (): Promise<boolean> => isPinnedAs(await ipfs.pinStatus(pin, options), pin.maxDepth)
    if (!(await isPinned())) return 'skipped'
    const block = await this.#findDamage(pin, options)
    if (block === undefined || damaged.isAccepted(pin, block)) return 'passed'
    // A child cluster reads from only one of its nodes, so a block that it lacks is no evidence of damage.
    if ((await ipfs.isCluster?.(options)) === true || !(await isPinned())) return 'skipped'
    log.warn(
      `the IPFS node has pinned ${cidToText(pin.cid)}, but block ${cidToText(block)} is missing, corrupt or unreadable. Check its disk`
    )
    this.#doubt = PROBATION
    await damaged.add(pin.cid, block)
    return 'failed'
  }

  /** @returns the first damaged block of a random path */
  async #findDamage({ cid: root, maxDepth }: Pin, options: AbortOptions): Promise<CID | undefined> {
    let cid: CID | undefined = root
    for (let depth = 0; cid !== undefined && depth <= (maxDepth < 0 ? MAX_DEPTH : maxDepth); depth++) {
      try {
        const data: Uint8Array =
          cid.multihash.code === IDENTITY
            ? cid.multihash.digest
            : await this.#components.ipfs.getBlock(cid, { ...options, isLocal: true, isUncached: true })
        if (!isIntact({ cid, data })) return cid
        cid = await randomLink(cid, data, options)
      } catch (err) {
        options.signal?.throwIfAborted()
        if (damageOf(err) !== undefined) return cid
        if (readFailureOf(err) === 'outage') throw err
        // A denied block, an unknown codec and an unknown hash function are no evidence of damage.
        return undefined
      }
    }
    return undefined
  }
}

/** Picks a random link by reservoir sampling, because the links of one block can take 150 MB as objects. */
async function randomLink(cid: CID, data: Uint8Array, options: AbortOptions): Promise<CID | undefined> {
  let chosen = undefined as CID | undefined
  let count = 0
  for (const link of await decoding(cid, data, linksOf, options)) {
    count++
    if (Math.random() * count < 1) chosen = link.cid
    await yieldIfDue()
  }
  return chosen
}
