import { ClusterError, controlOf, isDefined, parseJSON, Pin, withControl } from '@ipfs-cluster/api'
import type { JsonObject, JsonValue } from '@ipfs-cluster/api'
import { ProtobufWriter } from '@ipfs-cluster/p2p/protobuf'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { peerIdToBytes, pinFields, pinKey, writePin } from './codec/index.ts'
import type { PinFields } from './codec/index.ts'
import type { StoredPin } from './interface.ts'
import { jsonDocuments } from './json-documents.ts'
import type { JsonDocument } from './json-documents.ts'
import { modernPin } from './older-pin.ts'
import { isPinnedEverywhere } from './pinned-everywhere.ts'
import { isHeldForRequests } from './retention.ts'

const USE_PIN_IMPORT = 'To pin a list of CIDs, start the peer, and run "ipfs-cluster-ctl pin import --from FILE"'

/** Changes applied to imported pins. */
export interface ImportOptions extends AbortOptions {
  /**
   * Minimum and maximum number of replicas of every pin. If one is -1 and the other not positive, every pin goes to all
   * peers.
   *
   * @default as in the file
   */
  replicationFactorMin?: number
  replicationFactorMax?: number
  /**
   * Peers that hold every pin.
   *
   * @default as in the file
   */
  allocations?: readonly string[]
  /** Called periodically with the number of pins read so far. */
  onProgress?(count: number): void
  /** Called for each pin that is not on all peers, with the binary IDs of its peers. */
  onAllocations?(peers: readonly Uint8Array[]): void
}

/** Destination of an import. */
export interface ImportTarget {
  /** Replaces the whole pinset by all given pins or, if `pins` fails, not at all. */
  replaceAll(pins: AsyncIterable<readonly StoredPin[]>, options?: AbortOptions): Promise<void>
}

/**
 * Replaces the pinset with the pins of an export file. An error anywhere in the file leaves the pinset unchanged.
 *
 * @param text - the file, in chunks of any size
 * @returns number of pins in the file
 * @throws ClusterError `ERR_BAD_EXPORT_FILE` if the file is malformed or truncated, with the line number
 */
export async function importState(
  text: AsyncIterable<string>,
  target: ImportTarget,
  options: ImportOptions = {}
): Promise<number> {
  const overrides = overridesOf(options)
  const prepare = ({ key, fields }: ImportedPin): ImportedPin => {
    Object.assign(fields, overrides)
    if (!isPinnedEverywhere(fields)) options.onAllocations?.(fields.allocations)
    return { key, fields }
  }
  let count = 0
  async function* pins(): AsyncGenerator<readonly StoredPin[]> {
    for await (const documents of jsonDocuments(text, parseJSON)) {
      count += documents.length
      options.onProgress?.(count)
      yield storedPins(documents, prepare)
    }
  }
  await target.replaceAll(pins(), options)
  return count
}

/** A parsed pin with its key in the pinset. */
interface ImportedPin {
  readonly key: string
  readonly fields: PinFields
}

/** Encodes all pins into one buffer, which takes half of the time of one buffer each. */
function storedPins(
  documents: readonly JsonDocument<JsonValue>[],
  prepare: (pin: ImportedPin) => ImportedPin
): StoredPin[] {
  const writer = new ProtobufWriter()
  const places = documents.map((document) => {
    const start = writer.length
    return { key: writeDocument(writer, document, prepare), start, end: writer.length }
  })
  // Slices of a Buffer spare each reader of a pin from creating its own Buffer.
  const bytes = Buffer.from(writer.finish().buffer)
  return places.map(({ key, start, end }) => ({ key, value: bytes.subarray(start, end) }))
}

/** @returns the key of the pin */
function writeDocument(
  writer: ProtobufWriter,
  { value, line }: JsonDocument<JsonValue>,
  prepare: (pin: ImportedPin) => ImportedPin
): string {
  try {
    const { key, fields } = prepare(pinOf(value))
    writePin(writer, fields)
    return key
  } catch (cause) {
    throw new ClusterError('ERR_BAD_EXPORT_FILE', `line ${line} is not a pin: ${messageOf(cause)}`, { cause })
  }
}

function pinOf(json: JsonValue): ImportedPin {
  const modern = modernPin(json)
  const parsed = Pin.fromJSON(modern)
  if (!isDefined(parsed.cid)) throw new ClusterError('ERR_BAD_EXPORT_FILE', 'it has no cid')
  const pin = parsed.type === 'pin' && parsed.maxDepth !== 0 ? parsed : completed(parsed, modern as JsonObject)
  // The file can predate a re-pin that has canceled a replacement, so the replacement is dropped. It can also predate
  // the release of a requested pin, so such a pin is marked as imported.
  const isImported = isHeldForRequests(pin)
  const hasControl = isImported || controlOf(pin).replacedBy !== undefined
  const kept = hasControl ? withControl(pin, { replacedBy: undefined, isImported }) : pin
  return { key: pinKey(parsed.cid), fields: pinFields(kept) }
}

/**
 * Completes a pin that was written by hand, as in the tests of the Go release. The zero values of a missing type and
 * depth would make it a direct pin that no command accepts.
 *
 * @throws ClusterError `ERR_BAD_EXPORT_FILE` if its type is unknown, or it has neither a type nor both factors
 */
function completed(pin: Pin, json: JsonObject): Pin {
  const members = new Map(Object.entries(json).map(([name, value]) => [name.toLowerCase(), value]))
  const has = (name: string): boolean => (members.get(name) ?? '') !== ''
  const mode = members.get('mode') === 'direct' ? 'direct' : 'recursive'
  const ordinary: Pin = { ...pin, type: 'pin', mode, maxDepth: mode === 'direct' ? 0 : -1 }
  if (!has('type')) {
    if (has('replication_factor_min') && has('replication_factor_max')) return ordinary
    throw new ClusterError('ERR_BAD_EXPORT_FILE', `it has no type. ${USE_PIN_IMPORT}`)
  }
  // An export of a pinset that has such a pin already names that type.
  if (pin.type === 'all' || (pin.type === 'bad-type' && members.get('type') !== 'bad-type'))
    throw new ClusterError('ERR_BAD_EXPORT_FILE', `its type is unknown. ${USE_PIN_IMPORT}`)
  return pin.type === 'pin' && !has('max_depth') ? ordinary : pin
}

function overridesOf(options: ImportOptions): Partial<PinFields> {
  const { replicationFactorMin = 0, replicationFactorMax = 0, allocations = [] } = options
  const factors = [replicationFactorMin, replicationFactorMax]
  if (factors.includes(-1) && factors.every((factor) => factor <= 0)) {
    return { replicationFactorMin: -1, replicationFactorMax: -1, allocations: [] }
  }
  return {
    ...(replicationFactorMin > 0 && { replicationFactorMin }),
    ...(replicationFactorMax > 0 && { replicationFactorMax }),
    ...(allocations.length > 0 && { allocations: allocations.map(peerIdToBytes) })
  }
}
