import { ClusterError } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import type { ClusterInit } from './defaults.ts'
import type { UseCases } from './use-cases.ts'

/** Milliseconds to leave the cluster, within the time limit of a graceful shutdown. */
const LEAVE_TIMEOUT = 20_000

/** Runs the background tasks of the use cases, most of them once the consensus and the IPFS node are available. */
export class Lifecycle implements Startable {
  readonly #useCases: UseCases
  readonly #leavesOnShutdown: boolean
  readonly #stopping = new AbortController()
  #hasLeft = false

  constructor(useCases: UseCases, { leaveOnShutdown = false }: Pick<ClusterInit, 'leaveOnShutdown'>) {
    this.#useCases = useCases
    this.#leavesOnShutdown = leaveOnShutdown
    // The other members have removed it already, so it does not ask them to when it stops.
    useCases.events.on('removed', () => (this.#hasLeft = true))
  }

  /** True if the peer has left the cluster permanently, and no longer needs the pinset. */
  get hasLeft(): boolean {
    return this.#hasLeft
  }

  async start(): Promise<void> {
    await this.#useCases.damaged.start()
    await this.#useCases.policies.start()
    await this.#useCases.aliasTable.start()
    await this.#useCases.replacements.start()
    this.#useCases.sizes.start()
  }

  /** Does not wait until the peer is READY, since its consensus or IPFS node may be unavailable for long. */
  async afterStart(): Promise<void> {
    const { consensus, holdings, trust, removal, members, readiness, maintenance, erasure, replacements } =
      this.#useCases
    await holdings.start()
    trust.afterStart()
    removal.afterStart()
    members.afterStart()
    readiness.begin(() => {
      maintenance.start()
      erasure.start()
      this.#useCases.scrub.start()
      this.#useCases.transitions.start()
      this.#useCases.aliasController.start()
      const beginChecks = (): void => replacements.beginChecks()
      if (consensus.caughtUp === undefined) beginChecks()
      else consensus.caughtUp(this.#stopping).then(beginChecks, () => {})
    })
  }

  async beforeStop(): Promise<void> {
    const { log, holdings, trust, removal, members, readiness, maintenance, erasure, replacements } = this.#useCases
    log.info('shutting down Cluster')
    this.#stopping.abort()
    this.#useCases.aliasTable.stop()
    await readiness.end()
    await Promise.all([
      trust.stop(),
      removal.beforeStop(),
      members.stop(),
      maintenance.stop(),
      replacements.stop(),
      holdings.stop(),
      erasure.stop(),
      this.#useCases.scrub.stop(),
      this.#useCases.transitions.stop(),
      this.#useCases.aliasController.stop(),
      this.#useCases.policySurvey.stop(),
      this.#useCases.sizes.stop()
    ])
    if (this.#leavesOnShutdown && readiness.isReady && !this.#hasLeft) await this.#leave()
  }

  async #leave(): Promise<void> {
    const { log, consensus, peerId } = this.#useCases
    log.warn('attempting to leave the cluster. This may take some seconds')
    try {
      await consensus.removePeer(peerId, { signal: AbortSignal.timeout(LEAVE_TIMEOUT) })
      this.#hasLeft = true
    } catch (err) {
      log.error(`leaving cluster: ${messageOf(err)}`)
      // CRDT has no membership: a peer leaves by stopping.
      if (err instanceof ClusterError && err.code === 'ERR_PEER_REMOVAL') this.#hasLeft = true
      else
        log.warn(
          'this peer could not leave the cluster, so its data was kept. To delete ' +
            'the data, run "ipfs-cluster-service state cleanup"'
        )
    }
  }
}
