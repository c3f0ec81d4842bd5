import type {
  Alert,
  ConnectGraph,
  GlobalPinInfo,
  GlobalRepoGc,
  Id,
  IpfsId,
  IpfsRepoGc,
  IpfsRepoStat,
  Metric,
  Pin,
  PinDetail,
  PinInfo,
  PinInfoShort,
  PinOptions,
  RepoGc,
  TrashUsage
} from '@ipfs-cluster/api'
import {
  absentable,
  boolean,
  bytes,
  cid,
  field,
  int,
  int64,
  list,
  multiaddr,
  nullable,
  optional,
  peerId,
  record,
  struct,
  text,
  time,
  uint,
  uint64
} from '@ipfs-cluster/gorpc/msgpack'
import type { MsgpackCodec, MsgpackFields } from '@ipfs-cluster/gorpc/msgpack'
import { pinMode, pinType, trackerStatus } from './pin-kinds.ts'
import type { CID } from 'multiformats/cid'

// Types exchanged by peers, with the keys of Go's codec tags (docs/dev/spec/wire.md#24-types).

/** A CID that may be null. */
const cidOrNull: MsgpackCodec<CID | null> = nullable(cid)

const peers = nullable(list(peerId))
const addresses = nullable(list(multiaddr))
const metadata = nullable(record(text))

const pinOptionsFields: MsgpackFields<PinOptions> = {
  replicationFactorMin: optional('rn', int),
  replicationFactorMax: optional('rx', int),
  name: optional('n', text),
  mode: optional('o', pinMode),
  shardSize: optional('s', uint),
  userAllocations: optional('ua', peers),
  expireAt: optional('e', time),
  metadata: optional('m', metadata),
  pinUpdate: optional('pu', cidOrNull),
  origins: optional('g', addresses)
}

/** Members of {@link pinMsgpack}, for log entries that must contain all of them. */
export const pinMsgpackFields: MsgpackFields<Pin> = {
  ...pinOptionsFields,
  cid: field('c', cid),
  type: optional('t', pinType),
  allocations: optional('a', peers),
  maxDepth: optional('d', int),
  reference: optional('r', cidOrNull),
  timestamp: optional('i', time)
}

export const pinOptionsMsgpack: MsgpackCodec<PinOptions> = struct<PinOptions>(pinOptionsFields)

export const pinMsgpack: MsgpackCodec<Pin> = struct<Pin>(pinMsgpackFields)

/** A path to resolve and pin. */
export interface PinPath extends PinOptions {
  path: string
}

export const pinPathMsgpack: MsgpackCodec<PinPath> = struct<PinPath>({ ...pinOptionsFields, path: field('path', text) })

/** An extension that the Go release skips. */
const pinDetailMsgpack: MsgpackCodec<PinDetail> = struct<PinDetail>({
  reason: optional('r', text),
  queuePlace: optional('q', int),
  queueLength: optional('l', int),
  blocks: optional('b', int),
  bytes: optional('y', absentable(int)),
  lastProgress: optional('p', time),
  lastError: optional('e', text),
  nextTry: optional('n', time)
})

const pinInfoShortFields: MsgpackFields<PinInfoShort> = {
  peername: optional('pn', text),
  ipfsPeerId: optional('i', peerId),
  ipfsPeerAddresses: optional('ia', list(multiaddr)),
  status: optional('st', trackerStatus),
  timestamp: optional('ts', time),
  error: optional('e', text),
  attemptCount: optional('a', int),
  priorityPin: optional('y', boolean),
  acceptedLoss: optional('xl', absentable(int)),
  detail: optional('x', absentable(pinDetailMsgpack))
}

export const pinInfoShortMsgpack: MsgpackCodec<PinInfoShort> = struct<PinInfoShort>(pinInfoShortFields)

export const pinInfoMsgpack: MsgpackCodec<PinInfo> = struct<PinInfo>({
  cid: field('c', cid),
  name: optional('m', text),
  peer: optional('p', peerId),
  allocations: optional('o', peers),
  origins: optional('g', addresses),
  created: optional('t', time),
  metadata: optional('md', metadata),
  ...pinInfoShortFields
})

