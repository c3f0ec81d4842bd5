/** Values of Kubo's `Import.UnixFSHAMTDirectorySizeEstimation`. */
export const HAMT_SIZE_ESTIMATIONS = ['links', 'block', 'disabled'] as const

/** Import options of Kubo that the Go release does not support. Go peers ignore them. */
export interface ImportOptions {
  /** Maximum number of links of a file node. @default 174 */
  maxFileLinks: number
  /** Number of entries above which a directory becomes a HAMT; 0 sets no limit. @default 0 */
  maxDirectoryLinks: number
  /** Maximum number of links of a HAMT node: a power of two from 8 to 1024. @default 256 */
  maxHamtFanout: number
  /** Size in bytes above which a directory becomes a HAMT; 0 disables HAMTs. @default 262144 */
  hamtThreshold: number
  /** Measure of the size of a directory: links (names and CIDs), block or disabled. @default "links" */
  hamtSizeEstimation: (typeof HAMT_SIZE_ESTIMATIONS)[number]
  /** Embed the data of small blocks directly in their CIDs. @default false */
  inline: boolean
  /** Maximum size of an inlined block in bytes, up to 128. @default 32 */
  inlineLimit: number
  /** Include empty directories. @default true */
  emptyDirs: boolean
  /** Store the permissions of each entry. Disables raw leaves. @default false */
  preserveMode: boolean
  /** Store the modification time of each entry. Disables raw leaves. @default false */
  preserveMtime: boolean
  /** Permissions of all entries, like Kubo's mode; 0 stores none. Disables raw leaves. @default 0 */
  fileMode: number
  /** Modification time of all entries in Unix seconds; 0 stores none. Disables raw leaves. @default 0 */
  mtime: number
  /** Fraction of mtime in nanoseconds. @default 0 */
  mtimeNsecs: number
}

/** The defaults of Kubo, which produce the same CIDs as the Go release. */
export const DEFAULT_IMPORT_OPTIONS: Readonly<ImportOptions> = {
  maxFileLinks: 174,
  maxDirectoryLinks: 0,
  maxHamtFanout: 256,
  hamtThreshold: 262144,
  hamtSizeEstimation: 'links',
  inline: false,
  inlineLimit: 32,
  emptyDirs: true,
  preserveMode: false,
  preserveMtime: false,
  fileMode: 0,
  mtime: 0,
  mtimeNsecs: 0
}

/** Query parameter of each option. Kubo's `mode` is `file-mode`, since `mode` is a pin option. */
export const IMPORT_PARAMETERS = [
  ['maxFileLinks', 'max-file-links'],
  ['maxDirectoryLinks', 'max-directory-links'],
  ['maxHamtFanout', 'max-hamt-fanout'],
  ['hamtThreshold', 'hamt-threshold'],
  ['hamtSizeEstimation', 'hamt-size-estimation'],
  ['inline', 'inline'],
  ['inlineLimit', 'inline-limit'],
  ['emptyDirs', 'empty-dirs'],
  ['preserveMode', 'preserve-mode'],
  ['preserveMtime', 'preserve-mtime'],
  ['fileMode', 'file-mode'],
  ['mtime', 'mtime'],
  ['mtimeNsecs', 'mtime-nsecs']
] as const

/**
 * Import profiles of [IPIP-499](https://specs.ipfs.tech/ipips/ipip-0499/), as parameters of an add.
 *
 * @example
 * client.add(entries, { ...IMPORT_PROFILES['unixfs-v1-2025'], name: 'photos' })
 */
export const IMPORT_PROFILES = {
  'unixfs-v0-2015': {
    cidVersion: 0,
    rawLeaves: false,
    chunker: 'size-262144',
    maxFileLinks: 174,
    hamtSizeEstimation: 'links'
  },
  'unixfs-v1-2025': {
    cidVersion: 1,
    rawLeaves: true,
    chunker: 'size-1048576',
    maxFileLinks: 1024,
    hamtSizeEstimation: 'block'
  }
} as const

/** Names of the {@link IMPORT_PROFILES}, the default first. */
export const IMPORT_PROFILE_NAMES = ['unixfs-v0-2015', 'unixfs-v1-2025'] as const

/** True if an add stores permissions or modification times, which rules out raw leaves. */
export function storesMetadata({ preserveMode, preserveMtime, fileMode, mtime }: ImportOptions): boolean {
  return preserveMode || preserveMtime || fileMode !== 0 || mtime !== 0
}

/** Query parameters of the options that differ from their defaults. */
export function importOptionsToParams(options: ImportOptions): [name: string, value: string][] {
  const changed = IMPORT_PARAMETERS.filter(([key]) => options[key] !== DEFAULT_IMPORT_OPTIONS[key])
  return changed.map(([key, name]) => [name, String(options[key])])
}
