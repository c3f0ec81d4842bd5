import { describe, expect, it, jest } from '@jest/globals'
import { ResponseCollector } from '../../src/ipfs/rpc/response-collector.ts'
import type { ResponseCollectorInit } from '../../src/ipfs/rpc/response-collector.ts'

const limits = { success: 8, error: 4 }

function begin(status: number, init: Partial<ResponseCollectorInit> = {}): ResponseCollector {
  const collector = new ResponseCollector({ limits, ...init })
  collector.onResponseStart(undefined, status)
  return collector
}

describe('ResponseCollector', () => {
  it('returns a response that arrived in chunks', async () => {
    const collector = begin(200)
    collector.onResponseData(undefined, Buffer.from('abc'))
    collector.onResponseData(undefined, Buffer.from('de'))
    collector.onResponseEnd(undefined, { 'x-stream-error': 'why' })
    const response = await collector.response
    expect(response).toMatchObject({ status: 200, trailers: { 'x-stream-error': 'why' }, isTruncated: false })
    expect(response.body.toString()).toBe('abcde')
  })

  it('ends the call if the body is too large', async () => {
    const collector = begin(200)
    expect(() => collector.onResponseData(undefined, Buffer.alloc(9))).toThrow('not needed')
    expect(await collector.response).toMatchObject({ status: 200, isTruncated: true })
  })

  it('truncates a long error message', async () => {
    const collector = begin(500)
    collector.onResponseData(undefined, Buffer.from('why'))
    expect(() => collector.onResponseData(undefined, Buffer.from(' not'))).toThrow('not needed')
    const response = await collector.response
    expect(response).toMatchObject({ status: 500, isTruncated: false })
    expect(response.body.toString()).toBe('why')
  })

  it('returns an incomplete error message', async () => {
    const collector = begin(500)
    collector.onResponseData(undefined, Buffer.from('wh'))
    collector.onResponseError(undefined, new Error('broken'))
    expect((await collector.response).body.toString()).toBe('wh')
  })

  it('fails if the connection breaks', async () => {
    const collector = begin(200)
    collector.onResponseError(undefined, new Error('broken'))
    await expect(collector.response).rejects.toThrow('broken')
  })

  it('passes on a body with status 200, and ends the call if onData throws', () => {
    const seen: string[] = []
    const onData = (chunk: Buffer): void => {
      seen.push(chunk.toString())
      if (seen.length === 2) throw new Error('invalid')
    }
    const collector = begin(200, { onData })
    collector.onResponseData(undefined, Buffer.from('a'))
    expect(() => collector.onResponseData(undefined, Buffer.from('b'))).toThrow('invalid')
    expect(seen).toEqual(['a', 'b'])
  })

  it('does not send a call that was cancelled while it waited for a connection', async () => {
    const collector = new ResponseCollector({ limits })
    const reason = new Error('cancelled')
    collector.cancel(reason)
    await expect(collector.response).rejects.toBe(reason)
    const abort = jest.fn()
    collector.onRequestStart({ abort } as never)
    expect(abort).toHaveBeenCalledWith(reason)
  })

  it('does not pass on an error message', async () => {
    const collector = begin(404, { onData: () => {} })
    collector.onResponseData(undefined, Buffer.from('no'))
    collector.onResponseEnd(undefined, {})
    expect((await collector.response).body.toString()).toBe('no')
  })
})
