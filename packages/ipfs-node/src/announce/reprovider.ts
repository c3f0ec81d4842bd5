import { randomInt } from 'node:crypto'
import { collectGarbage, RepeatingTask, startAll, stopAll } from '@ipfs-cluster/utils'
import type { Startable } from '@ipfs-cluster/utils'
import { CID } from 'multiformats/cid'
import type { Blocks } from '../dag/blocks.ts'
import { canLink } from '../dag/codecs.ts'
import { walkDepthFirst } from '../dag/walk.ts'
import { messageOf } from '../errors.ts'
import { cidsToProvide } from '../pins/coded-blocks.ts'
import type { Change, Database } from '../store/database.ts'
import type { PinMode } from '../store/rows.ts'
import { ANNOUNCE_PREFIXES, PIN_PREFIX, PIN_PREFIXES, pinKey, RENEWAL_KEY } from '../store/rows.ts'
import {
  BATCH_SIZE,
  BATCHES_PER_COLLECTION,
  BATCHES_PER_LOOKUP,
  LANE_BITS,
  MIN_SAMPLE_TIME,
  POLL_INTERVAL,
  RECORD_LIFETIME,
  RENEWAL_INTERVAL,
  RETRY_DELAY
} from './defaults.ts'
import type { Region } from './key-space.ts'
import { regionAround } from './key-space.ts'
import type { Neighborhood, ProviderRecords } from './provider-records.ts'
import type { QueuedRecord, QueueName } from './queue.ts'
import { QUEUES, readRecords, recordRows } from './queue.ts'

export interface ReproviderComponents {
  database: Database
  blocks: Blocks
  records: Pick<ProviderRecords, 'lookUp'>
  /** False while records cannot be stored, or would not lead to this node. */
  canAnnounce(): boolean
  log(message: string): void
}

/** Progress of the renewal of all records, which survives a restart. Times are Unix milliseconds. */
interface Renewal {
  /** `scanning` queues the records of all pins, and `sending` empties that queue. */
  phase: 'scanning' | 'sending' | 'done'
  startedAt: number
  /** Start of the phase `sending`. */
  sendingAt: number
  /** End of the last renewal; before the first one, when announcing began. */
  renewedAt: number
  /** Key of the last pin that was scanned, in hex. */
  cursor: string
  queued: number
  sent: number
}

const LANES = Array.from({ length: 2 ** LANE_BITS }, (_, n) => regionAround(n * 2 ** (32 - LANE_BITS), LANE_BITS))

/**
 * Announces pinned content to the DHT: new pins at once, and all pins after each start and every 22 hours. Records that
 * wait are rows of the database, so memory does not depend on their number, and a restart continues where it stopped.
 */
export class Reprovider implements Startable {
  readonly #components: ReproviderComponents
  readonly #strategy: 'roots' | 'pinned'
  readonly #tasks: readonly RepeatingTask[]
  #renewal: Renewal
  /** True if there may be new pins whose blocks are not queued, or queued records. */
  readonly #isDue = { expand: true, send: true }
  #lastError: string | undefined
  #batches = 0

