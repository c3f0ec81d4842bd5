import { LIMITS, nameFromBytes, nameToBytes } from '@ipfs-cluster/api'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagJson from '@ipld/dag-json'
import * as dagPb from '@ipld/dag-pb'
import { BytesBuilder, Hold, messageOf, timeSliced } from '@ipfs-cluster/runtime'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import * as json from 'multiformats/codecs/json'
import * as raw from 'multiformats/codecs/raw'
import { encode as varintOf } from 'uint8-varint'
import { assertDigestLimit, decodeBlock } from '../links.ts'
import { IDENTITY } from '../multicodec.ts'
import { decodeCbor, decodeDagCbor } from './cbor.ts'
import { KuboError } from './errors.ts'
import type { ReadOptions } from './interface.ts'
import { DAG_JOSE, GIT_RAW, gitLinks, joseLinks } from './foreign-links.ts'

/** Codec of the IPLD data model. */
export interface Codec {
  name: string
  code: number
  encode(value: unknown): Uint8Array
  decode(bytes: Uint8Array): unknown
  /** Replaces `decode` in the search for links. */
  links?: (bytes: Uint8Array) => CID[]
}

const CBOR_CODE = 0x51
const LIBP2P_KEY_CODE = 0x72

const CODECS: Codec[] = [
  {
    name: 'dag-pb',
    code: dagPb.code,
    encode: (value) => dagPb.encode(dagPb.prepare(value)),
    decode: dagPb.decode
  },
  { name: 'dag-cbor', code: dagCbor.code, encode: dagCbor.encode, decode: decodeDagCbor },
  { name: 'dag-json', code: dagJson.code, encode: dagJson.encode, decode: dagJson.decode },
  { name: 'raw', code: raw.code, encode: (value) => raw.encode(value as Uint8Array), decode: raw.decode },
  { name: 'json', code: json.code, encode: json.encode, decode: json.decode },
  { name: 'cbor', code: CBOR_CODE, encode: dagCbor.encode, decode: decodeCbor },
  linksOnly('git-raw', GIT_RAW, gitLinks),
  linksOnly('dag-jose', DAG_JOSE, joseLinks),
  { name: 'libp2p-key', code: LIBP2P_KEY_CODE, encode: (value) => raw.encode(value as Uint8Array), decode: raw.decode }
]

function linksOnly(name: string, code: number, links: (bytes: Uint8Array) => CID[]): Codec {
  const refuse = (): never => {
    throw new KuboError(`${name} is supported only as whole blocks: use "block get", "block put" or a CAR`)
  }
  return { name, code, encode: refuse, decode: refuse, links }
}

const LINKLESS = new Set([raw.code, json.code, CBOR_CODE, LIBP2P_KEY_CODE])

/** @throws KuboError with Kubo's message if there is no codec for the code */
export function codecByCode(code: number): Codec {
  const codec = CODECS.find((entry) => entry.code === code)
  if (codec !== undefined) return codec
  throw new KuboError(`no decoder registered for multicodec code ${code} (0x${code.toString(16)})`)
}

/** @throws KuboError with Kubo's message if the name is unknown */
export function codecByName(name: string): Codec {
  const codec = CODECS.find((entry) => entry.name === name)
  if (codec !== undefined) return codec
  throw new KuboError(`unknown multicodec: ${JSON.stringify(name)}`)
}

/** True if blocks of the codec can contain links. */
export function canLink(code: number): boolean {
  return !LINKLESS.has(code)
}

/** True if a block has no links, as far as that shows without decoding it. */
export function isPlainLeaf(cid: CID, bytes: Uint8Array): boolean {
  return cid.code === dagPb.code ? isPbLeaf(bytes) : !canLink(cid.code)
}

export interface BlockLink {
  /**
   * Name of the link; empty for codecs other than dag-pb. Contains replacement characters if the name is not valid
   * UTF-8.
   */
  name: string
  /** The lossless name; present only if the name is not valid UTF-8. See `nameFromBytes`. */
  exactName?: string
  cid: CID
  /** `Tsize` of a dag-pb link: the size of the DAG that it refers to, in bytes. Not verified; 0 for other codecs. */
  size: number
}

/**
 * Links of a block, in their order. dag-pb links are decoded during the iteration, and other links by this call.
 *
 * @throws KuboError if the codec is unknown, the block is malformed, or the digest of a link is too large
 */
