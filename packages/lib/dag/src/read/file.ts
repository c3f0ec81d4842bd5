import { timeSliced, yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { BlockReader, ReadOptions } from './interface.ts'
import { KuboError } from './errors.ts'
import type { UnixfsNode } from './node.ts'
import { parseNode } from './node.ts'

/** Default of {@link ReadOptions.readAhead}. */
export const READ_AHEAD = 8
/** Maximum number of blocks in memory that were read ahead at different depths of a file, which can be of any depth. */
const MAX_AHEAD = 4 * READ_AHEAD
/** Maximum number of queued links. A file of two levels with blocks of the maximum size has 80,000. */
const MAX_PIECES = 100_000
/** Bytes needed to detect the content type of a file. */
const START_SIZE = 512

type FileNode = UnixfsNode & { type: 'file' }

export interface RangeOptions extends ReadOptions {
  /**
   * Position of the first byte.
   *
   * @default 0
   */
  offset?: number
  /**
   * Maximum number of bytes.
   *
   * @default the rest of the file
   */
  length?: number
}

/** Child node of a file, with its range in the file. */
interface Piece {
  cid: CID
  start: number
  end: number
  bytes?: Promise<Uint8Array> | undefined
}

/**
 * Reads a file or a range of it. The number of bytes always matches the size of the file.
 *
 * @throws KuboError if a node has more or fewer bytes than its parent says
 */
export async function* readFile(
  blocks: BlockReader,
  root: UnixfsNode,
  options: RangeOptions = {}
): AsyncGenerator<Uint8Array> {
  if (root.type === 'directory') throw new KuboError('this dag node is a directory')
  if (root.type === 'symlink') throw new KuboError('this dag node is not a regular file')
  const from = options.offset ?? 0
  const to = Math.min(root.size, from + (options.length ?? root.size))
  /** Stack of the pieces to read. */
  const pieces: Piece[] = []
  const ahead = new Set<Piece>()
  let file = root
  let start = 0
  for (;;) {
    const data = file.data.subarray(Math.max(0, from - start), Math.max(0, to - start))
    if (data.length > 0) yield data
    for (const piece of (await piecesIn(file, start, from, to)).reverse()) pieces.push(piece)
    if (pieces.length > MAX_PIECES) throw new KuboError(`the file has blocks with more than ${MAX_PIECES} links`)
    for (const piece of pieces.slice(-(options.readAhead ?? READ_AHEAD)).reverse()) {
      ahead.add(piece)
      piece.bytes ??= blocks.get(piece.cid, options)
      // Errors are handled when the piece is due.
      piece.bytes.catch(() => {})
    }
    for (const piece of ahead) {
      if (ahead.size <= MAX_AHEAD) break
      ahead.delete(piece)
      piece.bytes = undefined
    }
    const piece = pieces.pop()
    if (piece === undefined) return
    ahead.delete(piece)
    const bytes = await (piece.bytes ?? blocks.get(piece.cid, options))
    // The piece is in the old generation by now, and would keep its block until the next full garbage collection.
    piece.bytes = undefined
    file = await timeSliced(() => parsePiece(piece, bytes))
    start = piece.start
  }
}

/** Reads the first bytes of a file, enough to detect its content type. */
export async function readStart(blocks: BlockReader, file: UnixfsNode, options: ReadOptions = {}): Promise<Uint8Array> {
  for await (const bytes of readFile(blocks, file, { ...options, length: START_SIZE })) return bytes
  return new Uint8Array(0)
}

/** Children of a node that overlap the range. */
async function piecesIn(
  { data, links, partSizes }: FileNode,
  fileStart: number,
  from: number,
  to: number
): Promise<Piece[]> {
  const pieces: Piece[] = []
  let start = fileStart + data.length
  let index = 0
  for (const { cid } of links) {
    await yieldIfDue()
    const size = partSizes[index++] ?? 0
    const end = start + size
    if (size > 0 && end > from && start < to) pieces.push({ cid, start, end })
    start = end
  }
  return pieces
}

function parsePiece({ cid, start, end }: Piece, bytes: Uint8Array): FileNode {
  const node = parseNode(cid, bytes)
  if (node.type !== 'file') throw new KuboError(`${cid.toString()} is not a file block`)
  if (node.size === end - start) return node
  throw new KuboError(`malformed file: ${cid.toString()} has ${node.size} bytes instead of ${end - start}`)
}
