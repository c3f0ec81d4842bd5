import { open, stat } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { messageOf, UserTextDecoder } from '@ipfs-cluster/runtime'
import { readHeader } from './header.ts'
import { RuleSet } from './rule-set.ts'
import type { Verdict } from './rule-set.ts'
import type { Root } from './subject.ts'

const MAX_LINE_LENGTH = 2 << 20
/** Bytes that are parsed in one turn of the event loop. */
const CHUNK_BYTES = 64 << 10
/** Length of `/ipns/a` and a newline. */
const MIN_RULE_BYTES = 8
const REPORTED_LINES = 3
const NEWLINE = 0x0a

/** One `.deny` file. Its rules stay in force while it is read again, and if that fails. */
export class DenyFile {
  readonly #path: string
  #parser: Parser
  /** The rules of the last version with a valid encoding, while the current one has none. */
  #kept: RuleSet | undefined
  #version = ''
  #failure: string | undefined

  constructor(path: string) {
    this.#path = path
    this.#parser = new Parser(path, 0)
  }

  /** Number of rules, including negated ones. */
  get size(): number {
    return Math.max(this.#parser.rules.size, this.#kept?.size ?? 0)
  }

  /** @see {@link RuleSet.match} */
  match(root: Root, path: string): Verdict | undefined {
    return this.#parser.rules.match(root, path) ?? this.#kept?.match(root, path)
  }

  /** The reason why the file, or some of its lines, is ignored. */
  get problem(): string | undefined {
    if (this.#failure !== undefined) return `cannot load ${this.#path}: ${this.#failure}`
    const { invalid, malformed, examples } = this.#parser
    if (invalid !== undefined) return `${invalid.message}. Until then, only its valid lines and its earlier rules apply`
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
      this.#parser = new Parser(this.#path, 0)
      this.#kept = undefined
      return true
    }
  }

  async #read(signal: AbortSignal): Promise<void> {
    await using file = await open(this.#path)
    const { size } = await file.stat()
    const headerLines = await readHeader(file, this.#path, size)
    let parser = this.#parser
    const isAppended =
      parser.isResumable &&
      parser.headerLines === headerLines &&
      parser.offset <= size &&
      parser.checksum === (await checksumOf(chunks(file, { start: 0, end: parser.offset, signal })))
    if (!isAppended) parser = new Parser(this.#path, headerLines)
    const range = { start: parser.offset, end: size, signal }
    parser.rules.reserve(await countRules(chunks(file, range)))
    for await (const chunk of chunks(file, range)) parser.push(chunk)
    parser.end()
    if (parser.invalid === undefined) this.#kept = undefined
    else if (!isAppended) this.#kept ??= this.#parser.rules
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
  /** The refusal of the encoding. One comment in Latin-1 must not unblock a whole list, so the other lines apply. */
  invalid: Error | undefined
  /** Number of bytes so far, and their CRC-32. */
  offset = 0
  checksum = 0
  /** False if the last line ended without a newline, so that appended bytes would change its rule. */
  isResumable = true
  readonly #decoder: UserTextDecoder
  #line = 0
  /** Start of an incomplete line. It stops growing once it is too long. */
  #partial = ''

  constructor(path: string, headerLines: number) {
    this.headerLines = headerLines
    this.#decoder = new UserTextDecoder(path, { onInvalid: (error) => (this.invalid = error) })
  }

  push(chunk: Buffer): void {
    this.offset += chunk.length
    this.checksum = crc32(chunk, this.checksum)
    this.#addText(this.#decoder.decode(chunk))
  }

  end(): void {
    this.#addText(this.#decoder.decode(new Uint8Array(), { isLast: true }))
    // An empty file has no byte order mark yet.
    this.isResumable = this.offset > 0 && this.#partial === '' && this.invalid === undefined
    if (this.#partial !== '') this.#addLine(this.#partial)
    this.#partial = ''
  }

  #addText(text: string): void {
    const lines = text.split('\n')
    const rest = lines.pop() ?? ''
    for (const line of lines) {
      this.#addLine(this.#partial + line)
      this.#partial = ''
    }
    if (this.#partial.length < MAX_LINE_LENGTH) this.#partial += rest
  }

  #addLine(text: string): void {
    if (++this.#line <= this.headerLines) return
    const problem = text.length >= MAX_LINE_LENGTH ? 'longer than 2 MiB' : this.rules.add(text)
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

/** Estimates the number of rules. The table grows if there are more, as in a file with CR line ends. */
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
