import { lstat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { createTarPacker } from 'modern-tar'
import type { TarHeader, TarPackController } from 'modern-tar'
import { localEntries, readFile } from '../add/local.ts'
import type { LocalEntry, WalkOptions } from '../add/local.ts'
import { isWebUrl, readUrl } from '../add/web.ts'
import { DIRECTORY_COMMENT } from './format.ts'

/** Name of the directory that wraps several paths in the archive. */
const WRAPPER = 'content'

const NS_PER_MS = 1_000_000n

export interface PlaintextOptions extends WalkOptions {
  /** Wraps the paths in a directory. Required for several paths. */
  readonly wrap: boolean
}

/**
 * Returns the bytes to encrypt for the arguments of `add`: the content of a file or URL, or a TAR archive of a
 * directory. Checks every argument before anything is read.
 *
 * @throws ExitError for an argument that cannot be added
 */
export async function openPlaintext(
  paths: readonly string[],
  options: PlaintextOptions
): Promise<AsyncIterable<Uint8Array>> {
  const sources = new Map<string, AsyncIterable<LocalEntry>>()
  for (const path of paths) {
    if (isWebUrl(path)) {
      if (!options.wrap) return readUrl(path)
      throw new ExitError(
        'error : cannot encrypt a URL in a directory, because its size is unknown. Add it separately.'
      )
    }
    // Gives "." and ".." their real names.
    const absolute = resolve(path)
    const entries = await localEntries(absolute, { ...options, preserveMode: true, preserveMtime: true })
    if (!options.wrap) return openSingle(absolute, entries)
    const name = basename(absolute)
    if (name === '' || sources.has(name)) {
      throw new ExitError(`error : ${path} has no unique name in the encrypted directory. Add it separately.`)
    }
    sources.set(name, entries)
  }
  return pack(wrap(sources.values()))
}

async function openSingle(path: string, entries: AsyncIterable<LocalEntry>): Promise<AsyncIterable<Uint8Array>> {
  const stats = await lstat(path)
  if (stats.isDirectory()) return pack(entries)
  if (stats.isFile()) return readFile(path)
  throw new ExitError(`error : ${path} is not a file or directory. If it is a symbolic link, add its target.`)
}

async function* wrap(sources: Iterable<AsyncIterable<LocalEntry>>): AsyncGenerator<LocalEntry> {
  yield { type: 'directory', name: WRAPPER }
  for (const source of sources) {
    for await (const entry of source) yield { ...entry, name: `${WRAPPER}/${entry.name}` }
  }
}

async function* pack(entries: AsyncIterable<LocalEntry>): AsyncGenerator<Uint8Array> {
  const { readable, controller } = createTarPacker()
  writeEntries(controller, entries).catch((error: unknown) => controller.error(error))
  yield* readable
}

async function writeEntries(archive: TarPackController, entries: AsyncIterable<LocalEntry>): Promise<void> {
  let pax: Record<string, string> = { comment: DIRECTORY_COMMENT }
  for await (const entry of entries) {
    const body = archive.add({ ...headerOf(entry), pax }).getWriter()
    for await (const chunk of contentOf(entry)) await body.write(chunk)
    await body.close()
    pax = {}
  }
  archive.finalize()
}

function headerOf(entry: LocalEntry): TarHeader {
  const { type, name, size = 0, mode, mtimeNs } = entry
  return {
    type,
    name: type === 'directory' ? `${name}/` : name,
    size,
    ...(mode !== undefined && { mode: mode & 0o7777 }),
    ...(mtimeNs !== undefined && { mtime: new Date(Number(mtimeNs / NS_PER_MS)) }),
    ...(entry.type === 'symlink' && { linkname: entry.target })
  }
}

/** @throws Error if a file no longer has the size that its header states */
async function* contentOf(entry: LocalEntry): AsyncGenerator<Uint8Array> {
  if (entry.type !== 'file') return
  let remaining = entry.size ?? 0
  for await (const chunk of entry.content instanceof Uint8Array ? [entry.content] : entry.content) {
    remaining -= chunk.length
    if (remaining < 0) break
    yield chunk
  }
  if (remaining !== 0)
    throw new Error(`${entry.name} changed size while it was read. Stop writing to it and try again.`)
}
