import { DEFAULT_MAX_BACKLOG, DEFAULT_PRIORITY_PIN_MAX_AGE, PRIORITY_RESERVE } from '../defaults.ts'
import type { PinTrackerInit } from '../defaults.ts'
import type { OperationKind } from './operation.ts'
import type { Operations } from './operations.ts'

/** Limits the queued operations. The pinset already records that work, so the rest can wait there. */
export class Backlog {
  readonly #operations: Operations
  readonly #limit: number
  readonly #priorityAge: number

  constructor(operations: Operations, init: PinTrackerInit) {
    this.#operations = operations
    this.#limit = init.maxBacklog ?? DEFAULT_MAX_BACKLOG
    this.#priorityAge = init.priorityPinMaxAge ?? DEFAULT_PRIORITY_PIN_MAX_AGE
  }

  /** Retries do not count toward the limit, so unavailable content cannot keep other pins out. */
  get hasPlace(): boolean {
    return this.#operations.hasPlace && this.#operations.queuedPins < this.#limit
  }

  get isHalfFree(): boolean {
    return this.#operations.isHalfFree && this.#operations.queuedPins <= this.#limit / 2
  }

  /** @param created - creation time of the pin, in Unix seconds */
  isFullFor(kind: OperationKind, created: number): boolean {
    const reserve = Date.now() - created * 1000 < this.#priorityAge ? PRIORITY_RESERVE : 0
    return this.#operations.counts[kind].queued >= this.#limit * (1 + reserve)
  }
}
