import type { PeerId } from '@ipfs-cluster/api'
import { backoff, messageOf, RepeatingTask, withTimeout } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import { UNREACHED_PRIORITY } from './addresses/address-book.ts'
import type { AddressBook } from './addresses/address-book.ts'
import { BOOTSTRAP_TIMEOUT, PARALLEL_DIALS, PRIORITY_INTERVAL, REBOOTSTRAP_BACKOFF } from './defaults.ts'
import type { KnownPeer } from './addresses/peerstore-file.ts'

/** Options of a {@link Bootstrapper}. */
export interface BootstrapperInit {
  book: AddressBook
  log: Logger
  /** The number of connections at which dialling stops. */
  lowWater: number
  /** True if configured peers are dialled periodically even with enough connections. */
  hasPriorityPeers: boolean
  /**
   * The peers that this peer joins the cluster through. The join logs its failures, so they are not logged here as
   * well.
   */
  joinsThrough?: ReadonlySet<PeerId>
  /**
   * True for peers that are dialled even with enough connections, which may all be hostile. By default, no peer is
   * required.
   */
  isRequired?(peer: PeerId): boolean
  /** By default, every peer is trusted. */
  isTrusted?(peer: PeerId): boolean
  connectionCount(): number
  isConnected(peer: PeerId): boolean
  dial(known: KnownPeer, options: { signal: AbortSignal }): Promise<void>
  onReached(peer: PeerId): void
}

/** Number of connections to reach. */
interface Goal {
  count: number
  /** True to ignore existing connections. */
  force: boolean
}

/**
 * Dials known peers until there are enough connections, most often right after the start
 * (docs/dev/spec/wire.md#91-start).
 */
export class Bootstrapper implements Startable {
  readonly #init: BootstrapperInit
  readonly #tasks: readonly RepeatingTask[]
  /** Last failure of each peer, so that each is logged once. */
  readonly #failures = new Map<PeerId, string>()

  constructor(init: BootstrapperInit) {
    this.#init = init
    const onError = (err: unknown): void => init.log.error(`could not dial known peers: ${messageOf(err)}`)
    const { book, lowWater } = init
    const inRounds = (name: string, isRequired: boolean): RepeatingTask => {
      let rounds = 0
      const run = (signal: AbortSignal): Promise<void> => {
        rounds++
        const known = rounds === 1 ? book.byPriority() : book.shuffled()
        const peers = known.filter(({ peer }) => (init.isRequired?.(peer) === true) === isRequired)
        return this.#dialUntil({ count: isRequired ? peers.length : lowWater, force: isRequired }, peers, signal)
      }
      return new RepeatingTask({
        name,
        get interval() {
          return backoff(rounds, REBOOTSTRAP_BACKOFF, Math.random())
        },
        run,
        onError
      })
    }
    const priority = (signal: AbortSignal): Promise<void> =>
      this.#dialUntil({ count: 1, force: true }, book.byPriority(), signal)
    this.#tasks = [
      // The required peers have their own task, because a round over followers that are asleep can take minutes.
      inRounds('bootstrap-required', true),
      inRounds('bootstrap', false),
      ...(init.hasPriorityPeers
        ? [
            new RepeatingTask({
              name: 'bootstrap-priority',
              interval: PRIORITY_INTERVAL,
              delay: PRIORITY_INTERVAL,
              run: priority,
              onError
            })
          ]
        : [])
    ]
  }

  start(): void {
    for (const task of this.#tasks) task.start()
  }

  async stop(): Promise<void> {
    await Promise.all(this.#tasks.map((task) => task.stop()))
  }

  async #dialUntil({ count, force }: Goal, peers: readonly KnownPeer[], signal: AbortSignal): Promise<void> {
    let connections = force ? 0 : this.#init.connectionCount()
    const waiting = peers.values()
    const callNext = async (): Promise<void> => {
      while (connections < count) {
        signal.throwIfAborted()
        const { value: known } = waiting.next()
        if (known === undefined) return
        const countsTowardGoal = this.#init.isConnected(known.peer) ? force : await this.#dial(known, signal)
        if (countsTowardGoal) connections++
      }
    }
    await Promise.all(Array.from({ length: Math.min(PARALLEL_DIALS, count - connections) }, callNext))
  }

  async #dial(known: KnownPeer, signal: AbortSignal): Promise<boolean> {
    const { book, log } = this.#init
    try {
      await this.#init.dial(known, { signal: withTimeout(BOOTSTRAP_TIMEOUT, signal) })
    } catch (err) {
      if (signal.aborted) return false
      book.setPriority(known.peer, UNREACHED_PRIORITY)
      this.#logFailure(known.peer, err)
      return false
    }
    log.info(`connected to ${known.peer}`)
    this.#failures.delete(known.peer)
    this.#init.onReached(known.peer)
    return true
  }

  #logFailure(peer: PeerId, err: unknown): void {
    const next = err instanceof Error && 'next' in err ? ` ${String(err.next)}` : ''
    const message = `${messageOf(err)}.${next}`
    if (this.#failures.get(peer) === message || this.#init.joinsThrough?.has(peer) === true) return
    this.#failures.set(peer, message)
    // Followers and former members stay in the address book, so a failed dial of an untrusted peer is only a debug
    // message while this peer has connections.
    const isOptional = this.#init.isTrusted?.(peer) === false && this.#init.connectionCount() > 0
    this.#init.log[isOptional ? 'debug' : 'warn'](message)
  }
}
