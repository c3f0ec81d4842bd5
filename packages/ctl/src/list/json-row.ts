/** Reads the JSON objects of lists: the pins of a cluster, and the listings of Kubo. */
import { clientMetadata, isDefined, parseJSON, Pin, pinChangesFromJSON, PinOptions } from '@ipfs-cluster/api'
import type { JsonObject, PinChanges } from '@ipfs-cluster/api'
import type { Line } from './lines.ts'
import { listedCid, withType } from './row.ts'
import type { ListedPin, ListOptions } from './row.ts'
import { readTarget } from './target.ts'

/** Maximum length of an indented object in characters, which is enough for 100,000 pins of Kubo. */
const MAX_OBJECT = 16 * 1024 * 1024
const OBJECT_TOO_LONG = 'the object exceeds 16 MiB. Put each entry on its own line, as "ipfs pin ls --stream" does'

const BRACES: Readonly<Record<string, number>> = { '{': 1, '}': -1 }

const PIN_KEYS = new Set(Object.values(Pin.fields).map(({ key }) => key))

/** These options only record how a pin was created. */
const NOT_OPTIONS = ['pin_update', 'shard_size']
const OPTION_KEYS = new Set(Object.values(PinOptions.fields).map(({ key }) => key)).difference(new Set(NOT_OPTIONS))

/** Joins the lines of each indented JSON object, as `pin ls` and `jq` print it. */
export async function* joinObjects(lines: AsyncIterable<Line>): AsyncGenerator<Line, void, void> {
  let object: Line | undefined
  let depth = 0
  for await (const line of lines) {
    if (object === undefined && line.text !== '{') {
      yield line
      continue
    }
    object = { number: (object ?? line).number, text: (object?.text ?? '') + line.text }
    if (object.text.length > MAX_OBJECT) throw new Error(`line ${object.number}: ${OBJECT_TOO_LONG}`)
    for (const [token] of line.text.matchAll(/"(?:[^"\\]|\\.)*"?|[{}]/g)) depth += BRACES[token] ?? 0
    if (depth > 0) continue
    yield object
    object = undefined
    depth = 0
  }
  if (object !== undefined) yield object
}

export function readJsonRow(text: string, options: ListOptions): ListedPin[] {
  const fields = parseJSON(text) as JsonObject
  const { Keys, Cid, Type, Status, Name } = fields
  // The next cases cover `ipfs pin ls --enc=json`, without and with --stream, and `ipfs pin remote ls --enc=json`.
  if (Object.keys(fields).length === 0) return []
  if (Keys === null || (typeof Keys === 'object' && !Array.isArray(Keys)))
    return Object.entries(Keys ?? {}).flatMap(([key, pin]) => kuboPin(key, { ...(pin as JsonObject) }))
  if (Cid !== undefined && Type !== undefined) return kuboPin(Cid, fields)
  if (Cid !== undefined && Status !== undefined) return [{ target: listedCid(Cid), options: nameOption(Name) }]
  return clusterPin(fields, options)
}

function clusterPin(fields: JsonObject, options: ListOptions): ListedPin[] {
  const { cid, type, mode = 'recursive' } = fields
  // Unknown keys are refused. Otherwise, other objects with a `cid`, such as a status or an added file, would become
  // recursive pins.
  const unknown = 'max_depth' in fields ? undefined : Object.keys(fields).find((key) => !PIN_KEYS.has(key))
  if (cid === undefined || unknown !== undefined) {
    const cause = cid === undefined ? 'lacks the key "cid"' : `has the key ${JSON.stringify(unknown)}`
    throw new Error(`the object is not a pin: it ${cause}. Use "cid", "name", "mode" and "metadata"`)
  }
  if (mode !== 'recursive' && mode !== 'direct') throw new Error('invalid mode. Use "recursive" or "direct"')
  const target = typeof cid === 'string' ? readTarget(cid, options) : Pin.fromJSON({ cid }).cid
  if (typeof target !== 'string' && !isDefined(target)) throw new Error('an entry has no CID')
  // A listing prints null for an option without a value, so null must not clear the option.
  const isRead = (key: string): boolean => (options.ignoresOptions === true ? key === 'name' : OPTION_KEYS.has(key))
  const given = Object.entries(fields).filter(([key, value]) => isRead(key) && value !== null)
  const changes = pinChangesFromJSON(Object.fromEntries(given))
  if (changes.metadata) changes.metadata = clientMetadata(changes.metadata)
  return withType(typeof type === 'string' ? type : 'pin', { target, options: changes })
}

function kuboPin(cid: unknown, { Type, Name }: JsonObject): ListedPin[] {
  if (Type === 'recursive' || Type === 'direct')
    return [{ target: listedCid(cid), options: { ...nameOption(Name), mode: Type } }]
  // For a CID that was requested by name, the type is "indirect through ROOT".
  if (typeof Type === 'string' && Type.startsWith('indirect')) return []
  throw new Error('invalid Type. Use "recursive" or "direct"')
}

function nameOption(text: unknown): PinChanges {
  return typeof text === 'string' && text !== '' ? { name: text } : {}
}
