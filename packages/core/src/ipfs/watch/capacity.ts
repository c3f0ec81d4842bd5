import { randomBytes } from 'node:crypto'
import { ClusterError, plainReason, readableSize } from '@ipfs-cluster/api'
import type { IpfsRepoStat, Pin } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import { rawBlock, sizeOf } from '@ipfs-cluster/dag'
import type { Block, BlockTransfers, IpfsConnector, IpfsPinOptions, TransferState } from '../interface.ts'
import { isOutOfSpace, KuboError } from '../kubo-error.ts'
import { isPinnedAs } from '../pin-status.ts'
import { overrideConnector } from './override.ts'

/** Milliseconds for which the size of the repository is cached while pins and adds run. */
const STAT_TTL = 200

/** Bytes of an add between two checks of the limit. */
const CHECK_BYTES = 4 << 20

/** Bytes that a probe writes: the largest usual block. */
const PROBE_SIZE = 1 << 20

/**
 * Minimum milliseconds between two probes that failed writes trigger. A failure within that time waits for the periodic
 * probe.
 */
const PROBE_GAP = 1000

/** Kubo's error for a pin whose fetched blocks it could not store. It does not name the cause. */
const FETCH_FAILED = 'failed to fetch all nodes'

export interface CapacityComponents {
  log: Logger
  ipfs: IpfsConnector
  /** Called when the IPFS node has become full, or has space again. */
  onChange(isFull: boolean): void
  /** Upper bound of the bytes that only the trash keeps. @default 0 */
  trashBytes?: () => number
}

export interface CapacityInit {
  /**
   * Bytes that the IPFS node may store: `limits.storage`.
   *
   * @default 0, no limit
   */
  storage?: number
  /**
   * Set if the peer runs the embedded node, which reports the real free space of its disk, and enforces `storage` itself.
   *
   * @default false
   */
  isEmbedded?: boolean
  /**
   * Milliseconds between two test writes to a node whose disk was full.
   *
   * @default 30_000
   */
  probeInterval?: number
}

/**
 * Tracks whether the IPFS node can store further content, and enforces the storage limit of the peer. Kubo reports neither
 * the free space of its disk nor a full one, so a test write (the probe) decides. The error of any other write only
 * triggers a probe, because errors can quote content.
 */
export class Capacity implements Startable {
  /**
   * The connector with the storage limit applied. It reports no more space than the limit leaves, and refuses pins and
   * adds when the node is full.
   */
  readonly ipfs: IpfsConnector
  /** True if writes fail beyond the reported capacity. Kubo does not enforce its `Datastore.StorageMax`. */
  readonly isLimited: boolean
  /** True if the node evicts trash when it needs the space, as the embedded node does. */
  readonly reclaimsTrash: boolean
  readonly #components: CapacityComponents
  readonly #limit: bigint | undefined
  readonly #task: RepeatingTask
  #repoSize = 0n
  #stat: { readonly at: number; readonly done: Promise<unknown> } | undefined
  /** Reason why the last probe has failed; undefined after a successful one. */
  #writeError: string | undefined
  /** True if a write may have failed for lack of space since the last probe began. */
  #isSuspect = false
  #probing: Promise<void> | undefined
  #probedAt = -Infinity
  #wasFull = false

