import { FRAME_PREFIX_SIZE } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { TransportError } from '../src/errors.ts'
import { unframe } from '../src/stream/unframe.ts'

const frames = fc.array(fc.uint8Array({ minLength: 1, maxLength: 600, size: 'max' }), { maxLength: 4 })
const errors = fc.array(fc.string({ unit: 'grapheme' }), { maxLength: 2 })
const chunkSize = fc.integer({ min: 1, max: 300 })

function encode(contents: Uint8Array[], messages: string[]): Buffer {
  const framed = contents.flatMap((bytes) => [Buffer.of(0, 0, bytes.length >> 8, bytes.length & 255), bytes])
  return Buffer.concat([...framed, Buffer.alloc(4), Buffer.from(JSON.stringify({ errors: messages }))])
}

async function* inChunks(bytes: Buffer, size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

it('returns content and errors, however the stream is split', async () => {
  await fc.assert(
    fc.property(frames, errors, chunkSize, async (contents, messages, size) => {
      async function* read(): AsyncGenerator<Uint8Array> {
        expect(yield* unframe(inChunks(encode(contents, messages), size))).toEqual({ errors: messages })
      }
      expect(Buffer.concat(await Array.fromAsync(read())).equals(Buffer.concat(contents))).toBe(true)
    })
  )
})

it('rejects a stream that is cut off at any byte', async () => {
  const whole = encode([Buffer.from('{"errors":[]}'), Buffer.alloc(6)], [])
  for (let length = 0; length < whole.length; length++) {
    await expect(Array.fromAsync(unframe(inChunks(whole.subarray(0, length), 5)))).rejects.toThrow('unexpected EOF')
  }
})

it('accepts a reset of the connection only after the complete closing record', async () => {
  async function* resetAfter(record: string): AsyncGenerator<Uint8Array> {
    yield Buffer.concat([Buffer.alloc(FRAME_PREFIX_SIZE), Buffer.from(record)])
    throw new TransportError('ERR_BAD_RESPONSE', 'unexpected EOF')
  }
  expect(await unframe(resetAfter('{"errors":["full"]}')).next()).toEqual({ done: true, value: { errors: ['full'] } })
  await expect(unframe(resetAfter('{"errors":[')).next()).rejects.toThrow('unexpected EOF')
})