export function linksOf(cid: CID, bytes: Uint8Array): IterableIterator<BlockLink, void> {
  if (cid.code === dagPb.code) return pbLinks(cid, bytes)
  if (!canLink(cid.code)) return [].values()
  // Callers pause during the iteration, and the links of one block can take 150 MB as objects, so they are kept as
  // bytes.
  const cids = new BytesBuilder()
  for (const link of decodeChecked(cid, bytes, codecByCode(cid.code).links).links) cids.bytes(link.bytes)
  return packedLinks(cids.finish())
}

function* packedLinks(cids: Uint8Array): Generator<BlockLink, void, undefined> {
  let rest = cids
  while (rest.length > 0) {
    const [cid, remainder] = CID.decodeFirst(rest)
    rest = remainder
    yield { name: '', cid, size: 0 }
  }
}

/**
 * Checks that both Kubo and the embedded node can decode a block, and support the codecs of its links.
 *
 * @throws KuboError if a recursive pin of the block would fail even with all linked blocks
 */
export function assertPinnable(cid: CID, bytes: Uint8Array): void {
  assertPinnableCodec(cid)
  const links =
    cid.code === dagPb.code
      ? pbLinks(cid, bytes).map((link) => link.cid)
      : decodeChecked(cid, bytes, codecByCode(cid.code).links, LIMITS.nesting).links
  for (const link of links) {
    if (link.multihash.code === IDENTITY) assertPinnable(link, link.multihash.digest)
    else assertPinnableCodec(link)
  }
}

function assertPinnableCodec(cid: CID): void {
  if (cid.code !== LIBP2P_KEY_CODE && CODECS.some(({ code }) => code === cid.code)) return
  throw undecodable(cid, new Error(`no decoder for codec 0x${cid.code.toString(16)}`))
}

/** Protobuf tags of `PBNode.Data` and `PBLink.Name`, see https://ipld.io/specs/codecs/dag-pb/spec/#serial-format */
const PB_DATA = 0x0a
const PB_LINK_NAME = 0x12

/**
 * Decodes the links of a dag-pb block one at a time: a block can contain 200,000, which would take 150 MB as objects.
 */
function* pbLinks(cid: CID, bytes: Uint8Array): Generator<BlockLink, void, undefined> {
  let dataAt: number | undefined
  for (let at = 0; at < bytes.length;) {
    const isData = bytes[at] === PB_DATA
    // Data must be the first or the last field.
    if (dataAt !== undefined && (isData || dataAt > 0)) throw undecodable(cid, new Error('misplaced Data section'))
    if (isData) dataAt = at
    const end = fieldEnd(cid, bytes, at)
    const link = decodeLink(cid, bytes.subarray(at, end))
    if (link !== undefined) yield link
    at = end
  }
}

/** Decodes one field of a dag-pb block, which is a valid node by itself. */
function decodeField(cid: CID, field: Uint8Array): dagPb.PBNode {
  try {
    const node = dagPb.decode(field)
    for (const { Hash } of node.Links) assertDigestLimit(Hash)
    return node
  } catch (err) {
    throw undecodable(cid, err)
  }
}

/** @returns undefined for the field with the data */
function decodeLink(cid: CID, field: Uint8Array): BlockLink | undefined {
  const [link] = decodeField(cid, field).Links
  if (link === undefined) return undefined
  const size = link.Tsize ?? 0
  if (link.Name === undefined) return { name: '', cid: link.Hash, size }
  // The name is read from the raw bytes, because the library drops a byte order mark, and replaces invalid UTF-8. It
  // has checked that the name follows the hash.
  const start = fieldEnd(cid, field, valueStart(field, 0))
  const exactName = nameFromBytes(field.subarray(valueStart(field, start), fieldEnd(cid, field, start)))
  return exactName.isWellFormed()
    ? { name: exactName, cid: link.Hash, size }
    : { name: exactName.toWellFormed(), exactName, cid: link.Hash, size }
}

function valueStart(bytes: Uint8Array, at: number): number {
  return at + 1 + varint.decode(bytes, at + 1)[1]
}

/** Number of links of a dag-pb block, which are not decoded. @throws KuboError if the block is truncated */
export function pbLinkCount(cid: CID, bytes: Uint8Array): number {
  let count = 0
  for (let at = 0; at < bytes.length; at = fieldEnd(cid, bytes, at)) if (bytes[at] !== PB_DATA) count++
  return count
}

