/**
 * The records of `raft.db`: the records that Go peers write ([spec](../../../../../docs/dev/spec/wire.md)), and
 * additions that they ignore.
 */
import { crc32 } from 'node:zlib'
import { ClusterError } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { readBucket } from '../bolt/read.ts'
import type { BucketEntries, BucketEntry } from '../bolt/write.ts'
import type { Ballot, Entry } from '../core/types.ts'
import { decodeEntry, encodeEntry } from './log-codec.ts'

/** Key of the {@link LogHeader} in the bucket `conf`. */
const HEADER = 'ts/header'

/**
 * BoltDB has no checksums for data, so values end with this marker and a CRC-32. Go peers stop reading at the end of the
 * msgpack value.
 */
const MARKER = Buffer.from('crc')
const TRAILER = MARKER.length + 4

/** Everything in the database besides the entries. */
export interface LogHeader {
  readonly ballot: Ballot
  /** Index of the snapshot that the log needs; 0 for none. */
  readonly base: number
  /** Entries up to this index are committed. Later ones may be, too. */
  readonly commit: number
  /** Random ID of the last run of a peer with this log. The pinset that the run applied stores the same ID. */
  readonly runId?: string | undefined
}

/**
 * Reads a database that a peer of either release has written.
 *
 * @returns the entries after the last gap: a Go peer keeps older ones when it receives a snapshot
 * @throws ClusterError `ERR_DATASTORE_CORRUPT` if the database is damaged
 */
export async function readRecords(path: string): Promise<{ header: LogHeader; entries: Entry[] }> {
  const conf = await Array.fromAsync(readBucket(path, 'conf'))
  const logs = await Array.fromAsync(readBucket(path, 'logs'))
  try {
    const entries = logs.map(([, value]) => decodeEntry(verified(value)))
    const start = entries.findLastIndex(({ index }, i) => entries[i - 1]?.index !== index - 1)
    const header = headerOf(new Map(conf.map(([key, value]) => [key.toString(), value])))
    return { header, entries: entries.slice(start) }
  } catch (err) {
    throw new ClusterError('ERR_DATASTORE_CORRUPT', `${path} is damaged: ${messageOf(err)}`, { cause: err })
  }
}

/** An entry in the bucket `logs`. */
export function entryRecord(entry: Entry): BucketEntry {
  return [bytesOf(entry.index), withChecksum(encodeEntry(entry))]
}

/** The bucket `conf`. */
export function headerRecords(header: LogHeader): BucketEntries {
  const { term, vote } = header.ballot
  const values = {
    CurrentTerm: bytesOf(term),
    ...(vote !== undefined && { LastVoteCand: Buffer.from(vote), LastVoteTerm: bytesOf(term) }),
    [HEADER]: withChecksum(Buffer.from(JSON.stringify(header)))
  }
  return Object.entries(values).map(([key, value]) => [Buffer.from(key), value])
}

function headerOf(conf: ReadonlyMap<string, Buffer>): LogHeader {
  const numberOf = (name: string): number => Number(conf.get(name)?.readBigUInt64BE() ?? 0n)
  const term = numberOf('CurrentTerm')
  const vote = numberOf('LastVoteTerm') === term ? conf.get('LastVoteCand')?.toString() : undefined
  const stored = conf.get(HEADER)
  if (stored === undefined) return { ballot: { term, vote }, base: 0, commit: 0 }
  const header = JSON.parse(verified(stored).toString()) as LogHeader
  if (term < header.ballot.term) throw new Error('its term has decreased')
  if (term === header.ballot.term) return { ...header, ballot: { ...header.ballot, vote } }
  // The higher term shows that a Go peer has run since, as a full member, so `isNew` and the run ID are dropped.
  const { isNew: _, ...ballot } = header.ballot
  return { ...header, ballot: { ...ballot, term, vote }, runId: undefined }
}

function withChecksum(value: Uint8Array): Buffer {
  const bytes = Buffer.concat([value, MARKER], value.length + TRAILER)
  bytes.writeUInt32BE(crc32(value), bytes.length - 4)
  return bytes
}

function verified(bytes: Buffer): Buffer {
  if (!bytes.subarray(-TRAILER, -4).equals(MARKER)) return bytes
  const value = bytes.subarray(0, -TRAILER)
  if (crc32(value) !== bytes.readUInt32BE(bytes.length - 4)) throw new Error('a record does not match its checksum')
  return value
}

function bytesOf(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(8)
  bytes.writeBigUInt64BE(BigInt(value))
  return bytes
}
