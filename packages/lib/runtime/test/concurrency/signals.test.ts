import { describe, expect, it } from '@jest/globals'
import { abortable, LinkedAbortController, withTimeout } from '../../src/concurrency/signals.ts'

describe('LinkedAbortController', () => {
  it('follows its parent until it is disposed of, and never aborts the parent', () => {
    const parent = new AbortController()
    const link = (): LinkedAbortController => new LinkedAbortController(parent.signal)
    const linked = link()
    const disposed = link()
    const aborted = link()
    disposed[Symbol.dispose]()
    aborted.abort('own')
    parent.abort('parent')
    const reasons = [linked, disposed, aborted, link()].map(({ signal }): unknown => signal.reason)
    expect(reasons).toEqual(['parent', undefined, 'own', 'parent'])
  })
})

describe('abortable', () => {
  it('stops waiting with the reason of the signal', async () => {
    const abort = new AbortController()
    const waiting = abortable(new Promise(() => {}), { signal: abort.signal })
    abort.abort(new Error('enough'))
    await expect(waiting).rejects.toThrow('enough')
  })

  it('handles a late rejection, which would otherwise end the process', async () => {
    const unhandled: unknown[] = []
    const note = (reason: unknown): number => unhandled.push(reason)
    process.on('unhandledRejection', note)
    const failing = Promise.reject(new Error('too late'))
    await expect(abortable(failing, { signal: AbortSignal.abort(new Error('enough')) })).rejects.toThrow('enough')
    await new Promise(setImmediate)
    process.off('unhandledRejection', note)
    expect(unhandled).toEqual([])
  })

  it('settles like the promise without an abort', async () => {
    await expect(abortable(Promise.resolve(1), {})).resolves.toBe(1)
    const { signal } = new AbortController()
    await expect(abortable(Promise.resolve(2), { signal })).resolves.toBe(2)
    await expect(abortable(Promise.reject(new Error('no')), { signal })).rejects.toThrow('no')
  })
})

describe('withTimeout', () => {
  it('aborts on the timeout or the signal, whichever comes first', async () => {
    const abort = new AbortController()
    const signal = withTimeout(60_000, undefined, abort.signal)
    expect(signal.aborted).toBe(false)
    abort.abort(new Error('first'))
    expect(signal.reason).toEqual(new Error('first'))
    const short = withTimeout(1)
    await new Promise((resolve) => short.addEventListener('abort', resolve))
    expect((short.reason as Error).name).toBe('TimeoutError')
  })
})
