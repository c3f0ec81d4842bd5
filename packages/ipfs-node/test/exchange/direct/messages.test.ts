import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import { digest } from '../../../src/store/hashes.ts'
import {
  decodeResponse,
  decodeWants,
  encodeBlockHeader,
  encodeStatus,
  encodeWants,
  Status
} from '../../../src/exchange/direct/messages.ts'

/** Removes the length prefix of a message. */
function body(framed: Uint8Array): Uint8Array {
  const [length, start] = varint.decode(framed)
  expect(framed.length - start).toBe(length)
  return framed.subarray(start)
}

describe('messages of the blocks protocol', () => {
  it('encode wants', async () => {
    const cids = fc.array(fc.uint8Array({ maxLength: 40 }).map((bytes) => CID.createV1(0x55, digest(bytes, 0x12))))
    await fc.assert(
      fc.property(cids, (wanted) => {
        expect(decodeWants(body(encodeWants(wanted))).map(String)).toEqual(wanted.map(String))
      })
    )
  })

  it('encode blocks of any size', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 1000 }), (block) => {
        const message = body(Buffer.concat([encodeBlockHeader(block.length), block]))
        expect(decodeResponse(message)).toEqual({ status: Status.BLOCK, block })
      })
    )
    expect(decodeResponse(body(encodeStatus(Status.NOT_FOUND))).status).toBe(Status.NOT_FOUND)
  })

  it('ignore unknown fields', () => {
    const known = Uint8Array.of(0x08, Status.NOT_FOUND)
    for (const unknown of [
      [0x78, 0x05],
      [0x7a, 0x02, 1, 2],
      [0x7d, 1, 2, 3, 4],
      [0x79, 1, 2, 3, 4, 5, 6, 7, 8]
    ]) {
      expect(decodeResponse(Buffer.concat([Uint8Array.from(unknown), known])).status).toBe(Status.NOT_FOUND)
    }
  })

  it('reject malformed input with an error', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        for (const decode of [decodeResponse, decodeWants]) {
          try {
            decode(bytes)
          } catch (err) {
            expect(err).toBeInstanceOf(Error)
          }
        }
      })
    )
    expect(() => decodeResponse(Uint8Array.of(0x12, 0x7f, 0))).toThrow('index out of range')
    expect(() => decodeWants(Uint8Array.of(0x0b))).toThrow('index out of range')
  })
})
