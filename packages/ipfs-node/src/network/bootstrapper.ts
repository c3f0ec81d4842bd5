import { backoff, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { messageOf } from '../errors.ts'
import { BOOTSTRAP_BACKOFF, CHECK_INTERVAL } from './defaults.ts'

export interface BootstrapperComponents {
  /** Multiaddrs to dial now; empty while the node has enough connections. */
  missing(): readonly string[]
  /** Resolves at once for a node that is connected already. */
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
