import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { AddressBook } from '../../../src/network/addresses/address-book.ts'

const A = '/ip4/10.0.0.1/tcp/1'
const B = '/ip4/10.0.0.2/tcp/1'

function bookAt(clock: { time: number }, random: () => number = () => 0): AddressBook {
  return new AddressBook({ ttl: 100, now: () => clock.time, random })
}

describe('AddressBook', () => {
  it('expires discovered addresses, but not configured ones', () => {
    const clock = { time: 0 }
    const book = bookAt(clock)
    book.setDiscovered('x', [A])
    book.addConfigured('y', [B])
    clock.time = 99
    expect(book.addressesOf('x')).toEqual([A])
    clock.time = 100
    expect(book.addressesOf('x')).toEqual([])
    expect(book.addressesOf('y')).toEqual([B])
    expect(book.byPriority()).toEqual([{ peer: 'y', addresses: [B] }])
  })

  it('keeps a trusted peer, and lists it first, however many others there are', () => {
    const book = new AddressBook({ ttl: 100, now: () => 0, random: Math.random, isTrusted: (peer) => peer === 'x' })
    book.setDiscovered('x', [A])
    book.setPriority('x', 9999)
    for (let i = 0; i < 11_000; i++) book.setDiscovered(`follower ${i}`, [B])
    expect(book.byPriority()).toHaveLength(10_000)
    expect(book.byPriority()[0]?.peer).toBe('x')
  })

  it('limits the addresses that a peer announces', () => {
    const book = bookAt({ time: 0 })
    book.setDiscovered(
      'x',
      Array.from({ length: 1000 }, (_, port) => `/ip4/10.0.0.1/tcp/${port}`)
    )
    expect(book.addressesOf('x').length).toBeLessThan(120)
    expect(book.addressesOf('x')).toContain(A)
  })

  it('keeps discovered addresses of a protected peer', () => {
    const clock = { time: 0 }
    const book = bookAt(clock)
    book.keep('x')
    book.setDiscovered('x', [A])
    clock.time = 1000
    expect(book.addressesOf('x')).toEqual([A])
  })

  it('keeps the addresses of a connected peer', () => {
    const clock = { time: 0 }
    const book = bookAt(clock)
    book.setDiscovered('x', [A])
    clock.time = 90
    book.confirm('x')
    clock.time = 150
    expect(book.addressesOf('x')).toEqual([A])
  })

  it('replaces discovered addresses, without duplicates', () => {
    const book = bookAt({ time: 0 })
    book.addConfigured('x', [A])
    book.setDiscovered('x', [A, B])
    expect(book.addressesOf('x')).toEqual([A, B])
    book.setDiscovered('x', [A])
    expect(book.addressesOf('x')).toEqual([A])
  })

  it('sorts by priority, and equals at random', () => {
    const lots = [0.9, 0.1, 0.5]
    const book = bookAt({ time: 0 }, () => lots.shift() ?? 0)
    book.setDiscovered('last', [A])
    book.setDiscovered('second', [A])
    book.setDiscovered('first', [A])
    book.setPriority('last', 9999)
    expect(book.byPriority().map(({ peer }) => peer)).toEqual(['first', 'second', 'last'])
  })

  it('bounds the number of peers, and keeps configured ones', () => {
    const book = bookAt({ time: 0 })
    book.addConfigured('given', [A])
    for (let i = 0; i < 20_000; i++) book.setDiscovered(`peer${i}`, [B])
    expect(book.byPriority().length).toBeLessThanOrEqual(10_000)
    expect(book.addressesOf('given')).toEqual([A])
    expect(book.addressesOf('peer19999')).toEqual([B])
    expect(book.addressesOf('peer0')).toEqual([])
  })

  it('increments its revision only on visible changes', () => {
    const book = bookAt({ time: 0 })
    const changes = (change: () => void): boolean => {
      const before = book.revision
      change()
      return book.revision !== before
    }
    expect(changes(() => book.setDiscovered('x', [A, B]))).toBe(true)
    expect(changes(() => book.setDiscovered('x', [B, A]))).toBe(false)
    expect(changes(() => book.confirm('x'))).toBe(false)
    expect(changes(() => book.setDiscovered('x', [A]))).toBe(true)
    expect(changes(() => book.addConfigured('x', [B]))).toBe(true)
    expect(changes(() => book.addConfigured('x', [B]))).toBe(false)
    expect(changes(() => book.setPriority('x', 1))).toBe(true)
    expect(changes(() => book.setPriority('x', 1))).toBe(false)
  })

  it('shuffles without losing a peer', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(fc.string()), (peers) => {
        const book = bookAt({ time: 0 }, Math.random)
        for (const peer of peers) book.setDiscovered(peer, [A])
        expect(new Set(book.shuffled().map(({ peer }) => peer))).toEqual(new Set(peers))
      })
    )
  })
})
