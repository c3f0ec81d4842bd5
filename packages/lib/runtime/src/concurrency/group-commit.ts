import { abortable } from './signals.ts'
import type { AbortOptions } from '../startable.ts'

/** Options of a {@link GroupCommit}. */
export interface GroupCommitInit<T> {
  /** Commits items in order; all of them or, if it throws, none. */
  commit(items: readonly T[]): Promise<void>
  /** Size of an item, in the unit of `maxSize`. */
  sizeOf(item: T): number
  /** Largest group, unless a single item is larger. */
  maxSize: number
  /** Maximum number of waiting items; {@link GroupCommit.add} waits for capacity. */
  maxWaiting: number
  /**
   * Maximum milliseconds that a group waits for the callers of the previous group, if there were many: they usually add
   * another item soon. A higher value gives fewer and larger groups.
   *
   * @default 0
   */
  maxCoalesceTime?: number
}

/** Minimum number of callers for which a group waits. With fewer, the wait costs more than it saves. */
const MIN_CALLERS = 8

interface Waiting<T> {
  readonly item: T
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

/**
 * Collects items while a group is being committed, and commits them as the next group. A single item is committed at
 * once, a burst in large groups, without a configured delay.
 */
export class GroupCommit<T> {
  readonly #init: GroupCommitInit<T>
  readonly #waiting: Waiting<T>[] = []
  #running: Promise<void> | undefined
  #capacity = Promise.withResolvers<void>()
  /** Number of callers in the last group, plus the callers that were waiting when it was committed. */
  #callers = 0
  #onAdded: (() => void) | undefined

  constructor(init: GroupCommitInit<T>) {
    this.#init = init
  }

  /**
   * Resolves when the item is committed. Aborting ends the wait for capacity; later it only ends the wait for the commit,
   * which happens nevertheless.
   */
  async add(item: T, options: AbortOptions = {}): Promise<void> {
    options.signal?.throwIfAborted()
    while (this.#waiting.length >= this.#init.maxWaiting) await abortable(this.#capacity.promise, options)
    const committed = new Promise<void>((resolve, reject) => {
      this.#waiting.push({ item, resolve, reject })
    })
    this.#onAdded?.()
    this.#running ??= this.#run()
    await (options.signal === undefined ? committed : abortable(committed, options))
  }

  /** Resolves when no item is waiting. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) {
      // Lets callers that were just resolved add their next item, or every other group would contain a single one.
      await new Promise(setImmediate)
      if (this.#callers >= MIN_CALLERS) await this.#coalesce(this.#init.maxCoalesceTime ?? 0)
      const group = this.#takeGroup()
      await this.#commitGroup(group)
      this.#callers = group.length + this.#waiting.length
    }
    this.#running = undefined
  }

  /** Waits until there are as many items as there were callers. */
  async #coalesce(maxTime: number): Promise<void> {
    if (maxTime === 0 || this.#waiting.length >= this.#callers) return
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = setTimeout(resolve, maxTime)
    this.#onAdded = () => {
      if (this.#waiting.length >= this.#callers) resolve()
    }
    await promise
    clearTimeout(timer)
    this.#onAdded = undefined
  }

  #takeGroup(): Waiting<T>[] {
    let size = 0
    let count = 0
    for (const { item } of this.#waiting) {
      size += this.#init.sizeOf(item)
      if (count > 0 && size > this.#init.maxSize) break
      count++
    }
    const group = this.#waiting.splice(0, count)
    this.#capacity.resolve()
    this.#capacity = Promise.withResolvers()
    return group
  }

  async #commitGroup(group: readonly Waiting<T>[]): Promise<void> {
    try {
      await this.#init.commit(group.map(({ item }) => item))
      for (const { resolve } of group) resolve()
    } catch (err) {
      for (const { reject } of group) reject(err)
    }
  }
}
