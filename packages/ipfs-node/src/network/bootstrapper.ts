import { backoff, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { messageOf } from '../errors.ts'
import { BOOTSTRAP_BACKOFF, CHECK_INTERVAL } from './defaults.ts'

export interface BootstrapperComponents {
  /** Multiaddrs to dial now; empty while the node is sufficiently connected. */
  missing(): readonly string[]
  /** Dials a node. Resolves at once if the node is already connected. */
  dial(address: string, signal: AbortSignal): Promise<unknown>
  log(message: string): void
}

/** Dials bootstrap peers with backoff, for as long as the node needs them. */
export class Bootstrapper implements Startable {
  readonly #task: RepeatingTask

  constructor(components: BootstrapperComponents) {
    let failures = 0
    let hasLogged = false
    const run = async (signal: AbortSignal): Promise<void> => {
      const results = await Promise.allSettled(components.missing().map((address) => components.dial(address, signal)))
      signal.throwIfAborted()
      const errors = results.flatMap((result) => (result.status === 'rejected' ? messageOf(result.reason) : []))
      failures = errors.length > 0 ? failures + 1 : 0
      if (errors.length > 0 && errors.length === results.length)
        throw new Error(`cannot reach any bootstrap peer, retrying: ${errors[0]}`)
      if (hasLogged) components.log('reached a bootstrap peer')
      hasLogged = false
    }
    this.#task = new RepeatingTask({
      name: 'bootstrap',
      get interval() {
        return failures === 0 ? CHECK_INTERVAL : backoff(failures, BOOTSTRAP_BACKOFF, Math.random())
      },
      run,
      onError: (err) => {
        if (!hasLogged) components.log(messageOf(err))
        hasLogged = true
      }
    })
  }

  start(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
  }
}
