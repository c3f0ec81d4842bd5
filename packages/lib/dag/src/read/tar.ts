import { nextTick } from 'node:process'
import { createTarPacker } from 'modern-tar'
import type { TarHeader } from 'modern-tar'
import type { BlockReader } from './interface.ts'
import { KuboError } from './errors.ts'
import type { UnixfsNode } from './node.ts'
import { readFile } from './file.ts'
import { walkTree } from './tree.ts'
import type { TreeOptions } from './tree.ts'

/** The maximum length of a path. Operating systems limit paths too, whereas directories can be nested to any depth. */
const MAX_PATH = 4096
/** The latest time in a header without extensions, in seconds since the Unix epoch. */
const MAX_TIME = 8 ** 11 - 1
/** The permissions for entries without a stored mode. */
const DEFAULT_MODES = { file: 0o644, directory: 0o755, symlink: 0o777 }

/** The metadata of one entry in a tar archive. */
export interface TarEntry {
  readonly type: 'file' | 'directory' | 'symlink'
  /** The path in the archive. Omit the customary trailing slash of a directory, which `ipfs get` rejects. */
  readonly name: string
  /** The size of a file in bytes. @default 0 */
  readonly size?: number | undefined
  /** The target of a symbolic link. */
  readonly linkname?: string | undefined
  /** @default 0o644 for a file, 0o755 for a directory, and 0o777 for a symbolic link */
  readonly mode?: number | undefined
  /**
   * The stored modification time in Unix seconds, as a number and as exact decimal text. The text becomes a pax record,
   * which keeps the fraction and distinguishes a stored time from the default.
   *
   * @default the current time
   */
  readonly mtime?: { readonly seconds: number; readonly text: string } | undefined
}

/** Packs entries into a tar archive with pax extensions. It buffers up to 8 MiB of output before writes wait. */
export class TarPacker {
  /** Reads the bytes of the archive. Canceling it makes all further writes fail. */
  readonly reader: ReadableStreamDefaultReader<Uint8Array>
  readonly #controller: ReturnType<typeof createTarPacker>['controller']

  constructor() {
    const { readable, controller } = createTarPacker()
    this.reader = readable.getReader()
    this.#controller = controller
  }

  /**
   * Writes the header of an entry. Check its name with {@link tarPathProblem} first.
   *
   * @returns the writer for the content. Close it before you add the next entry, even if there is no content.
   */
  add({ type, name, size = 0, linkname, mode, mtime }: TarEntry): WritableStreamDefaultWriter<Uint8Array> {
    const seconds = mtime?.seconds ?? Date.now() / 1000
    const header: TarHeader = {
      type,
      name,
      size,
      mode: (mode ?? DEFAULT_MODES[type]) & 0o7777,
      mtime: new Date(Math.min(Math.max(0, seconds), MAX_TIME) * 1000),
      ...(linkname !== undefined && { linkname }),
      ...(mtime !== undefined && { pax: { mtime: mtime.text } })
    }
    return this.#controller.add(header).getWriter()
  }

  /** Writes the end of the archive, and closes the output. */
  finalize(): void {
    this.#controller.finalize()
  }
}

/** Returns an error message if a path is too long for an archive, and undefined otherwise. */
export function tarPathProblem(name: string): string | undefined {
  if (name.length <= MAX_PATH) return undefined
  return `a path is longer than ${MAX_PATH} characters: download a subdirectory instead`
}

/**
 * Encodes a file or directory as a tar archive with pax extensions.
 *
 * @param name - path of the root in the archive
 */
export async function* writeTar(
  blocks: BlockReader,
  root: UnixfsNode,
  name: string,
  options: TreeOptions = {}
): AsyncGenerator<Uint8Array> {
  // The first bytes of a file are read before its header is sent, so that a missing block results in an error status.
  const content = root.type === 'file' ? await startReading(readFile(blocks, root, options)) : undefined
  const tar = new TarWriter()
  yield* tar.add(entryOf(root, name), content)
  for await (const { path, node } of walkTree(blocks, root, name, options)) {
    yield* tar.add(entryOf(node, path), node.type === 'file' ? readFile(blocks, node, options) : undefined)
  }
  yield* tar.end()
}

function entryOf(node: UnixfsNode, name: string): TarEntry {
  const problem = tarPathProblem(name)
  if (problem !== undefined) throw new KuboError(problem)
  const mtime = node.mtime && { seconds: Number(node.mtime.secs), text: paxTime(node.mtime) }
  const common = { name, mode: node.mode, mtime }
  if (node.type === 'directory') return { ...common, type: 'directory' }
  if (node.type === 'symlink') return { ...common, type: 'symlink', linkname: node.target }
  return { ...common, type: 'file', size: node.size }
}

/** Formats a time as decimal seconds. Before 1970, the fraction would have to count backwards, so it is dropped. */
function paxTime({ secs, nsecs = 0 }: NonNullable<UnixfsNode['mtime']>): string {
  return secs < 0n || nsecs === 0 ? String(secs) : `${secs}.${String(nsecs).padStart(9, '0')}`
}

/** Waits for the first chunk, and returns the complete stream. */
async function startReading(bytes: AsyncGenerator<Uint8Array>): Promise<AsyncIterable<Uint8Array>> {
  const first = await bytes.next()
  return (async function* () {
    if (first.done !== true) yield first.value
    yield* bytes
  })()
}

/**
 * Yields the output of the packer after each write. Used as a plain stream, the packer would read 8 MiB ahead of every
 * slow client, and discard those bytes after an error.
 */
class TarWriter {
  readonly #packer = new TarPacker()
  #next = this.#read()

  async *add(entry: TarEntry, content: AsyncIterable<Uint8Array> | undefined): AsyncGenerator<Uint8Array> {
    const body = this.#packer.add(entry)
    yield* this.#output()
    for await (const chunk of content ?? []) {
      await body.write(chunk)
      yield* this.#output()
    }
    await body.close()
    yield* this.#output()
  }

  async *end(): AsyncGenerator<Uint8Array> {
    this.#packer.finalize()
    for (let chunk = await this.#next; chunk !== undefined; chunk = await this.#read()) yield chunk
  }

  /** Yields the chunks that are ready. */
  async *#output(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const chunk = await Promise.race([this.#next, afterMicrotasks()])
      if (chunk === undefined) return
      this.#next = this.#read()
      yield chunk
    }
  }

  /** Reads the next chunk. Errors are ignored here, because the call to the packer that caused one throws it too. */
  #read(): Promise<Uint8Array | undefined> {
    return this.#packer.reader.read().then(
      ({ value }) => value,
      () => undefined
    )
  }
}

/** Stays in this turn of the event loop, so that the server can send many small files with one system call. */
function afterMicrotasks(): Promise<undefined> {
  return new Promise((resolve) => queueMicrotask(() => nextTick(resolve)))
}
