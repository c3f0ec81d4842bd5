import * as msgpack from '@ipfs-cluster/gorpc/msgpack'
import type { Entry, Request, Response, ServerId, SnapshotPosition } from './core/types.ts'
import { decodeConfiguration, encodeConfiguration, entryCodec, optionalBytes } from './storage/log-codec.ts'

const { boolean, decodeMsgpack, encodeMsgpack, field, int, list, optional, readValue, struct, text, uint } = msgpack
type Codec<T> = msgpack.MsgpackCodec<T>
type Fields<T> = msgpack.MsgpackFields<T>

/** Indexed by the byte before each request ([spec](../../../../docs/dev/spec/wire.md)). */
const REQUEST_TYPES = ['append', 'vote', 'snapshot', 'timeoutNow', 'preVote'] as const

/** Protocol versions that current Go peers accept; they send the last one. */
const VERSIONS = [2, 3]

/** Maximum length of a cluster ID in characters. */
const MAX_CLUSTER_ID = 64

/** Fields of every message. */
interface Header {
  Addr: string
  /** Extension of requests that Go peers ignore; empty if the cluster ID is unknown. */
  Cluster: string
  ID: string
  ProtocolVersion: number
}

const header: Fields<Header> = {
  Addr: field('Addr', text),
  Cluster: optional('Cluster', text),
  ID: field('ID', text),
  ProtocolVersion: field('ProtocolVersion', int)
}

/** An empty list is nil, as in Go. */
const entries: Codec<readonly Entry[]> = {
  ...list(entryCodec),
  write(writer, value) {
    if (value.length === 0) writer.nil()
    else list(entryCodec).write(writer, [...value])
  }
}

interface AppendFields extends Header {
  Entries: readonly Entry[]
  Leader: string
  LeaderCommitIndex: number
  PrevLogEntry: number
  PrevLogTerm: number
  Term: number
}

interface VoteFields extends Header {
  Candidate: string
  LastLogIndex: number
  LastLogTerm: number
  LeadershipTransfer: boolean
  Term: number
}

type PreVoteFields = Omit<VoteFields, 'Candidate' | 'LeadershipTransfer'>

interface SnapshotFields extends Header {
  Configuration: Uint8Array
  ConfigurationIndex: number
  LastLogIndex: number
  LastLogTerm: number
  Leader: string
  Peers: Uint8Array
  Size: number
  SnapshotVersion: number
  Term: number
}

const position = { LastLogIndex: field('LastLogIndex', uint), LastLogTerm: field('LastLogTerm', uint) }
const term = { Term: field('Term', uint) }

/** Declares a message. Go encodes the fields of all messages in alphabetical order. */
function message<T extends object>(fields: Fields<T>): Codec<T> {
  return struct<T>(Object.fromEntries(Object.entries(fields).sort(([a], [b]) => (a < b ? -1 : 1))) as Fields<T>)
}

const append = message<AppendFields>({
  ...header,
  ...term,
  Entries: field('Entries', entries),
  Leader: field('Leader', text),
  LeaderCommitIndex: field('LeaderCommitIndex', uint),
  PrevLogEntry: field('PrevLogEntry', uint),
  PrevLogTerm: field('PrevLogTerm', uint)
})
const vote = message<VoteFields>({
  ...header,
  ...term,
  ...position,
  Candidate: field('Candidate', text),
  LeadershipTransfer: field('LeadershipTransfer', boolean)
})
const preVote = message<PreVoteFields>({ ...header, ...term, ...position })
const snapshotMessage = message<SnapshotFields>({
  ...header,
  ...term,
  ...position,
  Configuration: field('Configuration', optionalBytes),
  ConfigurationIndex: field('ConfigurationIndex', uint),
  Leader: field('Leader', text),
  Peers: field('Peers', optionalBytes),
  Size: field('Size', int),
  SnapshotVersion: field('SnapshotVersion', int)
})
const timeoutNow = message<Header>(header)

const response: Fields<Header> & typeof term = { ...header, ...term }
const success = field('Success', boolean)
const granted = field('Granted', boolean)
/** Extension that Go peers ignore. */
const isNew = optional('New', boolean)

