import { decode as readVarint, encode as varintOf } from 'uint8-varint'

/** Optional [UnixFS metadata](https://specs.ipfs.tech/unixfs/#metadata) of a file, directory or symlink. */
export interface FileMetadata {
  /** Permissions as a Go `fs.FileMode`, which Kubo's clients send: setuid, setgid and sticky are bits 23, 22 and 20. */
  mode?: number | undefined
  /** Modification time since the Unix epoch. */
  mtime?: { secs: bigint; nsecs?: number } | undefined
}

/** Protobuf tags of the UnixFS fields `mode` and `mtime`, and of the two fields of a time. */
const TAGS = { mode: 0x38, mtime: 0x42, seconds: 0x08, nanoseconds: 0x15 }

/** Parses the field name of a multipart body part like Kubo, such as `file?mode=0644&mtime=1600000000`. */
export function metadataOfField(name: string): FileMetadata {
  const [, query] = name.split('?', 2)
  if (query === undefined) return {}
  const params = new URLSearchParams(query)
  const mode = params.get('mode') ?? ''
  const secs = params.get('mtime') ?? '0'
  const nsecs = Number(params.get('mtime-nsecs'))
  const hasFraction = Number.isInteger(nsecs) && nsecs > 0 && nsecs < 1e9
  return {
    ...(/^[0-7]+$/.test(mode) && { mode: Number.parseInt(mode, 8) }),
    ...(/^-?\d{1,18}$/.test(secs) && { mtime: { secs: BigInt(secs), ...(hasFraction && { nsecs }) } })
  }
}

/**
 * Encodes metadata as the last fields of a UnixFS message; empty if there is none. `ipfs-unixfs` can encode neither:
 * it omits the modes 0644 and 0755, which Kubo stores, and corrupts times after 2038 (docs/upstream/README.md).
 */
export function encodeMetadata({ mode = 0, mtime }: FileMetadata, kind: 'file' | 'directory' | 'symlink'): number[] {
  const permissions = ((mode & 0xc0_0000) >> 12) | ((mode & 0x10_0000) >> 11) | (mode & 0o777)
  const hasMode = kind === 'directory' ? mode !== 0 : kind === 'file' && permissions !== 0
  return [...(hasMode ? [TAGS.mode, ...varintOf(permissions)] : []), ...(mtime === undefined ? [] : encodeTime(mtime))]
}

/** The fields of a valid UnixFS message that {@link encodeMetadata} writes, byte for byte. */
export function metadataFields(unixfs: Uint8Array): number[] {
  const afterVarint = (start: number): number => start + unixfs.subarray(start).findIndex((byte) => byte < 0x80) + 1
  const fields = new Map<number, number[]>()
  for (let start = 0; start < unixfs.length;) {
    const tag = unixfs[start] ?? 0
    const value = afterVarint(start)
    const hasLength = (tag & 7) === 2
    const end = Math.max(start + 1, afterVarint(value) + (hasLength ? readVarint(unixfs, value) : 0))
    if (tag === TAGS.mode || tag === TAGS.mtime) fields.set(tag, Array.from(unixfs.subarray(start, end)))
    start = end
  }
  return [...fields.values()].flat()
}

function encodeTime({ secs, nsecs }: NonNullable<FileMetadata['mtime']>): number[] {
  const fields = [TAGS.seconds]
  let rest = BigInt.asUintN(64, secs)
  for (; rest > 0x7fn; rest >>= 7n) fields.push(Number(rest & 0x7fn) | 0x80)
  fields.push(Number(rest))
  if (nsecs !== undefined) fields.push(TAGS.nanoseconds, ...[0, 8, 16, 24].map((shift) => (nsecs >>> shift) & 0xff))
  return [TAGS.mtime, fields.length, ...fields]
}
