import { frame } from '@ipfs-cluster/p2p'
import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { MemoryStream } from '@ipfs-cluster/testing/p2p/memory-streams'
import { describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { requestHeads } from '../../src/exchange/client.ts'
import { MAX_CIDS } from '../../src/defaults.ts'
import { encodeResponse, EndStatus } from '../../src/exchange/messages.ts'

describe('requestHeads', () => {
  const head = someCid('head')

  it('skips CIDs that cannot be blocks', async () => {
    const [ours, theirs] = MemoryStream.pair()
    const heads = requestHeads(ours)
    const long = CID.createV1(0x70, Digest.create(0, new Uint8Array(10_000)))
    await theirs.write(frame(encodeResponse({ heads: [long, head], end: EndStatus.DONE })))
    expect((await heads).map(String)).toEqual([head.toString()])
  })

  it('limits an endless response', async () => {
    const [ours, theirs] = MemoryStream.pair()
    const heads = requestHeads(ours)
    const answer = frame(encodeResponse({ heads: Array.from({ length: 300 }, () => head) }))
    const tell = async (): Promise<void> => {
      for (;;) await theirs.write(answer)
    }
    await expect(tell()).rejects.toThrow()
    expect(await heads).toHaveLength(MAX_CIDS)
  })
})
