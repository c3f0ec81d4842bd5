import type { PeerId, Pin, PinType } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/** A lazily decoded pin, for scans of the pinset: it decodes in a tenth of the time of a `Pin`. See `listViews`. */
export interface PinView {
  /** Key of the pin in the pinset. */
  readonly key: string
  /** True if the pin cannot be decoded. Only its key is meaningful then, and it counts as allocated to every peer. */
  readonly isDamaged: boolean
  readonly cid: string
  readonly type: PinType
  /** Depth of the pin below its CID; -1 is unlimited. */
  readonly maxDepth: number
  /** The timestamp in RFC 3339 format, in the local time zone. */
  readonly timestamp: string
  /** The timestamp in Unix seconds. */
  readonly seconds: number
  readonly expires: boolean
  /** A JSON object or `null`, with one character per UTF-8 byte. */
  readonly metadata: string
  /**
   * True if the IPFS node of the given peer should pin the content. False for a sharded pin, whose shards are separate
   * pins.
   */
  isAllocatedTo(peer: PeerId): boolean
  /** Replication factors and allocations. Read them with `byPlacement`. */
  placementJson(): string
  /**
   * The JSON line of a `GlobalPinInfo` with these members of `peer_map`. The argument and the result use one character
   * per UTF-8 byte.
   */
  statusJson(peerMap: string): string
  /** @throws ClusterError if the pin is damaged */
  decodeName(): string
  /**
   * @param options - `lazyCid` reads the CID with `parseCidLazily`, for a pin that is only printed
   * @throws ClusterError if the pin is damaged
   */
  decode(options?: { lazyCid?: boolean }): Pin
}

/** The datastore record of a pin. */
export interface StoredPin {
  /** Key of the pin in the pinset: its CID in upper case base32, without slash and padding. */
  readonly key: string
  /** The protobuf message (docs/dev/spec/wire.md#31-protobuf). */
  readonly value: Uint8Array
}

/** Consecutive pins as lines of JSON, in the format of `GET /allocations` and of exports. */
export interface PinLines {
  /** A line for each pin with its line feed, sorted by key. */
  readonly bytes: Buffer
  /** Damaged pins of the same range, which have no line. */
  readonly unreadable: readonly UnreadablePin[]
  /**
   * Frees `bytes` without waiting for a garbage collection. A list of a million pins would need a dozen collections.
   */
  release(): void
}

/** A pin that cannot be decoded. */
export interface UnreadablePin {
  /** The key of the pin in the pinset. */
  readonly key: string
  /** The type of the pin, as one of `PinTypeBits`. */
  readonly type: number
  /** The reason why the pin cannot be decoded. */
  readonly cause: unknown
}

/** Selection of pins. */
export interface ListOptions extends AbortOptions {
  /**
   * Bitwise or of `PinTypeBits`.
   *
   * @default all types
   */
  types?: number
  /**
   * Keys of the pins, sorted. Keys that are not in the pinset, or encode no CID, are skipped.
   *
   * @default all pins
   */
  keys?: readonly string[] | undefined
  /** Starts after this key, for pagination. */
  after?: string
  /** Maximum number of pins. */
  limit?: number
}

/** True if some of these pins may be wanted. @param names - names and metadata, in the same JSON as in lines of pins */
export type NamePredicate = (names: Buffer) => boolean

/** Selection of lines. */
export interface LineOptions extends ListOptions {
  /**
   * Skips pins by their names and metadata, without reading their lines, so a search takes a tenth of the time. The
   * predicate is called for many pins at once, so the result can include pins that do not match.
   */
  mayMatch?: NamePredicate
}

/** Selection of pins to decode. */
export interface DecodeOptions extends ListOptions {
  /** True for pins to skip without decoding them. */
  skips?: (pin: PinView) => boolean
}

