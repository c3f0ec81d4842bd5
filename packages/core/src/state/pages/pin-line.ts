import { ClusterError, parseJSON, Pin, Time, withLazyCid } from '@ipfs-cluster/api'
import type { JsonValue, PeerId, PinType } from '@ipfs-cluster/api'
import { keyOfCidText } from '../codec/index.ts'
import type { PinView } from '../interface.ts'

/** {@link PinLine.replication} of a pin on every peer. */
const EVERYWHERE = '"replication_factor_min":-1,"replication_factor_max":-1'
const NEVER = Time.ZERO.toString()

const NUMBER = '[^,]+'
const CID = '(?:null|"[^"]*")'

/**
 * A line as `putStoredPin` writes it. One regular expression finds all its values: unlike a loop over the bytes, it is
 * fast even in the first listing of a process, when V8 has compiled nothing else.
 *
 * Each text ends where the next member begins. That delimiter cannot occur within a text, because quotes are escaped
 * and metadata values are never arrays. A pattern for JSON strings would overflow the stack with millions of escapes.
 */
const LINE = new RegExp(
  [
    String.raw`\{("replication_factor_min":${NUMBER},"replication_factor_max":${NUMBER})`,
    '"name":(.*?)',
    '"mode":"[^"]*"',
    `"shard_size":${NUMBER}`,
    '"user_allocations":null',
    '"expire_at":"([^"]*)"',
    '"metadata":(.*?)',
    `"pin_update":${CID}`,
    String.raw`"origins":(\[.*?)`,
    '"cid":"([^"]*)"',
    '"type":"([^"]*)"',
    String.raw`"allocations":(\[[^\]]*\])`,
    `"max_depth":(${NUMBER})`,
    `"reference":${CID}`,
    String.raw`"timestamp":"([^"]*)"\}\n`
  ].join(),
  'y'
)

/**
 * The line of JSON of a stored pin, and its values, which are found without a JSON parser. Texts use one character per
 * UTF-8 byte, so they can be copied to other lines without decoding.
 */
export class PinLine implements PinView {
  readonly isDamaged = false
  /** The whole line with its line feed. */
  readonly text: string
  /** The JSON members for both replication factors. */
  readonly replication: string
  /** A JSON string. */
  readonly name: string
  /** The expiry, in the local time zone. */
  readonly expireAt: string
  /** A JSON object, or `null`. */
  readonly metadata: string
  /** A JSON array. */
  readonly origins: string
  readonly cid: string
  readonly type: PinType
  /** A JSON array. */
  readonly allocations: string
  readonly maxDepth: number
  /** The timestamp, in the local time zone. */
  readonly timestamp: string
  #seconds: number | undefined
  #key: string | undefined

  constructor(found: readonly string[]) {
    this.text = found[0] ?? ''
    this.replication = found[1] ?? ''
    this.name = found[2] ?? ''
    this.expireAt = found[3] ?? ''
    this.metadata = found[4] ?? ''
    this.origins = found[5] ?? ''
    this.cid = found[6] ?? ''
    this.type = found[7] as PinType
    this.allocations = found[8] ?? ''
    this.maxDepth = Number(found[9] ?? 0)
    this.timestamp = found[10] ?? ''
  }

  get seconds(): number {
    return (this.#seconds ??= Date.parse(this.timestamp) / 1000)
  }

  get key(): string {
    return (this.#key ??= keyOfCidText(this.cid))
  }

  get expires(): boolean {
    return this.expireAt !== NEVER
  }

  isAllocatedTo(peer: PeerId): boolean {
    return this.type !== 'meta-pin' && (this.replication === EVERYWHERE || this.allocations.includes(`"${peer}"`))
  }

  placementJson(): string {
    return `{${this.replication},"allocations":${this.allocations}}`
  }

  statusJson(peerMap: string): string {
    return (
      `{"cid":"${this.cid}","name":${this.name},"allocations":${this.allocations},"origins":${this.origins},` +
      `"created":"${this.timestamp}","metadata":${this.metadata},"peer_map":{${peerMap}}}\n`
    )
  }

  decodeName(): string {
    return parseBytes(this.name) as string
  }

  decode({ lazyCid = false } = {}): Pin {
    return (lazyCid ? PrintedPin : Pin).fromJSON(parseBytes(this.text))
  }
}

const PrintedPin = withLazyCid(Pin)

const NON_ASCII = /[\x80-\xff]/

/** Parses JSON that has one character per UTF-8 byte. */
function parseBytes(json: string): JsonValue {
  return parseJSON(NON_ASCII.test(json) ? Buffer.from(json, 'latin1').toString() : json)
}

/**
 * Splits lines of pins. The result does not refer to the bytes.
 *
 * @param bytes - complete lines, as written by `putStoredPin`
 * @throws ClusterError `ERR_INTERNAL` for other lines
 */
export function splitPinLines(bytes: Buffer): PinLine[] {
  const text = bytes.toString('latin1')
  const lines: PinLine[] = []
  LINE.lastIndex = 0
  while (LINE.lastIndex < text.length) {
    const found = LINE.exec(text)
    if (found === null) throw unknownForm()
    lines.push(new PinLine(found))
  }
  return lines
}

const LINE_FEED = 0x0a
const QUOTE = 0x22

/** Precedes the CID of a pin. Metadata may contain this key as well, but no user-supplied text follows the CID. */
const CID_MEMBER = Buffer.from(',"cid":"')

/**
 * Key of the pin of one line, without reading its other values.
 *
 * @param bytes - complete lines, as written by `putStoredPin`
 * @param end - offset after the line
 */
export function keyOfLine(bytes: Buffer, end: number): string {
  const start = bytes.lastIndexOf(CID_MEMBER, end - 1) + CID_MEMBER.length
  return keyOfCidText(bytes.toString('latin1', start, bytes.indexOf(QUOTE, start)))
}

/**
 * Finds the first line whose key is not below a bound. An exponential search: it reads few lines of a page, and fewer the
 * closer that line is.
 *
 * @param bytes - complete lines, sorted by key
 * @param start - offset of the line at which the search begins
 * @returns offset of the line; the number of bytes if there is none
 */
export function seekPinLine(bytes: Buffer, bound: string, start = 0): number {
  let low = start
  let high = bytes.length
  while (low < high) {
    const probe = Math.min(low + (low - start), (low + high) >>> 1)
    const end = bytes.indexOf(LINE_FEED, probe) + 1 || high
    if (keyOfLine(bytes, end) < bound) low = end
    else high = probe === low ? low : bytes.lastIndexOf(LINE_FEED, probe - 1) + 1
  }
  return low
}

const LINES = new RegExp(LINE, 'gy')

/**
 * Extracts the names and metadata from pin lines. Searches need nothing else, and this text is a seventh of the size.
 *
 * @throws ClusterError `ERR_INTERNAL` for lines that `putStoredPin` has not written
 */
export function searchTextOf(lines: Buffer): Buffer {
  const text = lines.toString('latin1').replace(LINES, '"name":$2$4\n')
  // The replacement stops at the first line in another format, and leaves the rest unchanged.
  if (text.startsWith('{') || text.includes('\n{')) throw unknownForm()
  return Buffer.from(text, 'latin1')
}

function unknownForm(): ClusterError {
  return new ClusterError('ERR_INTERNAL', 'a stored pin line has an unknown format')
}

/** Inverse of {@link splitPinLines}. */
export function joinPinLines(lines: readonly PinLine[]): Buffer {
  return Buffer.from(lines.map(({ text }) => text).join(''), 'latin1')
}
