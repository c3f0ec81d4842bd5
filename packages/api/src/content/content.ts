import { absentable, choice, text, unsigned } from '../json/codec.ts'
import { cid, time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** An entry of a directory. */
export interface ContentEntry extends Infer<typeof ContentEntry> {}
export const ContentEntry = struct('ContentEntry', {
  /** Name of the entry. */
  name: field('name', text),
  /** CID of the entry. */
  cid: field('cid', cid),
  /** Cumulative size of the blocks of the entry in bytes, as recorded in the directory. */
  size: field('size', unsigned)
})

const FILE_TYPES = ['file', 'directory', 'symlink'] as const

/** A file, directory or symbolic link. */
export interface FileInfo extends Infer<typeof FileInfo> {}
export const FileInfo = struct('FileInfo', {
  /** Name of the entry. */
  name: field('name', text),
  /** CID of the entry. Omitted for an entry of an encrypted directory. */
  cid: optional('cid', absentable(cid)),
  /** Type of the entry. */
  type: field('type', choice('a file type', FILE_TYPES)),
  /** Size of a file in bytes, or 0 for the other types. */
  size: field('size', unsigned),
  /** POSIX permissions. If none are stored, the value is 0644 for a file and 0755 for a directory. */
  mode: field('mode', unsigned),
  /** Modification time. Omitted if none is stored. */
  mtime: optional('mtime', time),
  /** Target of a symbolic link. */
  target: optional('target', text)
})
