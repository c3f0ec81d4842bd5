import { setImmediate as endOfTurn } from 'node:timers/promises'
import { describe, expect, it } from '@jest/globals'
import type { Tracer } from '@ipfs-cluster/runtime'
import { LineLog, openLog, readLogLevels } from '../../src/index.ts'

const LINE = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z\t(\w+)\t(\w+)\t-\t(.*)$/

function open(): { writes: string[]; log: LineLog } {
  const writes: string[] = []
  const { levels } = readLogLevels({ debug: false, loglevel: 'info' })
  return { writes, log: new LineLog(levels, { write: (text: string) => writes.push(text) }) }
}

describe('LineLog', () => {
  it('writes lines with time, level, component and message', () => {
    const { writes, log } = open()
    log.forComponent('crdt').info('hello')
    expect(LINE.exec(writes.join('').trimEnd())?.slice(1)).toEqual(['INFO', 'crdt', 'hello'])
  })

  it('escapes line breaks in messages', () => {
    const { writes, log } = open()
    log.forComponent('crdt').error('no pin: a\n2026-01-01T00:00:00.000Z\tERROR\tcluster\t-\tforged\u001b[2J')
    const [line = '', end] = writes.join('').split('\n')
    expect(LINE.exec(line)?.slice(1)).toEqual([
      'ERROR',
      'crdt',
      String.raw`no pin: a\n2026-01-01T00:00:00.000Z\tERROR\tcluster\t-\tforged\u001b[2J`
    ])
    expect(end).toBe('')
  })

  it('drops messages below the level', () => {
    const { writes, log } = open()
    log.forComponent('crdt').debug('hello')
    expect(writes).toEqual([])
  })

  it('writes the first line of a turn at once, and the others together at its end', async () => {
    const { writes, log } = open()
    const { info } = log.forComponent('crdt')
    for (const word of ['a', 'b', 'c']) info(word)
    expect(writes).toHaveLength(1)
    await endOfTurn()
    expect(writes.map((text) => text.split('\n').length - 1)).toEqual([1, 2])
    info('d')
    expect(writes).toHaveLength(3)
    expect(messagesOf(writes)).toEqual(['a', 'b', 'c', 'd'])
  })

  it('writes a warning at once, after the buffered lines', () => {
    const { writes, log } = open()
    const { info, warn, error } = log.forComponent('crdt')
    info('a')
    info('b')
    warn('c')
    info('d')
    error('e')
    expect(messagesOf(writes)).toEqual(['a', 'b', 'c', 'd', 'e'])
  })

  it('limits its buffer', () => {
    const { writes, log } = open()
    const { info } = log.forComponent('crdt')
    for (let i = 0; i < 100; i++) info('x'.repeat(1000))
    expect(writes.join('').length).toBeGreaterThan(64 * 1024)
  })

  it('writes its buffer when the process exits', async () => {
    const { writes, log } = open()
    const { info } = log.forComponent('crdt')
    await endOfTurn()
    const before = process.listeners('exit')
    info('a')
    info('b')
    const [onExit] = process.listeners('exit').filter((listener) => !before.includes(listener))
    onExit?.(0)
    expect(messagesOf(writes)).toEqual(['a', 'b'])
    await endOfTurn()
    expect(process.listeners('exit')).toEqual(before)
  })
})

