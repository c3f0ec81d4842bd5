/** Meta bits of a stored value (docs/dev/spec/datastores.md#51-both-versions). */
export const Meta = { REMOVED: 1, POINTER: 2, TRANSACTION: 64, END_OF_TRANSACTION: 128 } as const

/** Bytes after the key of an entry: its version, inverted so that the newest comes first. */
const VERSION_SIZE = 8

const HIGHEST = 2n ** 64n - 1n

/** One version of a key. */
export interface Version {
  /** The key as latin1 text, which compares like its bytes. */
  readonly key: string
  readonly version: number
  /** See {@link Meta}. */
  readonly meta: number
  /** Unix time in seconds; 0: never. */
  readonly expiresAt: number
  /** The value, or a pointer to it. */
  readonly content: () => Buffer
}

/** Splits the key of an entry from its version. */
export function splitKey(stored: Buffer): Pick<Version, 'key' | 'version'> {
  const end = stored.length - VERSION_SIZE
  if (end < 0) throw new RangeError('a key has no version')
  return { key: stored.toString('latin1', 0, end), version: Number(HIGHEST - stored.readBigUInt64BE(end)) }
}

/** Table order: by key, the newest version first. */
export function compareVersions(a: Version, b: Version): number {
  if (a.key !== b.key) return a.key < b.key ? -1 : 1
  return b.version - a.version
}
