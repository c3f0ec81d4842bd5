import { commonCidTextToBytes, compareText, encodeBase32Upper, parseCid, parsePeerId, Time } from '@ipfs-cluster/api'
import type { PinType } from '@ipfs-cluster/api'
import { peerIdToBytes, pinKey, storedSeconds } from '../codec/index.ts'
import type { PinFields } from '../codec/index.ts'

/** A parsed pin with its key in the pinset. */
export interface ParsedPin {
  readonly key: string
  readonly fields: PinFields
}

const INTEGER = String.raw`(-?[1-9]\d{0,8}|0)`
const UNESCAPED = String.raw`[^"\\\u0000-\u001f]*`
const TEXT = `"(${UNESCAPED})"`
const ENTRY = `"${UNESCAPED}":"${UNESCAPED}"`

/** Members of a pin in the order of an export, each in the form that nearly every pin has. */
const MEMBERS = {
  replication_factor_min: INTEGER,
  replication_factor_max: INTEGER,
  name: TEXT,
  mode: '"(?:recursive|direct)"',
  shard_size: String.raw`([1-9]\d{0,14}|0)`,
  user_allocations: 'null',
  expire_at: TEXT,
  metadata: String.raw`(null|\{\}|\{${ENTRY}(?:,${ENTRY}){0,99}\})`,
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
      metadata: entriesIn(metadata),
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
  return storedSeconds(Time.parse(text))
}

/** Cuts at the quotes: `JSON.parse` interns short texts, which took a twentieth of an import. */
function entriesIn(metadata: string): [key: string, value: string][] {
  const entries: [string, string][] = []
  let end = -1
  const nextText = (): string => {
    const start = metadata.indexOf('"', end + 1) + 1
    end = metadata.indexOf('"', start)
    return metadata.slice(start, end)
  }
  while (metadata.includes('"', end + 1)) {
    const key = nextText()
    const previous = entries.at(-1)
    if (previous !== undefined && compareText(previous[0], key) >= 0) throw new SyntaxError('keys are not sorted')
    entries.push([key, nextText()])
  }
  return entries
}

function peersIn(list: string): Uint8Array[] {
  return (JSON.parse(list) as unknown[]).map((text) => {
    if (typeof text !== 'string') throw new SyntaxError('not a text')
    return peerIdToBytes(parsePeerId(text))
  })
}
