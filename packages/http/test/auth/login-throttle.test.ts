import type { IncomingMessage } from 'node:http'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { LoginThrottle } from '../../src/auth/login-throttle.ts'
import type { LoginThrottleInit } from '../../src/auth/login-throttle.ts'
import { StreamSocket } from '../../src/server/stream-socket.ts'

const NEVER = new AbortController().signal

function login(remoteAddress: string, authorization = 'guess'): IncomingMessage {
  return { socket: { remoteAddress }, headers: { authorization } } as IncomingMessage
}

function open(init: Partial<LoginThrottleInit> = {}): { throttle: LoginThrottle; lines: string[] } {
  const { logger, lines } = memoryLogger()
  return { throttle: new LoginThrottle({ log: logger.forComponent('api'), allowance: 1, ...init }), lines }
}

describe('the login throttle', () => {
  beforeEach(() => void jest.useFakeTimers())
  afterEach(() => void jest.useRealTimers())

  it('throttles a source after its allowance, warns once, and forgets it after a quiet minute', () => {
    const { throttle, lines } = open({ allowance: 2 })
    expect([1, 2, 3, 4].map(() => throttle.fail(login('10.0.0.1')))).toEqual([false, false, true, true])
    expect(['10.0.0.1', '10.0.0.2'].map((address) => throttle.mustWait(login(address)))).toEqual([true, false])
    expect(lines).toEqual([expect.stringContaining('2 failed logins from 10.0.0.1')])
    jest.advanceTimersByTime(60_000)
    expect(throttle.mustWait(login('10.0.0.1'))).toBe(false)
  })

  it('exempts only credentials that succeeded from the same address, and a success resets nothing', () => {
    const { throttle } = open()
    for (const address of ['10.0.0.1', '10.0.0.2']) throttle.fail(login(address))
    throttle.succeed(login('10.0.0.1', 'right'))
    expect(throttle.mustWait(login('10.0.0.1', 'right'))).toBe(false)
    expect(throttle.mustWait(login('10.0.0.1', 'other'))).toBe(true)
    expect(throttle.mustWait(login('10.0.0.2', 'right'))).toBe(true)
  })

  it.each([
    ['2001:db8::1', '2001:db8:0:0:1:2:3:4', true],
    ['2001:db8:0:1::1', '2001:db8::1', false],
    ['::ffff:10.0.0.1', '10.0.0.1', true],
    ['::ffff:10.0.0.1', '::ffff:10.0.0.2', false]
  ])('counts %s and %s as one source: %s', (one, other, isSame) => {
    const { throttle } = open()
    throttle.fail(login(one))
    expect(throttle.mustWait(login(other))).toBe(isSame)
  })

  it('counts all libp2p identities as one source', () => {
    const { throttle, lines } = open()
    const over = (peer: string): IncomingMessage => {
      const request = login(peer)
      Object.setPrototypeOf(request.socket, StreamSocket.prototype)
      return request
    }
    throttle.fail(over('one'))
    expect(throttle.mustWait(over('other'))).toBe(true)
    expect(lines).toEqual([expect.stringContaining('from libp2p')])
  })

  it('throttles all new sources while it tracks the maximum', () => {
    const { throttle, lines } = open({ allowance: 5, maxSources: 3 })
    const excess = Array.from({ length: 100 }, (_, i) => throttle.fail(login(`10.0.0.${i}`)))
    expect(excess.indexOf(true)).toBe(3)
    expect(throttle.mustWait(login('10.9.9.9'))).toBe(true)
    expect(lines).toEqual([expect.stringContaining('from 3 addresses')])
  })

  it('checks 50 logins per second in round-robin order, regardless of queue length', async () => {
    const { throttle } = open()
    const turns: string[] = []
    const wait = async (address: string): Promise<unknown> =>
      (await throttle.turn(login(address), NEVER)) && turns.push(address)
    for (let i = 0; i < 500; i++) void wait('10.0.0.1')
    void wait('10.0.0.2')
    await jest.advanceTimersByTimeAsync(1000)
    expect(turns).toHaveLength(50)
    expect(turns[1]).toBe('10.0.0.2')
  })

  it('drops logins from the longest queue when it is full, and those that were aborted', async () => {
    const { throttle } = open({ maxWaiting: 3 })
    const abort = new AbortController()
    const aborted = throttle.turn(login('10.0.0.3'), abort.signal)
    abort.abort()
    const turns = [1, 1, 1, 1, 2].map((host) => throttle.turn(login(`10.0.0.${host}`), NEVER))
    await jest.advanceTimersByTimeAsync(1000)
    expect(await Promise.all([aborted, ...turns])).toEqual([false, true, true, false, false, true])
    expect(jest.getTimerCount()).toBe(0)
  })
})
