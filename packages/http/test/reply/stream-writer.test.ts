import type { ServerResponse } from 'node:http'
import { PassThrough, Writable } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it, jest } from '@jest/globals'
import { STREAM_BUFFER } from '../../src/reply/defaults.ts'
import { StreamWriter } from '../../src/reply/stream-writer.ts'
import type { LineBytes } from '../../src/reply/reply.ts'

const ENOUGH = 5_000_000

it('yields to the event loop even if neither the source nor the client blocks', async () => {
  const response = new PassThrough() as unknown as ServerResponse & PassThrough
  response.resume()
  let hadTurn = false
  setTimeout(() => (hadTurn = true), 0)
  let given = 0
  async function* lines(): AsyncGenerator<string, void, undefined> {
    for (; !hadTurn && given < ENOUGH; given++) yield 'a line\n'
  }
  const writer = new StreamWriter(response, () => {})
  await writer.writeAll(lines(), new AbortController().signal)
  expect(hadTurn).toBe(true)
  expect(writer.bytes).toBe(given * 'a line\n'.length)
})

it('shares the event-loop budget between a hundred responses', async () => {
  const abort = new AbortController()
  let working = new Set<number>()
  async function* lines(writer: number): AsyncGenerator<string, void, undefined> {
    for (;;) {
      // As in a listing, which reads a batch of pins and then encodes it.
      await Promise.resolve()
      for (const start = performance.now(); performance.now() - start < 2;);
      working.add(writer)
      yield 'a line\n'
    }
  }
  const writers = Array.from({ length: 100 }, async (_, i) => {
    const response = new PassThrough() as unknown as ServerResponse & PassThrough
    response.resume()
    await new StreamWriter(response, () => {}).writeAll(lines(i), abort.signal)
  })
  // All of them start.
  await nextTurn()
  const counts: number[] = []
  for (let turn = 0; turn < 20; turn++) {
    working = new Set()
    await nextTurn()
    counts.push(working.size)
  }
  abort.abort(new Error('enough'))
  await Promise.allSettled(writers)
  expect(Math.max(...counts)).toBeLessThan(10)
})

it('writes text and bytes in their order', async () => {
  const response = new PassThrough() as unknown as ServerResponse & PassThrough
  async function* lines(): AsyncGenerator<string | LineBytes, void, undefined> {
    yield 'ä\n'
    yield { bytes: Buffer.from('ö 😀\n'), release: () => {} }
    yield 'ü\n'
  }
  const writer = new StreamWriter(response, () => {})
  await writer.writeAll(lines(), new AbortController().signal)
  response.end()
  const written = Buffer.concat((await response.toArray()) as Buffer[])
  expect(written.toString()).toBe('ä\nö 😀\nü\n')
  expect(writer.bytes).toBe(written.length)
})

it('releases bytes when they are sent, and not before', async () => {
  let onSent = (): void => {}
  const response = new Writable({ write: (_bytes, _encoding, done) => (onSent = done) })
  const release = jest.fn()
  const writer = new StreamWriter(response as ServerResponse, () => {})
  await writer.writeAll(ReadableStream.from([{ bytes: Buffer.from('a\n'), release }]), new AbortController().signal)
  await nextTurn()
  expect(release).not.toHaveBeenCalled()
  onSent()
  await nextTurn()
  expect(release).toHaveBeenCalledTimes(1)
})

it('reads no further lines while its client reads none', async () => {
  const response = new Writable({ write: () => {} })
  const abort = new AbortController()
  async function* lines(): AsyncGenerator<LineBytes, void, undefined> {
    for (let i = 0; i < 1000; i++) yield { bytes: Buffer.alloc(1024), release: () => {} }
  }
  const writer = new StreamWriter(response as ServerResponse, () => {})
  const isWaiting = new Promise((resolve) => response.on('newListener', (event) => event === 'drain' && resolve(true)))
  const writing = writer.writeAll(lines(), abort.signal)
  await Promise.race([isWaiting, writing])
  expect(writer.bytes).toBe(STREAM_BUFFER)
  abort.abort(new Error('enough'))
  await expect(writing).rejects.toThrow('enough')
})
