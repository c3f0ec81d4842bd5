import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import { limitedLogger, messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { DEFERRED_ANNOUNCEMENT_DELAY, FIRST_CHECK_DELAY, MAX_WARNINGS_PER_MINUTE } from '../defaults.ts'
import type { LogTexts } from '../log-texts.ts'
import { findMissingBlocks } from '../set/missing-blocks.ts'
import type { Replica } from '../set/replica.ts'
import type { BlockRepair } from './block-repair.ts'
import { decodeBroadcast } from './broadcast.ts'
import { DagSyncer } from './dag-syncer.ts'
import { HeadBroadcaster } from './head-broadcaster.ts'
import type { BaseJoiner, Broadcaster, BroadcastMessage, DeltaSource } from './interface.ts'
import type { ProgressMeter } from './progress.ts'

/** Options of a {@link Replication}. */
export interface ReplicationInit {
  replica: Replica
  datastore: Datastore
  /** If absent, heads are neither announced nor received by broadcast. */
  broadcaster?: Broadcaster
  source?: DeltaSource
  blockRepair: BlockRepair
  joiner: BaseJoiner
  meter: ProgressMeter
  /** Called after each periodic check of the stored blocks. */
  onChecked: (signal: AbortSignal) => Promise<void>
  /** Called when a trusted replica announces its heads. */
  onHeads: (heads: readonly CID[], from: PeerId) => void
  isTrusted(peer: PeerId): boolean
  /** Milliseconds between rebroadcasts of heads. */
  rebroadcastInterval: number
  /** Milliseconds between checks for missing blocks; 0 disables them. */
  repairInterval: number
  texts: LogTexts
  log: Logger
}

/** Exchange of changes with other replicas: announces our heads, syncs from theirs, and searches for missing blocks. */
export class Replication {
  readonly #init: ReplicationInit
  readonly #dagSyncer: DagSyncer
  /** A rate-limited log for messages of other peers, which may send any number of them. */
  readonly #limitedLog: Logger
  readonly #headBroadcaster: HeadBroadcaster | undefined
  readonly #repair: RepeatingTask
  readonly #check: RepeatingTask
  #unsubscribe: (() => void) | undefined
  #unsubscribeSource: (() => void) | undefined
  #unsubscribeSubscribers: (() => void) | undefined

  constructor(init: ReplicationInit) {
    const { replica, source, broadcaster, joiner, meter, repairInterval, texts, log } = init
    this.#init = init
    this.#limitedLog = limitedLogger(log, MAX_WARNINGS_PER_MINUTE, () => performance.now())
    this.#dagSyncer = new DagSyncer({ replica, joiner, meter, texts, log, ...(source === undefined ? {} : { source }) })
    if (broadcaster !== undefined) {
      const heads = (): Replica['heads'] => replica.heads
      const name = `${texts.entries}-broadcast`
      this.#headBroadcaster = new HeadBroadcaster({ name, broadcaster, heads, interval: init.rebroadcastInterval, log })
    }
    this.#repair = new RepeatingTask({
      name: `${texts.entries}-sync-repair`,
      interval: init.repairInterval,
      run: (signal) => this.#repairIfNeeded(signal),
      onError: (err) => log.error(`could not search for missing changes: ${messageOf(err)}`)
    })
    this.#check = new RepeatingTask({
      name: `${texts.entries}-block-check`,
      interval: repairInterval,
      isScan: true,
      delay: Math.min(repairInterval, FIRST_CHECK_DELAY),
      run: (signal) => this.#checkBlocks(signal),
      onError: (err) => log.error(`could not check the datastore for damaged blocks: ${messageOf(err)}`)
    })
  }

  start(): void {
    const { broadcaster, repairInterval, source } = this.#init
    this.#headBroadcaster?.start()
    if (this.#init.replica.isJoining) this.#dagSyncer.resume()
    if (repairInterval > 0) {
      this.#repair.start()
      this.#check.start()
    }
    this.#unsubscribe = broadcaster?.subscribe(
      (message) => this.#receive(message),
      (from) => this.#init.isTrusted(from)
    )
    this.#unsubscribeSource = source?.subscribe?.({
      onHeads: (heads, from) => {
        if (this.#init.isTrusted(from)) this.syncFrom(heads, from)
      },
      onBlocks: (blocks, from) => {
        if (blocks.length === 0 || !this.#init.isTrusted(from)) return
        this.#dagSyncer.addPushed(blocks, from)
        // New blocks of one peer form a chain, so only the last block is a head.
        this.#init.onHeads(
          blocks.slice(-1).map(({ cid }) => cid),
          from
        )
      }
    })
    this.#unsubscribeSubscribers = broadcaster?.onSubscriber?.(() => this.#dagSyncer.retrySoon())
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    this.#unsubscribeSource?.()
    this.#unsubscribeSubscribers?.()
    await this.#repair.stop()
    await Promise.all([this.#check.stop(), this.#init.blockRepair.stop(), this.#dagSyncer.stop()])
    await this.#headBroadcaster?.stop()
  }

  /** Announces a new head, and pushes the new blocks below it, the head last. Does not wait. */
  announce(head: CID, blocks: readonly Uint8Array[]): void {
    const pushedTo = new Set(this.#init.source?.push?.(blocks))
    const subscribers = this.#init.broadcaster?.subscribers?.()
    // Without subscribers, no message needs to be signed. Later subscribers get a rebroadcast.
    if (subscribers?.length === 0 && this.#init.broadcaster?.onSubscriber !== undefined) return
    const isPushedToAll = subscribers?.every((peer) => pushedTo.has(peer)) ?? false
    this.#headBroadcaster?.announce(head, isPushedToAll ? DEFERRED_ANNOUNCEMENT_DELAY : 0)
  }

  /** Syncs from the heads of a trusted replica. Does not wait. */
  syncFrom(heads: readonly CID[], from: PeerId): void {
    this.#dagSyncer.syncFrom(heads, from)
    this.#init.onHeads(heads, from)
  }

  /** Number of missing blocks that no peer has delivered. */
  get unavailable(): number {
    return this.#dagSyncer.unavailable
  }

  /** See `DagSyncer.hasFailed`. */
  get hasFailed(): boolean {
    return this.#dagSyncer.hasFailed
  }

  giveUpUnavailable(): Promise<void> {
    return this.#dagSyncer.giveUpUnavailable()
  }

  /** Resolves when all available changes are merged. */
  idle(): Promise<void> {
    return this.#dagSyncer.idle()
  }

  #receive({ from, data }: BroadcastMessage): void {
    try {
      const heads = decodeBroadcast(data)
      this.#headBroadcaster?.markSeen(heads)
      this.syncFrom(heads, from)
    } catch (err) {
      this.#limitedLog.warn(`ignored a malformed message from ${from}: ${messageOf(err)}`)
    }
  }

  /** Verifies every merged block, and that the blocks it links are merged too. */
  async #checkBlocks(signal: AbortSignal): Promise<void> {
    const { replica, datastore, blockRepair, meter } = this.#init
    await meter.whileRepairing(async () => {
      await blockRepair.check({ signal })
      await findMissingBlocks(replica, datastore, { signal })
    })
    this.#dagSyncer.resume()
    await this.#dagSyncer.retrySkipped()
    await this.#init.onChecked(signal)
  }

  async #repairIfNeeded(signal: AbortSignal): Promise<void> {
    const { replica, datastore, meter, log } = this.#init
    if (replica.mustRepair) {
      log.info('searching for missing changes below the heads')
      await meter.whileRepairing(() => findMissingBlocks(replica, datastore, { signal }))
    }
    this.#dagSyncer.resume()
  }
}
