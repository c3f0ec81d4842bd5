/** The description of a file, a directory or a symbolic link. */
export interface Properties {
  readonly type: 'file' | 'directory' | 'symlink'
  /** The size of a file in bytes. Absent if its first block cannot be read. */
  readonly size?: number | undefined
  /** Absent if no time is stored. */
  readonly modified?: Date | undefined
  /** Identifies the bytes of a file. Letters and digits only. */
  readonly tag?: string | undefined
  /** The target of a symbolic link. */
  readonly target?: string | undefined
}

export interface Member extends Properties {
  /** A name that has passed `isFileName`. See `nameFromBytes`. */
  readonly name: string
}
