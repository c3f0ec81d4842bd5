import { setTimeout as sleep } from 'node:timers/promises'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId, Unsupported } from '@ipfs-cluster/api'
import { isDamage } from '@ipfs-cluster/datastore'
import type { Datastore, HighWaterMark, KeyRange } from '@ipfs-cluster/datastore'
import { blockIdOf, CrdtKeys, deltaExchange, merkleCrdt } from '@ipfs-cluster/merkle-crdt'
import type {
  Broadcaster,
  Change,
  CompactionResult,
  DeltaExchange,
  Element,
  HistoryStatus,
  MerkleCrdt,
  ValueChange
} from '@ipfs-cluster/merkle-crdt'
import type { ProtocolNetwork } from '@ipfs-cluster/p2p'
import { EventBus, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, ComponentLogger, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { DENIALS, isRevocation, RecordKind, REQUESTS, SIZES, USERS } from './kinds.ts'
import { LossWatch } from './loss-watch.ts'
import { RecordIndex } from './record-index.ts'

/** Protocol over which trusted peers exchange the records. */
export const RECORDS_PROTOCOL = '/ipfscluster-ts/records/1.0.0'

/**
 * Directory of the records. The directory is separate from the datastore, so that cleaning, importing or rebuilding the
 * pinset keeps the records.
 */
export const RECORDS_DIRECTORY = 'records'

/** Number of records that a listing decodes at once. A page of 100 needs far fewer than the datastore returns. */
export const RECORD_BATCH_SIZE = 128

/** Milliseconds for which a request waits for missing changes, and between two checks. */
const COMPLETION = { timeout: 10_000, interval: 50 }

/** Prefix of the keys of the records in their datastore. */
export const RECORDS_NAMESPACE = '/records'

const KEYS = new CrdtKeys(RECORDS_NAMESPACE)

/** Pubsub topic for the heads of the records. Its messages contain only hashes. */
export function recordsTopic(clusterName: string): string {
  return `ipfs-cluster-ts/records/1/${clusterName}`
}

export interface RecordsComponents {
  /** Must be open while the records are in use. */
  datastore: Datastore
  /** Stores the heads outside the directory of the datastore. If absent, lost records are not detected. */
  mark?: HighWaterMark
  logger: ComponentLogger
  /** If absent, the records are not replicated. */
  peers?:
    | { network: ProtocolNetwork; topic: Broadcaster; isTrusted: (peer: PeerId) => boolean; scope?: string | undefined }
    | undefined
  /** Throws if this peer must not change the records. */
  checkWritable?: () => void
  /** A peer that lacks a required feature writes only revocations. If absent, this peer supports all features. */
  facts?: { readonly unsupported: Unsupported | undefined; checkSupported(): void }
  /** See {@link RecordIndex.gracePeriod}. @default 0 */
  gracePeriod?: number
  /** Milliseconds for which old changes are kept. @default Infinity */
  history?: number | undefined
  /**
   * True if a peer is online or expected to return, so that old changes are kept for it. If absent, every peer counts
   * as a member.
   */
  isMember?: (peer: PeerId) => boolean
  /** Called if the history base is damaged, which the checksums of the datastore need not show. */
  onBaseDamage?: (reason: string) => void
  /** Replaces the open datastore by an empty one. If absent, damage that is found at the start fails the start. */
  discardStore?: (reason: string) => Promise<void>
}

/** A range of record IDs. */
export interface RecordRange extends AbortOptions, Pick<KeyRange, 'prefix' | 'gte' | 'lt' | 'reverse'> {}

/** This peer's replica of the records. */
export class Records implements Startable {
  /** False if all changes are kept. With CRDT consensus, that also applies to the pinset. */
  readonly deletesHistory: boolean
  readonly index: RecordIndex
  /** `change`: a record was changed, by any peer. */
  readonly events: EventBus<{ change: ValueChange }>
  readonly #components: RecordsComponents
  readonly #set: MerkleCrdt
  readonly #deltas: DeltaExchange | undefined
  readonly #loss: LossWatch
  #committing: readonly ValueChange[] = []
  #isInUse = false
  #hasUsers = false
  #hasRequests = false
  #hasDenials = false
  #isDamaged = false

  constructor(components: RecordsComponents) {
    const { datastore, peers, history = Infinity } = components
    this.deletesHistory = history !== Infinity
    const log = components.logger.forComponent('records')
    // Until they are in use, the records hold only sizes, whose replication needs no attention from an operator.
    const at = (level: keyof Logger) => (message: string) => log[this.isInUse ? level : 'debug'](message)
    const logger = {
      forComponent: () => ({ error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug') })
    }
    this.#components = components
    this.index = new RecordIndex(datastore, KEYS)
    this.events = new EventBus((err) => log.error(`an event listener failed: ${messageOf(err)}`))
    this.#deltas =
      peers &&
      deltaExchange({ privateProtocol: RECORDS_PROTOCOL, scope: peers.scope })({
        network: peers.network,
        logger,
        dag: () => this.#set
      })
    this.#set = merkleCrdt({
      namespace: KEYS.namespace,
      isTrusted: (peer) => peers?.isTrusted(peer) === true,
      isMember: (peer) => components.isMember?.(peer) ?? true,
      history,
      detectsLoss: false,
      texts: {
        entries: 'records',
        restore: 'restore a backup with "ipfs-cluster-ctl backup restore FILE"',
        unavailable:
          'Tokens are rejected meanwhile. To skip the missing changes, use "ipfs-cluster-ctl state accept-loss --force"'
      }
    })({
      datastore,
      logger,
      ...(peers && this.#deltas && { broadcaster: peers.topic, deltas: this.#deltas }),
      index: {
        version: 1,
        includes: () => true,
        writesFor: (changes) => {
          this.#committing = changes
          return this.index.writesFor(changes, this.isJoining)
        },
        rebuild: (entries) => this.index.rebuild(entries),
        bulk: () => {
          throw new ClusterError('ERR_NOT_SUPPORTED', 'the records cannot be replaced as a whole')
        }
      },
      hooks: {
        onDamage: (reason) => {
          this.onDamage()
          components.onBaseDamage?.(reason)
        },
        onCommit: () => {
          this.#hasUsers ||= this.#committing.some(({ key }) => key.startsWith(USERS.prefix))
          this.#hasRequests ||= this.#committing.some(({ key }) => key.startsWith(REQUESTS.prefix))
          this.#hasDenials ||= this.#committing.some(({ key }) => key.startsWith(DENIALS.prefix))
          // Peers measure lost sizes again, so that loss must not lock users out.
          if (this.#committing.some(({ key }) => !key.startsWith(SIZES.prefix))) {
            this.#isInUse = true
            this.#loss.record()
          }
          for (const change of this.#committing) this.events.emit('change', change)
          this.#committing = []
        }
      }
    })
    this.#loss = new LossWatch(this.#set, components.mark, log)
  }

  /** The latest changes on this peer. */
  get heads(): readonly CID[] {
    return this.#set.heads
  }

  /** See `MerkleCrdt.syncFrom`. */
  syncFrom(heads: readonly CID[], from: PeerId, timeout: number): Promise<boolean> {
    return this.#set.syncFrom(heads, from, timeout)
  }

  /** True if the history of this replica includes these changes. */
  async includes(heads: readonly CID[]): Promise<boolean> {
    const ids = new Set(heads.map(blockIdOf))
    return (await this.#set.filterMerged([...ids])).size === ids.size
  }

  /** True while this peer can write only revocations. */
  get isFrozen(): boolean {
    return this.#components.facts?.unsupported !== undefined
  }

  /** Number of records. */
  get size(): number {
    return this.#set.size
  }

  /** True once there is a record other than a size, so that a loss matters. */
  get isInUse(): boolean {
    return this.#isInUse
  }

  /** True once a user, an alias or a denial was added. Until then, a peer can skip all work for pin requests. */
  get tracksRequests(): boolean {
    return this.#hasUsers || this.#hasRequests || this.#hasDenials
  }

  /** True once a user was added, and while lost records may include one. */
  get hasUsers(): boolean {
    return this.#hasUsers || this.#loss.hadLoss
  }

  /** False if no CID is denied, so that a peer can skip the lookups. */
  get hasDenials(): boolean {
    return this.#hasDenials
  }

  /** False while changes of other peers are known to be missing. */
  get isComplete(): boolean {
    return this.#set.isComplete && this.#set.progress.missing === 0 && !this.isStalled
  }

  /** True while the base of another peer is joined. A token can then be present before its revocation. */
  get isJoining(): boolean {
    return this.#set.isJoining
  }

  /** True if missing changes can be neither fetched nor stored, or if the store is damaged. */
  get isStalled(): boolean {
    const { state, missing, unavailable } = this.#set.progress
    // During the periodic check of the store, the state does not show a stall.
    return this.#isDamaged || state === 'incomplete' || (state === 'repairing' && missing > 0 && unavailable >= missing)
  }

  async start(): Promise<void> {
    await this.#open()
    this.#isDamaged = false
    const hasLoss = await this.#loss.detect()
    this.#hasUsers = await this.#hasAny({ prefix: KEYS.current + USERS.prefix })
    this.#hasRequests ||= hasLoss || (await this.index.hasRequests())
    this.#hasDenials ||= await this.#hasAny({ prefix: KEYS.current + DENIALS.prefix })
    const sizes = KEYS.current + SIZES.prefix
    this.#isInUse ||=
      this.tracksRequests || (await this.#hasAny({ lt: sizes })) || (await this.#hasAny({ gt: `${sizes}~` }))
    if (this.isInUse) this.#loss.record()
    await this.#deltas?.start?.()
  }

  afterStart(): void {
    this.#set.afterStart()
    // This starts the timeout for a peer that is alone, so that its first request does not have to wait for the
    // timeout.
    void this.#set.caughtUp().then(() => {
      // Removals have no timestamp, so the removals that a peer merges at its start would all appear recent.
      this.index.gracePeriod = this.#components.gracePeriod ?? 0
    })
  }

  async stop(): Promise<void> {
    await this.#set.stop()
    await this.#deltas?.stop?.()
  }

  /** Resolves when the changes that were made while this peer was down are merged, as far as they are available. */
  caughtUp(options?: AbortOptions): Promise<void> {
    return this.#set.caughtUp(options)
  }

  /** See `MerkleCrdt.hasOnlyOwnChanges`. */
  get hasOnlyOwnChanges(): boolean {
    return this.#set.hasOnlyOwnChanges
  }

  /** See `MerkleCrdt.expectNoHeads`. */
  expectNoHeads(): void {
    this.#set.expectNoHeads()
  }

  /**
   * Waits for the changes that are being fetched, for example after a partition.
   *
   * @returns false if the replica is stalled, or still incomplete after 10 seconds
   */
  async waitUntilComplete({ signal }: AbortOptions = {}): Promise<boolean> {
    const end = performance.now() + COMPLETION.timeout
    while (!this.isComplete && !this.isStalled && performance.now() < end)
      await sleep(COMPLETION.interval, undefined, { signal })
    return this.isComplete
  }

  /** True if the store lacks changes that it contained before the start, until another peer supplies them. */
  hasLoss(): Promise<boolean> {
    return this.#loss.hasLoss()
  }

  /**
   * Returns the fault of this peer's store for which it rejects tokens. Checks a loss again in the background, so a
   * later call notices the recovery. A stall is not included, because it can affect all peers at once.
   */
  pollFault(): 'lost' | 'damaged' | undefined {
    if (this.#isDamaged && this.isInUse) return 'damaged'
    if (!this.#loss.hadLoss) return undefined
    // If the check fails, the loss remains.
    this.hasLoss().catch(() => {})
    return 'lost'
  }

  /** Sets {@link isStalled} until the next start, because a damaged store can hide a revocation. */
  onDamage(): void {
    this.#isDamaged = true
  }

  /** Stops waiting for changes that no peer stores, including the changes that this peer has lost. */
  async giveUpUnavailable(): Promise<void> {
    await this.#set.giveUpUnavailable()
    this.#loss.accept()
  }

  /** See `MerkleCrdt.historyStatus`. */
  historyStatus(): Promise<HistoryStatus> {
    return this.#set.historyStatus()
  }

  /** See `MerkleCrdt.compact`. */
  compact(options?: AbortOptions): Promise<CompactionResult> {
    return this.#set.compact(options)
  }

  /** Returns undefined for an absent or malformed record. */
  async get<T>(kind: RecordKind<T>, id: string, options?: AbortOptions): Promise<T | undefined> {
    return kind.decode(kind.prefix + id, await this.#set.get(kind.prefix + id, options))
  }

  /** Like {@link get} for each ID, in one read. */
  async getMany<T>(kind: RecordKind<T>, ids: readonly string[], options?: AbortOptions): Promise<(T | undefined)[]> {
    const values = await this.#components.datastore.getMany(
      ids.map((id) => KEYS.value(kind.prefix + id)),
      options
    )
    return ids.map((id, i) => kind.decode(kind.prefix + id, values[i]))
  }

  /** True if the record exists, even if it is malformed. */
  has(kind: Pick<RecordKind<unknown>, 'prefix'>, id: string): Promise<boolean> {
    return this.#components.datastore.has(KEYS.value(kind.prefix + id))
  }

  /** Records with their IDs, sorted by ID, in batches of bounded size. Skips malformed records. */
  async *list<T>(kind: RecordKind<T>, range: RecordRange = {}): AsyncGenerator<[id: string, value: T][]> {
    const { prefix = '', gte, lt, reverse = false, signal } = range
    const base = KEYS.current + kind.prefix
    const bounds = { ...(gte !== undefined && { gte: base + gte }), ...(lt !== undefined && { lt: base + lt }) }
    const keys = { prefix: base + prefix, suffix: '/v', reverse, ...bounds }
    for await (const entries of this.#components.datastore.entries(keys, { signal })) {
      for (let i = 0; i < entries.length; i += RECORD_BATCH_SIZE)
        yield entries.slice(i, i + RECORD_BATCH_SIZE).flatMap((entry): [string, T][] => {
          const key = KEYS.keyOfValue(entry.key)
          const value = kind.decode(key, entry.value)
          return value === undefined ? [] : [[key.slice(kind.prefix.length), value]]
        })
    }
  }

  /** Yields the IDs of a kind in sorted batches, including the IDs of malformed records. */
  async *ids<T>(kind: RecordKind<T>): AsyncGenerator<string[]> {
    for await (const keys of this.#components.datastore.keys({ prefix: KEYS.current + kind.prefix, suffix: '/v' }))
      yield keys.map((key) => KEYS.keyOfValue(key).slice(kind.prefix.length))
  }

  /** The kinds of the records that a newer version has written. */
  async unknownKinds(): Promise<string[]> {
    const kinds: string[] = []
    let gte: string | undefined = KEYS.current
    while (gte !== undefined) {
      const range: KeyRange = { prefix: KEYS.current, suffix: '/v', gte }
      gte = undefined
      for await (const [key] of this.#components.datastore.keys(range)) {
        if (key === undefined) continue
        const [kind = ''] = KEYS.keyOfValue(key).split(':')
        if (!RecordKind.prefixes.has(`${kind}:`)) kinds.push(kind)
        // The next range skips the rest of this kind. It also moves past a malformed key without a colon.
        gte = [`${KEYS.current}${kind};`, `${key}\0`].sort().at(-1)
        break
      }
    }
    return kinds
  }

  /** Yields a snapshot of the encoded records of a kind, in batches. Includes malformed records. */
  async *entries({ prefix }: Pick<RecordKind<unknown>, 'prefix'>, options?: AbortOptions): AsyncGenerator<Element[]> {
    const range = { prefix: KEYS.current + prefix, suffix: '/v' }
    for await (const entries of this.#components.datastore.entries(range, options))
      yield entries.map(({ key, value }) => ({ key: KEYS.keyOfValue(key), value }))
  }

  /**
   * Makes changes in order. Resolves when they are synced to disk on this peer.
   *
   * @throws ClusterError `ERR_FOLLOWER_MODE` if this peer is a follower, `ERR_DATASTORE_FULL` if the disk is full,
   *   `ERR_NOT_RUNNING` if the component is not running
   */
  async change(changes: readonly Change[]): Promise<void> {
    this.#components.checkWritable?.()
    if (!changes.every(isRevocation)) this.#components.facts?.checkSupported()
    await Promise.all(changes.map((change) => this.#set.change(change)))
  }

  async #open(): Promise<void> {
    const { discardStore } = this.#components
    try {
      await this.#set.start()
    } catch (err) {
      if (!isDamage(err) || discardStore === undefined) throw err
      await discardStore(messageOf(err))
      await this.#set.start()
    }
  }

  /** True if a record has a datastore key in the range. */
  async #hasAny(range: KeyRange): Promise<boolean> {
    const keys = await Array.fromAsync(this.#components.datastore.keys({ prefix: KEYS.current, ...range, limit: 1 }))
    return keys.flat().length > 0
  }
}
