import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { dump, PEER_A, PEER_B, TestBlocks, testSet, TestTopic } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import type { TestSet } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { MAX_CHANGES_PER_TURN } from '../src/defaults.ts'
import type { Change, Element, SetIndex } from '../src/index.ts'
import { encodeBroadcast } from '../src/sync/broadcast.ts'

const running: TestSet[] = []

afterEach(async () => {
  for (const replica of running.splice(0)) await replica.stop()
})

async function start(...args: Parameters<typeof testSet>): Promise<TestSet> {
  const replica = testSet(...args)
  running.push(replica)
  await replica.start()
  return replica
}

async function contents({ set }: TestSet): Promise<string[]> {
  const entries = (await Array.fromAsync(set.entries())).flat()
  return entries.map(({ key, value }) => `${key}=${Buffer.from(value).toString()}`)
}

describe('hasOnlyOwnChanges', () => {
  async function restart({ set }: TestSet): Promise<boolean> {
    await set.stop()
    await set.start()
    return set.hasOnlyOwnChanges
  }

  it('holds across own changes, a compaction and restarts', async () => {
    const replica = await start()
    expect(replica.set.hasOnlyOwnChanges).toBe(true)
    await replica.put('a')
    await replica.set.compact()
    await replica.set.delete('a')
    expect([replica.set.hasOnlyOwnChanges, await restart(replica)]).toEqual([true, true])
  })

  it('ends for good with a merge', async () => {
    const deltas = new TestBlocks()
    const a = await start()
    const b = await start({}, { deltas })
    await a.put('a')
    deltas.peers.push(a.set)
    await b.set.syncFrom(a.set.heads, PEER_A, 60_000)
    await b.put('b')
    expect([b.set.hasOnlyOwnChanges, await restart(b)]).toEqual([false, false])
  })

  it('ends with an import', async () => {
    const replica = await start()
    await replica.set.stop()
    await replica.set.replaceAll(
      (async function* () {
        yield [{ key: 'a', value: Buffer.from('a') }]
      })()
    )
    expect(await restart(replica)).toBe(false)
  })

  it.each([
    ['a program that does not record it', { isOwn: undefined }],
    ['the Go release, which changes only the heads', { heads: ['earlier'] }]
  ])('is not assumed after a change by %s', async (_, difference) => {
    const replica = await start()
    const { datastore, set } = replica
    await replica.put('a')
    const summary = JSON.parse(Buffer.from((await datastore.get(set.keys.summary))!).toString()) as object
    await datastore.put(set.keys.summary, Buffer.from(JSON.stringify({ ...summary, ...difference })))
    expect(await restart(replica)).toBe(false)
    await replica.put('b')
    expect(await restart(replica)).toBe(false)
  })
})