interface VoteResponse extends Header {
  Granted: boolean
  New: boolean
  Term: number
}

/** Codecs of the responses to each request type. */
const responses = {
  append: message<Header & { LastLog: number; NoRetryBackoff: boolean; Success: boolean; Term: number }>({
    ...response,
    LastLog: field('LastLog', uint),
    NoRetryBackoff: field('NoRetryBackoff', boolean),
    Success: success
  }),
  vote: message<VoteResponse & { Peers: Uint8Array }>({
    ...response,
    Granted: granted,
    New: isNew,
    Peers: field('Peers', optionalBytes)
  }),
  preVote: message<VoteResponse>({ ...response, Granted: granted, New: isNew }),
  snapshot: message<Header & { Success: boolean; Term: number }>({ ...response, Success: success }),
  timeoutNow: message<Header>(header)
}

/** A decoded request. */
export interface ReceivedRequest {
  /** Sender according to the message. */
  readonly from: ServerId
  readonly request: Request
  /** Bytes that follow, for a snapshot. */
  readonly size: number
}

/** @param snapshotSize - bytes that follow a snapshot request */
export function encodeRequest(self: ServerId, request: Request, snapshotSize: number = 0): Uint8Array {
  const type = REQUEST_TYPES.indexOf(request.type)
  return Buffer.concat([Uint8Array.of(type), encodeBody(headerOf(self, request.cluster), request, snapshotSize)])
}

function encodeBody(head: Header, request: Request, size: number): Uint8Array {
  if (request.type === 'timeoutNow') return encodeMsgpack(timeoutNow, head)
  const common = { ...head, Term: request.term }
  const lastOf = (last: { index: number; term: number }): { LastLogIndex: number; LastLogTerm: number } => ({
    LastLogIndex: last.index,
    LastLogTerm: last.term
  })
  switch (request.type) {
    case 'append':
      return encodeMsgpack(append, {
        ...common,
        Entries: request.entries,
        Leader: head.ID,
        LeaderCommitIndex: request.commit,
        PrevLogEntry: request.previous.index,
        PrevLogTerm: request.previous.term
      })
    case 'vote': {
      const fields = { ...common, ...lastOf(request.last), Candidate: head.ID }
      return encodeMsgpack(vote, { ...fields, LeadershipTransfer: request.isTransfer })
    }
    case 'preVote':
      return encodeMsgpack(preVote, { ...common, ...lastOf(request.last) })
    case 'snapshot': {
      const { last, configuration, configurationIndex } = request.snapshot
      return encodeMsgpack(snapshotMessage, {
        ...common,
        ...lastOf(last),
        Configuration: encodeConfiguration(configuration),
        ConfigurationIndex: configurationIndex,
        Leader: head.ID,
        Peers: encodePeers(configuration.voters),
        Size: size,
        SnapshotVersion: 1
      })
    }
  }
}

/**
 * Decodes a request.
 *
 * @param type - the byte that precedes the request
 * @throws ClusterError `ERR_BAD_ENCODING` if it is malformed or not supported
 */
export function decodeRequest(type: number, bytes: Uint8Array): ReceivedRequest {
  const reader = new msgpack.MsgpackReader(bytes)
  let cluster = ''
  const checked = <T extends Header>(codec: Codec<T>): T => {
    const fields = readValue(codec, reader)
    cluster = fields.Cluster
    if (cluster.length > MAX_CLUSTER_ID) throw reader.fail('the cluster ID is too long')
    if (VERSIONS.includes(fields.ProtocolVersion)) return fields
    throw reader.fail(`operation not supported with current protocol version: ${fields.ProtocolVersion}`)
  }
  const name = REQUEST_TYPES[type]
  if (name === undefined) throw reader.fail(`unknown rpc type ${type}`)
  const received = readRequest(name, checked)
  return cluster === '' ? received : { ...received, request: { ...received.request, cluster } }
}

