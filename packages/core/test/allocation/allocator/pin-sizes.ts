import type { Pin } from '@ipfs-cluster/api'
import type { PinSizes } from '../../../src/allocation/allocator/index.ts'

/** Sizes by the text of the CID. The average is 10 bytes. */
export function testSizes(sizes: ReadonlyMap<string, number>): PinSizes {
  const sized = (pin: Pin) => ({ ...pin, size: sizes.get(pin.cid.toString()) })
  return {
    attach: async (pins) => pins.map(sized),
    async *attachAll(pins) {
      for await (const pin of pins) yield sized(pin)
    },
    average: async () => 10
  }
}
