import { expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { BlockMarks } from '../../src/pins/block-marks.ts'

it('walks a kept block once under each codec', () => {
  const multihash = create(0x12, new Uint8Array(32))
  const marks = new BlockMarks(1)
  marks.keep(multihash.bytes)
  for (const codec of [0x55, 0x71, 0x70, 0x0129]) {
    const { bytes } = CID.createV1(codec, multihash)
    expect([marks.has(bytes), marks.add(bytes), marks.add(bytes)]).toEqual([false, true, false])
  }
  expect([marks.has(CID.createV0(multihash).bytes), marks.isKept(multihash.bytes)]).toEqual([true, true])
})
