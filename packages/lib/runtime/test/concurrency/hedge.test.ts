import { once } from 'node:events'
import { describe, expect, it, jest } from '@jest/globals'
import { hedge } from '../../src/concurrency/hedge.ts'

const NEVER = 3_600_000
const fail = (message: string) => (): Promise<string> => Promise.reject(new Error(message))

describe('hedge', () => {
  it('does not call the fallback of a fast operation', async () => {
    const fallback = jest.fn(async () => 'second')
    expect(await hedge(async () => 'first', fallback, { delay: NEVER })).toBe('first')
    expect(fallback).not.toHaveBeenCalled()
  })

  it('aborts a slow operation when the fallback has a result', async () => {
    let aborted: Promise<unknown> | undefined
    const slow = (signal: AbortSignal): Promise<string> => {
      aborted = once(signal, 'abort')
      return aborted.then(fail('aborted'))
    }
    expect(await hedge(slow, async () => 'second', { delay: 0 })).toBe('second')
    await aborted
  })

  it('calls the fallback at once after a failure', async () => {
    expect(await hedge(fail('first'), async () => 'second', { delay: NEVER })).toBe('second')
  })

  it.each([fail('second'), async () => undefined])('reports the error of the operation', async (fallback) => {
    await expect(hedge(fail('first'), fallback, { delay: NEVER })).rejects.toThrow('first')
  })
})
