import { open, stat } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { messageOf } from '@ipfs-cluster/runtime'
import { readHeader } from './header.ts'
import { RuleSet } from './rule-set.ts'

const MAX_LINE_BYTES = 2 << 20
/** Bytes that are parsed in one turn of the event loop. */
const CHUNK_BYTES = 64 << 10
/** Length of `/ipns/a` and a newline. */
const MIN_RULE_BYTES = 8
const REPORTED_LINES = 3
const NEWLINE = 0x0a

/** One `.deny` file. Its rules stay in force while it is read again, and if that fails. */
export class DenyFile {
  readonly #path: string
  #parser = new Parser(0)
  #version = ''
  #failure: string | undefined

  constructor(path: string) {
    this.#path = path
  }

  get rules(): RuleSet {
    return this.#parser.rules
  }

  /** The reason why the file, or some of its lines, is ignored. */
  get problem(): string | undefined {
    if (this.#failure !== undefined) return `cannot load ${this.#path}: ${this.#failure}`
    const { malformed, examples } = this.#parser
    return malformed === 0 ? undefined : `${this.#path}: malformed lines skipped: ${malformed} (${examples.join('; ')})`
  }

  /** Reads the file if it has changed, and returns true in that case. A missing file counts as empty. */
  async refresh(signal: AbortSignal): Promise<boolean> {
    try {
      const stats = await stat(this.#path)
      const version = [stats.ino, stats.size, stats.mtimeMs, stats.ctimeMs].join()
      if (version === this.#version) return false
      // Opening a pipe would wait forever, so only regular files are read.
      if (!stats.isFile()) throw new Error('not a regular file')
      await this.#read(signal)
      this.#version = version
      this.#failure = undefined
      return true
    } catch (err) {
      signal.throwIfAborted()
      this.#version = ''
      this.#failure = isMissing(err) ? undefined : messageOf(err)
      if (!isMissing(err) || this.#parser.offset === 0) return false
      this.#parser = new Parser(0)
      return true
    }
  }

  async #read(signal: AbortSignal): Promise<void> {
    await using file = await open(this.#path)
    const { size } = await file.stat()
    const headerLines = await readHeader(file, size)
    let parser = this.#parser
    const isAppended =
      parser.isResumable &&
      parser.headerLines === headerLines &&
      parser.offset <= size &&
      parser.checksum === (await checksumOf(chunks(file, { start: 0, end: parser.offset, signal })))
    if (!isAppended) parser = new Parser(headerLines)
    const range = { start: parser.offset, end: size, signal }
    parser.rules.reserve(await countRules(chunks(file, range)))
    for await (const chunk of chunks(file, range)) parser.push(chunk)
    parser.end()
    this.#parser = parser
  }
}

/** Converts the bytes of a file to rules. */
class Parser {
  readonly rules = new RuleSet()
  readonly headerLines: number
  /** Problems of the first malformed lines. */
  readonly examples: string[] = []
  malformed = 0
  /** Number of bytes so far, and their CRC-32. */
  offset = 0
  checksum = 0
  /** False if the last line ended without a newline, so that appended bytes would change its rule. */
  isResumable = true
  #line = 0
  #partial: Buffer[] = []
  #partialBytes = 0

  constructor(headerLines: number) {
    this.headerLines = headerLines
  }

  push(chunk: Buffer): void {
    this.offset += chunk.length
    this.checksum = crc32(chunk, this.checksum)
    let start = 0
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      if (this.#partialBytes === 0) this.#addLine(chunk.toString('utf8', start, end))
      else this.#finishPartial(chunk.subarray(start, end))
      start = end + 1
    }
    this.#partialBytes += chunk.length - start
    if (start < chunk.length && this.#partialBytes < MAX_LINE_BYTES)
      this.#partial.push(Buffer.from(chunk.subarray(start)))
  }

  end(): void {
    if (this.#partialBytes === 0) return
    this.isResumable = false
    this.#finishPartial(Buffer.alloc(0))
  }

  #finishPartial(rest: Buffer): void {
    const fits = this.#partialBytes + rest.length < MAX_LINE_BYTES
    this.#addLine(fits ? Buffer.concat([...this.#partial, rest]).toString() : undefined)
    this.#partial = []
    this.#partialBytes = 0
  }

  /** @param text - undefined if the line is too long */
  #addLine(text: string | undefined): void {
    if (++this.#line <= this.headerLines) return
    const problem = text === undefined ? 'longer than 2 MiB' : this.rules.add(text)
    if (problem !== undefined && this.malformed++ < REPORTED_LINES) this.examples.push(`line ${this.#line}: ${problem}`)
  }
}

/** Reads a range of a file. Each chunk overwrites the previous one, so that a large file leaves no garbage. */
async function* chunks(
  file: FileHandle,
  { start, end, signal }: { start: number; end: number; signal: AbortSignal }
): AsyncGenerator<Buffer> {
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  for (let position = start; position < end;) {
    signal.throwIfAborted()
    const { bytesRead } = await file.read(buffer, 0, Math.min(CHUNK_BYTES, end - position), position)
    if (bytesRead === 0) throw new Error('the file was truncated during the read')
    position += bytesRead
    yield buffer.subarray(0, bytesRead)
  }
}

async function checksumOf(source: AsyncIterable<Buffer>): Promise<number> {
  let checksum = 0
  for await (const chunk of source) checksum = crc32(chunk, checksum)
  return checksum
}

/** Estimates an upper bound on the number of rules. */
async function countRules(source: AsyncIterable<Buffer>): Promise<number> {
  let rules = 0
  for await (const chunk of source) {
    rules++
    for (let start = 0, end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      if (end + 1 - start >= MIN_RULE_BYTES) rules++
      start = end + 1
    }
  }
  return rules
}

function isMissing(err: unknown): boolean {
  return ['ENOENT', 'ENOTDIR'].includes((err as NodeJS.ErrnoException).code ?? '')
}
