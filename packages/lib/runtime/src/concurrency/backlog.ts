import type { AbortOptions } from '../startable.ts'
import { withDeadline } from './signals.ts'

/** Options of a fetch that can wait behind others on a slow link. */
export interface WaitOptions extends AbortOptions {
  /** Called when data arrives that the fetch may be waiting behind. Restart its timeout then. */
  onProgress?: (() => void) | undefined
}

/** Runs a fetch with a timeout that restarts after progress, and passes that progress on to the caller. */
export function withIdleTimeout<T>(
  milliseconds: number,
  { signal, onProgress }: WaitOptions,
  fetch: (options: { signal: AbortSignal; onProgress: () => void }) => Promise<T>
): Promise<T> {
  return withDeadline(milliseconds, signal, (limited, renew) =>
    fetch({
      signal: limited,
      onProgress() {
        renew()
        onProgress?.()
      }
    })
  )
}

/**
 * Milliseconds within which fetches count as simultaneous, because they can overtake each other on their way. A fetch
 * that ends sooner has delayed no other.
 */
const SIMULTANEOUS = 250

interface Fetch {
  /** On the clock `performance.now()`. */
  readonly startedAt: number
  readonly onProgress: (() => void) | undefined
}

/**
 * Fetches that share a link, so that each can time out when the link is idle, and not while it waits for its turn. A
 * fetch waits only behind earlier ones. Their number is finite, so it times out even if later ones keep succeeding.
 */
export class Backlog {
  /** The running fetches that have a listener. */
  readonly #listening = new Set<Fetch>()

  /**
   * Runs a fetch. Its success counts as progress of the later ones. Its failure does not.
   *
   * @param fetch - can call `report` for progress before its end, which also counts for the fetch itself
   */
  async run<T>({ onProgress }: WaitOptions, fetch: (report: () => void) => Promise<T>): Promise<T> {
    const own = { startedAt: performance.now(), onProgress }
    const report = (): void => {
      if (performance.now() - own.startedAt < SIMULTANEOUS) return
      for (const other of this.#listening) if (other.startedAt > own.startedAt - SIMULTANEOUS) other.onProgress?.()
    }
    if (onProgress !== undefined) this.#listening.add(own)
    const result = await fetch(report).finally(() => this.#listening.delete(own))
    report()
    return result
  }

  /** Reports progress of shared work that any of the fetches may be waiting for. That work must end by itself. */
  reportToAll(): void {
    for (const { onProgress } of this.#listening) onProgress?.()
  }
}
