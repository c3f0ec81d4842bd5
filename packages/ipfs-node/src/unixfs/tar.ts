import type { BlockReader, ReadOptions } from '../dag/blocks.ts'
import { KuboError } from '../errors.ts'
import type { UnixfsNode } from './node.ts'
import { readFile } from './read.ts'
import { walkTree } from './tree.ts'

const BLOCK = 512
const MAX_NAME = 100
/** Maximum length of a path, which operating systems limit, too. Directories can be nested to any depth. */
const MAX_PATH = 4096
/** Maximum size of a file in a header without extensions, in bytes. */
const MAX_OCTAL = 8 ** 11 - 1

const FILE = '0'
const SYMLINK = '2'
const DIRECTORY = '5'
const EXTENDED = 'x'

interface TarEntry {
  name: string
  type: string
  size: number
  mode: number
  mtime: number
  target?: string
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
  options: ReadOptions = {}
): AsyncGenerator<Uint8Array> {
  // Reads the first bytes of a file before its header is sent, so that a missing block results in an error status.
  const content = root.type === 'file' ? await startReading(readFile(blocks, root, options)) : undefined
  yield* writeEntry(blocks, root, name, options, content)
  for await (const { path, node } of walkTree(blocks, root, name, options))
    yield* writeEntry(blocks, node, path, options)
  yield Buffer.alloc(2 * BLOCK)
}

/** Encodes a file, a symbolic link, or a directory without its entries. */
async function* writeEntry(
  blocks: BlockReader,
  node: UnixfsNode,
  name: string,
  options: ReadOptions,
  content: AsyncIterable<Uint8Array> = readFile(blocks, node, options)
): AsyncGenerator<Uint8Array> {
  if (name.length > MAX_PATH) {
    throw new KuboError(`a path is longer than ${MAX_PATH} characters: get a directory at a lower level`)
  }
  const mtime = node.mtime === undefined ? Math.floor(Date.now() / 1000) : Number(node.mtime.secs)
  if (node.type === 'directory') {
    yield* headers({ name: `${name}/`, type: DIRECTORY, size: 0, mode: node.mode ?? 0o755, mtime })
  } else if (node.type === 'symlink') {
    yield* headers({ name, type: SYMLINK, size: 0, mode: node.mode ?? 0o777, mtime, target: node.target })
  } else {
    yield* headers({ name, type: FILE, size: node.size, mode: node.mode ?? 0o644, mtime })
    yield* content
    const rest = node.size % BLOCK
    if (rest > 0) yield Buffer.alloc(BLOCK - rest)
  }
}

/** Waits for the first bytes. */
async function startReading(bytes: AsyncGenerator<Uint8Array>): Promise<AsyncIterable<Uint8Array>> {
  const first = await bytes.next()
  return (async function* () {
    if (first.done !== true) yield first.value
    yield* bytes
  })()
}

/** Header of an entry, preceded by a pax header for values that do not fit. */
function* headers(entry: TarEntry): Generator<Uint8Array> {
  const records: string[] = []
  if (Buffer.byteLength(entry.name) > MAX_NAME || !isAscii(entry.name)) records.push(record('path', entry.name))
  const target = entry.target ?? ''
  if (Buffer.byteLength(target) > MAX_NAME || !isAscii(target)) records.push(record('linkpath', target))
  if (entry.size > MAX_OCTAL) records.push(record('size', String(entry.size)))
  if (records.length > 0) {
    const body = Buffer.from(records.join(''))
    yield header({ name: 'PaxHeaders/entry', type: EXTENDED, size: body.length, mode: 0o644, mtime: 0 })
    yield body
    yield Buffer.alloc((BLOCK - (body.length % BLOCK)) % BLOCK)
  }
  yield header(entry)
}

function header({ name, type, size, mode, mtime, target }: TarEntry): Uint8Array {
  const block = Buffer.alloc(BLOCK)
  const octal = (value: number, offset: number, digits: number): void => {
    block.write(
      Math.min(Math.max(0, value), 8 ** digits - 1)
        .toString(8)
        .padStart(digits, '0'),
      offset,
      'latin1'
    )
  }
  Buffer.from(name).copy(block, 0, 0, MAX_NAME)
  octal(mode & 0o7777, 100, 7)
  octal(0, 108, 7)
  octal(0, 116, 7)
  octal(size, 124, 11)
  octal(mtime, 136, 11)
  block.fill(' ', 148, 156)
  block.write(type, 156, 'latin1')
  if (target !== undefined) Buffer.from(target).copy(block, 157, 0, MAX_NAME)
  block.write('ustar\u000000', 257, 'latin1')
  const sum = block.reduce((total, byte) => total + byte, 0)
  block.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148, 'latin1')
  return block
}

/** Encodes a pax record, `LENGTH KEY=VALUE\n`, whose length includes itself. */
function record(key: string, value: string): string {
  const rest = Buffer.byteLength(` ${key}=${value}\n`)
  let length = rest + String(rest).length
  if (String(length).length > String(rest).length) length = rest + String(length).length
  return `${length} ${key}=${value}\n`
}

function isAscii(text: string): boolean {
  return /^[\x20-\x7e]*$/.test(text)
}
