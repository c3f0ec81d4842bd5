import { ClusterError, LIMITS } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'

/** A JSON object in a text with many of them. */
export interface JsonDocument<T> {
  readonly value: T
  /** The line on which the object starts, from 1. */
  readonly line: number
}

/** Longest line that is parsed as a whole. */
const MAX_LINE_SIZE = 64 * 1024

/** State machine for the text outside of objects: next state by character. */
const STEPS = {
  start: { '{': 'lines', '[': 'list' },
  lines: { '{': 'lines' },
  list: { '{': 'after item', ']': 'end' },
  'after item': { ',': 'after comma', ']': 'end' },
  'after comma': { '{': 'after item' },
  end: {}
} as const satisfies Record<string, Record<string, string>>

type ParserState = keyof typeof STEPS

const AN_OBJECT = 'an object'
const EXPECTED: Readonly<Record<ParserState, string>> = {
  start: AN_OBJECT,
  lines: AN_OBJECT,
  list: AN_OBJECT,
  'after item': 'a comma or the end of the list',
  'after comma': AN_OBJECT,
  end: 'nothing after the end of the list'
}

/**
 * Parses the JSON objects of a text, which are separated by whitespace or nothing, or are the items of one array.
 *
 * @param pieces - the text in chunks
 * @param parse - parses one object; throws for any other text
 * @returns the objects, in one batch per chunk
 * @throws ClusterError `ERR_BAD_EXPORT_FILE` with the line number, if there is other text between the objects or one of
 * them is invalid
 */
export async function* jsonDocuments<T>(
  pieces: AsyncIterable<string>,
  parse: (text: string) => T
): AsyncGenerator<readonly JsonDocument<T>[]> {
  const reader = new DocumentReader(parse)
  for await (const piece of pieces) {
    const documents = reader.push(piece)
    if (documents.length > 0) yield documents
  }
  yield reader.end()
}

class DocumentReader<T> {
  readonly #parse: (text: string) => T
  /** Start of an incomplete line. */
  #cut = ''
  /** Start of an incomplete object. */
  #text = ''
  #depth = 0
  #state: ParserState = 'start'
  #inString = false
  #escaped = false
  #line = 1
  #startLine = 1

  constructor(parse: (text: string) => T) {
    this.#parse = parse
  }

  /**
   * Ends the text.
   *
   * @throws ClusterError if an object is incomplete
   */
  end(): JsonDocument<T>[] {
    const found: JsonDocument<T>[] = []
    const rest = this.#cut
    let position = 0
    while (position < rest.length) position = this.#scan(rest, position, found)
    if (this.#depth > 0) throw badFile(this.#startLine, 'the object that starts here is incomplete')
    if (!['start', 'lines', 'end'].includes(this.#state)) throw badFile(this.#line, 'the list is incomplete')
    return found
  }

  push(next: string): JsonDocument<T>[] {
    const piece = this.#cut + next
    this.#cut = ''
    const found: JsonDocument<T>[] = []
    let position = 0
    while (position < piece.length) {
      if (this.#isCut(piece, position)) {
        this.#cut = piece.slice(position)
        break
      }
      const document = this.#wholeLine(piece, position)
      if (document === undefined) position = this.#scan(piece, position, found)
      else {
        found.push(document)
        position = piece.indexOf('\n', position) + 1
        this.#line++
      }
    }
    return found
  }

  /** True if the chunk ends within a line that starts with an object: it is parsed together with the next chunk. */
  #isCut(piece: string, start: number): boolean {
    const isShort = piece.length - start < MAX_LINE_SIZE
    return isShort && this.#depth === 0 && piece[start] === '{' && piece.indexOf('\n', start) === -1
  }

  /** Fast path for an object on its own line, as in every exported file: parsed without scanning each character. */
  #wholeLine(piece: string, start: number): JsonDocument<T> | undefined {
    if (this.#depth > 0 || piece[start] !== '{' || (this.#state !== 'lines' && this.#state !== 'start'))
      return undefined
    const end = piece.indexOf('\n', start)
    if (end === -1) return undefined
    try {
      const document = { value: this.#parse(piece.slice(start, end)), line: this.#line }
      this.#state = 'lines'
      return document
    } catch {
      return undefined
    }
  }

  /** Advances to the end of an object, or of the chunk. */
  #scan(piece: string, from: number, found: JsonDocument<T>[]): number {
    let start = from
    for (let i = from; i < piece.length; i++) {
      const char = piece[i]
      if (char === '\n') this.#line++
      if (this.#depth === 0) {
        if (!this.#begins(char)) continue
        start = i
      } else if (this.#ends(char)) {
        found.push(this.#document(this.#text + piece.slice(start, i + 1)))
        this.#text = ''
        return i + 1
      }
    }
    if (this.#depth > 0) this.#keep(piece.slice(start))
    return piece.length
  }

  #document(text: string): JsonDocument<T> {
    try {
      return { value: this.#parse(text), line: this.#startLine }
    } catch (cause) {
      throw badFile(this.#startLine, messageOf(cause), cause)
    }
  }

  #begins(char: string | undefined): boolean {
    // Files that were concatenated have further byte order marks.
    if (char === ' ' || char === '\n' || char === '\r' || char === '\t' || char === '\uFEFF') return false
    const steps: Partial<Record<string, ParserState>> = STEPS[this.#state]
    const next = steps[char ?? '']
    if (next === undefined) {
      throw badFile(this.#line, `unexpected ${JSON.stringify(char)}, expected ${EXPECTED[this.#state]}`)
    }
    this.#state = next
    if (char !== '{') return false
    this.#depth = 1
    this.#startLine = this.#line
    return true
  }

  /** True if the object ends with this character. */
  #ends(char: string | undefined): boolean {
    if (this.#inString) {
      if (this.#escaped) this.#escaped = false
      else if (char === '\\') this.#escaped = true
      else if (char === '"') this.#inString = false
      return false
    }
    if (char === '"') this.#inString = true
    else if (char === '{' || char === '[') this.#depth++
    else if (char === '}' || char === ']') this.#depth--
    return this.#depth === 0
  }

  #keep(text: string): void {
    this.#text += text
    if (this.#text.length > LIMITS.importedPin)
      throw badFile(
        this.#startLine,
        `the object that starts here is too long: the limit is ${LIMITS.importedPin} characters`
      )
  }
}

function badFile(line: number, reason: string, cause?: unknown): ClusterError {
  return new ClusterError('ERR_BAD_EXPORT_FILE', `line ${line}: ${reason}`, { cause })
}
