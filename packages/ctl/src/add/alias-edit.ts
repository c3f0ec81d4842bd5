import type { Io } from '@ipfs-cluster/cli-kit'
import type { CID } from 'multiformats/cid'
import type { EntryOptions } from './entries.ts'
import type { UploadListeners } from './interface.ts'
import type { LocalAlias } from '../local-alias.ts'

/** A file, a directory or a stream, with the options for reading it. */
export interface LocalSource {
  readonly path: string
  readonly walk: EntryOptions
  readonly isDirectory: boolean
}

/** A change of one path of an alias. Paths are lists of names, and are not empty. */
export type Edit<Source = LocalSource> =
  /** Replaces a directory only with a directory, and a file or link only with a file. */
  | { readonly action: 'put'; readonly path: readonly string[]; readonly source: Source }
  /** Like `put`. The source is the IPFS path of stored content. */
  | { readonly action: 'link'; readonly path: readonly string[]; readonly source: string }
  /** Replaces nothing. */
  | { readonly action: 'move'; readonly path: readonly string[]; readonly source: readonly string[] }
  | { readonly action: 'remove'; readonly path: readonly string[] }

export interface EditContext extends UploadListeners {
  readonly io: Io
  readonly local: LocalAlias
  /** The CID that the newest version must have. Undefined for any. */
  readonly ifCid: CID | undefined
}
