/**
 * Since version 0.36, Kubo sends its wants only to nodes on its own network, nodes that have sent it blocks, and nodes
 * on its peering list. Without a DHT, a connection alone therefore transfers no blocks.
 *
 * The entries have no addresses, because `IpfsSwarm` dials. Kubo forgets them when it restarts.
 */
import { ClusterError, parsePeerId, plainReason } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import { Ledger } from '../../state/ledger.ts'
import type { LedgerStore } from '../../state/ledger.ts'
import { MAX_PEERED_NODES } from '../defaults.ts'
import { parsePing } from '../metrics.ts'
import type { ClusterMetrics } from '../metrics.ts'
import type { Recipients } from './recipients.ts'

export interface KuboPeeringComponents {
  log: Pick<Logger, 'warn' | 'debug'>
  peerId: PeerId
  datastore: LedgerStore
  metrics: Pick<ClusterMetrics, 'latest'>
  ipfs: Pick<IpfsConnector, 'peering'>
  recipients: Pick<Recipients, 'admits'>
  isTrusted(peer: PeerId): boolean
  /** Called after entries were added. Kubo may have no connection to their nodes. */
  onAdded(): void
}

/** Keeps the nodes of the trusted members that are online on the peering list of Kubo. */
export class KuboPeering implements Startable {
  readonly #components: KuboPeeringComponents
  /** The nodes that this peer has added. All other entries belong to the operator. */
  readonly #ledger: Ledger
  readonly #task: RepeatingTask
  #hasWarned = false

  /** @param interval - milliseconds between two checks of the list */
  constructor(components: KuboPeeringComponents, interval: number) {
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'peering')
    // An offline Kubo fails every check, which is no fault of this task.
    const onError = (err: unknown): void => this.#report(err)
    const run = (signal: AbortSignal): Promise<void> => this.reconcile({ signal }).catch(onError)
    this.#task = new RepeatingTask({ name: 'ipfs-peering', interval, run, onError })
  }

  afterStart(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
  }

  /** @throws ClusterError if the IPFS node fails */
  async reconcile(options: AbortOptions = {}): Promise<void> {
    const { peering } = this.#components.ipfs
    const wanted = this.#wantedNodes()
    const own = new Set(await Array.fromAsync(this.#ledger.entries(), ([node]) => node))
    const listed = wanted.size + own.size === 0 ? undefined : await peering?.list(options)
    if (peering === undefined || listed === undefined) return
    // Adding an existing entry would replace the addresses that the operator has given it.
    const missing = [...wanted].filter((node) => !listed.has(node))
    for (const node of missing) if (!own.has(node)) await this.#ledger.put(node)
    if (missing.length > 0) {
      await peering.add(missing, options)
      this.#components.onAdded()
    }
    const ended = [...own.difference(wanted)]
    const removable = ended.filter((node) => listed.get(node)?.length === 0)
    if (removable.length > 0) await peering.remove(removable, options)
    for (const node of ended) await this.#ledger.delete(node)
  }

  /** With `trusted_peers` set to `*`, any number of followers is trusted, so they come last. */
  #wantedNodes(): Set<PeerId> {
    const { peerId, metrics, recipients } = this.#components
    const members = metrics
      .latest('ping')
      .filter(({ peer }) => peer !== peerId && this.#components.isTrusted(peer) && recipients.admits(peer))
      .map(({ value }) => parsePing(value))
      .filter(({ ipfsId }) => ipfsId !== '')
    const rank = ({ declaration }: (typeof members)[number]): number => Number(declaration?.role === 'follower')
    members.sort((a, b) => rank(a) - rank(b) || a.ipfsId.localeCompare(b.ipfsId))
    return new Set(members.slice(0, MAX_PEERED_NODES).map(({ ipfsId }) => parsePeerId(ipfsId)))
  }

  #report(err: unknown): void {
    const { log } = this.#components
    const message = `could not update the peering list of Kubo: ${plainReason(messageOf(err))}`
    if (this.#hasWarned || !(err instanceof ClusterError) || err.code !== 'ERR_IPFS_AUTH') return log.debug(message)
    this.#hasWarned = true
    log.warn(`${message}. Allow /api/v0/swarm/peering, or Kubo may need a DHT to find the blocks of other peers`)
  }
}
