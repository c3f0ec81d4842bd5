/**
 * Spares a lone peer the wait for the changes of other peers. A peer that skips the wait by mistake serves an outdated
 * pinset, so each condition needs evidence, and whatever is unknown keeps the wait.
 */
import type { PeerId } from '@ipfs-cluster/api'
import { readPeerstore } from '@ipfs-cluster/config'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { Consensus } from '../consensus/index.ts'
import type { Network } from '../network/index.ts'
import type { PeerInit } from './init.ts'

type ReplicatedStore = Pick<Consensus, 'hasOnlyOwnChanges' | 'hasLoss' | 'expectNoHeads'>

export interface LoneStartComponents {
  log: Logger
  /** The pinset and the records. */
  stores: readonly ReplicatedStore[]
  network: Pick<Network, 'connectedPeers' | 'discoverLocalPeers'>
  /** The peers that are trusted by their IDs, or remembered as members. */
  knownPeers: () => readonly PeerId[]
}

export class LoneStart implements Startable {
  readonly #components: LoneStartComponents
  readonly #init: PeerInit
  readonly #stopping = new AbortController()
  #check: Promise<void> | undefined

  constructor(components: LoneStartComponents, init: PeerInit) {
    this.#components = components
    this.#init = init
  }

  afterStart(): void {
    const { log, stores } = this.#components
    this.#check = this.#whyWait(this.#stopping)
      .catch(messageOf)
      .then((reason) => {
        if (reason !== undefined) return log.debug(`waiting for the changes of other peers: ${reason}`)
        log.debug('not waiting for the changes of other peers: this peer is alone')
        for (const store of stores) store.expectNoHeads?.()
      })
  }

  async beforeStop(): Promise<void> {
    this.#stopping.abort()
    await this.#check
  }

  /** @returns undefined if no other peer can have changes for this one */
  async #whyWait({ signal }: AbortOptions): Promise<string | undefined> {
    const { stores, network, knownPeers } = this.#components
    const { peerId, cluster, crdt, isDatastoreOutdated = false } = this.#init
    const losses = await Promise.all(stores.map(async (store) => store.hasLoss?.()))
    if (isDatastoreOutdated || crdt?.awaitPinset !== undefined || losses.includes(true))
      return 'this peer has lost data'
    if (!stores.every((store) => store.hasOnlyOwnChanges === true)) return 'this peer may have merged their changes'
    if (await hasAddress(this.#init)) return 'this peer has the address of another'
    if (cluster.followerMode === true || knownPeers().some((peer) => peer !== peerId))
      return 'this peer belongs to a cluster'
    if (network.discoverLocalPeers === undefined) return 'the network does not report whether it has other peers'
    await network.discoverLocalPeers({ signal })
    return network.connectedPeers().length > 0 ? 'another peer is connected' : undefined
  }
}

/**
 * An address counts even if it is malformed or lacks a peer ID. An invitation leaves its addresses in the peerstore.
 *
 * @throws the error of a peerstore that cannot be read
 */
async function hasAddress({ peerId, connections }: PeerInit): Promise<boolean> {
  const { bootstrap = [], peerAddresses = [], relayPeer, peerstorePath } = connections ?? {}
  const peerstore = peerstorePath === undefined ? '' : await readPeerstore(peerstorePath)
  const addresses = [...bootstrap, ...peerAddresses, ...peerstore.split('\n')].map((address) => address.trim())
  return [...addresses, relayPeer ?? ''].some((address) => address !== '' && !address.endsWith(peerId))
}
