/** Bytes below which a single file is downloaded again, instead of loading the journal. */
export const MIN_JOURNALED: number = 1 << 20

/** An entry of downloaded content. Anyone can have written it. */
export interface Item {
  /** Below the requested path, and empty for that itself. Each step has passed `isFileName`. */
  readonly path: string
  /** Absent if none is stored. */
  readonly mode?: number | undefined
  /** Nanoseconds since the Unix epoch. */
  readonly mtimeNs?: bigint | undefined
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined
}

export interface FileItem extends Item {
  /** Bytes. Absent if that is known only at the end. */
  readonly size?: number | undefined
  /** Set if the bytes are those of this CID, so that a later run can skip or resume the file. */
  readonly cid?: string | undefined
  /** Of an encrypted file. If it has an `offset`, the sink checks that the whole file has this hash. */
  readonly sha256?: string | undefined
  /** The position at which `content` begins, from {@link Sink.plan}. @default 0 */
  readonly offset?: number | undefined
  /** Verified bytes. It ends with an error unless they are complete. */
  readonly content: AsyncIterable<Uint8Array>
}

/** What is known of an entry before its download: its CID, or the metadata, the size and the SHA-256 of a file. */
export type Expected = { readonly cid: string } | (Item & { readonly size: number; readonly sha256: string })

/** `skip` an entry that needs no download, `merge` it into an existing directory, or download it from this byte. */
export type Plan = 'skip' | 'merge' | number

/** Receives content. Each method throws if its entry cannot be saved. */
export interface Sink {
  plan(path: string, expected: Expected): Plan
  directory(item: Item): void | Promise<void>
  symlink(item: Item & { readonly target: string }): void | Promise<void>
  file(item: FileItem): Promise<void>
  /** Reports an entry that is not restored. @throws the error to end the download */
  fail(path: string, error: unknown): void
}
