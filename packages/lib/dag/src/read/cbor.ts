import { decodeOptions } from '@ipld/dag-cbor'
import { decode, Token, Tokenizer, Type } from 'cborg'
import type { DecodeOptions } from 'cborg'

const OPTIONS = { ...decodeOptions, strict: false, allowIndefinite: true, allowNaN: true, allowInfinity: true }
const MIN_INTEGER = -(2n ** 63n)
/** Types of strings with an indefinite length, by their first byte (RFC 8949, section 3.2.3). */
const CHUNKED = new Map<number | undefined, Type>([
  [0x5f, Type.bytes],
  [0x7f, Type.string]
])

/** Decodes the DAG-CBOR that Kubo accepts, which need not be canonical. */
export function decodeDagCbor(bytes: Uint8Array): unknown {
  return decode(bytes, { ...OPTIONS, tokenizer: new KuboTokenizer(bytes) })
}

/** Like {@link decodeDagCbor}, but rejects links. */
export function decodeCbor(bytes: Uint8Array): unknown {
  return decode(bytes, { ...OPTIONS, tags: {}, tokenizer: new KuboTokenizer(bytes) })
}

/**
 * Tokenizer for the Kubo behavior that cborg offers no options for: joins chunked strings, and ignores tags except on
 * byte strings.
 */
export class KuboTokenizer extends Tokenizer {
  #tagged: Token | undefined

  constructor({ buffer, byteOffset, length }: Uint8Array, options: DecodeOptions = {}) {
    // The slices of a Buffer would share its memory, so the input is passed as a plain Uint8Array.
    super(new Uint8Array(buffer, byteOffset, length), { ...OPTIONS, ...options })
  }

  override done(): boolean {
    return this.#tagged === undefined && super.done()
  }

  override next(): Token {
    const token = this.#tagged ?? this.#read()
    this.#tagged = undefined
    if (token.type !== Type.tag) return token
    const item = this.#read()
    if (item.type === Type.tag) throw new Error('an item has several tags')
    if (item.type !== Type.bytes) return item
    this.#tagged = item
    return token
  }

  #read(): Token {
    const type = CHUNKED.get(this.data[this.pos()])
    if (type === undefined) return this.#readPlain()
    this['_pos']++
    const chunks: unknown[] = []
    for (let chunk = this.#readPlain(); chunk.type !== Type.break; chunk = this.#readPlain()) {
      if (chunk.type !== type) throw new Error('a string has a chunk of another type')
      chunks.push(chunk.value)
    }
    return new Token(type, type === Type.bytes ? Buffer.concat(chunks as Uint8Array[]) : chunks.join(''))
  }

  #readPlain(): Token {
    if (super.done()) throw new Error('unexpected end of data')
    const token = super.next()
    if (token.type === Type.negint && token.value < MIN_INTEGER) throw new Error('an integer is out of range')
    return token
  }
}
