/**
 * Converts between IPLD codecs with the same bytes as Kubo, so that `dag put` returns the same CIDs. The usual
 * JavaScript values lose what those bytes depend on: whether 2.0 is a float, and the order of keys such as "1".
 */
import { isUtf8 } from 'node:buffer'
import { ClusterError, LIMITS, isStackOverflow, nestedTooDeeply } from '@ipfs-cluster/api'
import * as dagPb from '@ipld/dag-pb'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import { decode, encode, Token, Type } from 'cborg'
import type { DecodeOptions } from 'cborg'
import * as cborgJson from 'cborg/json'
import { base64 } from 'multiformats/bases/base64'
import { CID } from 'multiformats/cid'
import { assertDigestLimit } from '../links.ts'
import { KuboTokenizer } from './cbor.ts'
import type { Codec } from './codecs.ts'
import { KuboError } from './errors.ts'
import { parseCid } from './path.ts'

/** CBOR tag of a link. */
const LINK_TAG = 42
/** Maximum length of a link in DAG-JSON. Decoding base58 takes quadratic time. */
const MAX_LINK_LENGTH = 256
/** Maximum levels of indentation in plain JSON. Each level can add as many bytes as the block contains. */
const MAX_INDENT = 32
const INT64_LIMIT = 2n ** 63n

const STRICT: DecodeOptions = { useMaps: true, rejectDuplicateMapKeys: true, allowBigInt: true }

/** A number that stays a float even if it has no fraction. */
class Float {
  readonly value: number

  constructor(value: number) {
    if (!Number.isFinite(value)) throw new KuboError(`the IPLD data model does not have the number ${value}`)
    this.value = value
  }
}

type Tokenizer = NonNullable<DecodeOptions['tokenizer']>

/**
 * Decodes a block for {@link encodeValue}. Maps are `Map`s in the order of the block.
 *
 * @throws ClusterError `ERR_TOO_LARGE` if the value is nested too deeply, and Error if the block is malformed
 */
export function decodeExactly(codec: Codec, bytes: Uint8Array): unknown {
  try {
    return decodeValue(codec, bytes)
  } catch (err) {
    throw isStackOverflow(err) ? nestedTooDeeply() : err
  }
}

function decodeValue(codec: Codec, bytes: Uint8Array): unknown {
  switch (codec.name) {
    case 'json':
    case 'dag-json': {
      if (!isUtf8(bytes)) throw new KuboError('the JSON is not valid UTF-8')
      const tokenizer = exactTokens(new cborgJson.Tokenizer(bytes, STRICT), checkJsonToken)
      return finish(decode(bytes, { ...STRICT, tokenizer }), codec.name === 'dag-json')
    }
    case 'cbor':
    case 'dag-cbor': {
      const tags: DecodeOptions['tags'] =
        codec.name === 'cbor' ? {} : { [LINK_TAG]: (read: () => unknown) => cborLink(read()) }
      const tokenizer = exactTokens(new KuboTokenizer(bytes, { retainStringBytes: true }), checkCborToken)
      return finish(decode(bytes, { ...STRICT, tags, tokenizer }), false)
    }
    case 'dag-pb': {
      const { Links, Data } = dagPb.decode(bytes)
      const links = Links.map(({ Hash, Name, Tsize }) => definedEntries({ Hash, Name, Tsize }))
      return definedEntries({ Links: links, Data })
    }
    default:
      return codec.decode(bytes)
  }
}

/**
 * Encodes a value of {@link decodeExactly}. The JSON codecs also take the values of `Codec.decode`, and do not block
 * the event loop.
 *
 * @throws Error if the codec cannot represent the value
 */
export async function encodeValue(codec: Pick<Codec, 'name' | 'encode'>, value: unknown): Promise<Uint8Array> {
  switch (codec.name) {
    case 'json':
    case 'dag-json':
      return encodeJson(value, codec.name === 'dag-json')
    case 'cbor':
    case 'dag-cbor':
      return encodeCbor(value, codec.name === 'dag-cbor')
    case 'dag-pb':
      return encodePb(value)
    default:
      if (value instanceof Uint8Array) return codec.encode(value)
      throw new KuboError(`${codec.name} can represent only bytes: use the codec dag-cbor or dag-json`)
  }
}

