import { DEFAULT_IMPORT_OPTIONS as DEFAULTS, HAMT_SIZE_ESTIMATIONS, IMPORT_PROFILE_NAMES } from '@ipfs-cluster/api'
import type { QueryGroup } from '../../routing/route.ts'

/** Import options of Kubo that the Go release does not support. */
export const importParameters: QueryGroup<unknown>['parameters'] = [
  {
    name: 'profile',
    type: 'string',
    choices: IMPORT_PROFILE_NAMES,
    default: 'unixfs-v0-2015',
    doc: 'Import profile, as defined by IPIP-499. The profile sets the defaults of the other import options'
  },
  {
    name: 'max-file-links',
    type: 'integer',
    default: DEFAULTS.maxFileLinks,
    doc: 'Maximum number of links in a file node'
  },
  {
    name: 'max-directory-links',
    type: 'integer',
    default: DEFAULTS.maxDirectoryLinks,
    doc: 'Number of entries above which a directory is split into multiple blocks (a HAMT). Use 0 for no limit'
  },
  {
    name: 'max-hamt-fanout',
    type: 'integer',
    default: DEFAULTS.maxHamtFanout,
    doc:
      'Maximum number of links per block when a large directory is split into multiple blocks (a HAMT). Must be a ' +
      'power of two from 8 to 1024'
  },
  {
    name: 'hamt-threshold',
    type: 'integer',
    default: DEFAULTS.hamtThreshold,
    doc: 'Size in bytes above which a directory is split into multiple blocks (a HAMT). Use 0 to disable splitting'
  },
  {
    name: 'hamt-size-estimation',
    type: 'string',
    choices: HAMT_SIZE_ESTIMATIONS,
    default: DEFAULTS.hamtSizeEstimation,
    doc:
      'How to measure a directory for `hamt-threshold`. `links` adds up its names and CIDs, `block` uses its ' +
      'encoded size, and `disabled` ignores its size'
  },
  {
    name: 'inline',
    type: 'boolean',
    default: DEFAULTS.inline,
    doc: 'Embed the data of small blocks directly in their CIDs'
  },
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
    doc:
      'Permissions to store for all entries, as a decimal number. Use 0 to store no permissions. Any other value ' +
      'disables raw leaves'
  },
  {
    name: 'mtime',
    type: 'integer',
    default: DEFAULTS.mtime,
    doc:
      'Modification time to store for all entries, in Unix seconds. Use 0 to store no time. Any other value ' +
      'disables raw leaves'
  },
  {
    name: 'mtime-nsecs',
    type: 'integer',
    default: DEFAULTS.mtimeNsecs,
    doc: 'Fractional part of `mtime`, in nanoseconds'
  }
]
