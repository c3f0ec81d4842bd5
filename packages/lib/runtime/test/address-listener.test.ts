import { describe, expect, it } from '@jest/globals'
import { AddressListener } from '../src/address-listener.ts'
import type { Logger } from '../src/logging/logger.ts'

/** Available addresses, or the error code for others. */
function listenerOn(states: Record<string, 'free' | 'EADDRNOTAVAIL' | 'EAFNOSUPPORT' | 'EADDRINUSE'>): {
  listener: AddressListener
  listening: string[]
  lines: string[]
} {
  const listening: string[] = []
  const lines: string[] = []
  const write = (line: string): void => void lines.push(line)
  const log: Logger = { debug: write, info: write, warn: write, error: write }
  const listen = async (address: string): Promise<void> => {
    const code = states[address]
    if (code === 'free') listening.push(address)
    else throw new Error(`cannot listen on ${address}`, { cause: Object.assign(new Error(), { code }) })
  }
  const listener = new AddressListener({ addresses: Object.keys(states), listen, log, retryInterval: 1 })
  return { listener, listening, lines }
}

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await new Promise((resolve) => setTimeout(resolve, 1))
}

describe('AddressListener', () => {
  it('skips an address without an interface, and listens on it when it appears', async () => {
    const states = { vpn: 'EADDRNOTAVAIL', lan: 'free' } as Parameters<typeof listenerOn>[0]
    const { listener, listening, lines } = listenerOn(states)
    await listener.start()
    expect(listening).toEqual(['lan'])
    expect(lines).toEqual(['cannot listen on vpn; skipping this address until it is assigned to a network interface'])
    states.vpn = 'free'
    await until(() => lines.length > 1)
    expect(listening).toEqual(['lan', 'vpn'])
    await listener.stop()
  })

  it('starts on a machine without IPv6', async () => {
    const { listener, lines } = listenerOn({ '/ip4/0.0.0.0/tcp/1': 'free', '/ip6/::/tcp/1': 'EAFNOSUPPORT' })
    await listener.start()
    await listener.stop()
    expect(lines).toEqual(['not listening on /ip6/::/tcp/1: this machine has no IPv6'])
  })

  it('fails when all addresses are missing, or one is taken', async () => {
    const missing = listenerOn({ a: 'EADDRNOTAVAIL', b: 'EADDRNOTAVAIL' })
    await expect(missing.listener.start()).rejects.toThrow('cannot listen on b')
    const taken = listenerOn({ a: 'free', b: 'EADDRINUSE' })
    await expect(taken.listener.start()).rejects.toThrow('cannot listen on b')
    expect([...missing.lines, ...taken.lines]).toEqual([])
  })

  it('gives up an address that is in use when its interface appears', async () => {
    const states = { vpn: 'EADDRNOTAVAIL', lan: 'free' } as Parameters<typeof listenerOn>[0]
    const { listener, lines } = listenerOn(states)
    await listener.start()
    states.vpn = 'EADDRINUSE'
    await until(() => lines.length > 1)
    expect(lines[1]).toBe('cannot listen on vpn; skipping this address until the next restart')
    await listener.stop()
  })
})
