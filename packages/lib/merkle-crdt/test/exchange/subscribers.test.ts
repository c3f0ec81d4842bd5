import { describe, expect, it } from '@jest/globals'
import { MAX_PUSHED, MAX_PUSHED_BYTES } from '../../src/exchange/defaults.ts'
import { Subscribers } from '../../src/exchange/subscribers.ts'

const block = (n: number, size = 1): Uint8Array => new Uint8Array(size).fill(n)

describe('Subscribers', () => {
  it('sends each subscriber all later blocks in order', async () => {
    const followers = new Subscribers()
    followers.push([block(0)])
    const end = new AbortController()
    const feed = followers.subscribe('a', end.signal)
    const first = feed.next()
    followers.push([block(1), block(2)])
    expect((await first).value).toEqual([block(1), block(2)])
    followers.push([block(3)])
    followers.push([block(4)])
    expect((await feed.next()).value).toEqual([block(3), block(4)])
    const last = feed.next()
    end.abort(new Error('gone'))
    await expect(last).rejects.toThrow('gone')
    followers.push([block(5)])
  })

  it('buffers a bounded number of blocks and bytes for a slow subscriber', async () => {
    const followers = new Subscribers()
    const slow = followers.subscribe('slow', new AbortController().signal)
    const first = slow.next()
    for (let i = 0; i < 2 * MAX_PUSHED; i++) followers.push([block(i)])
    let count = (await first).value?.length ?? 0
    expect(count).toBe(MAX_PUSHED)
    const large = slow.next()
    for (let i = 0; i < 10; i++) followers.push([block(i, MAX_PUSHED_BYTES / 4)])
    count = ((await large).value?.length ?? 0) + 3
    for (let i = 0; i < 3; i++) expect((await slow.next()).value).toHaveLength(1)
    expect(count).toBe(4)
  })

  it('sends to the latest subscription of a peer only', async () => {
    const followers = new Subscribers()
    const old = followers.subscribe('a', new AbortController().signal).next()
    const next = followers.subscribe('a', new AbortController().signal).next()
    followers.push([block(1)])
    expect((await next).value).toEqual([block(1)])
    await expect(old).rejects.toThrow('another stream')
  })
})
