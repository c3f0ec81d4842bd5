import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { nullLogger } from '@ipfs-cluster/runtime'
import { HeadBroadcaster } from '../../src/sync/head-broadcaster.ts'
import { decodeBroadcast } from '../../src/sync/broadcast.ts'
import { Heads } from '../../src/set/heads.ts'

const ONE = someCid('one')
const TWO = someCid('two')
const THREE = someCid('three')

describe('HeadBroadcaster', () => {
  const told: string[][] = []
  let broadcaster: HeadBroadcaster

  beforeEach(() => {
    jest.useFakeTimers({ advanceTimers: false })
    told.length = 0
    broadcaster = new HeadBroadcaster({
      name: 'test',
      broadcaster: {
        publish: async (data) => void told.push(decodeBroadcast(data).map(String)),
        subscribe: () => () => {}
      },
      heads: () => new Heads(),
      interval: 60_000,
      log: nullLogger.forComponent('crdt')
    })
  })
  afterEach(async () => {
    jest.useRealTimers()
    await broadcaster.stop()
  })

  const texts = (...cids: CID[]): string[] => cids.map(String)

  it('announces a head at once', async () => {
    broadcaster.announce(ONE)
    await Promise.resolve()
    expect(told).toEqual([texts(ONE)])
  })

  it('announces only the last of several deferred heads', async () => {
    broadcaster.announce(ONE, 20)
    broadcaster.announce(TWO, 20)
    await jest.advanceTimersByTimeAsync(19)
    expect(told).toEqual([])
    await jest.advanceTimersByTimeAsync(1)
    expect(told).toEqual([texts(TWO)])
    await jest.advanceTimersByTimeAsync(60)
    expect(told).toHaveLength(1)
  })

  it('announces deferred heads at most five times a second, the last one last', async () => {
    const heads = Array.from({ length: 100 }, (_, i) => someCid(`head ${i}`))
    for (const head of heads) {
      broadcaster.announce(head, 20)
      await jest.advanceTimersByTimeAsync(10)
    }
    await jest.advanceTimersByTimeAsync(200)
    expect(told).toHaveLength(6)
    expect(told.at(-1)).toEqual(texts(heads.at(-1)!))
  })

  it('announces an urgent head at once, and only once', async () => {
    broadcaster.announce(ONE, 20)
    broadcaster.announce(TWO)
    await jest.advanceTimersByTimeAsync(100)
    expect(told).toEqual([texts(TWO)])
    broadcaster.announce(THREE, 20)
    await jest.advanceTimersByTimeAsync(200)
    expect(told).toEqual([texts(TWO), texts(THREE)])
  })

  it('announces a pending head when it stops', async () => {
    broadcaster.announce(ONE, 20)
    jest.useRealTimers()
    await broadcaster.stop()
    expect(told).toEqual([texts(ONE)])
  })
})
