import { AsyncLocalStorage } from 'node:async_hooks'
import { compareText, plainReason, Time } from '@ipfs-cluster/api'
import type { WorkerStatus } from '@ipfs-cluster/api'
import { messageOf } from '../errors.ts'
import { inBackground } from './time-slice.ts'

const scope = new AsyncLocalStorage<Set<WorkerStats>>()

/**
 * Lists the background work of a peer. Workers join through their async context, so that a task deep in a library
 * cannot be left out, and two peers in one process keep separate lists.
 */
export class WorkerRegistry {
  readonly #workers = new Set<WorkerStats>()

  /** Calls a function. The workers that it creates, at once or later, are listed here while they are started. */
  collect<T>(create: () => T): T {
    return scope.run(this.#workers, create)
  }

  /**
   * Lists the workers, sorted by name. Workers with the same name form one entry, with their total counts and their
   * latest error.
   */
  list(): WorkerStatus[] {
    const statuses = Array.from(this.#workers, (worker) => worker.status())
    const groups = Map.groupBy(statuses, ({ name }) => name)
    return Array.from(groups.values(), (group) => group.reduce(merge)).sort((a, b) => compareText(a.name, b.name))
  }
}

function merge(a: WorkerStatus, b: WorkerStatus): WorkerStatus {
  const latest = (key: 'lastRun' | 'lastErrorAt'): WorkerStatus =>
    b[key].toUnixNanoseconds() > a[key].toUnixNanoseconds() ? b : a
  const { state, reason } = a.state === 'paused' || b.state === 'idle' ? a : b
  return {
    ...latest('lastErrorAt'),
    state,
    reason,
    queued: a.queued + b.queued,
    failing: a.failing + b.failing,
    runs: a.runs + b.runs,
    errors: a.errors + b.errors,
    lastRun: latest('lastRun').lastRun
  }
}

/** The part of a status that only a worker with a queue can supply. */
export type QueueStatus = Partial<Pick<WorkerStatus, 'queued' | 'failing' | 'reason'>>

/** Records the runs of a worker for the {@link WorkerRegistry} in whose context it is created. */
export class WorkerStats {
  readonly #registry = scope.getStore()
  readonly #name: string
  readonly #queue: () => QueueStatus
  #active = 0
  #runs = 0
  #errors = 0
  #hasFailed = false
  /** Unix milliseconds; 0 for never. */
  #lastRun = 0
  #lastError = { message: '', at: 0 }

  /** @param name - lowercase words with hyphens; the label of the metrics */
  constructor(name: string, queue: () => QueueStatus = () => ({})) {
    this.#name = name
    this.#queue = queue
  }

  start(): void {
    this.#registry?.add(this)
  }

  stop(): void {
    this.#registry?.delete(this)
  }

  /** Counts a run, and passes on its result. An error after `signal` has aborted is no failure. */
  async record<T>(run: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    this.#active++
    try {
      const result = await inBackground(run)
      this.#hasFailed = false
      return result
    } catch (err) {
      if (signal?.aborted !== true) {
        this.#errors++
        this.#hasFailed = true
        this.#lastError = { message: messageOf(err), at: Date.now() }
      }
      throw err
    } finally {
      this.#active--
      this.#runs++
      this.#lastRun = Date.now()
    }
  }

  status(): WorkerStatus {
    const { queued = 0, failing = Number(this.#hasFailed), reason = '' } = this.#queue()
    const activity = this.#active > 0 ? 'busy' : 'idle'
    return {
      name: this.#name,
      state: reason === '' ? activity : 'paused',
      reason,
      queued,
      failing,
      runs: this.#runs,
      errors: this.#errors,
      lastRun: timeOf(this.#lastRun),
      lastError: plainReason(this.#lastError.message),
      lastErrorAt: timeOf(this.#lastError.at)
    }
  }
}

function timeOf(milliseconds: number): Time {
  return milliseconds === 0 ? Time.ZERO : Time.fromDate(new Date(milliseconds))
}
