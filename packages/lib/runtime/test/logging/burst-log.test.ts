import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { BurstLog } from '../../src/logging/burst-log.ts'
import type { Logger } from '../../src/logging/logger.ts'

describe('BurstLog', () => {
  let lines: string[]
  let log: Logger
  beforeEach(() => {
    jest.useFakeTimers()
    lines = []
    const at =
      (level: string) =>
      (message: string): void =>
        void lines.push(`${level} ${message}`)
    log = { error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug') }
  })
  afterEach(() => void jest.useRealTimers())

  it('logs each of a few events on its own line, without a summary', () => {
    const pins = new BurstLog({ log })
    pins.info('pinned', 'pinned a')
    pins.warn('failed', 'could not pin b')
    jest.advanceTimersByTime(600_000)
    expect(lines).toEqual(['info pinned a', 'warn could not pin b'])
  })

  it('summarizes many events once a minute, with their lines at debug level', () => {
    const pins = new BurstLog({ log, rest: () => ', 7 are left' })
    for (let second = 0; second < 90; second++) {
      for (let i = 0; i < 200; i++) pins.info('pinned', 'pinned x')
      if (second % 30 === 0) pins.warn('failed', 'could not pin y')
      jest.advanceTimersByTime(1000)
    }
    pins.flush()
    const seen = lines.filter((line) => !line.startsWith('debug'))
    const few = Array<string>(10).fill('info pinned x')
    expect(seen).toEqual([
      ...few,
      'warn could not pin y',
      'warn could not pin y',
      'info 12,000 pinned, 2 failed in the last minute, 7 are left',
      ...few,
      'warn could not pin y',
      'info 6,000 pinned, 1 failed in the last minute, 7 are left'
    ])
    expect(lines.filter((line) => line === 'debug pinned x')).toHaveLength(18_000 - 20)
  })

  it('summarizes events that have no line of their own', () => {
    const pins = new BurstLog({ log })
    for (let i = 0; i < 3; i++) pins.debug('removed', 'removed x')
    pins.flush()
    for (let i = 0; i < 30; i++) pins.debug('removed', 'removed x')
    pins.flush()
    expect(lines.filter((line) => !line.startsWith('debug'))).toEqual(['info 30 removed in the last minute'])
  })

  it('shows the first lines of each kind, whatever the others do', () => {
    const pins = new BurstLog({ log })
    for (let i = 0; i < 100; i++) pins.info('pinned', 'pinned x')
    pins.warn('failed', 'could not pin y')
    expect(lines.at(-1)).toBe('warn could not pin y')
  })
})
