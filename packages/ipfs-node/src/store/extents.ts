/**
 * @packageDocumentation
 *
 * Reads blocks from the files of a node in another process, so that they are not copied through the node. This entry
 * does not load the node.
 */
import { open } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { MAX_GAP, runsOf } from './runs.ts'
import type { Range } from './runs.ts'

/** Maximum bytes of one read. */
const MAX_RUN = 2 << 20

/** Receives the bytes between the blocks of one read. */
const GAP = Buffer.allocUnsafeSlow(MAX_GAP)

/** The place of a block in a file. A compaction can remove the file at any time. */
export interface Extent extends Range {
  readonly path: string
}

type Indexed = Extent & { readonly index: number }

/**
 * Yields the unverified bytes of extents, each with its index, in the order of the files. Omits those that cannot be
 * read: only the node classifies and records damage.
 *
 * Makes one system call at a time, so that a disk that hangs blocks only one thread. Opens each file again, because an
 * open descriptor outlives a deleted file and an unmounted disk.
 */
export async function* readExtents(
  extents: readonly (Extent | undefined)[]
): AsyncGenerator<[index: number, bytes: Uint8Array][], void, void> {
  const located = extents.flatMap((extent, index) => (extent === undefined ? [] : { ...extent, index }))
  for (const [path, inFile] of Map.groupBy(located, (extent) => extent.path)) {
    const file = await open(path, 'r').catch(() => undefined)
    if (file === undefined) continue
    try {
      for (const run of runsOf(inFile, MAX_RUN)) yield await readRun(file, run).catch(() => [])
    } finally {
      await file.close().catch(() => {})
    }
  }
}

/** Each block gets a buffer of its own, so that it does not keep the others in memory. */
async function readRun(file: FileHandle, run: readonly Indexed[]): Promise<[number, Uint8Array][]> {
  const start = run[0]?.offset ?? 0
  const blocks = new Map<number, Buffer>()
  const buffers: Buffer[] = []
  let end = start
  for (const { offset, length } of run) {
    // A block can be requested more than once.
    if (offset < end) continue
    const bytes = Buffer.allocUnsafe(length)
    blocks.set(offset, bytes)
    buffers.push(GAP.subarray(0, offset - end), bytes)
    end = offset + length
  }
  const { bytesRead } = await file.readv(buffers, start)
  return run.flatMap(({ index, offset }): [number, Uint8Array][] => {
    const bytes = blocks.get(offset)
    return bytes === undefined || offset + bytes.length > start + bytesRead ? [] : [[index, bytes]]
  })
}
