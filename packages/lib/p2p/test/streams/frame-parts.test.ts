import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { frame, FrameReader } from '../../src/streams/frames.ts'

/** The frames in a stream that arrives in these chunks. */
function framesIn(chunks: readonly Uint8Array[]): string[] {
  const reader = new FrameReader(Infinity)
  return chunks.flatMap((chunk) => [...reader.parts(chunk)].map((part) => Buffer.from(part).toString('hex')))
}

describe('FrameReader.parts', () => {
  it('returns frames in the parts in which they arrive, and empty ones', () => {
    const bytes = Buffer.concat([frame(Uint8Array.of(1, 2, 3)), frame(new Uint8Array(0)), frame(Uint8Array.of(4))])
    expect(framesIn([bytes])).toEqual(['010203', '', '04'])
    expect(framesIn([bytes.subarray(0, 2), bytes.subarray(2)])).toEqual(['01', '0203', '', '04'])
  })

  it('returns the same bytes and ends however the stream is cut', async () => {
    const frames = fc.array(fc.uint8Array({ maxLength: 300 }), { maxLength: 20 })
    await fc.assert(
      fc.property(frames, fc.array(fc.integer({ min: 1, max: 200 }), { minLength: 1 }), (messages, sizes) => {
        const bytes = Buffer.concat(messages.map(frame))
        const chunks: Uint8Array[] = []
        for (let start = 0, i = 0; start < bytes.length; i++) {
          const size = sizes[i % sizes.length] ?? 1
          chunks.push(bytes.subarray(start, start + size))
          start += size
        }
        // Ends are marked, since the parts of a frame are not.
        const text = (parts: readonly string[]): string => parts.map((part) => (part === '' ? '|' : part)).join('')
        expect(text(framesIn(chunks))).toBe(text(messages.map((each) => Buffer.from(each).toString('hex'))))
      })
    )
  })

  it('refuses a length of more than five bytes', () => {
    expect(() => framesIn([new Uint8Array(6).fill(0xff)])).toThrow('too long')
  })
})
