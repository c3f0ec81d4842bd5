import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { SubscriberRebroadcaster } from '../../src/sync/subscriber-rebroadcaster.ts'

const ONE = someCid('one')
const TWO = someCid('two')

describe('SubscriberRebroadcaster', () => {
  const published: (readonly CID[])[] = []
  let heads: CID[]
  let rebroadcaster: SubscriberRebroadcaster

  beforeEach(() => {
    jest.useFakeTimers({ advanceTimers: false })
    published.length = 0
    heads = [ONE, TWO]
    rebroadcaster = new SubscriberRebroadcaster({
      heads: () => heads,
      publish: (all) => published.push(all),
      random: () => 0.5
    })
  })
  afterEach(() => {
    rebroadcaster.stop()
    jest.useRealTimers()
  })

  it('rebroadcasts the heads soon after a new subscriber, once again later, and then no more', () => {
    rebroadcaster.onSubscriber()
    jest.advanceTimersByTime(50)
    expect(published).toEqual([])
    jest.advanceTimersByTime(250)
    expect(published).toEqual([[ONE, TWO]])
    jest.advanceTimersByTime(60_000)
    expect(published).toEqual([
      [ONE, TWO],
      [ONE, TWO]
    ])
  })

  it('skips heads that another replica has announced meanwhile', () => {
    rebroadcaster.onSubscriber()
    rebroadcaster.markSeen([ONE])
    jest.advanceTimersByTime(300)
    expect(published).toEqual([[TWO]])
  })

  it('repeats heads that were announced before the last subscriber came', () => {
    rebroadcaster.onSubscriber()
    rebroadcaster.markSeen([ONE, TWO])
    rebroadcaster.onSubscriber()
    jest.advanceTimersByTime(300)
    expect(published).toEqual([[ONE, TWO]])
  })

  it('rebroadcasts at most every 1.5 s, however many peers subscribe', () => {
    for (let i = 0; i < 100; i++) {
      rebroadcaster.onSubscriber()
      jest.advanceTimersByTime(100)
    }
    expect(published.length).toBeGreaterThanOrEqual(5)
    expect(published.length).toBeLessThanOrEqual(8)
  })

  it('sends nothing without heads, or after a stop', () => {
    heads = []
    rebroadcaster.onSubscriber()
    jest.advanceTimersByTime(10_000)
    heads = [ONE]
    rebroadcaster.onSubscriber()
    rebroadcaster.stop()
    jest.advanceTimersByTime(10_000)
    expect(published).toEqual([])
  })
})
