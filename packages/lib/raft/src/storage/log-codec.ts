import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import * as msgpack from '@ipfs-cluster/gorpc/msgpack'
import type { Configuration, Entry } from '../core/types.ts'
import { EntryType } from '../core/types.ts'

const { decodeMsgpack, encodeMsgpack, field, int, list, struct, text, uint } = msgpack

/** Seconds from the year 1, the epoch of Go's binary times, to 1970. */
const YEAR_ONE = 62_135_596_800n
const SECOND = 1_000_000_000n

/** Bytes that are nil if empty, as Go's empty slices. */
export const optionalBytes: msgpack.MsgpackCodec<Uint8Array> = {
  ...msgpack.bytes,
  write(writer, value) {
    if (value.length === 0) writer.nil()
    else writer.bytes(value)
  }
}

/**
 * Unix nanoseconds as Go's 15-byte binary time ([spec](../../../../../docs/dev/spec/wire.md)). Other encodings are
 * ignored, since nothing depends on the time.
 */
const binaryTime: msgpack.MsgpackCodec<bigint | undefined> = {
  write(writer, value) {
    const bytes = Buffer.alloc(15)
    const nanoseconds = value ?? -YEAR_ONE * SECOND
    bytes.writeUInt8(1)
    bytes.writeBigInt64BE(nanoseconds / SECOND + YEAR_ONE, 1)
    bytes.writeInt32BE(Number(nanoseconds % SECOND), 9)
    bytes.writeInt16BE(-1, 13)
    writer.bytes(bytes)
  },
  read(reader) {
    if (reader.tryExtension() !== undefined) return undefined
    const bytes = Buffer.from(reader.bytes())
    if (bytes.length !== 15 || bytes[0] !== 1) return undefined
    const seconds = bytes.readBigInt64BE(1)
    return seconds === 0n ? undefined : (seconds - YEAR_ONE) * SECOND + BigInt(bytes.readInt32BE(9))
  },
  zero: () => undefined,
  isEmpty: () => false
}

interface StoredEntry {
  appendedAt: bigint | undefined
  data: Uint8Array
  extensions: Uint8Array
  index: number
  term: number
  type: number
}

const storedEntry = struct<StoredEntry>({
  appendedAt: field('AppendedAt', binaryTime),
  data: field('Data', optionalBytes),
  extensions: field('Extensions', optionalBytes),
  index: field('Index', uint),
  term: field('Term', uint),
  type: field('Type', uint)
})

interface Server {
  address: string
  id: string
  /** 0: voter, 1: nonvoter, 2: staging. */
  suffrage: number
}

const serversCodec = struct<{ servers: Server[] }>({
  servers: field(
    'Servers',
    list(struct<Server>({ address: field('Address', text), id: field('ID', text), suffrage: field('Suffrage', int) }))
  )
})

/** A log entry on the wire and in the database of a Go peer. */
export const entryCodec: msgpack.MsgpackCodec<Entry> = {
  write(writer, { appendedAt, data, configuration, index, term, type }) {
    const bytes = configuration === undefined ? data : encodeConfiguration(configuration)
    storedEntry.write(writer, { appendedAt, data: bytes, extensions: new Uint8Array(0), index, term, type })
  },
  read(reader) {
    const { appendedAt, data, index, term, type } = storedEntry.read(reader)
    const entry = { index, term, type, data, ...(appendedAt !== undefined && { appendedAt }) }
    return type === EntryType.configuration ? { ...entry, configuration: decodeConfiguration(data) } : entry
  },
  zero: () => ({ index: 0, term: 0, type: 0, data: new Uint8Array(0) }),
  isEmpty: () => false
}

export function encodeEntry(entry: Entry): Uint8Array {
  return encodeMsgpack(entryCodec, entry)
}

/** @throws ClusterError `ERR_BAD_ENCODING` if the bytes are malformed */
export function decodeEntry(bytes: Uint8Array): Entry {
  return decodeMsgpack(entryCodec, bytes)
}

/** The ID of a server is also its address. */
export function encodeConfiguration({ voters, learners }: Configuration): Uint8Array {
  const server = (id: PeerId, suffrage: number): Server => ({ address: id, id, suffrage })
  return encodeMsgpack(serversCodec, {
    servers: [...voters.map((id) => server(id, 0)), ...learners.map((id) => server(id, 1))]
  })
}

/** @throws ClusterError `ERR_BAD_ENCODING` if the bytes are malformed */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  return configurationOf(decodeMsgpack(serversCodec, bytes).servers)
}

/** @throws ClusterError `ERR_BAD_ENCODING` if a server has no ID, or occurs twice */
export function configurationOf(servers: readonly Pick<Server, 'id' | 'suffrage'>[]): Configuration {
  const ids = new Set(servers.map(({ id }) => id))
  if (ids.has('') || ids.size !== servers.length) {
    throw new ClusterError('ERR_BAD_ENCODING', 'the Raft configuration has a duplicate or empty server ID')
  }
  const idsOf = (isVoter: boolean): PeerId[] =>
    servers.filter(({ suffrage }) => (suffrage === 0) === isVoter).map(({ id }) => id)
  return { voters: idsOf(true), learners: idsOf(false) }
}