/** Position of a pin in a listing by time. */
export interface CreationPlace {
  /** `creationTime` of the pin in Unix milliseconds. */
  readonly created: number
  /** Key of the pin in the pinset. */
  readonly key: string
}

/** Selection of pins by creation time. */
export interface CreationRange extends AbortOptions {
  /** Exclusive bounds in Unix milliseconds. */
  before?: number
  after?: number
  /**
   * The sort order. Pins with equal times are sorted by key, in the same direction.
   *
   * @default 'newest'
   */
  order?: 'newest' | 'oldest'
  /** Starts after this position, for pagination. */
  behind?: CreationPlace
}

export interface CreationListOptions extends CreationRange {
  /**
   * Bitwise or of `PinTypeBits`, or `ROOT_TYPES`.
   *
   * @default all types
   */
  types?: number
}

/** Replicated pins that are allocated to the same peers, and have the same minimum of replicas. */
export interface AllocationSet {
  readonly min: number
  /** The peers in the form that `shortIdOfPeer` returns; undefined for pins on every peer. */
  readonly peers: readonly string[] | undefined
  readonly count: number
}

/** Number of replicated pins by their allocations: see `isReplicated`. */
export interface AllocationCounts {
  /** The sets, keyed by `setOfPin`. */
  readonly sets: ReadonlyMap<string, AllocationSet>
  /** The number of pins in further sets, which are too many to count separately. */
  readonly uncounted: number
}

/** Read access to the pinset. Every listing is a snapshot, without later changes. */
export interface PinState {
  /**
   * @returns undefined if the CID is not pinned, or if its pin is damaged. Before you release content because there is
   * no pin, use {@link lookup}.
   */
  get(cid: CID, options?: AbortOptions): Promise<Pin | undefined>
  /**
   * Distinguishes a damaged pin from an absent one. {@link get} and then {@link has} cannot: the pin may arrive in
   * between.
   */
  lookup(cid: CID, options?: AbortOptions): Promise<Pin | 'damaged' | undefined>
  has(cid: CID, options?: AbortOptions): Promise<boolean>
  /** Encoded pins by key, in the same order. Skips absent ones. */
  getStored(keys: readonly string[], options?: AbortOptions): Promise<readonly StoredPin[]>
  /** Pins sorted by key, without damaged ones. */
  list(options?: DecodeOptions): AsyncIterable<Pin>
  /** All pins, encoded, in batches of bounded size. Skips entries whose key encodes no CID. */
  listStored(options?: ListOptions): AsyncIterable<readonly StoredPin[]>
  /**
   * The pins of {@link listStored} as lines of JSON. Reads stored pages of lines, which takes a tenth of the time. A limit
   * does not count damaged pins. They are logged, because some listings have no place for an error.
   */
  listLines(options?: LineOptions): AsyncIterable<PinLines>
  /**
   * Pins sorted by creation time, encoded, in batches of bounded size. Uses an index, so the cost depends on the result
   * only. Skips damaged pins, and pins that change meanwhile.
   */
  listByCreation(options?: CreationListOptions): AsyncIterable<readonly (StoredPin & CreationPlace)[]>
  /**
   * Returns the positions of pins in a listing by time. Skips damaged and absent pins, and pins outside `ROOT_TYPES`.
   */
  placesOf(keys: readonly string[], options?: AbortOptions): Promise<CreationPlace[]>
  /** Counts the pins of `ROOT_TYPES` in a time range. Uses an index. */
  countByCreation(range?: Pick<CreationRange, 'before' | 'after' | 'signal'>): Promise<number>
  /** Number of replicated pins allocated to each peer, without pins for all peers. */
  pinsPerPeer(options?: AbortOptions): Promise<ReadonlyMap<PeerId, number>>
  /** Counts the replicated pins by their allocations. Uses an index. */
  allocationCounts(options?: AbortOptions): Promise<AllocationCounts>
  /** Number of pins that {@link listStored} yields. Kept up to date, so it needs no read. */
  count(): Promise<number>
}
