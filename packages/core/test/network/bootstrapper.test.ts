import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import { AddressBook } from '../../src/network/addresses/address-book.ts'
import type { BootstrapperInit } from '../../src/network/bootstrapper.ts'
import { Bootstrapper } from '../../src/network/bootstrapper.ts'

const PEERS = Array.from({ length: 20 }, (_, index) => `peer${index}`)

let running: Bootstrapper | undefined
afterEach(() => running?.stop())

/** A bootstrapper that knows all {@link PEERS}. */
function start(init: Pick<BootstrapperInit, 'dial'> & Partial<BootstrapperInit>): {
  connected: Set<string>
  lines: string[]
} {
  const { logger, lines } = memoryLogger()
  const connected = new Set<string>()
  const book = new AddressBook({ ttl: 1000, now: () => 0, random: Math.random })
  for (const peer of PEERS) book.setDiscovered(peer, ['/ip4/127.0.0.1/tcp/1'])
  running = new Bootstrapper({
    book,
    log: logger.forComponent('cluster'),
    lowWater: 100,
    hasPriorityPeers: false,
    connectionCount: () => connected.size,
    isConnected: (peer) => connected.has(peer),
    onReached: (peer) => connected.add(peer),
    ...init
  })
  running.start()
  return { connected, lines }
}

describe('Bootstrapper', () => {
  it('does not wait for an unresponsive peer before it dials the next', async () => {
    const silent = new Set(PEERS.slice(0, 10))
    const { connected } = start({
      dial: ({ peer }, { signal }) =>
        silent.has(peer)
          ? new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason as Error)))
          : Promise.resolve()
    })
    await until('it has reached all others', () => connected.size === 10)
  })

  it('dials a required peer although it has enough connections', async () => {
    const { connected } = start({
      dial: async () => {},
      connectionCount: () => 100,
      isRequired: (peer) => peer === 'peer7'
    })
    await until('it has reached that peer', () => connected.size > 0)
    expect([...connected]).toEqual(['peer7'])
  })

  it('retries a required peer while the other peers never respond', async () => {
    let dials = 0
    let timeouts = 0
    const { connected } = start({
      isRequired: (peer) => peer === 'peer7',
      dial: async ({ peer }, { signal }) => {
        if (peer !== 'peer7') {
          await new Promise((resolve) => signal.addEventListener('abort', resolve))
          timeouts++
          signal.throwIfAborted()
        } else if (++dials === 1) throw new Error('connection refused')
      }
    })
    await until('it has reached that peer', () => connected.has('peer7'))
    expect(timeouts).toBe(0)
  })

  it('retries offline peers soon, and logs them once', async () => {
    const dials = new Map<string, number>()
    const { connected, lines } = start({
      dial: async ({ peer }) => {
        const count = (dials.get(peer) ?? 0) + 1
        dials.set(peer, count)
        if (peer === 'peer7' && count < 3) throw new Error('connection refused')
      }
    })
    await until('it has reached all', () => connected.size === PEERS.length)
    expect(dials.get('peer7')).toBe(3)
    expect(dials.get('peer8')).toBe(1)
    expect(lines.filter((line) => line.includes('connection refused'))).toHaveLength(1)
  })

  it('does not log failures of a peer that it joins through, until the join is done', async () => {
    const joinsThrough = new Set(['peer7'])
    const dials = new Map<string, number>()
    const { lines } = start({
      joinsThrough,
      dial: async ({ peer }) => {
        dials.set(peer, (dials.get(peer) ?? 0) + 1)
        if (peer === 'peer7' || peer === 'peer8') throw new Error(`${peer} is down`)
      }
    })
    const failuresOf = (peer: string): number => lines.filter((line) => line.includes(`${peer} is down`)).length
    await until('both were dialled', () => dials.has('peer7') && failuresOf('peer8') === 1)
    expect(failuresOf('peer7')).toBe(0)
    joinsThrough.clear()
    await until('the next failure is logged', () => failuresOf('peer7') === 1)
  })

  it('dials no more than it needs', async () => {
    const dialled: string[] = []
    const { connected } = start({ lowWater: 1, dial: async ({ peer }) => void dialled.push(peer) })
    await until('it has reached one', () => connected.size === 1)
    expect(dialled).toHaveLength(1)
  })
})
