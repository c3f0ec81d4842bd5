import { commonCidTextToBytes, encodeBase32Upper, parseCid, parseJSON, parsePeerId, Time } from '@ipfs-cluster/api'
import type { PinType } from '@ipfs-cluster/api'
import { peerIdToBytes, pinKey, storedSeconds } from '../codec/index.ts'
import type { PinFields } from '../codec/index.ts'

/** A parsed pin with its key in the pinset. */
export interface ParsedPin {
  readonly key: string
  readonly fields: PinFields
}

const INTEGER = String.raw`(-?[1-9]\d{0,8}|0)`
const TEXT = String.raw`"([^"\\\u0000-\u001f]*)"`

/** Members of a pin in the order of an export, each in the form that nearly every pin has. */
const MEMBERS = {
  replication_factor_min: INTEGER,
  replication_factor_max: INTEGER,
  name: TEXT,
  mode: '"(?:recursive|direct)"',
  shard_size: String.raw`([1-9]\d{0,14}|0)`,
  user_allocations: 'null',
  expire_at: TEXT,
  metadata: String.raw`(null|\{[^{}\\]*\})`,
  pin_update: 'null',
  origins: String.raw`(?:null|\[\])`,
  cid: '"([a-zA-Z0-9]+)"',
  type: '"(pin|meta-pin|clusterdag-pin|shard-pin)"',
  allocations: String.raw`(null|\[[^\]\\]*\])`,
  max_depth: INTEGER,
  reference: '(null|"[a-zA-Z0-9]+")',
  timestamp: TEXT
}

const LINE = new RegExp(
  `^\\{${Object.entries(MEMBERS)
    .map(([key, value]) => `"${key}":${value}`)
    .join()}\\}$`
)

/** Times that `Date` parses correctly: up to the 28th, a day that every month has. */
const PLAIN_TIME =
  /^[1-9]\d{3}-(?:0[1-9]|1[0-2])-(?:0[1-9]|1\d|2[0-8])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)$/

/**
 * Fast path for a pin on a line as exported: takes a quarter of the time of a general JSON parser.
 *
 * @returns undefined for any other text, which may still be a pin, or an error to report
 */
export function readPinLine(line: string): ParsedPin | undefined {
  const found = LINE.exec(line)
  if (found === null) return undefined
  try {
    return pinOf(found)
  } catch {
    return undefined
  }
}

function pinOf(found: readonly string[]): ParsedPin {
  const [, min, max, name = '', shardSize, expireAt = '', metadata = '', cid = ''] = found
  const [type, allocations = '', maxDepth, reference = '', timestamp = ''] = found.slice(8)
  const bytes = commonCidTextToBytes(cid)
  return {
    key: bytes === undefined ? pinKey(parseCid(cid)) : keyOfCommonCid(cid, bytes),
    fields: {
      cid: bytes ?? parseCid(cid).bytes,
      type: type as PinType,
      allocations: allocations === 'null' || allocations === '[]' ? [] : peersIn(allocations),
      maxDepth: Number(maxDepth),
      reference: reference === 'null' ? undefined : parseCid(reference.slice(1, -1)).bytes,
      replicationFactorMin: Number(min),
      replicationFactorMax: Number(max),
      name,
      shardSize: Number(shardSize),
      metadata: metadata === 'null' ? null : textsIn(parseJSON(metadata) as Record<string, unknown>),
      pinUpdate: undefined,
      expireAt: secondsOf(expireAt),
      origins: [],
      timestamp: secondsOf(timestamp)
    }
  }
}

function keyOfCommonCid(text: string, bytes: Uint8Array): string {
  // The text of version 1 is its key as well, in lower case.
  return text.startsWith('b') ? text.slice(1).toUpperCase() : encodeBase32Upper(bytes)
}

function secondsOf(text: string): number {
  return PLAIN_TIME.test(text) ? Date.parse(text) / 1000 : storedSeconds(Time.parse(text))
}

function textsIn(metadata: Record<string, unknown>): Record<string, string> {
  for (const key in metadata) if (typeof metadata[key] !== 'string') throw new SyntaxError('not a text')
  return metadata as Record<string, string>
}

function peersIn(list: string): Uint8Array[] {
  return (JSON.parse(list) as unknown[]).map((text) => {
    if (typeof text !== 'string') throw new SyntaxError('not a text')
    return peerIdToBytes(parsePeerId(text))
  })
}