/** Marks floats, and passes all other tokens through `check`. */
function exactTokens(source: Tokenizer, check: (token: Token) => Token): Tokenizer {
  return {
    done: () => source.done(),
    pos: () => source.pos(),
    next() {
      const token = source.next()
      return token.type === Type.float ? new Token(Type.float, new Float(token.value as number)) : check(token)
    }
  }
}

function checkJsonToken(token: Token): Token {
  const value: unknown = token.value
  if (typeof value === 'bigint' && (value >= INT64_LIMIT || value < -INT64_LIMIT)) {
    throw new KuboError('an integer exceeds 64 bits: write it as a string')
  }
  // Kubo reads the integer -0 as 0. Only a float keeps that sign.
  if (Object.is(value, -0)) return new Token(Type.uint, 0)
  return typeof value === 'string' ? new Token(token.type, Buffer.from(value).toString()) : token
}

function checkCborToken(token: Token): Token {
  const { type, byteValue } = token
  if (type !== Type.string || byteValue === undefined) return token
  if (!isUtf8(byteValue)) throw new KuboError('a string is not valid UTF-8: store the block with "block put"')
  // The decoder of cborg drops a byte order mark, so the string is decoded here.
  return new Token(type, Buffer.from(byteValue).toString())
}

function cborLink(bytes: unknown): CID {
  if (!(bytes instanceof Uint8Array) || bytes[0] !== 0) throw new KuboError('a link must start with a zero byte')
  return checkedLink(CID.decode(bytes.subarray(1)))
}

function checkedLink(cid: CID): CID {
  assertDigestLimit(cid)
  return cid
}

/**
 * Checks the keys of maps, and the nesting.
 *
 * @param isDagJson - replaces the maps that stand for links and bytes
 * @param levels - lists and maps that may still be opened
 */
function finish(value: unknown, isDagJson: boolean, levels: number = LIMITS.nesting): unknown {
  if (Array.isArray(value)) {
    if (levels === 0) throw nestedTooDeeply()
    return value.map((item) => finish(item, isDagJson, levels - 1))
  }
  if (!(value instanceof Map)) return value
  const reserved: unknown = isDagJson && value.size === 1 ? value.get('/') : undefined
  if (typeof reserved === 'string') {
    if (reserved.length > MAX_LINK_LENGTH) throw new KuboError(`a link is longer than ${MAX_LINK_LENGTH} characters`)
    return checkedLink(parseCid(reserved))
  }
  const bytes: unknown = reserved instanceof Map && reserved.size === 1 ? reserved.get('bytes') : undefined
  if (typeof bytes === 'string') return base64.baseDecode(bytes)
  if (levels === 0) throw nestedTooDeeply()
  for (const [key, item] of value) {
    if (typeof key !== 'string') throw new KuboError('the keys of a map must be strings')
    value.set(key, finish(item, isDagJson, levels - 1))
  }
  return value
}

function definedEntries(object: object): Map<string, unknown> {
  return new Map(Object.entries(object).filter(([, value]) => value !== undefined))
}

/** @param isDag - allows links, and sorts keys */
function encodeCbor(value: unknown, isDag: boolean): Uint8Array {
  const encodeObject = (object: Float | CID): Token[] => {
    if (object instanceof Float) return [new Token(Type.float, object.value)]
    if (!isDag) throw new KuboError('cbor cannot represent links: use the codec dag-cbor')
    return [new Token(Type.tag, LINK_TAG), new Token(Type.bytes, Buffer.concat([Uint8Array.of(0), object.bytes]))]
  }
  return encode(value, { float64: true, typeEncoders: { Object: encodeObject }, ...(!isDag && { mapSorter: () => 0 }) })
}

