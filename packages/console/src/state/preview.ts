import { AGE_VERSION_LINE, INDEX_NAME, MANIFEST_NAME, OBJECT_NAME } from '@ipfs-cluster/api'
import type { FileInfo } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import { imageTypeOf, textOf } from '../logic/preview.ts'
import { take } from '../logic/take.ts'
import { client } from './api.ts'

/** The maximum number of bytes that are read from a text file and from an image. */
export const MAX_TEXT = 64_000
const MAX_IMAGE = 16_000_000

/** The preview of a file or directory. */
export type Preview =
  | { readonly kind: 'directory'; readonly entries: readonly FileInfo[]; readonly isCut: boolean }
  | { readonly kind: 'text'; readonly text: string; readonly isCut: boolean }
  | { readonly kind: 'image'; readonly image: Blob }
  | { readonly kind: 'encrypted' | 'other' }

/**
 * Reads the start of a file, or the first entries of a directory.
 *
 * @param path - a CID, with a path below it
 */
export async function loadPreview(path: string, maxEntries: number, signal: AbortSignal): Promise<Preview> {
  const start = await readFile(path, MAX_TEXT, signal)
  // Below a plain root, encrypted content is a file like any other.
  const isRoot = !path.includes('/')
  if (start === undefined) {
    if ((await client.value.contentStat(path, { signal })).type === 'symlink') return { kind: 'other' }
    const entries = await take(client.value.contentDetails(path, { signal }), maxEntries + 1)
    const isCut = entries.length > maxEntries
    if (isRoot && (await isEncrypted(path, entries, isCut, signal))) return { kind: 'encrypted' }
    return { kind: 'directory', entries: entries.slice(0, maxEntries), isCut }
  }
  if (isRoot && textOf(start.subarray(0, AGE_VERSION_LINE.length)) === AGE_VERSION_LINE) return { kind: 'encrypted' }
  const type = imageTypeOf(start)
  if (type === undefined) {
    const text = textOf(start)
    return text === undefined ? { kind: 'other' } : { kind: 'text', text, isCut: start.length === MAX_TEXT }
  }
  const image = start.length < MAX_TEXT ? start : await readFile(path, MAX_IMAGE, signal)
  if (image === undefined || image.length === MAX_IMAGE) return { kind: 'other' }
  return { kind: 'image', image: new Blob([image], { type }) }
}

/**
 * True for a directory with only encrypted objects and their index or manifest.
 *
 * @param isCut - true if the index may be among further entries
 */
async function isEncrypted(
  path: string,
  entries: readonly FileInfo[],
  isCut: boolean,
  signal: AbortSignal
): Promise<boolean> {
  const others = entries.filter(({ name }) => !OBJECT_NAME.test(name))
  const markers = [INDEX_NAME, MANIFEST_NAME]
  if (others.length > 0 || !isCut) return others.length === 1 && markers.includes(others[0]?.name ?? '')
  const stats = markers.map((name) => client.value.contentStat(`${path}/${name}`, { signal }))
  return Promise.any(stats).then(Boolean, () => false)
}

/**
 * Reads at most `length` bytes.
 *
 * @returns undefined for a directory or a symbolic link
 */
async function readFile(
  path: string,
  length: number,
  signal: AbortSignal
): Promise<Uint8Array<ArrayBuffer> | undefined> {
  const chunks: Uint8Array<ArrayBuffer>[] = []
  let isFile = true
  const onOpen = ({ isDirectory }: { readonly isDirectory: boolean }): void => {
    isFile = !isDirectory
  }
  try {
    for await (const chunk of client.value.content(path, { length, signal, onOpen })) {
      if (!isFile) break
      chunks.push(new Uint8Array(chunk))
    }
  } catch (error) {
    // A range request for an empty file fails, so that error counts as empty content.
    if (!hasCode(error, 'ERR_BAD_RANGE')) throw error
  }
  return isFile ? new Uint8Array(await new Blob(chunks).arrayBuffer()) : undefined
}