  constructor(
    components: CapacityComponents,
    { storage = 0, isEmbedded = false, probeInterval = 30_000 }: CapacityInit = {}
  ) {
    this.isLimited = storage > 0 || isEmbedded
    this.reclaimsTrash = isEmbedded
    this.#components = components
    this.#limit = storage > 0 ? BigInt(storage) : undefined
    this.#task = new RepeatingTask({
      name: 'ipfs-capacity',
      interval: probeInterval,
      run: async (signal) => {
        if (this.#isSuspect || this.#writeError !== undefined) await this.#probe({ signal })
      },
      onError: (err) => components.log.debug(`could not probe the IPFS node for disk space: ${messageOf(err)}`)
    })
    const { transfers } = components.ipfs
    const limited: Partial<IpfsConnector> = {
      // Transfers bypass the peer, so another node would receive blocks beyond the limit.
      transfers: isEmbedded && transfers ? this.#limitedTransfers(transfers) : undefined,
      repoStat: (options) => this.#repoStat(options),
      pin: (pin, options) => this.#pin(pin, options),
      putBlocks: (blocks, options) => this.#putBlocks(blocks, options)
    }
    this.ipfs = overrideConnector(components.ipfs, limited)
  }

  start(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
  }

  /** The reason why the IPFS node cannot store further content; undefined if it can. */
  get fullReason(): string | undefined {
    if (this.#limit === undefined || this.withoutTrash(this.#repoSize) < this.#limit) return this.#writeError
    return `the storage limit is reached: ${readableSize(Number(this.#repoSize))} of ${readableSize(Number(this.#limit))} are used (limits.storage)`
  }

  /** The part of the size of the repository that new content cannot displace. */
  withoutTrash(repoSize: bigint): bigint {
    const isReclaimable = this.reclaimsTrash && this.#writeError === undefined
    const trash = BigInt(isReclaimable ? (this.#components.trashBytes?.() ?? 0) : 0)
    return trash < repoSize ? repoSize - trash : 0n
  }

  async #repoStat(options?: AbortOptions): Promise<IpfsRepoStat> {
    const { repoSize, storageMax } = await this.#components.ipfs.repoStat(options)
    this.#repoSize = repoSize
    this.#report()
    const limit = this.#limit !== undefined && this.#limit < storageMax ? this.#limit : storageMax
    return { repoSize, storageMax: this.#writeError !== undefined && repoSize < limit ? repoSize : limit }
  }

  /** @returns an error if the node is full */
  async #check(): Promise<ClusterError | undefined> {
    if (this.#limit !== undefined) {
      const now = performance.now()
      // Errors are ignored here, because the call that follows reports a node that is down.
      if (now - (this.#stat?.at ?? -Infinity) > STAT_TTL)
        this.#stat = { at: now, done: this.#repoStat().catch(() => {}) }
      await this.#stat?.done
    }
    const reason = this.fullReason
    return reason === undefined ? undefined : new ClusterError('ERR_STORAGE_FULL', `the IPFS node is full: ${reason}`)
  }

  async #pin(pin: Pin, options: IpfsPinOptions = {}): Promise<void> {
    const { ipfs } = this.#components
    if (this.#limit === undefined && this.#writeError === undefined) return this.#write(ipfs.pin(pin, options))
    const full = await this.#check()
    if (full !== undefined) {
      if (isPinnedAs(await ipfs.pinStatus(pin, options), pin.maxDepth)) return
      throw full
    }
    const overLimit = new AbortController()
    const onProgress = (blocks: number): void => {
      options.onProgress?.(blocks)
      void this.#check().then((error) => error && overLimit.abort(error))
    }
    const signal = options.signal ? AbortSignal.any([options.signal, overLimit.signal]) : overLimit.signal
    await this.#write(ipfs.pin(pin, { ...options, signal, onProgress }))
  }

  async #putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, options?: AbortOptions): Promise<void> {
    const full = await this.#check()
    if (full !== undefined) throw full
    await this.#write(
      this.#components.ipfs.putBlocks(this.#limit === undefined ? blocks : this.#limited(blocks), options)
    )
  }

  #limitedTransfers(transfers: BlockTransfers): BlockTransfers {
    return { ...transfers, receive: (transfer, options) => this.#receive(transfers.receive(transfer, options)) }
  }

  async *#receive(states: AsyncIterable<TransferState>): AsyncGenerator<TransferState, void, undefined> {
    const full = await this.#check()
    if (full !== undefined) throw full
    try {
      yield* states
    } catch (err) {
      await this.#onFailure(err)
      throw err
    }
  }

  async *#limited(blocks: AsyncIterable<Block> | Iterable<Block>): AsyncGenerator<Block, void, undefined> {
    let unchecked = 0
    for await (const block of blocks) {
      yield block
      unchecked += sizeOf(block)
      if (unchecked < CHECK_BYTES) continue
      unchecked = 0
      const full = await this.#check()
      if (full !== undefined) throw full
    }
  }

  async #write(call: Promise<void>): Promise<void> {
    try {
      await call
    } catch (err) {
      await this.#onFailure(err)
      throw err
    }
  }

  async #onFailure(err: unknown): Promise<void> {
    if (!mayBeFull(err)) return
    this.#isSuspect = true
    const isDue = this.#writeError === undefined && performance.now() - this.#probedAt > PROBE_GAP
    await (isDue ? this.#probe({}) : this.#probing)?.catch(() => {})
  }

  #probe(options: AbortOptions): Promise<void> {
    return (this.#probing ??= this.#writeTestBlock(options).finally(() => (this.#probing = undefined)))
  }

  async #writeTestBlock(options: AbortOptions): Promise<void> {
    const { ipfs } = this.#components
    this.#probedAt = performance.now()
    this.#isSuspect = false
    const block = testBlock(Math.min(PROBE_SIZE, Math.ceil(Number(this.#limit ?? Infinity) / 10)))
    this.#writeError = await whyFull(ipfs.putBlocks([block], options))
    this.#report()
    if (this.#writeError === undefined) await ipfs.removeBlocks([block.cid], options)
  }

  #report(): void {
    const { log } = this.#components
    const reason = this.fullReason
    if ((reason !== undefined) === this.#wasFull) return
    this.#wasFull = reason !== undefined
    if (reason === undefined) log.info('the IPFS node has free space again')
    else log.warn(`the IPFS node is full, so this peer is not accepting new pins: ${reason}`)
    this.#components.onChange(this.#wasFull)
  }
}

function mayBeFull(err: unknown): boolean {
  if (err instanceof KuboError && err.kuboMessage.endsWith(FETCH_FAILED)) return true
  // The blocks of an add come from another source, which can also be the origin of the error.
  return err instanceof ClusterError && err.code === 'ERR_IPFS' && isOutOfSpace(err.message)
}

/** Returns a random block, which no node stores and no client has chosen. */
export function testBlock(bytes: number): Block {
  return rawBlock(randomBytes(bytes))
}

/**
 * Interprets the write of a {@link testBlock}.
 *
 * @returns the reason if the write has failed for lack of space
 * @throws any other error of the write
 */
export async function whyFull(write: Promise<void>): Promise<string | undefined> {
  try {
    await write
    return undefined
  } catch (err) {
    if (isOutOfSpace(messageOf(err))) return plainReason(messageOf(err))
    throw err
  }
}
