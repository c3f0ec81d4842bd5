import { dump, pinOf, testReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import type { TestReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'

const NAMES = ['a', 'b', 'c']

let datastore: Datastore
let log: ReturnType<typeof memoryLogger>
let replica: TestReplica

beforeEach(() => {
  datastore = memoryDatastore()
  log = memoryLogger()
})

afterEach(() => replica.stop())

async function start(): Promise<void> {
  const { logger } = log
  replica = testReplica({}, { datastore, logger })
  await replica.start()
}

/** Entries with a prefix, by the rest of their keys. */
const below = async (prefix: string): Promise<Record<string, string>> => dump(datastore, prefix)

/** A store with a chain of three pins, and the heads after each of them. */
async function threePins(): Promise<{ heads: Record<string, string>[]; all: Record<string, string> }> {
  await start()
  const heads: Record<string, string>[] = []
  for (const name of NAMES) {
    await replica.consensus.logPin(pinOf(someCid(name)))
    heads.push(await below('/c/h/'))
  }
  await replica.consensus.stop()
  return { heads, all: await below('/c/') }
}

/** The store of a Go peer that was stopped before it recorded the head of the last block. */
async function withoutLastHead(heads: Record<string, string>[]): Promise<void> {
  await datastore.deleteRange({ prefix: '/c/h/' })
  await datastore.deleteRange({ prefix: '/ts/' })
  for (const [key, value] of Object.entries(heads.at(-2) ?? {})) await datastore.put(key, Buffer.from(value, 'hex'))
}

describe('a store that a Go peer has left in the middle of a pin', () => {
  it('is completed: the block becomes a head, so that other peers learn of it', async () => {
    const { heads, all } = await threePins()
    await withoutLastHead(heads)
    await replica.consensus.start()
    expect(await below('/c/')).toEqual(all)
    expect(log.lines.join('\n')).toContain('merged 1 changes that a Go peer was writing')
    expect(await replica.consensus.state.count()).toBe(3)
  })

  it('is completed if nothing of its effect was written', async () => {
    const { heads, all } = await threePins()
    await withoutLastHead(heads)
    const [id = ''] = Object.keys(heads.at(-1) ?? {}).map((key) => key.replace('/c/h/', ''))
    const key = pinKey(someCid('c'))
    for (const prefix of [`/c/b/${id}`, `/c/s/k/${key}/`, `/c/s/s/${key}/`]) await datastore.deleteRange({ prefix })
    await replica.consensus.start()
    expect(await below('/c/')).toEqual(all)
    expect(await replica.consensus.state.has(someCid('c'))).toBe(true)
    expect(await replica.consensus.state.countByCreation()).toBe(3)
  })

  it('keeps its heads if nothing is missing', async () => {
    const { heads, all } = await threePins()
    await datastore.deleteRange({ prefix: '/ts/' })
    await replica.consensus.start()
    expect(await below('/c/')).toEqual(all)
    expect(await below('/c/h/')).toEqual(heads.at(-1))
    expect(log.lines.join('\n')).not.toContain('that a Go peer was writing')
  })
})