export const globalPinInfoMsgpack: MsgpackCodec<GlobalPinInfo> = struct<GlobalPinInfo>({
  cid: field('c', cid),
  name: field('n', text),
  allocations: optional('a', peers),
  origins: optional('g', addresses),
  created: optional('t', time),
  metadata: optional('m', metadata),
  peerMap: optional('pm', record(pinInfoShortMsgpack))
})

export const ipfsIdMsgpack: MsgpackCodec<IpfsId> = struct<IpfsId>({
  id: optional('i', peerId),
  addresses: optional('a', addresses),
  error: optional('e', text)
})

export const idMsgpack: MsgpackCodec<Id> = struct<Id>({
  id: optional('i', peerId),
  addresses: optional('a', addresses),
  clusterPeers: optional('cp', peers),
  clusterPeersAddresses: optional('cpa', addresses),
  version: optional('v', text),
  commit: optional('c', text),
  rpcProtocolVersion: optional('rv', text),
  error: optional('e', text),
  ipfs: optional('ip', ipfsIdMsgpack),
  peername: optional('pn', text),
  // Go peers skip these extensions.
  distrusts: optional('distrusts', absentable(list(peerId))),
  refusedBy: optional('refused_by', absentable(list(peerId)))
})

const metricFields: MsgpackFields<Metric> = {
  name: optional('n', text),
  peer: optional('p', peerId),
  value: optional('v', text),
  expire: optional('e', int64),
  valid: optional('d', boolean),
  weight: optional('w', int64),
  partitionable: optional('o', boolean),
  receivedAt: optional('t', int64)
}

export const metricMsgpack: MsgpackCodec<Metric> = struct<Metric>(metricFields)

export const alertMsgpack: MsgpackCodec<Alert> = struct<Alert>({ ...metricFields, triggeredAt: optional('r', time) })

export const connectGraphMsgpack: MsgpackCodec<ConnectGraph> = struct<ConnectGraph>({
  clusterId: field('id', peerId),
  idToPeername: optional('ip', record(text)),
  ipfsLinks: optional('il', record(list(peerId))),
  clusterLinks: optional('cl', record(list(peerId))),
  clusterTrustLinks: optional('ctl', record(boolean)),
  clusterToIpfs: optional('ci', record(peerId))
})

/** A block sent to another peer. */
export interface BlockMessage {
  data: Uint8Array
  cid: CID
  /** Size of the DAG below the block in bytes; 0 if unknown. */
  cumulativeSize: number
  /** Pins the DAG below the block; see `putBlocks` of the IPFS connector. Go peers skip it. */
  pin?: boolean
}

export const blockMsgpack: MsgpackCodec<BlockMessage> = struct<BlockMessage>({
  data: optional('d', bytes),
  cid: optional('c', cid),
  cumulativeSize: optional('s', uint),
  pin: optional('tsp', boolean)
})

/** `storageMax` is never omitted, because its tag in the Go release is malformed. */
export const ipfsRepoStatMsgpack: MsgpackCodec<IpfsRepoStat> = struct<IpfsRepoStat>({
  repoSize: optional('r', uint64),
  storageMax: field('s', uint64)
})

const ipfsRepoGcMsgpack: MsgpackCodec<IpfsRepoGc> = struct<IpfsRepoGc>({
  key: optional('k', cidOrNull),
  error: optional('e', text)
})

export const trashUsageMsgpack: MsgpackCodec<TrashUsage> = struct<TrashUsage>({
  pins: optional('p', int),
  bytes: optional('b', int)
})

export const repoGcMsgpack: MsgpackCodec<RepoGc> = struct<RepoGc>({
  peer: optional('p', peerId),
  peername: optional('pn', text),
  keys: field('k', list(ipfsRepoGcMsgpack)),
  // Go peers ignore this field.
  trash: optional('tr', absentable(trashUsageMsgpack)),
  error: optional('e', text)
})

export const globalRepoGcMsgpack: MsgpackCodec<GlobalRepoGc> = struct<GlobalRepoGc>({
  peerMap: optional('pm', record(repoGcMsgpack))
})

/** Reply of Cluster.Version. */
export const versionMsgpack: MsgpackCodec<{ version: string }> = struct<{ version: string }>({
  version: field('v', text)
})
