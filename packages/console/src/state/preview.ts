import type { FileInfo } from '@ipfs-cluster/api'
import { ApiError } from '@ipfs-cluster/client'
import { imageTypeOf, textOf } from '../logic/preview.ts'
import { take } from '../logic/take.ts'
import { client } from './api.ts'

/** Entries of a directory that are shown, and bytes that are read of a text and of an image. */
export const MAX_ENTRIES = 200
export const MAX_TEXT = 64_000
const MAX_IMAGE = 16_000_000

/** What can be shown of a file or directory. */
export type Preview =
  | { readonly kind: 'directory'; readonly entries: readonly FileInfo[] }
  | { readonly kind: 'text'; readonly text: string; readonly isCut: boolean }
  | { readonly kind: 'image'; readonly image: Blob }
  | { readonly kind: 'other' }

/** Reads the start of a file, or the first entries of a directory. @param path - a CID, with a path below it */
export async function loadPreview(path: string, signal: AbortSignal): Promise<Preview> {
  const start = await readFile(path, MAX_TEXT, signal)
  if (start === undefined)
    return { kind: 'directory', entries: await take(client.value.contentDetails(path, { signal }), MAX_ENTRIES) }
  const type = imageTypeOf(start)
  if (type === undefined) {
    const text = textOf(start)
    return text === undefined ? { kind: 'other' } : { kind: 'text', text, isCut: start.length === MAX_TEXT }
  }
  const image = start.length < MAX_TEXT ? start : await readFile(path, MAX_IMAGE, signal)
  if (image === undefined || image.length === MAX_IMAGE) return { kind: 'other' }
  return { kind: 'image', image: new Blob([image], { type }) }
}

/** Reads at most `length` bytes. @returns undefined for a directory */
async function readFile(
  path: string,
  length: number,
  signal: AbortSignal
): Promise<Uint8Array<ArrayBuffer> | undefined> {
  const chunks: Uint8Array<ArrayBuffer>[] = []
  let isFile = true
  const onOpen = ({ isDirectory }: { readonly isDirectory: boolean }): void => void (isFile = !isDirectory)
  try {
    for await (const chunk of client.value.content(path, { length, signal, onOpen })) {
      if (!isFile) break
      chunks.push(new Uint8Array(chunk))
    }
  } catch (error) {
    // An empty file has no range.
    if (!(error instanceof ApiError && error.status === 416)) throw error
  }
  return isFile ? new Uint8Array(await new Blob(chunks).arrayBuffer()) : undefined
}
