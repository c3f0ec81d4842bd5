/** The size in bytes below which a single file is downloaded again, instead of loading the journal. */
export const MIN_JOURNALED: number = 1 << 20

/** An entry of downloaded content. It is untrusted: anyone may have written it. */
export interface Item {
  /** The path relative to the requested entry; empty for that entry itself. Each segment has passed `isFileName`. */
  readonly path: string
  /** Absent if no mode is stored. */
  readonly mode?: number | undefined
  /** Nanoseconds since the Unix epoch. */
  readonly mtimeNs?: bigint | undefined
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined
}

export interface FileItem extends Item {
  /** The size in bytes. Absent if the size is known only at the end. */
  readonly size?: number | undefined
  /** Set if the bytes are the content of this CID, so that a later run can skip or resume the file. */
  readonly cid?: string | undefined
  /** The hash of a file in an encrypted snapshot. With an `offset`, the sink checks the whole file against it. */
  readonly sha256?: string | undefined
  /** The position at which `content` begins, from {@link Sink.plan}. @default 0 */
  readonly offset?: number | undefined
  /** The verified bytes. The stream ends with an error unless they are complete. */
  readonly content: AsyncIterable<Uint8Array>
}

/** The facts about an entry before its download: its CID, or the metadata, the size and the SHA-256 of a file. */
export type Expected = { readonly cid: string } | (Item & { readonly size: number; readonly sha256: string })

/** `skip` an entry that needs no download, `merge` it into an existing directory, or download it from this byte. */
export type Plan = 'skip' | 'merge' | number

/** Receives content. Each method throws if its entry cannot be saved. After a `merge` or a `fail`, calls can overlap. */
export interface Sink {
  plan(path: string, expected: Expected): Plan
  directory(item: Item): void | Promise<void>
  symlink(item: Item & { readonly target: string }): void | Promise<void>
  file(item: FileItem): Promise<void>
  /** Reports an entry that is not restored. @throws the error to end the download */
  fail(path: string, error: unknown): void
}