  /** @param strategy - `roots` announces the root of each pin, `pinned` all of its blocks */
  constructor(components: ReproviderComponents, strategy: 'roots' | 'pinned') {
    this.#components = components
    this.#strategy = strategy
    const stored = readRenewal(components.database)
    // The addresses may have changed, and pins may have been made with another profile or strategy.
    this.#renewal = stored?.phase === 'scanning' || stored?.phase === 'sending' ? stored : newRenewal(stored?.renewedAt)
    this.#tasks = [
      this.#task((signal) => this.#renew(signal)),
      this.#task((signal) => this.#ifDue('expand', () => this.#expandNewPins(signal))),
      this.#task((signal) => this.#ifDue('send', () => this.#sendAll(signal)))
    ]
  }

  async start(): Promise<void> {
    await startAll(this.#tasks)
  }

  async stop(): Promise<void> {
    await stopAll(this.#tasks)
  }

  /** Rows to write together with a new pin, and to delete with it. */
  async rowsOf(root: CID, mode: PinMode): Promise<Extract<Change, { type: 'put' }>[]> {
    const roots = await cidsToProvide(this.#components.blocks, root)
    const rows = roots.flatMap((cid) => recordRows('roots', cid, root))
    const marker = {
      type: 'put',
      key: Buffer.concat([ANNOUNCE_PREFIXES.pins, root.bytes]),
      value: Buffer.of()
    } as const
    return this.#hasInnerBlocks(root, mode) ? [...rows, marker] : rows
  }

  /** Call after the rows of a pin were written. */
  onPinned(): void {
    this.#isDue.expand = this.#isDue.send = true
  }

  /** Describes why records expire before they are renewed; undefined if they do not. */
  get problem(): string | undefined {
    const { phase, startedAt, sendingAt, renewedAt, queued, sent } = this.#renewal
    const now = Date.now()
    const cause = this.#lastError === undefined ? '' : `: ${this.#lastError}`
    if (phase === 'done') return undefined
    if (now - renewedAt > RECORD_LIFETIME) return `provider records were not renewed within their lifetime${cause}`
    if (phase !== 'sending' || now - sendingAt < MIN_SAMPLE_TIME) return undefined
    const duration = sendingAt - startedAt + ((now - sendingAt) * queued) / sent
    return duration > RECORD_LIFETIME
      ? `${queued} provider records cannot be renewed within their lifetime${cause}`
      : undefined
  }

  #task(work: (signal: AbortSignal) => Promise<void>): RepeatingTask {
    let hasFailed = false
    return new RepeatingTask({
      get interval() {
        return hasFailed ? RETRY_DELAY : POLL_INTERVAL
      },
      run: async (signal) => {
        hasFailed = true
        await work(signal)
        hasFailed = false
      },
      onError: (err) => {
        this.#lastError = messageOf(err)
        this.#components.log(`cannot announce content, retrying: ${this.#lastError}`)
      }
    })
  }

  async #ifDue(kind: 'expand' | 'send', work: () => Promise<void>): Promise<void> {
    if (!this.#isDue[kind] || !this.#components.canAnnounce()) return
    this.#isDue[kind] = false
    try {
      await work()
    } catch (err) {
      this.#isDue[kind] = true
      throw err
    }
  }

  #hasInnerBlocks(root: CID, mode: PinMode): boolean {
    return this.#strategy === 'pinned' && mode === 'recursive' && canLink(root.code)
  }

  /** The blocks below the root of a pin that the strategy announces. */
  async *#innerBlocks(root: CID, mode: PinMode, signal: AbortSignal): AsyncGenerator<CID> {
    if (!this.#hasInnerBlocks(root, mode)) return
    for await (const cid of walkDepthFirst(this.#components.blocks, root, { offline: true, signal, onMissing() {} })) {
      if (!cid.equals(root)) yield cid
    }
  }

  async #expandNewPins(signal: AbortSignal): Promise<void> {
    const { database } = this.#components
    const changes: Change[] = []
    const flush = async (limit: number): Promise<void> => {
      if (changes.length < limit) return
      await this.#save(changes.splice(0))
      this.#isDue.send = true
    }
    for await (const [key] of database.entries(ANNOUNCE_PREFIXES.pins)) {
      signal.throwIfAborted()
      const root = CID.decode(key.subarray(ANNOUNCE_PREFIXES.pins.length))
      for await (const cid of this.#innerBlocks(root, 'recursive', signal)) {
        changes.push(...recordRows('blocks', cid, root))
        await flush(BATCH_SIZE)
      }
      changes.push({ type: 'del', key })
      await flush(BATCH_SIZE)
    }
    await flush(1)
  }

  async #renew(signal: AbortSignal): Promise<void> {
    const { phase, startedAt, renewedAt } = this.#renewal
    // The absolute value, as the clock may have been set back.
    if (phase === 'done' && Math.abs(Date.now() - startedAt) >= RENEWAL_INTERVAL) this.#renewal = newRenewal(renewedAt)
    if (this.#renewal.phase !== 'scanning' || !this.#components.canAnnounce()) return
    await this.#scanPins(signal)
    await this.#save([], { phase: 'sending', sendingAt: Date.now() })
    this.#isDue.send = true
  }

  async #scanPins(signal: AbortSignal): Promise<void> {
    const { database, blocks } = this.#components
    const changes: Change[] = []
    let { cursor } = this.#renewal
    const flush = async (limit: number): Promise<void> => {
      if (changes.length < limit) return
      const queued = this.#renewal.queued + changes.length
      await this.#save(changes.splice(0), { cursor, queued })
    }
    for await (const [key] of database.entries(PIN_PREFIX, cursor === '' ? undefined : Buffer.from(cursor, 'hex'))) {
      signal.throwIfAborted()
      const { length } = PIN_PREFIXES.direct
      const mode = PIN_PREFIXES.direct.equals(key.subarray(0, length)) ? 'direct' : 'recursive'
      const root = CID.decode(key.subarray(length))
      for (const cid of await cidsToProvide(blocks, root)) changes.push(...recordRows('renewal', cid, root))
      for await (const cid of this.#innerBlocks(root, mode, signal)) {
        changes.push(...recordRows('renewal', cid, root))
        await flush(BATCH_SIZE)
      }
      cursor = key.toString('hex')
      await flush(BATCH_SIZE)
    }
    await flush(1)
  }

  /** Writes changes together with the progress that they make. */
  async #save(changes: readonly Change[], progress: Partial<Renewal> = {}): Promise<void> {
    const value = Buffer.from(JSON.stringify({ ...this.#renewal, ...progress }))
    await this.#components.database.write([...changes, { type: 'put', key: RENEWAL_KEY, value }])
    Object.assign(this.#renewal, progress)
    // V8 would let the heap grow fourfold first, and the small buffers of the rows hold native memory that it does not count.
    if (changes.length >= BATCH_SIZE && ++this.#batches % BATCHES_PER_COLLECTION === 0) await collectGarbage('usual')
  }

  async #sendAll(signal: AbortSignal): Promise<void> {
    // A renewal waits for the end of its scan, so that each region is looked up once.
    const isRenewing = this.#renewal.phase === 'sending'
    const queues = isRenewing ? QUEUES : QUEUES.filter((queue) => queue !== 'renewal')
    const results = await Promise.allSettled(LANES.map((lane) => this.#sendLane(lane, queues, signal)))
    for (const result of results) if (result.status === 'rejected') throw result.reason
    this.#lastError = undefined
    if (!isRenewing) return
    const { sent, startedAt } = this.#renewal
    await this.#save([], { phase: 'done', renewedAt: Date.now() })
    const seconds = Math.round((Date.now() - startedAt) / 1000)
    if (sent > 0) this.#components.log(`renewed ${sent} provider records in ${seconds} s`)
  }

  async #sendLane(lane: Region, queues: readonly QueueName[], signal: AbortSignal): Promise<void> {
    const { database, records } = this.#components
    // After a failure, start at a random place, so that one bad region does not block those behind it.
    let first = this.#lastError === undefined ? lane.first : randomInt(lane.first, lane.last)
    for (;;) {
      signal.throwIfAborted()
      const [next] = await readRecords(database, queues, { ...lane, first }, 1)
      if (next === undefined && first === lane.first) return
      if (next === undefined) {
        first = lane.first
        continue
      }
      const servers = await records.lookUp(next.multihash, signal)
      const region = regionAround(next.position, Math.max(LANE_BITS, servers.bits))
      for (let n = 0; n < BATCHES_PER_LOOKUP; n++) {
        const batch = await readRecords(database, queues, region, BATCH_SIZE)
        await this.#sendBatch(batch, servers, signal)
        if (batch.length < BATCH_SIZE) break
      }
    }
  }

  async #sendBatch(batch: readonly QueuedRecord[], servers: Neighborhood, signal: AbortSignal): Promise<void> {
    const wanted = batch.filter((record) => this.#isPinned(record)).map(({ multihash }) => multihash)
    if (wanted.length > 0) await servers.send(wanted, signal)
    this.#renewal.sent += batch.filter(({ queue }) => queue === 'renewal').length
    await this.#save(batch.map(({ key }) => ({ type: 'del', key })))
  }

  #isPinned({ root }: QueuedRecord): boolean {
    const { database } = this.#components
    return (database.get(pinKey(root, 'recursive')) ?? database.get(pinKey(root, 'direct'))) !== undefined
  }
}

function newRenewal(renewedAt = Date.now()): Renewal {
  return { phase: 'scanning', startedAt: Date.now(), sendingAt: 0, renewedAt, cursor: '', queued: 0, sent: 0 }
}

/** @returns undefined if none is stored, or its row is damaged */
function readRenewal(database: Database): Renewal | undefined {
  try {
    const stored = JSON.parse(String(database.get(RENEWAL_KEY))) as Record<string, unknown>
    const isValid = Object.entries(newRenewal()).every(([name, value]) => typeof stored[name] === typeof value)
    return isValid ? (stored as unknown as Renewal) : undefined
  } catch {
    return undefined
  }
}
