import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore, Entry, Write } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { readBlock } from '../../../packages/lib/merkle-crdt/src/blocks/delta-block.ts'
import type { DeltaBlock } from '../../../packages/lib/merkle-crdt/src/blocks/delta-block.ts'
import { HistoryPeers } from '../../../packages/lib/merkle-crdt/src/history/history-peers.ts'
import { History } from '../../../packages/lib/merkle-crdt/src/history/history.ts'
import { DEFAULT_TEXTS } from '../../../packages/lib/merkle-crdt/src/log-texts.ts'
import { Replica } from '../../../packages/lib/merkle-crdt/src/set/replica.ts'
import { Writer } from '../../../packages/lib/merkle-crdt/src/set/writer.ts'
import type { DeltaSource } from '../../../packages/lib/merkle-crdt/src/sync/interface.ts'

/** `legacy` behaves like the Go release: it neither folds nor joins. No replica trusts a `follower`. */
export type Role = 'legacy' | 'archive' | 'compacting' | 'follower'

/** A real replica with its history, whose steps a test runs one at a time. */
export class ModelPeer {
  readonly name: string
  readonly role: Role
  datastore!: Datastore
  replica!: Replica
  history!: History
  backup: readonly Entry[] = []
  /** Writes that still succeed. */
  writesLeft = Infinity
  readonly #connected: () => ModelPeer[]

  constructor(name: string, role: Role, connected: () => ModelPeer[]) {
    this.name = name
    this.role = role
    this.#connected = connected
  }

  /** Starts on a new store with these entries. */
  async restore(entries: readonly Entry[]): Promise<void> {
    const datastore = memoryDatastore()
    await datastore.open()
    const batch = datastore.batch.bind(datastore)
    await batch(entries.map((entry): Write => ({ type: 'put', ...entry })))
    datastore.batch = (...args) => (this.writesLeft-- > 0 ? batch(...args) : Promise.reject(new Error('killed')))
    this.datastore = datastore
    await this.restart()
  }

  /** Discards all state in memory. */
  async restart(): Promise<void> {
    const { datastore, role } = this
    const log = nullLogger.forComponent('crdt')
    const fetchBlock = (id: string): Promise<never> => Promise.reject(new Error(`the value of ${id} is lost`))
    const replica = new Replica({ datastore, namespace: '/c', fetchBlock, onCommit: () => {}, log })
    const source: DeltaSource = {
      getBlock: fetchBlock,
      rangeProviders: () => this.#connected().flatMap((peer) => (peer.role === 'legacy' ? [] : peer.name)),
      getHistory: (peer, blocks) => this.#peer(peer).history.report(blocks),
      getBase: (peer, request, options) => this.#peer(peer).history.base(request, options)
    }
    const subscribers = (): string[] => this.#connected().map(({ name }) => name)
    const peers = new HistoryPeers({
      source,
      broadcaster: { publish: async () => {}, subscribe: () => () => {}, subscribers },
      isTrusted: (peer) => this.#peer(peer).role !== 'follower',
      isMember: () => true
    })
    const writer = new Writer({ replica, onHead: () => {} })
    const policy = { history: role === 'archive' ? Infinity : 1, isFollower: role === 'follower' }
    this.history = new History({ ...policy, replica, datastore, source, peers, writer, texts: DEFAULT_TEXTS, log })
    this.replica = replica
    this.writesLeft = Infinity
    await replica.open()
  }

  async entries(prefix = '/'): Promise<Entry[]> {
    return (await Array.fromAsync(this.datastore.entries({ prefix }))).flat()
  }

  async block(id: string): Promise<DeltaBlock | undefined> {
    const bytes = await this.datastore.get(this.replica.keys.blocks + id)
    return bytes && readBlock(bytes)
  }

  /** The additions that are not revoked, as sorted `<key>/<block ID>`. */
  async liveAdditions(): Promise<string[]> {
    const namesIn = async (prefix: string): Promise<Set<string>> =>
      new Set((await this.entries(prefix)).map(({ key }) => key.slice(prefix.length)))
    const { elements, tombstones } = this.replica.keys
    return [...(await namesIn(elements)).difference(await namesIn(tombstones))]
  }

  #peer(name: string): ModelPeer {
    return this.#connected().find((peer) => peer.name === name)!
  }
}