describe('merkleCrdt', () => {
  it('stores entries, and reports their changes', async () => {
    const replica = await start()
    const { set } = replica
    await Promise.all([replica.put('b', '1'), replica.put('a', '2'), replica.put('b', '3')])
    await set.delete('a')
    await set.delete('never added')
    expect(Buffer.from((await set.get('b'))!).toString()).toBe('3')
    expect([await set.get('a'), set.size]).toEqual([undefined, 1])
    expect(replica.events).toEqual(['a=2', 'b=3', 'a'])
    expect(await contents(replica)).toEqual(['b=3'])
    expect((await Array.fromAsync(set.changes())).map(({ height }) => height).sort()).toEqual([1, 2])
  })

  it('syncs a change to disk unless no caller in its group requires that', async () => {
    const { set, datastore } = await start()
    const batches = jest.spyOn(datastore, 'batch')
    const put = (key: string, sync?: boolean): Promise<void> =>
      set.put(key, Buffer.from(key), sync === undefined ? {} : { sync })
    await put('a', false)
    await put('b')
    await Promise.all([put('c', false), put('d', true), put('e', false)])
    expect(batches.mock.calls.map(([, options]) => options?.sync)).toEqual([false, true, true])
    expect(set.size).toBe(5)
  })

  it('syncs from the heads of a trusted replica without a broadcast, and reports whether they are merged', async () => {
    const deltas = new TestBlocks()
    const a = await start()
    const b = await start({ isTrusted: (peer) => peer === PEER_B }, { deltas })
    await a.put('key')
    const syncFrom = (peer: string): Promise<boolean> => b.set.syncFrom(a.set.heads, peer, 60_000)
    expect(await syncFrom(PEER_B)).toBe(false)
    deltas.peers.push(a.set)
    expect([await syncFrom(PEER_A), await contents(b)]).toEqual([false, []])
    expect([await syncFrom(PEER_B), await contents(b)]).toEqual([true, ['key=key']])
  })

  it('lists no markers for changes that remove nothing', async () => {
    const replica = await start()
    const listed = jest.spyOn(replica.datastore, 'keys')
    await replica.put('a')
    await replica.put('a', 'changed')
    expect(listed).not.toHaveBeenCalled()
    await replica.set.delete('a')
    expect(listed).toHaveBeenCalled()
  })

  it('reports many changes in portions, with a turn of the event loop after each', async () => {
    const reports: { count: number; turn: number }[] = []
    let turn = 0
    const onCommit = (effects: readonly unknown[]): void => void reports.push({ count: effects.length, turn })
    const { set } = await start({}, { hooks: { onCommit } })
    const count = 2 * MAX_CHANGES_PER_TURN + 1
    const changes = Array.from({ length: count }, (_, i): Change => {
      return { type: 'put', key: `${i}`, value: new Uint8Array(1) }
    })
    let isCommitted = false
    const committed = set.commit(async () => changes).then(() => (isCommitted = true))
    while (!isCommitted) {
      await new Promise(setImmediate)
      turn++
    }
    await committed
    expect(reports.map((report) => report.count)).toEqual([MAX_CHANGES_PER_TURN, MAX_CHANGES_PER_TURN, 1])
    expect(new Set(reports.map((report) => report.turn)).size).toBe(3)
  })

  it('merges the changes of two replicas, in which additions win over removals', async () => {
    const blocks = new TestBlocks()
    const topics = [new TestTopic(), new TestTopic()]
    const [a, b] = (await Promise.all(
      topics.map((topic) => start({}, { deltas: blocks, broadcaster: topic.broadcaster('self') }))
    )) as [TestSet, TestSet]
    blocks.peers.push(a.set, b.set)
    const exchange = async (): Promise<void> => {
      const heads = [b, a].map(({ set }) => encodeBroadcast(set.heads))
      topics.forEach((topic, i) => topic.deliver({ from: PEER_B, data: heads[i]! }))
      for (const { set } of [a, b]) await set.settled()
    }
    await a.put('shared', 'first')
    await exchange()
    await Promise.all([a.put('shared', 'second'), b.set.delete('shared'), a.put('of a'), b.put('of b')])
    await exchange()
    for (const replica of [a, b]) expect(await contents(replica)).toEqual(['of a=of a', 'of b=of b', 'shared=second'])
    expect(await dump(a.datastore, '/c/')).toEqual(await dump(b.datastore, '/c/'))
  })

  it('resolves conditional changes, and commits that depend on the whole set', async () => {
    const replica = await start()
    const increment = (key: string): Change => ({
      type: 'conditional',
      key,
      size: 10,
      resolve: (current) => {
        const count = Number(Buffer.from(current ?? []).toString()) + 1
        return count > 3 ? undefined : { type: 'put', key, value: Buffer.from(`${count}`) }
      }
    })
    await Promise.all(Array.from({ length: 5 }, () => replica.set.change(increment('count'))))
    await replica.set.commit(async (view) => {
      const value = await view.value('count')
      view.addWrites([{ type: 'put', key: '/own/count', value: value! }])
      return [{ type: 'put', key: 'copy', value: value! }]
    })
    expect(await contents(replica)).toEqual(['copy=3', 'count=3'])
    expect(Buffer.from((await replica.datastore.get('/own/count'))!).toString()).toBe('3')
  })

  it('writes its index with the entries, and rebuilds one of another version', async () => {
    const datastore = memoryDatastore()
    const rebuilt: string[] = []
    const index = (version: number): SetIndex => ({
      version,
      includes: (key) => !key.startsWith('hidden'),
      writesFor: async (changes) =>
        changes.map(({ key, before, after }) => ({
          type: 'put',
          key: `/index/${key}`,
          value: Buffer.from(`${before?.length ?? 'absent'} > ${after?.length ?? 'absent'}`)
        })),
      bulk: () => ({ add: () => [], isFull: false, flush: async () => [] }),
      rebuild: async (entries) => {
        for await (const batch of entries) rebuilt.push(...batch.map(({ key }) => key))
        return rebuilt.filter((key) => !key.startsWith('hidden')).length
      }
    })
    const first = await start({}, { datastore, index: index(1) })
    for (const [key, value] of [
      ['a', 'x'],
      ['a', 'xyz'],
      ['hidden', 'x']
    ] as const)
      await first.put(key, value)
    expect(first.set.size).toBe(1)
    expect(Object.keys(await dump(datastore, '/index/'))).toEqual(['/index/a'])
    expect(Buffer.from((await datastore.get('/index/a'))!).toString()).toBe('1 > 3')
    await first.stop()
    rebuilt.length = 0
    const same = await start({}, { datastore, index: index(1) })
    expect([rebuilt, same.set.size]).toEqual([[], 1])
    await same.stop()
    const other = await start({}, { datastore, index: index(2) })
    expect([rebuilt, other.set.size]).toEqual([['a', 'hidden'], 1])
  })

  it('replaces the whole set while it is stopped, or nothing if the entries fail', async () => {
    const replica = await start()
    await replica.put('old')
    await replica.set.stop()
    replica.events.length = 0
    const entries = async function* (fails: boolean): AsyncGenerator<Element[]> {
      yield [{ key: 'new', value: Buffer.from('1') }]
      if (fails) throw new Error('the file is damaged')
    }
    await expect(replica.set.replaceAll(entries(true))).rejects.toThrow('damaged')
    expect(await contents(replica)).toEqual(['old=old'])
    await replica.set.replaceAll(entries(false))
    expect([await contents(replica), replica.events]).toEqual([['new=1'], []])
  })

  it('logs in the words of the program', async () => {
    const marks: string[] = ['2']
    const datastore = memoryDatastore()
    Object.assign(datastore, { highWaterMark: { read: () => marks.at(-1), write: (text: string) => marks.push(text) } })
    await datastore.open()
    await datastore.put('/c/d', new Uint8Array())
    const { logger, lines } = memoryLogger()
    await start({ texts: { entries: 'songs' } }, { datastore, logger })
    expect(lines.join('\n')).toContain('the datastore has lost changes: 0 of 2 songs are left')
  })
})
