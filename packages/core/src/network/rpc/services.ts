import { defineService, streaming, unary } from '@ipfs-cluster/gorpc'
import { msgpack } from '../../state/codec/index.ts'
import {
  anyMsgpack,
  bandwidthsMsgpack,
  ipfsPinMsgpack,
  ipfsPinStatusMsgpack,
  peerIdsMsgpack,
  textsMsgpack
} from './types.ts'

const { bytes, cid, empty, int, int64, list, multiaddr, nullable, peerId, text } = msgpack
const { alertMsgpack, blockMsgpack, connectGraphMsgpack, globalPinInfoMsgpack, globalRepoGcMsgpack } = msgpack
const { idMsgpack, ipfsIdMsgpack, ipfsRepoStatMsgpack, metricMsgpack, pinInfoMsgpack, pinMsgpack } = msgpack
const { pinPathMsgpack, repoGcMsgpack, versionMsgpack } = msgpack

/** Bit mask of statuses; 0 selects all. */
const statusFilter = int

/**
 * The reply limit of calls that return an ID. An ID lists the members with their addresses, and the limit fits several
 * thousand.
 */
const ID_REPLY = { maxReplyBytes: 4 * 1024 * 1024 }

/**
 * All methods of the Go release v1.1.6 with their policies (docs/dev/spec/wire.md#25-methods-and-policy). Closed
 * methods are never called remotely; they are declared so that a peer that tries gets the right error.
 */
export const SERVICES = {
  Cluster: defineService('Cluster', {
    Alerts: unary(empty, nullable(list(alertMsgpack)), 'closed'),
    BandwidthByProtocol: unary(empty, bandwidthsMsgpack, 'closed'),
    BlockAllocate: unary(pinMsgpack, peerIdsMsgpack, 'closed'),
    ConnectGraph: unary(empty, connectGraphMsgpack, 'closed'),
    ID: unary(empty, idMsgpack, 'open', ID_REPLY),
    IDStream: streaming(empty, idMsgpack, 'open'),
    IPFSID: unary(peerId, ipfsIdMsgpack, 'closed'),
    Join: unary(multiaddr, empty, 'closed'),
    PeerAdd: unary(peerId, idMsgpack, 'open', ID_REPLY),
    PeerRemove: unary(peerId, empty, 'trusted'),
    Peers: streaming(empty, idMsgpack, 'trusted'),
    PeersWithFilter: streaming(peerIdsMsgpack, idMsgpack, 'closed'),
    Pin: unary(pinMsgpack, pinMsgpack, 'closed'),
    PinGet: unary(cid, pinMsgpack, 'closed'),
    PinPath: unary(pinPathMsgpack, pinMsgpack, 'closed'),
    Pins: streaming(empty, pinMsgpack, 'closed'),
    Recover: unary(cid, globalPinInfoMsgpack, 'closed'),
    RecoverAll: streaming(empty, globalPinInfoMsgpack, 'closed'),
    RecoverAllLocal: streaming(empty, pinInfoMsgpack, 'trusted'),
    RecoverLocal: unary(cid, pinInfoMsgpack, 'trusted'),
    RepoGC: unary(empty, globalRepoGcMsgpack, 'closed'),
    RepoGCLocal: unary(empty, repoGcMsgpack, 'trusted'),
    SendInformerMetrics: unary(empty, empty, 'closed'),
    SendInformersMetrics: unary(empty, empty, 'closed'),
    Status: unary(cid, globalPinInfoMsgpack, 'closed'),
    StatusAll: streaming(statusFilter, globalPinInfoMsgpack, 'closed'),
    StatusAllLocal: streaming(statusFilter, pinInfoMsgpack, 'closed'),
    StatusLocal: unary(cid, pinInfoMsgpack, 'closed'),
    Unpin: unary(pinMsgpack, pinMsgpack, 'closed'),
    UnpinPath: unary(pinPathMsgpack, pinMsgpack, 'closed'),
    Version: unary(empty, versionMsgpack, 'open', { maxReplyBytes: 1024 })
  }),
  PinTracker: defineService('PinTracker', {
    PinQueueSize: unary(empty, int64, 'closed'),
    Recover: unary(cid, pinInfoMsgpack, 'trusted'),
    RecoverAll: streaming(empty, pinInfoMsgpack, 'closed'),
    Status: unary(cid, pinInfoMsgpack, 'trusted'),
    StatusAll: streaming(statusFilter, pinInfoMsgpack, 'trusted'),
    Track: unary(pinMsgpack, empty, 'closed'),
    Untrack: unary(pinMsgpack, empty, 'closed')
  }),
  IPFSConnector: defineService('IPFSConnector', {
    BlockGet: unary(cid, bytes, 'closed'),
    BlockStream: streaming(blockMsgpack, empty, 'trusted'),
    ConfigKey: unary(text, anyMsgpack, 'closed'),
    Pin: unary(pinMsgpack, empty, 'closed'),
    PinLs: streaming(textsMsgpack, ipfsPinMsgpack, 'closed'),
    PinLsCid: unary(pinMsgpack, ipfsPinStatusMsgpack, 'closed'),
    RepoStat: unary(empty, ipfsRepoStatMsgpack, 'trusted'),
    Resolve: unary(text, cid, 'closed'),
    SwarmPeers: unary(empty, peerIdsMsgpack, 'trusted'),
    Unpin: unary(pinMsgpack, empty, 'closed')
  }),
  Consensus: defineService('Consensus', {
    AddPeer: unary(peerId, empty, 'trusted'),
    LogPin: unary(pinMsgpack, empty, 'trusted'),
    LogUnpin: unary(pinMsgpack, empty, 'trusted'),
    Peers: unary(empty, peerIdsMsgpack, 'closed'),
    RmPeer: unary(peerId, empty, 'trusted')
  }),
  PeerMonitor: defineService('PeerMonitor', {
    LatestMetrics: unary(text, nullable(list(metricMsgpack)), 'closed'),
    MetricNames: unary(empty, textsMsgpack, 'closed')
  })
} as const
