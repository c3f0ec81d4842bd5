/**
 * Distinguishes encrypted content from plaintext, without a key. The check only guards against mistakes: a client can
 * put anything behind the first line of an age file. Uploads are checked before their blocks are stored, because an
 * IPFS node serves every block that it stores.
 */
import { AGE_VERSION_LINE, INDEX_NAME, MANIFEST_NAME, OBJECT_NAME, SIZE_STANZA } from '@ipfs-cluster/api'
import type { AddEntry, Block } from '@ipfs-cluster/dag'
import { KuboError, listDirectory, NoLinkError, parseNode, readFile, resolve, unixfsNode } from '@ipfs-cluster/dag/read'
import type { BlockReader, UnixfsNode } from '@ipfs-cluster/dag/read'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

const SIGNATURE = Buffer.from(AGE_VERSION_LINE)

/** The line that follows the signature if a file has an encrypted size. */
const WITH_SIZE = new RegExp(`^-> ${SIZE_STANZA} ([\\w-]{48})\n`)

/** Bytes at the start of an age file that contain that line. */
const START_SIZE = 128

/** Maximum number of directory entries whose names are checked. */
const MAX_LISTED = 1000

/** The facts about encrypted content that need no key. */
export interface Encryption {
  /** See `AliasVersion.encryptedSize`. Empty for none. */
  readonly encryptedSize: string
}

/** @returns undefined unless the DAG is an age file or an encrypted directory @throws if a block cannot be read */
export async function encryptionOf(
  blocks: BlockReader,
  root: CID,
  options: AbortOptions
): Promise<Encryption | undefined> {
  try {
    const node = await unixfsNode(blocks, root, options)
    if (node.type !== 'directory') return await readAgeFile(blocks, node, options)
    const marker =
      (await findEntry(blocks, root, INDEX_NAME, options)) ?? (await findEntry(blocks, root, MANIFEST_NAME, options))
    if (marker === undefined) return undefined
    let count = 0
    for await (const { name } of listDirectory(blocks, node, options)) {
      if (name !== marker.name && !OBJECT_NAME.test(name)) return undefined
      if (++count === MAX_LISTED) break
    }
    return await readAgeFile(blocks, await unixfsNode(blocks, marker.cid, options), options)
  } catch (err) {
    // The DAG is not UnixFS.
    if (err instanceof KuboError) return undefined
    throw err
  }
}

/**
 * Passes on the entries of an upload. Throws `refusal` at the first one that is neither a directory nor an age file.
 */
export async function* onlyAgeFiles(entries: AsyncIterable<AddEntry>, refusal: Error): AsyncGenerator<AddEntry> {
  for await (const entry of entries) {
    if (entry.kind === 'directory') yield entry
    else if (entry.kind === 'file' && entry.content) yield { ...entry, content: withSignature(entry.content, refusal) }
    else throw refusal
  }
}

/**
 * Returns a check for the blocks of a CAR file. Only its first block with file data is known to begin a file.
 *
 * @param refusal - the error to throw for plaintext
 */
export function firstFileCheck(refusal: Error): (block: Block) => void {
  let isChecked = false
  return ({ cid, data: bytes }) => {
    if (isChecked) return
    const node = tryParseNode(cid, bytes)
    if (node === undefined || node.type === 'symlink') throw refusal
    if (node.type === 'directory' || node.data.length === 0) return
    const start = node.data.subarray(0, SIGNATURE.length)
    if (!SIGNATURE.subarray(0, start.length).equals(start)) throw refusal
    isChecked = true
  }
}

async function findEntry(
  blocks: BlockReader,
  root: CID,
  name: string,
  options: AbortOptions
): Promise<{ name: string; cid: CID } | undefined> {
  try {
    return { name, cid: (await resolve(blocks, { namespace: 'ipfs', root, segments: [name] }, options)).cid }
  } catch (err) {
    if (err instanceof NoLinkError) return undefined
    throw err
  }
}

async function readAgeFile(
  blocks: BlockReader,
  node: UnixfsNode,
  options: AbortOptions
): Promise<Encryption | undefined> {
  if (node.type !== 'file' || node.size < SIGNATURE.length) return undefined
  const parts = await Array.fromAsync(readFile(blocks, node, { ...options, length: Math.min(node.size, START_SIZE) }))
  const start = Buffer.concat(parts).toString('latin1')
  if (!start.startsWith(AGE_VERSION_LINE)) return undefined
  return { encryptedSize: WITH_SIZE.exec(start.slice(AGE_VERSION_LINE.length))?.[1] ?? '' }
}

/** Holds back the first bytes until they are known to be the signature. */
async function* withSignature(
  content: NonNullable<AddEntry['content']>,
  refusal: Error
): NonNullable<AddEntry['content']> {
  let start: Buffer | undefined = Buffer.alloc(0)
  for await (const piece of content) {
    if (start === undefined) {
      yield piece
      continue
    }
    start = Buffer.concat([start, piece].flat())
    if (start.length < SIGNATURE.length) continue
    if (!SIGNATURE.equals(start.subarray(0, SIGNATURE.length))) throw refusal
    yield start
    start = undefined
  }
  if (start !== undefined) throw refusal
}

function tryParseNode(cid: CID, bytes: Uint8Array): UnixfsNode | undefined {
  try {
    return parseNode(cid, bytes)
  } catch {
    return undefined
  }
}
