/** Positions in a file. Both are included. */
export interface ByteRange {
  readonly first: number
  readonly last: number
}

/** The description of a file, a directory or a symbolic link. */
export interface Properties {
  readonly type: 'file' | 'directory' | 'symlink'
  /** Bytes of a file. Absent if its first block cannot be read. */
  readonly size?: number | undefined
  /** Absent if no time is stored. */
  readonly modified?: Date | undefined
  /** Identifies the bytes of a file. Letters and digits only. */
  readonly tag?: string | undefined
  /** Of a symbolic link. */
  readonly target?: string | undefined
}

export interface Member extends Properties {
  /** Has passed `isFileName`. See `nameFromBytes`. */
  readonly name: string
}

export interface Collection extends Properties {
  readonly type: 'directory'
  members(): AsyncIterable<Member> | Iterable<Member>
}

export interface FileResource extends Properties {
  readonly type: 'file'
  readonly size: number
  readonly tag: string
  /** The bytes are verified only if the stream ends without an error. @param range - within the file. Defaults to all of it */
  read(range?: ByteRange): AsyncGenerator<Uint8Array, void, void>
}

export type Resource = Collection | FileResource

/** The content of a server. */
export interface Tree {
  /**
   * @param signal - also ends the work of the resource
   * @returns undefined if the path does not exist, and for a symbolic link
   */
  find(steps: readonly string[], signal: AbortSignal): Promise<Resource | undefined>
}

/** Reports a problem to the user who runs the server. The text can be untrusted. */
export type Warn = (text: string) => void
