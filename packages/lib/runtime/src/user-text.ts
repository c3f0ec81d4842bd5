import { createReadStream } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { ClusterError, escapeBytes } from '@ipfs-cluster/api'

/** The encodings that a byte order mark selects, by its bytes. `TextDecoder` itself skips the mark of UTF-8. */
const ENCODINGS: Readonly<Record<string, string>> = { '255,254': 'utf-16le', '254,255': 'utf-16be' }
const MARK_SIZE = 2

/** The first invalid bytes of a chunk. Those at its start can be the end of a valid character. */
const INVALID = /(?<!^\uFFFD{0,2})\uFFFD/

/** The path of a file, or a stream with its name for messages. */
export type TextSource = string | { readonly name: string; readonly chunks: AsyncIterable<Uint8Array | string> }

/** Options for reading a text that a user wrote. */
export interface UserTextOptions {
  /**
   * Keeps CR and CRLF, which otherwise become LF.
   *
   * @default false
   */
  readonly keepsLineEnds?: boolean
  /**
   * Receives the first refusal, which is then not thrown. Invalid bytes become U+FFFD. Use it only where the valid lines
   * are better than none.
   */
  readonly onInvalid?: (error: ClusterError) => void
}

/**
 * Decodes every text file that users write: UTF-8, or UTF-16 with a byte order mark, which `>` writes in Windows
 * PowerShell. Other encodings cannot be told apart, so they are refused.
 */
export class UserTextDecoder {
  readonly #name: string
  readonly #options: UserTextOptions
  #decoder: InstanceType<typeof TextDecoder> | undefined
  /** The first bytes, until they are enough for a byte order mark. */
  #start: Uint8Array = new Uint8Array()
  #line = 1
  #followsReturn = false
  #isRefused = false

  /** @param name - the file, for messages */
  constructor(name: string, options: UserTextOptions = {}) {
    this.#name = name
    this.#options = options
  }

  /**
   * Decodes the next chunk. Messages quote no text, because the file may contain a secret.
   *
   * @throws ClusterError `ERR_NOT_TEXT` for NUL and invalid bytes
   */
  decode(chunk: Uint8Array, { isLast = false }: { isLast?: boolean } = {}): string {
    const bytes = this.#start.length === 0 ? chunk : Buffer.concat([this.#start, chunk])
    const isTooShort = this.#decoder === undefined && bytes.length < MARK_SIZE && !isLast
    this.#start = Uint8Array.from(isTooShort ? bytes : [])
    if (isTooShort) return ''
    this.#decoder ??= new TextDecoder(ENCODINGS[bytes.subarray(0, MARK_SIZE).join()] ?? 'utf-8', { fatal: true })
    let text: string
    try {
      text = this.#withLineFeeds(this.#decoder.decode(bytes, { stream: !isLast }))
    } catch {
      const { encoding } = this.#decoder
      this.#decoder = new TextDecoder(encoding)
      text = this.#withLineFeeds(this.#decoder.decode(bytes, { stream: !isLast }))
      this.#refuse(`is not valid ${encoding.toUpperCase()}`, text, text.search(INVALID))
    }
    if (text.includes('\0'))
      this.#refuse('contains NUL, as binary files and UTF-16 without a byte order mark do', text, text.indexOf('\0'))
    this.#line += countLineFeeds(text)
    return text
  }

  #withLineFeeds(text: string): string {
    if (this.#options.keepsLineEnds === true || text === '') return text
    const rest = this.#followsReturn && text.startsWith('\n') ? text.slice(1) : text
    this.#followsReturn = text.endsWith('\r')
    return rest.includes('\r') ? rest.replace(/\r\n?/g, '\n') : rest
  }

  #refuse(problem: string, text: string, index: number): void {
    if (this.#isRefused) return
    const line = this.#line + countLineFeeds(text.slice(0, Math.max(0, index)))
    const message = `line ${line} of ${escapeBytes(this.#name)} ${problem}. Save the file as UTF-8`
    const error = new ClusterError('ERR_NOT_TEXT', message)
    if (this.#options.onInvalid === undefined) throw error
    this.#isRefused = true
    this.#options.onInvalid(error)
  }
}

function countLineFeeds(text: string): number {
  let count = 0
  for (let index = text.indexOf('\n'); index !== -1; index = text.indexOf('\n', index + 1)) count++
  return count
}

/** Decodes a whole file. @throws like {@link UserTextDecoder.decode} */
export function decodeUserText(bytes: Uint8Array, name: string, options?: UserTextOptions): string {
  return new UserTextDecoder(name, options).decode(bytes, { isLast: true })
}

/** Reads a whole text. @throws like {@link UserTextDecoder.decode}, or the error of the system */
export async function readUserText(source: TextSource, options?: UserTextOptions): Promise<string> {
  if (typeof source === 'string') return decodeUserText(await readFile(source), source, options)
  return (await Array.fromAsync(streamUserText(source, options))).join('')
}

/** Reads a text of any size in chunks. @throws like {@link readUserText} */
export async function* streamUserText(source: TextSource, options?: UserTextOptions): AsyncGenerator<string, void> {
  const { name, chunks } =
    typeof source === 'string'
      ? { name: source, chunks: createReadStream(source) as AsyncIterable<Uint8Array> }
      : source
  const decoder = new UserTextDecoder(name, options)
  for await (const chunk of chunks) yield decoder.decode(typeof chunk === 'string' ? Buffer.from(chunk) : chunk)
  yield decoder.decode(new Uint8Array(), { isLast: true })
}

/** The file that an argument names: standard input for `-`, which is opened only then. */
export function fileOrStdin(path: string, io: { readonly stdin: AsyncIterable<Uint8Array | string> }): TextSource {
  return path === '-' ? { name: 'standard input', chunks: io.stdin } : path
}

/** True for the refusal of a {@link UserTextDecoder}, whose message names the file. */
export function isEncodingError(error: unknown): error is ClusterError {
  return error instanceof ClusterError && error.code === 'ERR_NOT_TEXT'
}