/** Data of a dag-pb block; its links are not decoded. @throws KuboError if the block is malformed */
export function pbData(cid: CID, bytes: Uint8Array): Uint8Array | undefined {
  for (let at = 0; at < bytes.length; at = fieldEnd(cid, bytes, at)) {
    if (bytes[at] === PB_DATA) return decodeField(cid, bytes.subarray(at, fieldEnd(cid, bytes, at))).Data
  }
  return undefined
}

/**
 * First link of a dag-pb block with a name. Decodes only links whose bytes contain the name: a directory can contain
 * thousands, and the gateway looks one up for each file that it serves.
 *
 * @throws KuboError if the block is malformed up to that link
 */
export function pbLink(cid: CID, bytes: Uint8Array, name: string): CID | undefined {
  const block = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const encoded = nameToBytes(name)
  const field = Buffer.concat([Uint8Array.of(PB_LINK_NAME), varintOf(encoded.length), encoded])
  let found = block.indexOf(field)
  for (let at = 0; found >= 0 && at < bytes.length;) {
    const end = fieldEnd(cid, bytes, at)
    if (found < end) {
      const link = decodeLink(cid, bytes.subarray(at, end))
      if (link !== undefined && (link.exactName ?? link.name) === name) return link.cid
      found = block.indexOf(field, end)
    }
    at = end
  }
  return undefined
}

/** @throws KuboError if there is no length-delimited field at `at`, or it is truncated */
function fieldEnd(cid: CID, bytes: Uint8Array, at: number): number {
  try {
    const [length, lengthSize] = varint.decode(bytes, at + 1)
    const end = at + 1 + lengthSize + length
    if (end > bytes.length) throw new Error('unexpected end of data')
    return end
  } catch (err) {
    throw undecodable(cid, err)
  }
}

/** @throws KuboError if the codec is unknown, the block is malformed, or the digest of a link is too large */
export function decode(cid: CID, bytes: Uint8Array): unknown {
  return decodeChecked(cid, bytes).value
}

function decodeChecked(
  cid: CID,
  bytes: Uint8Array,
  links?: Codec['links'],
  maxDepth?: number
): ReturnType<typeof decodeBlock> {
  const codec = codecByCode(cid.code)
  try {
    return decodeBlock(links === undefined ? codec : { ...codec, decode: links }, bytes, maxDepth)
  } catch (err) {
    throw undecodable(cid, err)
  }
}

function undecodable(cid: CID, err: unknown): KuboError {
  return new KuboError(`cannot decode ${cid.toString()}: ${messageOf(err)}`, { cause: err })
}

/** @throws KuboError if the block is malformed */
export function decodePb(cid: CID, bytes: Uint8Array): dagPb.PBNode {
  return decode(cid, bytes) as dagPb.PBNode
}

/** Bytes of a block that take a millisecond to decode, if its author has chosen the worst content. */
const DECODED_PER_MS = 5000

/** Estimates the worst-case milliseconds to decode a block, or to encode its value. */
export function codecTime(block: Uint8Array): number {
  return block.length / DECODED_PER_MS
}

/** Runs a step that decodes a block, once the scheduler gives it a time slice. See `timeSliced`. */
export async function decoding<T>(
  cid: CID,
  bytes: Uint8Array,
  step: (cid: CID, bytes: Uint8Array) => T,
  { signal, memory }: ReadOptions = {}
): Promise<T> {
  const isCheap = cid.code === raw.code || (cid.code === dagPb.code && isPbLeaf(bytes))
  using _waiting = new Hold(memory, isCheap ? 0 : bytes.length)
  return await timeSliced(() => step(cid, bytes), { estimate: isCheap ? 0 : codecTime(bytes), signal })
}

/** Maximum size of the varint that encodes the length of a field. */
const MAX_LENGTH_SIZE = 5

/**
 * True if a block contains no links when it is read as dag-pb, because its data field spans all of it.
 *
 * @param size - of the block, if `bytes` is only its start
 */
export function isPbLeaf(bytes: Uint8Array, size: number = bytes.length): boolean {
  if (bytes.length === 0) return true
  if (bytes[0] !== PB_DATA) return false
  let length = 0
  for (let i = 0; i < Math.min(MAX_LENGTH_SIZE, bytes.length - 1); i++) {
    const byte = bytes[1 + i] ?? 0
    length += (byte & 0x7f) * 128 ** i
    if (byte < 0x80) return i + 2 + length === size
  }
  return false
}
