import { setTimeout as sleep } from 'node:timers/promises'
import { GroupCommit } from '@ipfs-cluster/runtime'
import { listViews } from '../../state/index.ts'
import type { PinState, PinView } from '../../state/index.ts'

/** Milliseconds of work after which a scan pauses for as long, so that requests get half of the event loop. */
const SLICE = 10

interface Visitor {
  readonly after: string
  readonly signal: AbortSignal
  readonly visit: (views: readonly PinView[]) => Promise<boolean>
  readonly done: PromiseWithResolvers<void>
}

/**
 * Reads the pinset once for all controllers that ask at the same time. Controllers that ask during a scan share the
 * next one.
 */
export class PinsetScan {
  /** Milliseconds that the last scan has taken. */
  duration = 0
  readonly #state: Pick<PinState, 'listLines'>
  readonly #scans = new GroupCommit<Visitor>({
    commit: (visitors) => this.#scan(new Set(visitors)),
    sizeOf: () => 1,
    maxSize: Infinity,
    maxWaiting: Infinity
  })

  #window: Promise<undefined> | undefined

  constructor(state: Pick<PinState, 'listLines'>) {
    this.#state = state
  }

  /**
   * Visits the readable pins in batches, sorted by key. An error of a visitor affects no other visitor.
   *
   * @param after - the key after which to start; empty for all pins
   * @param visit - returns false to leave the scan
   */
  visit(after: string, visit: Visitor['visit'], signal: AbortSignal): Promise<void> {
    const done = Promise.withResolvers<void>()
    // The timers of the controllers fire a moment apart, so a short window collects their requests.
    this.#window ??= new Promise((resolve) => setTimeout(resolve, SLICE)).then(() => (this.#window = undefined))
    this.#window.then(() => this.#scans.add({ after, signal, visit, done })).then(done.resolve, done.reject)
    return done.promise
  }

  async #scan(visitors: Set<Visitor>): Promise<void> {
    const [first = ''] = Array.from(visitors, ({ after }) => after).sort()
    const start = performance.now()
    let sliceEnd = start + SLICE
    for await (const views of listViews(this.#state, first === '' ? {} : { after: first })) {
      const readable = views.filter(({ isDamaged }) => !isDamaged)
      for (const visitor of visitors) {
        const { after, signal, visit, done } = visitor
        try {
          signal.throwIfAborted()
          if (await visit(after === first ? readable : readable.filter(({ key }) => key > after))) continue
          done.resolve()
        } catch (err) {
          done.reject(err)
        }
        visitors.delete(visitor)
      }
      if (visitors.size === 0) break
      if (performance.now() < sliceEnd) continue
      await sleep(SLICE)
      sliceEnd = performance.now() + SLICE
    }
    this.duration = performance.now() - start
  }
}
