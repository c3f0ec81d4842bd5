import type { PeerId } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { EventBus, Logger, Startable } from '@ipfs-cluster/runtime'
import type { Consensus } from '../consensus/interface.ts'
import type { ClusterEvents } from './events.ts'

export interface RemovalWatchComponents {
  log: Logger
  peerId: PeerId
  consensus: Pick<Consensus, 'isRemoved'>
  events: Pick<EventBus<ClusterEvents>, 'emit'>
}

/**
 * Emits `removed` once the cluster has removed this peer. A peer that was removed while it was offline never becomes
 * READY.
 */
export class RemovalWatch implements Startable {
  readonly #components: RemovalWatchComponents
  readonly #task: RepeatingTask
  #hasEmitted = false

  /** @param interval - milliseconds between two checks */
  constructor(components: RemovalWatchComponents, interval: number) {
    this.#components = components
    this.#task = new RepeatingTask({
      name: 'removal-watch',
      interval,
      delay: interval,
      run: (signal) => this.#check(signal),
      onError: (err) => components.log.error(`could not check whether this peer is still a member: ${messageOf(err)}`)
    })
  }

  afterStart(): void {
    this.#task.start()
  }

  async beforeStop(): Promise<void> {
    await this.#task.stop()
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { log, peerId, consensus, events } = this.#components
    if (this.#hasEmitted || (await consensus.isRemoved?.({ signal })) !== true) return
    this.#hasEmitted = true
    log.info('peer no longer in peerset. Initiating shutdown')
    events.emit('removed', { peerId })
  }
}
