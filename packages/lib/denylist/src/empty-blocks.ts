import { CID } from 'multiformats/cid'
import { keyOfMultihash } from './subject.ts'

/** The blocks for which Kubo ignores rules: an empty directory, file, block, DAG-CBOR map and DAG-JSON map. */
export const EMPTY_BLOCKS: readonly CID[] = [
  'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn',
  'bafyaabakaieac',
  'QmbFMke1KXqnYyBBWxB74N4c5SBnJMVAiMNRcGu6x1AwQH',
  'bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku',
  'bafkqaaa',
  'bafyreigbtj4x7ip5legnfznufuopl4sg4knzc2cof6duas4b3q2fy6swua',
  'baguqeeraiqjw7i2vwntyuekgvulpp2det2kpwt6cd7tx5ayqybqpmhfk76fa'
].map((text) => CID.parse(text))

const KEYS = new Set(EMPTY_BLOCKS.map(({ multihash }) => keyOfMultihash(multihash.bytes)))

/** True for a well-known empty block. No rule denies it, because unrelated content shares it. */
export function isEmptyBlock(multihash: Uint8Array): boolean {
  return KEYS.has(keyOfMultihash(multihash))
}
