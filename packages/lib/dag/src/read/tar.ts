import { nextTick } from 'node:process'
import { createTarPacker } from 'modern-tar'
import type { TarHeader } from 'modern-tar'
import type { BlockReader } from './interface.ts'
import { KuboError } from './errors.ts'
import type { UnixfsNode } from './node.ts'
import { readFile } from './file.ts'
import { walkTree } from './tree.ts'
import type { TreeOptions } from './tree.ts'

/** Maximum length of a path, which operating systems limit, too. Directories can be nested to any depth. */
const MAX_PATH = 4096
/** Latest time in a header without extensions, in seconds since the Unix epoch. */
const MAX_TIME = 8 ** 11 - 1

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
  // Reads the first bytes of a file before its header is sent, so that a missing block results in an error status.
  const content = root.type === 'file' ? await startReading(readFile(blocks, root, options)) : undefined
  const tar = new TarWriter()
  yield* tar.add(headerOf(root, name), content)
  for await (const { path, node } of walkTree(blocks, root, name, options)) {
    yield* tar.add(headerOf(node, path), node.type === 'file' ? readFile(blocks, node, options) : undefined)
  }
  yield* tar.end()
}

function headerOf(node: UnixfsNode, name: string): TarHeader {
  if (name.length > MAX_PATH) {
    throw new KuboError(`a path is longer than ${MAX_PATH} characters: download a subdirectory instead`)
  }
  const seconds = Math.min(Math.max(0, Number(node.mtime?.secs ?? Date.now() / 1000)), MAX_TIME)
  const header = (mode: number): TarHeader => ({
    name,
    size: 0,
    mode: (node.mode ?? mode) & 0o7777,
    mtime: new Date(seconds * 1000),
    // Tells a stored time from that of the request, and has its fraction.
    ...(node.mtime !== undefined && { pax: { mtime: paxTime(node.mtime) } })
  })
  // Without the customary trailing slash, which `ipfs get` rejects.
  if (node.type === 'directory') return { ...header(0o755), type: 'directory' }
  if (node.type === 'symlink') return { ...header(0o777), type: 'symlink', linkname: node.target }
  return { ...header(0o644), type: 'file', size: node.size }
}

/** Decimal seconds. Before 1970, the fraction would have to count backwards, so it is dropped. */
function paxTime({ secs, nsecs = 0 }: NonNullable<UnixfsNode['mtime']>): string {
  return secs < 0n || nsecs === 0 ? String(secs) : `${secs}.${String(nsecs).padStart(9, '0')}`
}

/** Waits for the first bytes. */
async function startReading(bytes: AsyncGenerator<Uint8Array>): Promise<AsyncIterable<Uint8Array>> {
  const first = await bytes.next()
  return (async function* () {
    if (first.done !== true) yield first.value
    yield* bytes
  })()
}

/**
 * Yields the output of the packer after each write. As a stream, it would read 8 MiB ahead of every slow client, and
 * discard them after an error.
 */
class TarWriter {
  readonly #packer = createTarPacker()
  readonly #reader = this.#packer.readable.getReader()
  #next = this.#read()

  async *add(header: TarHeader, content: AsyncIterable<Uint8Array> | undefined): AsyncGenerator<Uint8Array> {
    const body = this.#packer.controller.add(header).getWriter()
    yield* this.#output()
    for await (const chunk of content ?? []) {
      await body.write(chunk)
      yield* this.#output()
    }
    await body.close()
    yield* this.#output()
  }

  async *end(): AsyncGenerator<Uint8Array> {
    this.#packer.controller.finalize()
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

  /** The call that causes an error of the packer throws it as well. */
  #read(): Promise<Uint8Array | undefined> {
    return this.#reader.read().then(
      ({ value }) => value,
      () => undefined
    )
  }
}

/** Stays in this turn of the event loop, so that the server can send many small files with one system call. */
function afterMicrotasks(): Promise<undefined> {
  return new Promise((resolve) => queueMicrotask(() => nextTick(resolve)))
}