describe('the levels of a running peer', () => {
  it('can be changed for one component, and for all', async () => {
    const { writes, log } = open()
    const [crdt, raft] = ['crdt', 'raft'].map((name) => log.forComponent(name))
    log.setLevels({ crdt: 'DEBUG' })
    crdt?.debug('a')
    raft?.debug('b')
    log.setLevels({ all: 'error', raft: 'debug' })
    crdt?.warn('c')
    raft?.debug('d')
    await endOfTurn()
    expect(log.levels()).toEqual({ crdt: 'error', raft: 'debug' })
    expect(messagesOf(writes)).toEqual(['a', 'd'])
  })

  it('cannot hide the audit log', async () => {
    const { log, writes } = open()
    const audit = log.forComponent('audit')
    log.setLevels({ all: 'fatal' })
    expect(() => log.setLevels({ audit: 'error' })).toThrow('the level of the audit log is fixed')
    audit.info('a')
    await endOfTurn()
    expect(messagesOf(writes)).toEqual(['a'])
  })

  it.each([
    [{ raft: 'debug', nothing: 'info' }, 'unknown component "nothing": use one of all, crdt, raft'],
    [{ raft: 'debug', crdt: 'loud' }, 'unknown log level "loud": use one of debug, info, warn, error'],
    [{ crdt: null }, 'unknown log level "null"'],
    [{ crdt: { toString: 1 } }, 'unknown log level']
  ])('stay as they are if one is unknown: %j', (levels, message) => {
    const { log } = open()
    for (const name of ['raft', 'crdt']) log.forComponent(name)
    expect(() => log.setLevels(levels)).toThrow(message)
    expect(log.levels()).toEqual({ crdt: 'info', raft: 'info' })
  })
})

describe('recent log lines', () => {
  const read = async (log: LineLog): Promise<string[]> =>
    (await Array.fromAsync(log.lines({ follow: false, signal: new AbortController().signal }))).map(
      ({ message }) => message
    )

  it('are limited in number and length', async () => {
    const { log } = open()
    const { info, debug } = log.forComponent('crdt')
    info('x'.repeat(10_000))
    debug('not written')
    expect((await read(log)).map((message) => message.length)).toEqual([2000])
    for (let i = 0; i < 2500; i++) info(String(i))
    expect(await read(log)).toEqual(Array.from({ length: 1000 }, (_, i) => String(i + 1500)))
  })

  it('can be followed, with a count of dropped lines for slow readers', async () => {
    const { log } = open()
    const { info } = log.forComponent('crdt')
    info('before')
    const abort = new AbortController()
    const lines = log.lines({ follow: true, signal: abort.signal })[Symbol.asyncIterator]()
    const next = async (): Promise<string | undefined> => ((await lines.next()).value as { message?: string })?.message
    expect(await next()).toBe('before')
    const waiting = next()
    info('after')
    expect(await waiting).toBe('after')
    for (let i = 0; i < 1500; i++) info(String(i))
    expect([await next(), await next()]).toEqual([
      'log lines dropped because the client is reading too slowly: 500',
      '500'
    ])
    abort.abort()
    while ((await lines.next()).done !== true);
  })
})

describe('the format of the log', () => {
  const tracer = {
    active: { isRecorded: true, traceparent: `00-${'ab'.repeat(16)}-${'cd'.repeat(8)}-01` }
  } as Tracer

  function lineIn(format: string): string {
    let text = ''
    const stderr = {
      write(line: string): void {
        text += line
      }
    }
    const log = openLog(readLogLevels({ debug: false, loglevel: '' }).levels, {
      env: { GOLOG_LOG_FMT: format },
      stderr
    })
    log.tracer = tracer
    log.forComponent('crdt').info('a "b"')
    return text
  }

  it('is JSON with the keys of the Go release if GOLOG_LOG_FMT is json', () => {
    const { ts, ...line } = JSON.parse(lineIn('json')) as Record<string, string>
    expect(Date.parse(ts ?? '')).not.toBeNaN()
    const ids = { trace_id: 'ab'.repeat(16), span_id: 'cd'.repeat(8) }
    expect(line).toEqual({ level: 'info', logger: 'crdt', msg: 'a "b"', ...ids })
  })

  it('is text otherwise, with the IDs of the trace at the end', () => {
    const fields = `{"trace_id": "${'ab'.repeat(16)}", "span_id": "${'cd'.repeat(8)}"}`
    expect(lineIn('').split('\t').slice(1)).toEqual(['INFO', 'crdt', '-', 'a "b"', `${fields}\n`])
    expect(lineIn('xml')).toMatch(/^ignoring unrecognized log format 'xml'\n/)
  })
})

function messagesOf(writes: readonly string[]): (string | undefined)[] {
  return writes
    .join('')
    .trimEnd()
    .split('\n')
    .map((line) => LINE.exec(line)?.[3])
}
