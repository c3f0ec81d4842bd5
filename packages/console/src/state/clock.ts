import { signal } from '@preact/signals'
import type { ReadonlySignal } from '@preact/signals'

/**
 * The clock skew in milliseconds that is tolerated without a notice. The `Date` header is precise only to the second.
 */
const TOLERANCE = 60_000

const offset = signal(0)

/** Milliseconds by which the peer's clock is ahead of this computer's clock; 0 if they agree. */
export const clockOffset: ReadonlySignal<number> = offset

/** Compares the clocks by the time of a response. */
export function compareClocks({ headers }: Response): void {
  const ahead = Date.parse(headers.get('date') ?? '') - Date.now()
  offset.value = Number.isNaN(ahead) || Math.abs(ahead) < TOLERANCE ? 0 : ahead
}