function readRequest(name: Request['type'], checked: <T extends Header>(codec: Codec<T>) => T): ReceivedRequest {
  switch (name) {
    case 'append': {
      const { ID, Term, PrevLogEntry, PrevLogTerm, Entries, LeaderCommitIndex } = checked(append)
      const previous = { index: PrevLogEntry, term: PrevLogTerm }
      const request: Request = { type: 'append', term: Term, previous, entries: Entries, commit: LeaderCommitIndex }
      return { from: ID, request, size: 0 }
    }
    case 'vote': {
      const fields = checked(vote)
      const request: Request = { type: 'vote', ...placeIn(fields), isTransfer: fields.LeadershipTransfer }
      return { from: fields.ID, request, size: 0 }
    }
    case 'preVote': {
      const fields = checked(preVote)
      return { from: fields.ID, request: { type: 'preVote', ...placeIn(fields) }, size: 0 }
    }
    case 'snapshot': {
      const fields = checked(snapshotMessage)
      return { from: fields.ID, request: snapshotRequest(fields), size: fields.Size }
    }
    case 'timeoutNow':
      return { from: checked(timeoutNow).ID, request: { type: 'timeoutNow' }, size: 0 }
  }
}

function snapshotRequest({ Term, Configuration, ConfigurationIndex, ...fields }: SnapshotFields): Request {
  const snapshot: SnapshotPosition = {
    last: placeIn({ Term, ...fields }).last,
    configuration: decodeConfiguration(Configuration),
    configurationIndex: ConfigurationIndex
  }
  return { type: 'snapshot', term: Term, snapshot }
}

function placeIn({ Term, LastLogIndex, LastLogTerm }: Omit<PreVoteFields, keyof Header>): {
  term: number
  last: { index: number; term: number }
} {
  return { term: Term, last: { index: LastLogIndex, term: LastLogTerm } }
}

/**
 * Encodes a response: an error text, which is empty on success, followed by the response itself.
 *
 * @param error - set if the request failed
 */
export function encodeResponse(
  self: ServerId,
  type: Request['type'],
  { term: current, success: isSuccess, last = 0, isNew: isNewVoter = false }: Response,
  error: string = ''
): Uint8Array {
  const writer = new msgpack.MsgpackWriter()
  text.write(writer, error)
  const head = { ...headerOf(self), Term: current }
  if (type === 'append') {
    // A server that lacks an entry responds at once, so the leader need not back off.
    responses.append.write(writer, { ...head, LastLog: last, NoRetryBackoff: !isSuccess, Success: isSuccess })
  } else if (type === 'vote' || type === 'preVote') {
    const fields = { ...head, Granted: isSuccess, New: isNewVoter }
    if (type === 'vote') responses.vote.write(writer, { ...fields, Peers: new Uint8Array(0) })
    else responses.preVote.write(writer, fields)
  } else if (type === 'snapshot') responses.snapshot.write(writer, { ...head, Success: isSuccess })
  else responses.timeoutNow.write(writer, head)
  return writer.finish()
}

/**
 * Decodes the response that follows an empty error text.
 *
 * @throws ClusterError `ERR_BAD_ENCODING` if the bytes are malformed
 */
export function decodeResponse(type: Request['type'], bytes: Uint8Array): Response {
  switch (type) {
    case 'append': {
      const { Term, Success, LastLog } = decodeMsgpack(responses.append, bytes)
      return { term: Term, success: Success, last: LastLog }
    }
    case 'vote':
    case 'preVote': {
      const { Term, Granted, New } = decodeMsgpack(responses[type] as Codec<VoteResponse>, bytes)
      return { term: Term, success: Granted, isNew: New }
    }
    case 'snapshot': {
      const { Term, Success } = decodeMsgpack(responses.snapshot, bytes)
      return { term: Term, success: Success }
    }
    case 'timeoutNow':
      decodeMsgpack(responses.timeoutNow, bytes)
      return { term: 0, success: true }
  }
}

function headerOf(id: ServerId, cluster = ''): Header {
  return { Addr: id, Cluster: cluster, ID: id, ProtocolVersion: VERSIONS.at(-1) ?? 0 }
}

/** Addresses of the voters, the predecessor of configurations. */
export function encodePeers(voters: readonly ServerId[]): Uint8Array {
  return encodeMsgpack(list(text), [...voters])
}
