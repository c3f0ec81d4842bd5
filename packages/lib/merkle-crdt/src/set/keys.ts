import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { BlockId } from '../blocks/block-id.ts'

/**
 * Keys of a replica in the datastore (docs/dev/spec/wire.md#45-datastore-layout). `key` is a key of the set and `id`
 * identifies a delta block, both without leading and trailing slashes.
 */
export class CrdtKeys {
  /** Prefix of all entries that a Go peer reads. */
  readonly namespace: string
  /** Prefix of the current value of each key, `<key>/v`, and of the height it comes from, `<key>/p`. */
  readonly current: string
  /** Prefix of the IDs of the heads; the value is the height as a varint. */
  readonly heads: string
  /** Delta blocks. */
  readonly blocks: string
  /** Prefix of the markers of merged blocks. {@link blocks} lies within it. */
  readonly processed: string
  /** Prefix of the markers of all additions. */
  readonly elements: string
  /** Prefix of all tombstones. */
  readonly tombstones: string
  /** Present while blocks below the heads may be missing. */
  readonly dirty: string
  /** Version of this layout plus one, as a varint. */
  readonly version: string

  /** Prefix of the entries that Go peers ignore. */
  readonly own: string
  /** Size of the set, and the heads for which it was counted. */
  readonly summary: string
  /** Prefix of the IDs of blocks that are linked by merged blocks, but not merged. */
  readonly missing: string
  /** Prefix of the IDs of blocks whose loss was accepted. */
  readonly skipped: string
  /** Present while all entries are being deleted. */
  readonly cleaning: string
  /** Deltas that are about to replace the whole set. */
  readonly staged: string
  /** Present once {@link staged} is complete and replaces the set. */
  readonly replacing: string
  /** Key of the record that names the active base, and whether its blocks are deleted. */
  readonly baseRoot: string
  /** The manifest of the base that is being received. */
  readonly transfer: string
  /** State of periodic compaction. */
  readonly schedule: string
  /** A key that is never present. Deleting it is a write without effect. */
  readonly probe: string

  constructor(namespace: string) {
    this.namespace = namespace
    this.current = `${namespace}/s/k/`
    this.heads = `${namespace}/h/`
    this.blocks = `${namespace}/b/blocks/`
    this.processed = `${namespace}/b/`
    this.elements = `${namespace}/s/s/`
    this.tombstones = `${namespace}/s/t/`
    this.dirty = `${namespace}/d`
    this.version = `${namespace}/crdt_version`
    this.own = `${OWN_PREFIX}/crdt${namespace}`
    this.summary = `${this.own}/summary`
    this.missing = `${this.own}/missing/`
    this.skipped = `${this.own}/skipped/`
    this.cleaning = `${OWN_PREFIX}/cleaning${namespace}`
    this.staged = `${OWN_PREFIX}/staged${namespace}/`
    this.replacing = `${OWN_PREFIX}/replacing${namespace}`
    this.baseRoot = `${this.own}/root`
    this.transfer = `${this.own}/transfer`
    this.schedule = `${this.own}/schedule`
    this.probe = `${this.own}/probe`
  }

  value(key: string): string {
    return `${this.current}${key}/v`
  }

  /** Inverse of {@link value}. */
  keyOfValue(stored: string): string {
    return stored.slice(this.current.length, -'/v'.length)
  }

  priority(key: string): string {
    return `${this.current}${key}/p`
  }

  /** Prefix of the IDs of the blocks that added the key. */
  elementsOf(key: string): string {
    return `${this.elements}${key}/`
  }

  /** Prefix of the IDs of the blocks whose addition of the key is revoked. */
  tombstonesOf(key: string): string {
    return `${this.tombstones}${key}/`
  }

  element(key: string, id: BlockId): string {
    return this.elementsOf(key) + id
  }

  tombstone(key: string, id: BlockId): string {
    return this.tombstonesOf(key) + id
  }

  /** Prefix of a base. */
  base(slot: number | 'salvaged'): string {
    return `${this.own}/base/${slot}/`
  }

  head(id: BlockId): string {
    return this.heads + id
  }

  processedBlock(id: BlockId): string {
    return this.processed + id
  }
}
