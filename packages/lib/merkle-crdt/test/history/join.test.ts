import { ModelPeer } from '@ipfs-cluster/testing/merkle-crdt/history/model-peer'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { applyChanges } from '../../src/set/changes.ts'
import type { BaseChunk } from '../../src/sync/interface.ts'

const ENTRIES = 20
let connected: ModelPeer[] = []
const provider = new ModelPeer('a', 'compacting', () => [])
const joiner = new ModelPeer('b', 'compacting', () => connected)

async function join(): Promise<string | undefined> {
  await joiner.history.join({ peer: 'a', blocks: provider.replica.heads.ids() }, new AbortController().signal)
  return (await joiner.history.status()).joinError
}

/** Makes the provider send one row at a time. */
function beforeEachRow(act: () => void): void {
  const send = provider.history.base.bind(provider.history)
  provider.history.base = async function* (request, options): AsyncGenerator<BaseChunk> {
    for await (const chunk of send(request, options)) {
      if (chunk.manifest !== undefined) yield chunk
      for (const row of chunk.rows) {
        act()
        yield { rows: [row] }
      }
    }
  }
}

beforeEach(async () => {
  connected = [provider]
  await Promise.all([provider.restore([]), joiner.restore([])])
  const puts = Array.from({ length: ENTRIES }, (_, i) => ({ type: 'put' as const, key: `${i}`, value: Buffer.of(i) }))
  await provider.replica.update((tx) => applyChanges(tx, puts))
  await provider.history.compact()
})

afterEach(() => void jest.useRealTimers())

it('leaves a provider that sends too slowly', async () => {
  jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] })
  beforeEachRow(() => jest.advanceTimersByTime(20_000))
  expect(await join()).toContain('too slow')
})

it('leaves a provider as soon as it is no longer trusted', async () => {
  beforeEachRow(() => (connected = []))
  expect(await join()).toContain('no longer connected and trusted')
  expect(await joiner.replica.bases.staged.lastKey()).toBeUndefined()
})

it('is complete if only the cleanup after a join fails', async () => {
  const { bases } = joiner.replica
  const clear = bases.clearStaged.bind(bases)
  bases.clearStaged = () => (bases.isPruned ? Promise.reject(new Error('the disk is full')) : clear())
  expect([await join(), joiner.replica.size]).toEqual([undefined, ENTRIES])
})

it('refuses to compact while it is stopped, because its store may be replaced', async () => {
  await provider.history.stop()
  await expect(provider.history.compact()).rejects.toMatchObject({ code: 'ERR_NOT_RUNNING' })
})

it('syncs the base to disk before each deletion of blocks', async () => {
  await provider.replica.update((tx) => applyChanges(tx, [{ type: 'delete', key: '0' }]))
  const { calls } = jest.spyOn(provider.datastore, 'batch').mock
  await provider.history.compact()
  const deletion = calls.findIndex(([writes]) => writes[0]?.key.startsWith(provider.replica.keys.blocks))
  expect(calls[deletion - 1]?.[1]).toEqual({ sync: true })
})
