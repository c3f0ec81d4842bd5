import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { digest } from '../../../src/store/hashes.ts'
import { MAX_WANTS } from '../../../src/exchange/bitswap/defaults.ts'
import { ResponseBuilder, decodeMessage, encodeWants } from '../../../src/exchange/bitswap/message.ts'
import type { Message, WantEntry } from '../../../src/exchange/bitswap/message.ts'
import { FrameReader } from '@ipfs-cluster/p2p'

const cids = fc
  .record({ content: fc.string(), version: fc.constantFrom(0, 1), hash: fc.constantFrom(0x12, 0x13, 0xb220) })
  .map(({ content, version, hash }) =>
    CID.create(version, 0x70, digest(Buffer.from(content), version === 0 ? 0x12 : hash))
  )

/** Decodes a message with a length prefix. */
function decodeFramed(bytes: Uint8Array): Message {
  const messages: Message[] = []
  for (const message of new FrameReader(4 << 20, () => {}).messages(bytes)) messages.push(decodeMessage(message))
  const [message] = messages
  if (message === undefined) throw new Error('the message is incomplete')
  return message
}

describe('a Bitswap message', () => {
  it('encodes wants', async () => {
    const entry = fc.record<WantEntry>({
      cid: cids,
      kind: fc.constantFrom('block', 'have', 'cancel'),
      sendDontHave: fc.boolean()
    })
    await fc.assert(
      fc.property(fc.array(entry), (wants) => {
        const decoded = decodeFramed(encodeWants(wants).subarray())
        expect(decoded).toEqual({ wants, isFull: false, presences: [], blocks: [] })
      })
    )
  })

  it('encodes blocks and presences', async () => {
    const block = fc.record({ cid: cids, bytes: fc.uint8Array(), have: fc.boolean() })
    await fc.assert(
      fc.property(fc.array(block), (blocks) => {
        const answer = new ResponseBuilder()
        for (const { cid, bytes, have } of blocks) {
          answer.addBlock(cid, bytes)
          answer.addPresence({ cid, have })
        }
        const decoded = decodeFramed(answer.finish().subarray())
        expect(decoded.presences).toEqual(blocks.map(({ cid, have }) => ({ cid, have })))
        expect(decoded.blocks.map(({ hash, digestSize, bytes }) => [hash, digestSize, [...bytes]])).toEqual(
          blocks.map(({ cid: { multihash }, bytes }) => [multihash.code, multihash.digest.length, [...bytes]])
        )
      })
    )
  })

  it('may have a priority', () => {
    const cid = CID.parse('QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn')
    const entry = Buffer.concat([
      Uint8Array.of(0x0a, 34),
      cid.bytes,
      Uint8Array.of(0x10, 0xff, 0xff, 0xff, 0xff, 0x07, 0x28, 1)
    ])
    const bytes = Buffer.concat([Uint8Array.of(0x0a, entry.length + 2, 0x0a, entry.length), entry])
    expect(decodeMessage(bytes).wants).toEqual([{ cid, kind: 'block', sendDontHave: true }])
  })

  it('is decoded up to a maximum number of wants', () => {
    const cid = CID.parse('QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn')
    const wants = Array.from({ length: MAX_WANTS + 1 }, (): WantEntry => ({ cid, kind: 'have', sendDontHave: false }))
    expect(decodeFramed(encodeWants(wants).subarray()).wants).toHaveLength(MAX_WANTS)
  })

  it('is decoded or rejected with an error, for any input', async () => {
    await fc.assert(
      fc.property(fc.uint8Array(), (bytes) => {
        try {
          decodeMessage(bytes)
        } catch (err) {
          expect(err).toBeInstanceOf(Error)
        }
      })
    )
  })
})
