import { PEER } from '@ipfs-cluster/testing/peers'
import { describe, expect, it } from '@jest/globals'
import type { DeadPeerDetectionInit } from '../src/dead-peer-detection.ts'
import { endIfDead } from '../src/dead-peer-detection.ts'
import type { AbortOptions } from '../src/startable.ts'

/** Waits until the signal aborts, like a call to a process that is stopped. */
function never({ signal }: AbortOptions): Promise<never> {
  return new Promise((_, reject) => {
    if (signal?.aborted === true) reject(signal.reason as Error)
    signal?.addEventListener('abort', () => reject(signal.reason as Error), { once: true })
  })
}

function init(fields: Partial<DeadPeerDetectionInit>): DeadPeerDetectionInit {
  return { peer: PEER, ping: never, suspects: new Set(), pingAfter: 1, pingTimeout: 5, ...fields }
}

async function* hanging(options: AbortOptions): AsyncGenerator<number> {
  yield 1
  yield await never(options)
}

describe('dead-peer detection', () => {
  it('yields the received data, then fails when the peer stops responding', async () => {
    const received: number[] = []
    const suspects = new Set<string>()
    const reading = (async () => {
      for await (const item of endIfDead(init({ suspects }), hanging)) received.push(item)
    })()
    await expect(reading).rejects.toMatchObject({ name: 'TimeoutError' })
    expect(received).toEqual([1])
    expect([...suspects]).toEqual([PEER])
  })

  it('waits for a slow peer that responds to pings', async () => {
    const slow = Promise.withResolvers<void>()
    const suspects = new Set([PEER])
    let pings = 0
    const ping = async (): Promise<void> => {
      if (++pings === 3) slow.resolve()
    }
    async function* list(): AsyncGenerator<number> {
      yield 1
      await slow.promise
      yield 2
    }
    expect(await Array.fromAsync(endIfDead(init({ ping, suspects }), list))).toEqual([1, 2])
    expect(suspects.size).toBe(0)
  })

  it('tolerates a late response', async () => {
    const late = Promise.withResolvers<void>()
    const suspects = new Set<string>()
    await expect(Array.fromAsync(endIfDead(init({ ping: () => late.promise, suspects }), hanging))).rejects.toThrow()
    expect(suspects.size).toBe(1)
    late.resolve()
    await new Promise(setImmediate)
    expect(suspects.size).toBe(0)
  })

  it('treats an error as a response', async () => {
    const slow = Promise.withResolvers<void>()
    const ping = async (): Promise<never> => {
      slow.resolve()
      throw new Error('permission denied')
    }
    async function* list(): AsyncGenerator<number> {
      await slow.promise
      yield 1
    }
    expect(await Array.fromAsync(endIfDead(init({ ping }), list))).toEqual([1])
  })

  it('sends no pings while the consumer is busy', async () => {
    let pings = 0
    const ping = async (): Promise<void> => void pings++
    async function* list(): AsyncGenerator<number> {
      yield 1
    }
    for await (const _ of endIfDead(init({ ping, pingAfter: 0 }), list)) {
      const before = pings
      for (let i = 0; i < 5; i++) await new Promise((resolve) => setTimeout(resolve, 1))
      expect(pings).toBe(before)
    }
  })

  it('propagates cancellation by the caller', async () => {
    const controller = new AbortController()
    const reading = Array.fromAsync(endIfDead(init({ signal: controller.signal, pingAfter: 10_000 }), hanging))
    controller.abort(new Error('enough'))
    await expect(reading).rejects.toThrow('enough')
  })
})
