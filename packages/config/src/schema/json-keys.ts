/** A key of an object in a JSON document. */
export interface JsonKey {
  /** Keys from the root of the document, this one last; `[]` for each array in between. */
  readonly path: readonly string[]
  /** Line number, from 1. */
  readonly line: number
  /** True if the key already occurred in the same object. The last occurrence wins. */
  readonly isRepeated: boolean
}

const ARRAY = '[]'

/** Strings, brackets and separators. Numbers and literals can be skipped. */
const TOKEN = /"(?:[^"\\]|\\.)*"|[{}[\],:]/g

/** An open object or array. */
interface Frame {
  /** Keys of the object so far. */
  readonly seen: Set<string>
  /** Current key; `[]` for an array. */
  key: string
}

/** All keys of a valid JSON document, in order. */
export function* keysOf(json: string): Generator<JsonKey> {
  const frames: Frame[] = []
  const lines = new LineCounter(json)
  let text = ''
  for (const token of json.matchAll(TOKEN)) {
    const frame = frames.at(-1)
    if (token[0] === '{' || token[0] === '[') frames.push({ seen: new Set(), key: ARRAY })
    else if (token[0] === '}' || token[0] === ']') frames.pop()
    else if (token[0] !== ':') {
      text = token[0]
      lines.goTo(token.index)
    } else if (frame !== undefined) {
      frame.key = JSON.parse(text) as string
      yield { path: frames.map(({ key }) => key), line: lines.line, isRepeated: frame.seen.has(frame.key) }
      frame.seen.add(frame.key)
    }
  }
}

/**
 * Line number of a value in a valid JSON document, from 1. If the path does not exist, the line of its last existing
 * key.
 */
export function lineOf(json: string, path: readonly string[]): number {
  let found = { length: 0, line: 1 }
  for (const key of keysOf(json)) {
    const { length } = key.path
    if (length < found.length || length > path.length) continue
    if (key.path.every((part, i) => part.toLowerCase() === path[i]?.toLowerCase())) found = { length, line: key.line }
  }
  return found.line
}

class LineCounter {
  readonly #text: string
  #position = 0
  line = 1

  constructor(text: string) {
    this.#text = text
  }

  goTo(position: number): void {
    let newline = this.#text.indexOf('\n', this.#position)
    while (newline !== -1 && newline < position) {
      this.line++
      newline = this.#text.indexOf('\n', newline + 1)
    }
    this.#position = position
  }
}
