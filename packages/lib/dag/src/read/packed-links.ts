import { BytesBuilder, yieldIfDue } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { decoding, linksOf } from './codecs.ts'
import type { ReadOptions } from './interface.ts'
import type { Link, Links } from './link-stack.ts'

/**
 * Number of links that are packed, more than an ordinary block contains. A client that stops reading must not cost the
 * time to pack 200,000.
 */
const MAX_PACKED = 2048
const LINKS_PER_STEP = 64

/**
 * Copies the CIDs and sizes of links, so that their block can be freed while a walk is below it. As objects, they would
 * take twenty times the memory.
 *
 * @param bytes - size of the block, which is kept if it has too many links
 */
export async function pack(links: Iterator<Link, void>, bytes: number): Promise<Links<Link>> {
  const cids = new BytesBuilder()
  const sizes: number[] = []
  while (sizes.length < MAX_PACKED) {
    const next = links.next()
    if (next.done === true) break
    cids.bytes(next.value.cid.bytes)
    if (sizes.push(next.value.size) % LINKS_PER_STEP === 0) await yieldIfDue()
  }
  const packed = cids.finish()
  const rest = sizes.length < MAX_PACKED ? undefined : links
  return { links: unpack(packed, sizes, rest), cost: packed.length + 8 * sizes.length + (rest ? bytes : 0) }
}

/** Packs all links of a block. @throws KuboError if it cannot be decoded */
export async function packLinksOf(cid: CID, bytes: Uint8Array, options: ReadOptions): Promise<Links<Link>> {
  return pack(await decoding(cid, bytes, linksOf, options), bytes.length)
}

/** Yields links from concatenated CIDs and their sizes, and then the rest. */
export function* unpack(
  cids: Uint8Array,
  sizes: readonly number[],
  rest?: Iterator<Link, void>
): Generator<Link, void> {
  let remaining = cids
  for (const size of sizes) {
    const [cid, remainder] = CID.decodeFirst(remaining)
    remaining = remainder
    yield { cid, size }
  }
  if (rest !== undefined) yield* Iterator.from(rest)
}
