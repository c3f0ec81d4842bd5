/** How long queued pins wait while more pins arrive, in milliseconds. */
export interface BurstDelayInit {
  /** Time without a new pin after which the burst has ended. */
  readonly pause: number
  /** Time after which pins start in any case. */
  readonly max: number
}

/**
 * Delays queued pins during a burst, so that the peers of a cluster first answer clients and exchange the changes. Pins
 * that find the queue empty are not delayed.
 */
export class BurstDelay {
  readonly #init: BurstDelayInit
  #beganAt = 0
  #end: number | undefined

  constructor(init: BurstDelayInit) {
    this.#init = init
  }

  /** Time at which the delay ends if no pin arrives until then; undefined if there is no delay. */
  get end(): number | undefined {
    return this.#end
  }

  /**
   * Records that a pin is about to be queued.
   *
   * @param queued - number of pins in the queue
   */
  onPin(queued: number, now: number): void {
    if (queued === 0) this.#beganAt = now
    else this.#end = Math.min(now + this.#init.pause, this.#beganAt + this.#init.max)
  }

  isActive(now: number): boolean {
    if (this.#end !== undefined && now >= this.#end) this.#end = undefined
    return this.#end !== undefined
  }
}
