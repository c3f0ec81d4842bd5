import { posix } from 'node:path'
import { ProtobufReader, ProtobufWriter } from '@ipfs-cluster/p2p/protobuf'
import { MAX_HEIGHT } from '../defaults.ts'
import type { BlockId } from './block-id.ts'

/** A key that is added to the set, with its value. */
export interface Element {
  /** The key, without the leading slash that it carries on the wire. */
  readonly key: string
  readonly value: Uint8Array
}

/** Revokes the addition of a key by one block. */
export interface Tombstone {
  readonly key: string
  readonly id: BlockId
}

/** A change of the set as exchanged by replicas. Tombstones apply before elements. */
export interface Delta {
  readonly elements: readonly Element[]
  readonly tombstones: readonly Tombstone[]
  /** Height of the block in the DAG; the first block has height 1. */
  readonly priority: number
  /** Makes the block differ from others with the same changes. Written only; decoders ignore it. */
  readonly nonce?: Uint8Array
}

const DeltaField = { ELEMENTS: 1, TOMBSTONES: 2, PRIORITY: 3, NONCE: 100 } as const
const ElementField = { KEY: 1, ID: 2, VALUE: 3 } as const

/** Encodes the protobuf message (docs/dev/spec/wire.md#42-deltas). */
export function encodeDelta(delta: Delta): Uint8Array {
  const writer = new ProtobufWriter()
  for (const { key, value } of delta.elements) {
    writer.message(DeltaField.ELEMENTS, () =>
      writer.string(ElementField.KEY, `/${key}`).bytes(ElementField.VALUE, value)
    )
  }
  for (const { key, id } of delta.tombstones) {
    writer.message(DeltaField.TOMBSTONES, () =>
      writer.string(ElementField.KEY, `/${key}`).string(ElementField.ID, `/${id}`)
    )
  }
  writer.uint64(DeltaField.PRIORITY, delta.priority)
  if (delta.nonce !== undefined) writer.bytes(DeltaField.NONCE, delta.nonce)
  return writer.finish()
}

/** @throws ClusterError `ERR_BAD_ENCODING` if the bytes are not a delta */
export function decodeDelta(bytes: Uint8Array): Delta {
  const elements: Element[] = []
  const tombstones: Tombstone[] = []
  let priority = 0
  const reader = new ProtobufReader(bytes)
  while (reader.next()) {
    if (reader.field === DeltaField.ELEMENTS) elements.push(elementOf(readEntry(reader)))
    else if (reader.field === DeltaField.TOMBSTONES) tombstones.push(tombstoneOf(readEntry(reader)))
    else if (reader.field === DeltaField.PRIORITY) priority = reader.uint64()
    else reader.skip()
  }
  return { elements, tombstones, priority: Math.min(priority, MAX_HEIGHT) }
}

/** Decodes only {@link Delta.priority}. */
export function readPriority(bytes: Uint8Array): number {
  let priority = 0
  const reader = new ProtobufReader(bytes)
  while (reader.next()) {
    if (reader.field === DeltaField.PRIORITY) priority = reader.uint64()
    else reader.skip()
  }
  return Math.min(priority, MAX_HEIGHT)
}

/** Upper estimate of the encoded size of an element or a tombstone, in bytes. */
export function encodedSize(entry: Element | Tombstone): number {
  return entry.key.length + ('value' in entry ? entry.value.length : entry.id.length) + FRAME_SIZE
}

/** Maximum bytes of tags, slashes and lengths around one entry. */
const FRAME_SIZE = 16

/** Elements and tombstones share one message on the wire. */
type WireElement = Element & Tombstone

const elementOf = ({ key, value }: WireElement): Element => ({ key, value })
const tombstoneOf = ({ key, id }: WireElement): Tombstone => ({ key, id })

function readEntry(reader: ProtobufReader): WireElement {
  let key = ''
  let id = ''
  let value: Uint8Array = EMPTY
  reader.message(() => {
    while (reader.next()) {
      if (reader.field === ElementField.KEY) key = cleanKey(reader.string())
      else if (reader.field === ElementField.ID) id = cleanKey(reader.string())
      else if (reader.field === ElementField.VALUE) value = reader.bytes()
      else reader.skip()
    }
  })
  return { key, id, value }
}

const EMPTY = new Uint8Array(0)

/** Path segments that the datastore keys of the Go release never contain. */
const UNCLEAN = /\/\/|\/\.|\/$/

/** Normalizes a key as the datastore of the Go release does, so that a key with `..` cannot leave the set. */
function cleanKey(text: string): string {
  // This fast path covers nearly every key: a single segment.
  if (text.length > 1 && text.lastIndexOf('/') === 0 && text[1] !== '.') return text.slice(1)
  const rooted = text.startsWith('/') ? text : `/${text}`
  return (UNCLEAN.test(rooted) ? posix.normalize(rooted).replace(/\/$/, '') : rooted).slice(1)
}