/** Kubo sorts the links, but unlike `dagPb.prepare` converts no other input. */
function encodePb(value: unknown): Uint8Array {
  const plain = (map: unknown): unknown => (map instanceof Map ? Object.fromEntries(map) : map)
  const node = plain(value) as dagPb.PBNode | null
  if (!Array.isArray(node?.Links)) throw new KuboError('dag-pb needs a map with the list "Links"')
  const Links = node.Links.map(plain) as dagPb.PBLink[]
  return dagPb.encode({ ...node, Links: Links.sort((a, b) => compareUtf8(a.Name ?? '', b.Name ?? '')) })
}

/** @param isDag - allows links and bytes, and sorts keys. Kubo indents only plain JSON */
async function encodeJson(root: unknown, isDag: boolean): Promise<Uint8Array> {
  const parts: string[] = []
  const append = async (value: unknown, newline: string): Promise<void> => {
    await yieldIfDue()
    const scalar = jsonScalar(value, isDag)
    if (scalar !== undefined) return void parts.push(scalar)
    const isList = Array.isArray(value)
    const entries: Iterable<[number | string, unknown]> = isList ? value.entries() : entriesOf(value as object, isDag)
    const inner = isDag ? '' : `${newline}\t`
    if (inner.length > MAX_INDENT)
      throw new ClusterError(
        'ERR_TOO_LARGE',
        `the value is nested too deeply for json, which allows ${MAX_INDENT - 1} levels: use the codec dag-json`
      )
    let separator = ''
    parts.push(isList ? '[' : '{')
    for (const [key, item] of entries) {
      parts.push(typeof key === 'string' ? `${separator}${inner}${quote(key)}${isDag ? ':' : ': '}` : separator + inner)
      separator = ','
      await append(item, inner)
    }
    parts.push(`${separator === '' ? '' : newline}${isList ? ']' : '}'}`)
  }
  await append(root, isDag ? '' : '\n')
  const isIndented = !isDag && parts.length > 1
  return Buffer.from(`${parts.join('')}${isIndented ? '\n' : ''}`)
}

function entriesOf(map: object, isSorted: boolean): [string, unknown][] {
  const entries = map instanceof Map ? [...(map as Map<string, unknown>)] : Object.entries(map)
  return isSorted ? entries.sort(([a], [b]) => compareUtf8(a, b)) : entries
}

/** @returns undefined for a list or a map */
function jsonScalar(value: unknown, isDag: boolean): string | undefined {
  if (typeof value === 'string') return quote(value)
  if (value instanceof Float) return jsonScalar(value.value, isDag)
  if (typeof value === 'number' && !Number.isFinite(value)) throw new KuboError(`JSON cannot represent ${value}`)
  if (value === null || typeof value !== 'object') return Object.is(value, -0) ? '-0' : String(value)
  if (!(value instanceof Uint8Array) && !(value instanceof CID)) return undefined
  if (!isDag) throw new KuboError('json cannot represent links or bytes: use the codec dag-json')
  return value instanceof CID ? `{"/":"${value.toString()}"}` : `{"/":{"bytes":"${base64.baseEncode(value)}"}}`
}

/** Go's escapes where they differ from those of `JSON.stringify`. */
const GO_ESCAPES: Readonly<Record<string, string>> = {
  '\\b': '\\u0008',
  '\\f': '\\u000c',
  '\u2028': '\\u2028',
  '\u2029': '\\u2029'
}

function quote(text: string): string {
  return JSON.stringify(text).replace(/\\.|[\u2028\u2029]/g, (found) => GO_ESCAPES[found] ?? found)
}

/** Compares by code point, which is the order of the UTF-8 bytes. The operator `<` compares UTF-16. */
function compareUtf8(a: string, b: string): number {
  for (let i = 0; i < a.length && i < b.length; i++) {
    if (a[i] !== b[i]) return (a.codePointAt(i) ?? 0) - (b.codePointAt(i) ?? 0)
  }
  return a.length - b.length
}
