import { messageOf } from './errors.ts'
import type { Logger } from './logging/logger.ts'
import { RepeatingTask } from './concurrency/repeating-task.ts'
import type { Startable } from './startable.ts'

const RETRY_INTERVAL = 10_000

/** Error codes for an address that is not assigned to any network interface. */
const MISSING: ReadonlySet<unknown> = new Set(['EADDRNOTAVAIL', 'EAFNOSUPPORT'])

export interface AddressListenerInit {
  addresses: readonly string[]
  /** Listens on one address. Throws the system error, or an error with it as its cause. */
  listen(address: string): Promise<void>
  log: Logger
  /**
   * Milliseconds between attempts for addresses without an interface.
   *
   * @default 10_000
   */
  retryInterval?: number
}

/**
 * Listens on several addresses. An address without a network interface, for example of a VPN that is not up yet, is
 * skipped as long as there are others, and retried until its interface appears.
 */
export class AddressListener implements Startable {
  readonly #init: AddressListenerInit
  readonly #missing = new Set<string>()
  readonly #retry: RepeatingTask

  constructor(init: AddressListenerInit) {
    const { log, retryInterval: interval = RETRY_INTERVAL } = init
    this.#init = init
    this.#retry = new RepeatingTask({
      name: 'listen-retry',
      interval,
      delay: interval,
      run: () => this.#retryMissing(),
      onError: (err) => log.error(`${messageOf(err)}; skipping this address until the next restart`)
    })
  }

  /** @throws the error of `listen` for an address with an interface, or if all addresses lack an interface */
  async start(): Promise<void> {
    const { addresses, log } = this.#init
    const skipped = new Map<string, unknown>()
    for (const address of addresses) {
      try {
        await this.#init.listen(address)
      } catch (err) {
        if (!isMissing(err) || skipped.size === addresses.length - 1) throw err
        this.#missing.add(address)
        skipped.set(address, err)
      }
    }
    for (const [address, err] of skipped) {
      // Production peers have this address by default, so a machine without IPv6 is no fault.
      if (address.startsWith('/ip6/::/')) log.info(`not listening on ${address}: this machine has no IPv6`)
      else log.warn(`${messageOf(err)}; skipping this address until it is assigned to a network interface`)
    }
    if (this.#missing.size > 0) this.#retry.start()
  }

  async stop(): Promise<void> {
    await this.#retry.stop()
    this.#missing.clear()
  }

  async #retryMissing(): Promise<void> {
    for (const address of this.#missing) {
      try {
        await this.#init.listen(address)
        this.#init.log.info(`now also listening on ${address}`)
      } catch (err) {
        if (isMissing(err)) continue
        this.#missing.delete(address)
        throw err
      }
      this.#missing.delete(address)
    }
    // Awaiting stop() would deadlock, because it waits for this run.
    if (this.#missing.size === 0) void this.#retry.stop()
  }
}

function isMissing(error: unknown): boolean {
  if (typeof error !== 'object' || error === null) return false
  const { code, cause } = error as { code?: unknown; cause?: unknown }
  return MISSING.has(code) || isMissing(cause)
}
