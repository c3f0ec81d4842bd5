import { BoundedCache, cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask, TaskLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { measureDag } from '../../ipfs/measure-dag.ts'
import { operationFor } from '../../tracker/placement.ts'
import { FetchGuard } from './fetch-guard.ts'
import type { SizesComponents } from './interface.ts'
import { isMeasurable, measureStored } from './measure.ts'
import type { SizeRecorder } from './size-recorder.ts'
import { turnOf } from '../../members/turns.ts'

/** Milliseconds between two pages of CIDs without a size. */
const INTERVAL = 1000
const PAGE_SIZE = 1000

/** More than one, so that a large DAG does not delay all others. */
const CONCURRENCY = 4

/** Milliseconds for which a peer waits for each peer before it, if it is allocated the content or must download it. */
const TURN = { allocated: 30_000, remote: 600_000 }

/** Maximum milliseconds between two attempts, while a CID is not pinned yet and after an error. */
const MAX_BACKOFF = { waiting: 30_000, failed: 600_000 }

const MAX_SCHEDULES = 100_000

/** Times on the clock of `performance.now`. */
interface Schedule {
  readonly since: number
  nextAt: number
}

/** Measures requested CIDs whose size no add or fetch has supplied. Until then, they count as in progress. */
export class RequestMeasurer {
  readonly #components: SizesComponents
  readonly #recorder: SizeRecorder
  readonly #task: RepeatingTask
  readonly #limiter = new TaskLimiter(CONCURRENCY)
  /** By pin key. */
  readonly #schedules = new BoundedCache<string, Schedule>(MAX_SCHEDULES)
  /** The last key of the previous page. */
  #cursor: string | undefined

  constructor(components: SizesComponents, recorder: SizeRecorder) {
    this.#components = components
    this.#recorder = recorder
    this.#task = new RepeatingTask({
      name: 'measuring',
      interval: INTERVAL,
      run: (signal) => this.#nextPage({ signal }),
      onError: (err) => components.log.warn(`could not list the pin requests of unknown size: ${messageOf(err)}`)
    })
  }

  start(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
    await this.#limiter.idle()
  }

  async #nextPage(options: AbortOptions): Promise<void> {
    const { records } = this.#components
    if (!records.tracksRequests || !records.isComplete) return
    const keys = await records.index.unsized(this.#cursor, PAGE_SIZE)
    this.#cursor = keys[PAGE_SIZE - 1]
    for (const key of keys) {
      const schedule = this.#schedules.get(key) ?? { since: performance.now(), nextAt: 0 }
      this.#schedules.set(key, schedule)
      if (schedule.nextAt <= performance.now() && !this.#recorder.has(key))
        await this.#limiter.add(() => this.#attempt(key, schedule, options), options)
    }
  }

  async #attempt(key: string, schedule: Schedule, options: AbortOptions): Promise<void> {
    const { log, peerId, consensus, writers } = this.#components
    const cid = pinKeyToCid(key)
    const age = (): number => performance.now() - schedule.since
    let maxBackoff = MAX_BACKOFF.waiting
    schedule.nextAt = Infinity
    try {
      const pin = await consensus.state.get(cid, options)
      if (pin === undefined || !isMeasurable(pin)) return
      const isRemote = operationFor(pin, peerId) === 'remote'
      if (age() < turnOf(peerId, writers(), key, pin.allocations) * (isRemote ? TURN.remote : TURN.allocated)) return
      const bytes = await (isRemote ? this.#measureRemote(pin, options) : measureStored(this.#components, pin, options))
      if (bytes !== undefined) this.#recorder.record(key, bytes)
    } catch (err) {
      maxBackoff = MAX_BACKOFF.failed
      log.debug(`could not measure ${cidToText(cid)}: ${messageOf(err)}`)
    } finally {
      schedule.nextAt = performance.now() + Math.min(age() / 4, maxBackoff)
    }
  }

  /** Go peers and followers cannot record sizes. @returns undefined if no peer has the content yet */
  async #measureRemote(pin: Pin, options: AbortOptions): Promise<number | undefined> {
    const { ipfs, statuses } = this.#components
    const { peerMap } = await statuses.status(pin.cid, options)
    if (!Object.values(peerMap).some(({ status }) => status === 'pinned')) return undefined
    await using guard = new FetchGuard(this.#components, pin, options)
    return await measureDag(ipfs, pin.cid, { isLocal: false, signal: guard.signal, onBytes: guard.onBytes })
  }
}
