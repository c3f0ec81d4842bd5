import {
  DEFAULT_IMPORT_OPTIONS as DEFAULTS,
  IMPORT_PROFILE_NAMES,
  IMPORT_PROFILES,
  storesMetadata
} from '@ipfs-cluster/api'
import type { AddParams, ImportOptions } from '@ipfs-cluster/api'
import { bool, ExitError, int, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'

const DEFAULT_HASH = 'sha2-256'

/** Flags that determine CIDs, named as in `ipfs add`, whose `--mode` is `--file-mode`. */
export const importFlags = {
  chunker: string({
    char: 's',
    default: 'size-262144',
    summary: 'chunking algorithm: size-<bytes>, rabin-<min>-<avg>-<max> or buzhash'
  }),
  'raw-leaves': bool({ summary: 'use raw blocks for leaves' }),
  'cid-version': int({ summary: 'CID version. Version 1 implies --raw-leaves' }),
  hash: string({ default: DEFAULT_HASH, summary: 'hash function. A non-default function implies CID version 1' }),
  nocopy: bool({ summary: 'reference the content at its URL instead of storing it. Implies --raw-leaves' }),
  profile: string({
    default: 'unixfs-v0-2015',
    summary: `preset for the other import options: ${IMPORT_PROFILE_NAMES.join(' or ')}`
  }),
  'max-file-links': int({ default: DEFAULTS.maxFileLinks, summary: 'maximum number of links per file node' }),
  'max-directory-links': int({
    summary: 'number of entries above which a directory is split into several blocks (0 for no limit)'
  }),
  'max-hamt-fanout': int({
    default: DEFAULTS.maxHamtFanout,
    summary: 'maximum links per block of a split directory (HAMT), as a power of two from 8 to 1024'
  }),
  'hamt-threshold': int({
    default: DEFAULTS.hamtThreshold,
    summary: 'size in bytes above which a directory is split into several blocks (0 to never split)'
  }),
  inline: bool({ summary: 'embed the data of small blocks directly in their CIDs' }),
  'inline-limit': int({
    default: DEFAULTS.inlineLimit,
    summary: 'maximum size of an inlined block in bytes, up to 128'
  }),
  'empty-dirs': bool({ default: DEFAULTS.emptyDirs, summary: 'include empty directories' }),
  'preserve-mode': bool({ summary: 'store the permissions of each entry. Disables raw leaves' }),
  'preserve-mtime': bool({ summary: 'store the modification time of each entry. Disables raw leaves' }),
  'file-mode': int({ summary: 'permissions to store for all entries, such as 0644. Disables raw leaves' }),
  mtime: int({ summary: 'modification time to store for all entries, in Unix seconds. Disables raw leaves' })
}

type Values = FlagValues<typeof importFlags>

/**
 * Converts the import flags to parameters of an add.
 *
 * @param given - names of the flags on the command line
 * @throws ExitError for an unknown profile
 */
export function readImportFlags(flags: Values, given: ReadonlySet<string>): Partial<AddParams> {
  const values = withProfile(flags, given)
  const options: ImportOptions = {
    maxFileLinks: values['max-file-links'],
    maxDirectoryLinks: values['max-directory-links'],
    maxHamtFanout: values['max-hamt-fanout'],
    hamtThreshold: values['hamt-threshold'],
    hamtSizeEstimation: values.hamtSizeEstimation,
    inline: values.inline,
    inlineLimit: values['inline-limit'],
    emptyDirs: values['empty-dirs'],
    preserveMode: values['preserve-mode'],
    preserveMtime: values['preserve-mtime'],
    fileMode: values['file-mode'],
    mtime: values.mtime,
    mtimeNsecs: DEFAULTS.mtimeNsecs
  }
  const { chunker, hash, nocopy: noCopy } = values
  const cidVersion = hash === DEFAULT_HASH ? values['cid-version'] : 1
  // The Go release ignores --raw-leaves=false with CIDv1. Its command lines must keep their CIDs, so the flag overrides
  // that only together with --profile.
  const isOverridden = given.has('profile') && given.has('raw-leaves')
  const isImplied = (cidVersion > 0 || values.profile === 'unixfs-v1-2025') && !isOverridden && !storesMetadata(options)
  return { ...options, chunker, hash, noCopy, cidVersion, rawLeaves: values['raw-leaves'] || noCopy || isImplied }
}

function withProfile(values: Values, given: ReadonlySet<string>): Values & Pick<ImportOptions, 'hamtSizeEstimation'> {
  const name = IMPORT_PROFILE_NAMES.find((each) => each === values.profile)
  if (name === undefined) {
    throw new ExitError(`error : unknown --profile "${values.profile}": use ${IMPORT_PROFILE_NAMES.join(' or ')}`)
  }
  const { cidVersion, chunker, maxFileLinks, hamtSizeEstimation } = IMPORT_PROFILES[name]
  const preset = {
    'cid-version': cidVersion,
    chunker,
    'max-file-links': maxFileLinks
  }
  return {
    ...values,
    hamtSizeEstimation,
    ...Object.fromEntries(Object.entries(preset).filter(([flag]) => !given.has(flag)))
  }
}
