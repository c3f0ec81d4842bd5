import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { ProtobufWriter } from '@ipfs-cluster/p2p/protobuf'
import { MAX_CIDS } from '../../src/defaults.ts'
import { decodeRequest, decodeResponse, encodeRequest, encodeResponse } from '../../src/exchange/messages.ts'

const cids = fc.array(fc.string().map(someCid), { maxLength: 10 })

describe('messages between peers of this program', () => {
  it('are read as they were written', async () => {
    await fc.assert(
      fc.property(cids, cids, fc.array(fc.uint8Array()), fc.nat(10), (wanted, known, blocks, end) => {
        expect(decodeRequest(encodeRequest({ kind: 'range', wanted, known }))).toEqual({
          kind: 'range',
          wanted,
          known
        })
        const answer = decodeResponse(encodeResponse({ heads: wanted, blocks, end }))
        expect({ ...answer, blocks: answer.blocks.map((bytes) => new Uint8Array(bytes)) }).toEqual({
          heads: wanted,
          blocks,
          ...(end !== 0 && { end })
        })
      })
    )
    expect(decodeRequest(encodeRequest({ kind: 'heads' }))).toEqual({ kind: 'heads' })
  })

  it('may have more fields than this version knows', () => {
    const newer = new ProtobufWriter().message(9, (request) => request.string(1, 'news')).finish()
    expect(decodeRequest(newer)).toEqual({ kind: 'unknown' })
    expect(decodeRequest(Buffer.concat([encodeRequest({ kind: 'heads' }), newer]))).toEqual({ kind: 'heads' })
    expect(decodeResponse(newer)).toEqual({ heads: [], blocks: [] })
  })

  it('are rejected with too many CIDs or none', () => {
    const wanted = Array.from({ length: MAX_CIDS + 1 }, () => someCid('one'))
    expect(() => decodeRequest(encodeRequest({ kind: 'range', wanted, known: [] }))).toThrow('more than')
    expect(() => decodeResponse(new ProtobufWriter().bytes(1, Buffer.from('no CID')).finish())).toThrow()
  })

  it('are decoded or rejected, whatever their bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 1000 }), (bytes) => {
        for (const decode of [decodeRequest, decodeResponse]) {
          try {
            decode(bytes)
          } catch (err) {
            expect(err).toBeInstanceOf(Error)
          }
        }
      }),
      { numRuns: 1000 }
    )
  })
})
