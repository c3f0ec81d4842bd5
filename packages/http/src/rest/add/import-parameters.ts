import { DEFAULT_IMPORT_OPTIONS as DEFAULTS, HAMT_SIZE_ESTIMATIONS, IMPORT_PROFILE_NAMES } from '@ipfs-cluster/api'
import type { QueryGroup } from '../../routing/route.ts'

/** Import options of Kubo that the Go release does not have. */
export const importParameters: QueryGroup<unknown>['parameters'] = [
  {
    name: 'profile',
    type: 'string',
    choices: IMPORT_PROFILE_NAMES,
    default: 'unixfs-v0-2015',
    doc: 'Import profile of IPIP-499; sets the defaults of the other import options'
  },
  {
    name: 'max-file-links',
    type: 'integer',
    default: DEFAULTS.maxFileLinks,
    doc: 'Maximum number of links of a file node'
  },
  {
    name: 'max-directory-links',
    type: 'integer',
    default: DEFAULTS.maxDirectoryLinks,
    doc: 'Number of entries above which a directory becomes a HAMT; 0 sets no limit'
  },
  {
    name: 'max-hamt-fanout',
    type: 'integer',
    default: DEFAULTS.maxHamtFanout,
    doc: 'Maximum number of links of a HAMT node: a power of two from 8 to 1024'
  },
  {
    name: 'hamt-threshold',
    type: 'integer',
    default: DEFAULTS.hamtThreshold,
    doc: 'Size in bytes above which a directory becomes a HAMT; 0 disables HAMTs'
  },
  {
    name: 'hamt-size-estimation',
    type: 'string',
    choices: HAMT_SIZE_ESTIMATIONS,
    default: DEFAULTS.hamtSizeEstimation,
    doc: 'Measure of the size of a directory: links (names and CIDs), block or disabled'
  },
  { name: 'inline', type: 'boolean', default: DEFAULTS.inline, doc: 'Inline small blocks into identity CIDs' },
  {
    name: 'inline-limit',
    type: 'integer',
    default: DEFAULTS.inlineLimit,
    doc: 'Maximum size of an inlined block in bytes, up to 128'
  },
  { name: 'empty-dirs', type: 'boolean', default: DEFAULTS.emptyDirs, doc: 'Include empty directories' },
  {
    name: 'preserve-mode',
    type: 'boolean',
    default: DEFAULTS.preserveMode,
    doc: 'Store the permissions of each entry. Disables raw leaves'
  },
  {
    name: 'preserve-mtime',
    type: 'boolean',
    default: DEFAULTS.preserveMtime,
    doc: 'Store the modification time of each entry. Disables raw leaves'
  },
  {
    name: 'file-mode',
    type: 'integer',
    default: DEFAULTS.fileMode,
    doc: "Permissions of all entries in decimal, like Kubo's mode; 0 stores none. Disables raw leaves"
  },
  {
    name: 'mtime',
    type: 'integer',
    default: DEFAULTS.mtime,
    doc: 'Modification time of all entries in Unix seconds; 0 stores none. Disables raw leaves'
  },
  { name: 'mtime-nsecs', type: 'integer', default: DEFAULTS.mtimeNsecs, doc: 'Fraction of mtime in nanoseconds' }
]
