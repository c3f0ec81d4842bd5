import type { Scheduler } from '../platform/scheduler.ts'
import type { TimelineEntry, Violation } from '../result.ts'

const MAX_ENTRIES = 50_000

/** Peer IDs and CIDs. */
const IDENTIFIER = /\b(12D3KooW|Qm|baf)\w{40,}/g

/** Records what happens in a run, and ends the run at the first violation. */
export class Timeline {
  /** Readable names for peer IDs and CIDs. */
  readonly names = new Map<string, string>()
  /** The virtual millisecond that counts as time 0. */
  origin = 0
  violation: Violation | undefined
  readonly #scheduler: Scheduler
  readonly #entries: TimelineEntry[] = []

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler
  }

  /** Virtual milliseconds since {@link origin}. */
  get now(): number {
    return this.#scheduler.now - this.origin
  }

  record(source: string, kind: TimelineEntry['kind'], text: string): void {
    this.#entries.push({ time: this.#scheduler.now, source, kind, text })
    if (this.#entries.length > MAX_ENTRIES) {
      this.#entries.splice(0, MAX_ENTRIES / 2)
    }
  }

  fail(invariant: Violation['invariant'], message: string): void {
    this.violation ??= { invariant, time: this.now / 1000, message: this.#named(message) }
    this.#scheduler.stop()
  }

  entries(): TimelineEntry[] {
    return this.#entries.map((each) => ({
      ...each,
      time: (each.time - this.origin) / 1000,
      text: this.#named(each.text)
    }))
  }

  #named(text: string): string {
    return text.replaceAll(IDENTIFIER, (id) => this.names.get(id) ?? `…${id.slice(-6)}`)
  }
}
