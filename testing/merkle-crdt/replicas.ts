import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore, DatastoreReader } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { readBlock } from '../../packages/lib/merkle-crdt/src/blocks/delta-block.ts'
import { cidOfBlockId, merkleCrdt } from '../../packages/lib/merkle-crdt/src/index.ts'
import type {
  BlockId,
  Broadcaster,
  BroadcastMessage,
  MerkleCrdt,
  MerkleCrdtComponents,
  MerkleCrdtInit,
  ReceivedBlock
} from '../../packages/lib/merkle-crdt/src/index.ts'

export const PEER_A = '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5'
export const PEER_B = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'

/** All entries with a prefix: keys, and values in hex. */
export async function dump(datastore: DatastoreReader, prefix: string): Promise<Record<string, string>> {
  const all: Record<string, string> = {}
  for await (const chunk of datastore.entries({ prefix })) {
    for (const { key, value } of chunk) all[key] = Buffer.from(value).toString('hex')
  }
  return all
}

/** Delivers messages to all other replicas in order, or holds them back. */
export class TestTopic {
  readonly sent: BroadcastMessage[] = []
  readonly #handlers = new Map<string, (message: BroadcastMessage) => void>()

  broadcaster(self: string): Broadcaster {
    return {
      publish: async (data) => {
        const message = { from: self, data }
        this.sent.push(message)
        for (const [peer, handle] of this.#handlers) if (peer !== self) handle(message)
      },
      subscribe: (handle, accept) => {
        this.#handlers.set(self, (message) => {
          if (accept(message.from)) handle(message)
        })
        return () => this.#handlers.delete(self)
      }
    }
  }

  deliver(message: BroadcastMessage): void {
    for (const handle of this.#handlers.values()) handle(message)
  }
}

/** A block source with given blocks and those of other replicas. */
export class TestBlocks {
  readonly bytes = new Map<string, Uint8Array>()
  readonly peers: Pick<MerkleCrdt, 'blocks'>[] = []
  /** IDs of the requested blocks. */
  readonly asked: string[] = []
  /** Called for each request; true if the block is unavailable. */
  isUnavailable: () => boolean = () => false

  async getBlock(id: BlockId): Promise<ReceivedBlock> {
    if (this.isUnavailable()) throw new Error(`nobody has ${id} now`)
    this.asked.push(id)
    const known = this.bytes.get(id)
    if (known !== undefined) return { block: readBlock(known), from: PEER_B }
    for (const peer of this.peers) {
      const found = await peer.blocks.get(cidOfBlockId(id))
      if (found !== undefined) return { block: readBlock(found), from: PEER_B }
    }
    throw new Error(`nobody has ${id}`)
  }
}

/** A replica of a set of texts, and its datastore. */
export interface TestSet {
  readonly set: MerkleCrdt
  readonly datastore: Datastore
  /** Changed entries in the order of the commits, `key=value` or `key` for a removal. */
  readonly events: string[]
  put(key: string, value?: string): Promise<void>
  start(): Promise<void>
  stop(): Promise<void>
}

export function testSet(init: MerkleCrdtInit = {}, components: Partial<MerkleCrdtComponents> = {}): TestSet {
  const datastore = components.datastore ?? memoryDatastore()
  const events: string[] = []
  const set = merkleCrdt({ repairInterval: 0, ...init })({
    logger: nullLogger,
    hooks: {
      onCommit: (effects) => {
        for (const { key, value } of effects) events.push(value ? `${key}=${Buffer.from(value).toString()}` : key)
      }
    },
    ...components,
    datastore
  })
  return {
    set,
    datastore,
    events,
    put: (key, value = key) => set.put(key, Buffer.from(value)),
    start: async () => {
      await datastore.open()
      await set.start()
      set.afterStart()
    },
    stop: async () => {
      await set.stop()
      await datastore.close()
    }
  }
}

/** The entries that a Go replica stores, except for markers of revoked additions, which ours removes. */
export function withoutRevoked(dump: Record<string, string>): Record<string, string> {
  const isRevoked = (key: string): boolean =>
    `/c/s/s/${key.slice('/c/s/s/'.length)}` in dump && `/c/s/t/${key.slice('/c/s/t/'.length)}` in dump
  return Object.fromEntries(Object.entries(dump).filter(([key]) => !/^\/c\/s\/[st]\//.test(key) || !isRevoked(key)))
}
