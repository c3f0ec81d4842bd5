/** A manifest lists the blocks of an object. For the format, see docs/dev/decisions/0072-blocks-in-s3.md. */
import { createHash } from 'node:crypto'
import { isPbLeaf } from '@ipfs-cluster/dag/read'
import { HEAD_SIZE } from '../legacy/bucket.ts'
import type { BlockStore } from '../store/block-store.ts'
import type { ListedBlock } from '../store/remote.ts'
import { scanSegment } from '../store/scan.ts'
import type { ScannedBlock } from '../store/scan.ts'
import type { Segment } from '../store/segment.ts'

/** Size of the fixed fields of an entry, in bytes. */
const FIXED_SIZE = 10
const NAME = /^(\d{8,9})-(\d{1,9})-([\da-f]{32})$/

/** Lists the intact blocks of a retired segment. The store marks damaged ones as lost. Fails if one is unreadable. */
export async function buildManifest(store: BlockStore, segment: Segment): Promise<Buffer> {
  const entries = new Map<number, Buffer>()
  let indexed = 0
  for await (const block of scanSegment(segment)) {
    entries.set(block.offset, encodeEntry(block))
    const location = store.locate(block.multihash)
    if (location?.segment === segment.id && location.offset === block.offset) indexed++
  }
  if (indexed < segment.row.count) {
    for await (const { multihash, location } of store.entries()) {
      const { offset } = location
      if (location.segment !== segment.id || entries.has(offset)) continue
      const bytes = await store.get(multihash)
      if (bytes !== undefined) entries.set(offset, encodeEntry({ multihash, offset, bytes }))
    }
  }
  return Buffer.concat([...entries.values()])
}

function encodeEntry({ multihash, offset, bytes }: ScannedBlock): Buffer {
  const fixed = Buffer.allocUnsafe(FIXED_SIZE)
  fixed.writeUInt32BE(offset, 0)
  fixed.writeUInt32BE(bytes.length, 4)
  fixed.writeUInt8(multihash.length, 8)
  fixed.writeUInt8(isPbLeaf(bytes) ? 1 : 0, 9)
  return Buffer.concat([fixed, multihash])
}

/** Decodes a manifest that has passed {@link isManifestOf}. */
export function* decodeManifest(manifest: Buffer): Generator<ListedBlock> {
  for (let start = 0; start < manifest.length;) {
    const end = start + FIXED_SIZE + manifest.readUInt8(start + 8)
    const length = manifest.readUInt32BE(start + 4)
    const flag = manifest.readUInt8(start + 9)
    const head = manifest.subarray(end, flag === HEAD_SIZE ? end + HEAD_SIZE : end)
    yield {
      offset: manifest.readUInt32BE(start),
      length,
      multihash: manifest.subarray(start + FIXED_SIZE, end),
      isLeaf: head.length > 0 ? isPbLeaf(head, length) : flag === 1
    }
    start = end + head.length
  }
}

/** Name of an object, without an extension. It depends on the content, so no upload can overwrite other blocks. */
export function objectName({ id, size }: Segment, manifest: Buffer): string {
  return `${String(id).padStart(8, '0')}-${size}-${checksum(manifest)}`
}

/** @returns the ID and size of the segment at the time of its upload; undefined for a foreign name */
export function parseObjectName(name: string): { id: number; size: number } | undefined {
  const match = NAME.exec(name)
  return match === null ? undefined : { id: Number(match[1]), size: Number(match[2]) }
}

export function isManifestOf(name: string, manifest: Buffer): boolean {
  return name.endsWith(checksum(manifest))
}

function checksum(manifest: Buffer): string {
  return createHash('sha256').update(manifest).digest('hex').slice(0, 32)
}
