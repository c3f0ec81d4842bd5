import type { AbstractMessageStream } from '@libp2p/utils'

type Input = Pick<AbstractMessageStream, 'readStatus' | 'pause' | 'resume'>

/**
 * Limits the time that some connections get in one turn of the event loop. Node reads up to 2 MiB from each socket in a
 * turn, so a hundred busy ones would delay every step of other work by seconds. Connections beyond the limit are paused,
 * and resumed round-robin, one per turn; their throughput is limited only by the CPU.
 */
export class InputScheduler {
  readonly #timeSlice: number
  readonly #paused = new Set<Input>()
  /** Time of the first input in this turn. */
  #turnStart: number | undefined
  #isScheduled = false
  #isResuming = false

  /** @param timeSlice - milliseconds per turn */
  constructor(timeSlice: number) {
    this.#timeSlice = timeSlice
  }

  /** Call it when a connection has delivered input. */
  onInput(input: Input): void {
    // libp2p resumes the layers below after it has delivered buffered input, even if that has paused the stream again.
    if (this.#isResuming) return
    const now = performance.now()
    this.#turnStart ??= now
    this.#schedule()
    if (now - this.#turnStart < this.#timeSlice || input.readStatus !== 'readable') return
    this.#paused.add(input)
    attempt(() => input.pause())
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => this.#endTurn())
  }

  #endTurn(): void {
    this.#isScheduled = false
    this.#turnStart = undefined
    const [next] = this.#paused
    if (next === undefined) return
    this.#paused.delete(next)
    this.#isResuming = true
    attempt(() => next.resume())
    this.#isResuming = false
    this.#schedule()
  }
}

function attempt(step: () => void): void {
  try {
    step()
  } catch {
    // A layer of the connection has closed.
  }
}
