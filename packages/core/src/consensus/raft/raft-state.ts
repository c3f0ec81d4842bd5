import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import { messageOf } from '@ipfs-cluster/runtime'
import type { ComponentLogger, Logger, RepeatingTask } from '@ipfs-cluster/runtime'
import type { PinChange, PinState } from '../../state/index.ts'
import { datastorePinState, INDEX_VERSION, IndexGrowth, pageCompaction, PinIndex } from '../../state/index.ts'
import { decodePin, encodePin, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import type { ConsensusHooks } from '../interface.ts'
import { AppliedWatch } from './applied-watch.ts'
import type { Entry, Position, SnapshotFile, SnapshotFiles, SnapshotPosition, StateMachine } from '@ipfs-cluster/raft'
import type { LogOp } from './log-op.ts'
import { decodeLogOp } from './log-op.ts'
import { decodeStatePins, encodeStatePins } from './state-file.ts'

const PREFIX = `${OWN_PREFIX}/raft/`
const PINS = `${PREFIX}pins/`
/** Key prefix for the pins of a snapshot while it replaces the state. */
const NEXT = `${PREFIX}next/`
const APPLIED = `${PREFIX}applied`
const RUN_ID = `${PREFIX}run-id`
const BATCH_SIZE = 1000

/** Progress of the state, written in the same batch. */
interface Applied extends SnapshotPosition {
  readonly pins: number
  /** {@link INDEX_VERSION} of the program that wrote it. */
  readonly indexVersion?: number
}

const NOTHING: Applied = {
  last: { index: 0, term: 0 },
  configuration: { voters: [], learners: [] },
  configurationIndex: 0,
  pins: 0
}

export interface RaftStateComponents {
  datastore: Datastore
  hooks: ConsensusHooks
  logger: ComponentLogger
}

/**
 * The pinset that results from snapshot and log. It is a cache: after a crash, missing entries are applied again, and
 * it is rebuilt if it is lost or belongs to another log.
 */
export class RaftState implements StateMachine {
  readonly pins: PinState
  readonly appliedWatch: AppliedWatch = new AppliedWatch()
  /** Compacts the pages of the index while the peer runs. */
  readonly compaction: RepeatingTask
  readonly #datastore: Datastore
  readonly #hooks: ConsensusHooks
  readonly #log: Logger
  readonly #index = new PinIndex(`${PREFIX}index/`)
  #applied = NOTHING
  /** Set while the pins are a mix of the old state and a snapshot. */
  #isRestoring = false

  constructor({ datastore, hooks, logger }: RaftStateComponents) {
    this.#datastore = datastore
    this.#hooks = hooks
    this.#log = logger.forComponent('raft')
    const pins = { prefix: PINS, suffix: '' }
    const count = (): number => this.#applied.pins
    const revision = (): Applied => this.#applied
    this.pins = datastorePinState({ ...pins, index: this.#index, count, revision })({ datastore, logger })
    this.compaction = pageCompaction({ datastore, pins, pages: this.#index.pages, count, log: this.#log })
  }

  /** The last applied entry, with the configuration at that point. */
  get applied(): SnapshotPosition {
    return this.#applied
  }

  /** Number of pins. */
  get size(): number {
    return this.#applied.pins
  }

  /** True if the state was applied from the log with this run ID. */
  async isFrom(runId: string | undefined): Promise<boolean> {
    const stored = await this.#datastore.get(RUN_ID)
    return stored !== undefined && Buffer.from(stored).toString() === runId
  }

  /** @param runId - undefined to have the state rebuilt at the next start */
  async saveRunId(runId: string | undefined): Promise<void> {
    if (runId === undefined) await this.#datastore.delete(RUN_ID, { sync: true })
    else await this.#datastore.put(RUN_ID, Buffer.from(runId), { sync: true })
  }

  async open(): Promise<void> {
    this.#applied = parse(await this.#datastore.get(APPLIED))
    if (this.#applied.pins > 0 && this.#applied.indexVersion !== INDEX_VERSION) await this.#rebuildIndex()
  }

  /** Returns the encoded pin, or undefined if there is none. */
  value(key: string): Promise<Uint8Array | undefined> {
    return this.#datastore.get(PINS + key)
  }

  /** Applies entries in order, skipping those that are applied already. */
  async apply(entries: readonly Entry[]): Promise<void> {
    const fresh = entries.filter(({ index }) => index > this.#applied.last.index)
    const next = this.#applied.last.index + 1
    // After a failed write, later entries would hide that some are missing.
    if ((fresh[0]?.index ?? next) !== next) throw new Error(`entry ${next} of the log has not been applied`)
    for (let i = 0; i < fresh.length; i += BATCH_SIZE) await this.#applyBatch(fresh.slice(i, i + BATCH_SIZE))
    this.appliedWatch.onApplied(entries)
  }

  /** Replaces the state with a snapshot. Can be repeated after a crash. */
  async restore({ position, read }: SnapshotFile): Promise<void> {
    this.#isRestoring = true
    const hadPins = this.size > 0
    await this.#datastore.deleteRange({ prefix: NEXT })
    for await (const pins of decodeStatePins(read())) {
      if (hadPins) await this.#datastore.batch(pins.map(({ key, value }) => ({ type: 'put', key: NEXT + key, value })))
      await this.#change(new Map(pins.map(({ key, value }) => [key, value])), this.#applied)
    }
    if (hadPins) await this.#removeOthers()
    await this.#write([], this.#applied.pins, position)
    this.#isRestoring = false
    await this.#datastore.deleteRange({ prefix: NEXT })
    this.appliedWatch.onRestored()
  }

  /** Writes a snapshot of the current state. */
  async save(snapshots: SnapshotFiles): Promise<SnapshotFile> {
    if (this.#isRestoring) throw new Error('the state is being restored from a snapshot')
    await using view = this.#datastore.snapshot()
    const position = parse(await view.get(APPLIED))
    async function* pieces(): AsyncGenerator<Uint8Array> {
      for await (const entries of view.entries({ prefix: PINS })) {
        yield encodeStatePins(entries.map(({ key, value }) => ({ key: key.slice(PINS.length), value })))
      }
    }
    return await snapshots.write(position, pieces())
  }

  /** Deletes the pins without calling hooks, so their content stays on the IPFS node. */
  async clean(): Promise<void> {
    await this.#datastore.batch(
      [RUN_ID, APPLIED].map((key) => ({ type: 'del', key })),
      { sync: true }
    )
    for (const prefix of [PINS, NEXT, this.#index.prefix]) await this.#datastore.deleteRange({ prefix })
    this.#applied = NOTHING
    this.#isRestoring = false
  }

  async #rebuildIndex(): Promise<void> {
    await this.#datastore.deleteRange({ prefix: this.#index.prefix })
    for await (const entries of this.#datastore.entries({ prefix: PINS })) {
      const growth = new IndexGrowth()
      const pins = entries.map(({ key, value }) => ({ key: key.slice(PINS.length), before: undefined, after: value }))
      await this.#datastore.batch(this.#index.entryWrites(pins, growth))
      await this.#datastore.batch(await this.#index.countWrites(growth, this.#datastore))
    }
    await this.#write([], this.#applied.pins, this.#applied)
  }

  async #applyBatch(entries: readonly Entry[]): Promise<void> {
    const last = entries.at(-1)
    if (last === undefined) return
    const changes = new Map<string, Uint8Array | undefined>()
    for (const entry of entries) {
      const op = this.#read(entry)
      if (op !== undefined) changes.set(pinKey(op.pin.cid), op.type === 'pin' ? encodePin(op.pin) : undefined)
    }
    const found = entries.findLast(({ configuration }) => configuration !== undefined)
    await this.#change(changes, {
      last: positionOf(last),
      configuration: found?.configuration ?? this.#applied.configuration,
      configurationIndex: found?.index ?? this.#applied.configurationIndex
    })
  }

  #read(entry: Entry): LogOp | undefined {
    if (entry.type !== 0) return undefined
    try {
      return decodeLogOp(entry.data)
    } catch (err) {
      // The entry is equally invalid on all peers, so skipping it keeps them consistent.
      this.#log.error(`ignored log entry ${entry.index}, which is not a valid pin or unpin: ${messageOf(err)}`)
      return undefined
    }
  }

  /** Removes pins that the snapshot does not contain. */
  async #removeOthers(): Promise<void> {
    for await (const stored of this.#datastore.keys({ prefix: PINS })) {
      const keys = stored.map((key) => key.slice(PINS.length))
      const wanted = await this.#datastore.getMany(keys.map((key) => NEXT + key))
      const others = keys.filter((_, i) => wanted[i] === undefined)
      await this.#change(new Map(others.map((key) => [key, undefined])), this.#applied)
    }
  }

  async #change(values: ReadonlyMap<string, Uint8Array | undefined>, position: SnapshotPosition): Promise<void> {
    const keys = [...values.keys()]
    const before = await this.#datastore.getMany(keys.map((key) => PINS + key))
    const changes = keys
      .map((key, i): PinChange => ({ key, before: before[i], after: values.get(key) }))
      .filter(({ before: old, after }) => !isSame(old, after))
    let growth = 0
    for (const change of changes) {
      if (change.after !== undefined) growth++
      if (change.before !== undefined) growth--
    }
    const writes: Write[] = changes.map(({ key, after }) =>
      after === undefined ? { type: 'del', key: PINS + key } : { type: 'put', key: PINS + key, value: after }
    )
    writes.push(...(await this.#index.writesFor(changes, this.#datastore)), ...(this.#hooks.outbox?.(changes) ?? []))
    await this.#write(writes, this.#applied.pins + growth, position)
    this.#callHooks(changes)
  }

  async #write(writes: readonly Write[], pins: number, position: SnapshotPosition): Promise<void> {
    const { last, configuration, configurationIndex } = position
    const applied: Applied = { last, configuration, configurationIndex, pins, indexVersion: INDEX_VERSION }
    const value = Buffer.from(JSON.stringify(applied))
    await this.#datastore.batch([...writes, { type: 'put', key: APPLIED, value }])
    this.#applied = applied
  }

  #callHooks(changes: readonly PinChange[]): void {
    for (const { key, after } of changes) {
      const cid = pinKeyToCid(key)
      try {
        if (after === undefined) this.#hooks.onDelete(cid)
        else this.#hooks.onPut(decodePin(after, cid))
      } catch (err) {
        this.#log.error(`could not process the change of ${cid.toString()}: ${messageOf(err)}`)
      }
    }
  }
}

function parse(stored: Uint8Array | undefined): Applied {
  return stored === undefined ? NOTHING : (JSON.parse(Buffer.from(stored).toString()) as Applied)
}

function positionOf({ index, term }: Position): Position {
  return { index, term }
}

function isSame(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && Buffer.compare(a, b) === 0)
}
