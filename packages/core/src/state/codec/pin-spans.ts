import { cidFromBytes, Time } from '@ipfs-cluster/api'
import type { PinType } from '@ipfs-cluster/api'
import { ProtobufReader } from '@ipfs-cluster/p2p/protobuf'
import type { CID } from 'multiformats/cid'
import { OptionsField, PIN_TYPES, PinField } from './pin-fields.ts'

/** Range of a field in the stored bytes. */
export interface Span {
  readonly start: number
  readonly end: number
}

/** A key of the metadata and its value. */
export interface MetadataSpans {
  readonly key: Span
  readonly value: Span
}

const NOWHERE: Span = { start: 0, end: 0 }
const NONE: readonly never[] = []

/**
 * The fields of a stored pin, without copies of its texts and IDs: they are ranges and views of the stored bytes, and
 * each reader decodes only the fields that it needs.
 */
export interface PinSpans {
  cid: Span
  type: PinType
  /** Binary peer IDs; empty if the pin is on every peer. */
  allocations: Buffer[]
  /** Depth of the pin below its CID; -1 is unlimited. */
  maxDepth: number
  reference: CID | null
  /** Minimum and maximum number of replicas; both are -1 if the pin is on every peer. */
  replicationFactorMin: number
  replicationFactorMax: number
  name: Span
  shardSize: number
  /** The metadata entries. If a key is repeated, its last entry counts. */
  metadata: readonly MetadataSpans[]
  pinUpdate: CID | null
  expireAt: Time
  /** Binary multiaddresses; undefined if there are none, as with most pins. */
  origins: Uint8Array[] | undefined
  /** Time of the pin, in whole seconds. */
  timestamp: Time
}

/** @throws ClusterError if the bytes are malformed */
export function readPinSpans(value: Uint8Array): PinSpans {
  const view: PinSpans = {
    cid: NOWHERE,
    type: 'bad-type',
    allocations: [],
    maxDepth: 0,
    reference: null,
    replicationFactorMin: 0,
    replicationFactorMax: 0,
    name: NOWHERE,
    shardSize: 0,
    metadata: NONE,
    pinUpdate: null,
    expireAt: Time.ZERO,
    origins: undefined,
    timestamp: Time.ZERO
  }
  const reader = new ProtobufReader(value)
  while (reader.next()) readPinField(reader, view)
  return view
}

function readPinField(reader: ProtobufReader, view: PinSpans): void {
  switch (reader.field) {
    case PinField.CID:
      view.cid = reader.span()
      break
    case PinField.TYPE:
      view.type = PIN_TYPES[reader.uint32()] ?? 'bad-type'
      break
    case PinField.ALLOCATIONS:
      view.allocations.push(reader.bytes())
      break
    case PinField.MAX_DEPTH:
      view.maxDepth = reader.sint32()
      break
    case PinField.REFERENCE:
      view.reference = tryCid(reader.bytes())
      break
    case PinField.OPTIONS:
      reader.message(readOptions, view)
      break
    case PinField.TIMESTAMP:
      view.timestamp = timeOfSeconds(reader.int64())
      break
    default:
      reader.skip()
  }
}

function readOptions(reader: ProtobufReader, view: PinSpans): void {
  let deprecated: MetadataSpans[] | undefined
  let metadata: MetadataSpans[] | undefined
  while (reader.next()) {
    switch (reader.field) {
      case OptionsField.REPLICATION_MIN:
        view.replicationFactorMin = reader.sint32()
        break
      case OptionsField.REPLICATION_MAX:
        view.replicationFactorMax = reader.sint32()
        break
      case OptionsField.NAME:
        view.name = reader.span()
        break
      case OptionsField.SHARD_SIZE:
        view.shardSize = reader.uint64()
        break
      case OptionsField.METADATA_MAP:
        deprecated = withEntry(deprecated, reader)
        break
      case OptionsField.PIN_UPDATE:
        view.pinUpdate = tryCid(reader.bytes())
        break
      case OptionsField.EXPIRE_AT:
        view.expireAt = timeOfSeconds(reader.int64())
        break
      case OptionsField.ORIGINS:
        view.origins ??= []
        view.origins.push(reader.bytes())
        break
      case OptionsField.SORTED_METADATA:
        metadata = withEntry(metadata, reader)
        break
      default:
        reader.skip()
    }
  }
  view.metadata = deprecated?.concat(metadata ?? []) ?? metadata ?? view.metadata
}

/**
 * Adds a metadata entry. The first entry uses an array literal, because V8 over-allocates on a push to an empty array.
 */
function withEntry(entries: MetadataSpans[] | undefined, reader: ProtobufReader): MetadataSpans[] {
  const entry = { key: NOWHERE, value: NOWHERE }
  reader.message(readEntry, entry)
  entries?.push(entry)
  return entries ?? [entry]
}

function readEntry(reader: ProtobufReader, entry: { key: Span; value: Span }): void {
  while (reader.next()) {
    if (reader.field === 1) entry.key = reader.span()
    else if (reader.field === 2) entry.value = reader.span()
    else reader.skip()
  }
}

/** Years 0 to 9999 in Unix seconds, the range of times with a text form. */
const EARLIEST = -62_167_219_200
const LATEST = 253_402_300_799

/** Upper bound for the offset of a time zone, in seconds. */
const DAY = 86_400

/**
 * A stored time in the local zone; 0 is the zero time. Other peers may store any number, so it is clamped to the range
 * with a text form.
 */
export function timeOfSeconds(seconds: number): Time {
  if (seconds === 0) return Time.ZERO
  if (seconds > EARLIEST + DAY && seconds < LATEST - DAY) return new Time(seconds)
  return new Time(Math.min(Math.max(seconds, EARLIEST), LATEST), 0, 0)
}

/** Decodes a CID; malformed ones count as absent, as in the Go release. */
export function tryCid(bytes: Uint8Array): CID | null {
  try {
    return cidFromBytes(bytes)
  } catch {
    return null
  }
}
