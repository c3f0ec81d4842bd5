import { ClusterError } from '@ipfs-cluster/api'
import { messageOf, stopAll } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import type { ClusterInit } from './defaults.ts'
import type { UseCases } from './use-cases.ts'

/** Milliseconds to leave the cluster, within the time limit of a graceful shutdown. */
const LEAVE_TIMEOUT = 20_000

/** Runs the background tasks of the use cases, most of them once the consensus and the IPFS node are available. */
export class Lifecycle implements Startable {
  readonly #useCases: UseCases
  readonly #leavesOnShutdown: boolean
  /** The components that start with the peer, without waiting until it is READY. */
  readonly #early: readonly Startable[]
  readonly #whenReady: readonly Startable[]
  #hasLeft = false

  constructor(useCases: UseCases, { leaveOnShutdown = false }: Pick<ClusterInit, 'leaveOnShutdown'>) {
    const { proofs, policies, policySurvey, aliasTable, sizes, runtime, trust, removal, members } = useCases
    this.#useCases = useCases
    this.#early = [proofs, policies, policySurvey, aliasTable, sizes, runtime, trust, removal, members]
    this.#whenReady = [useCases.freshness, useCases.removalGate, useCases.erasure, ...useCases.tasks]
    this.#leavesOnShutdown = leaveOnShutdown
    // The other members have already removed this peer, so it does not request its removal when it stops.
    useCases.events.on('removed', () => (this.#hasLeft = true))
  }

  /** True if the peer has left the cluster permanently, and no longer needs the pinset. */
  get hasLeft(): boolean {
    return this.#hasLeft
  }

  async start(): Promise<void> {
    for (const part of this.#early) await part.start?.()
  }

  /** Does not wait until the peer is READY, since its consensus or IPFS node may be unavailable for long. */
  async afterStart(): Promise<void> {
    const { holdings, readiness, runtime } = this.#useCases
    await holdings.start()
    for (const part of this.#early) await part.afterStart?.()
    readiness.begin(() => {
      for (const part of this.#whenReady) void part.start?.()
      runtime.resume()
    })
  }

  async beforeStop(): Promise<void> {
    const { log, holdings, readiness } = this.#useCases
    log.info('shutting down Cluster')
    await readiness.end()
    await Promise.all([holdings, ...this.#early, ...this.#whenReady].map((part) => stopAll([part])))
    if (this.#leavesOnShutdown && readiness.isReady && !this.#hasLeft) await this.#leave()
  }

  async #leave(): Promise<void> {
    const { log, consensus, members, peerId } = this.#useCases
    log.warn('attempting to leave the cluster. This may take some seconds')
    try {
      const options = { signal: AbortSignal.timeout(LEAVE_TIMEOUT) }
      await members.checkQuorumWithout(peerId, options)
      await consensus.removePeer(peerId, options)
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
