import type { Deadline, IpfsRepoStat, PeerId, Time } from '@ipfs-cluster/api'
import { msgpack } from '../state/codec/index.ts'
import type { OperationTotals } from '../tracker/index.ts'

/** Data of a member for an overview that is not part of its ID. Go peers report only the repository size. */
export interface PeerReport extends Partial<OperationTotals> {
  /** Name and version of the IPFS node, such as `kubo/0.44.0`. */
  ipfsAgent?: string | undefined
  /** Absent if the IPFS node does not respond. */
  repoStat?: IpfsRepoStat | undefined
  /** See `PeerOverview.stored`. */
  stored?: number | undefined
  /** Height of the highest change that the peer has merged. */
  height?: number | undefined
  /** Raft members that do not replicate the log, as far as this peer can detect it. */
  stalled?: PeerId[] | undefined
  /** Pins that this peer should repair, but cannot. */
  failedRepairs?: number | undefined
  /** Start of each problem of the peer, by the name of its check. */
  problems?: Record<string, Time> | undefined
  /** Names of the checks whose facts the peer could not read. Their results are unknown. */
  undecided?: string[] | undefined
  /** Advertised URL of the REST API. Absent while the peer is not ready. */
  apiUrl?: string | undefined
  /** See `PeerOverview.isFull`. */
  isFull?: boolean | undefined
  /** See `PeerOverview.bucketBacklog`. */
  bucketBacklog?: number | undefined
  /** See `PeerOverview.bucketFault`. */
  bucketFault?: string | undefined
  /** See `PeerOverview.gcBlockedBy`. */
  gcBlockedBy?: string | undefined
  /** See `PeerOverview.removalObstacle`. */
  removalObstacle?: string | undefined
  /** See `PeerOverview.historyFaults`. */
  historyFaults?: string[] | undefined
  /** See `PeerOverview.openApis`. */
  openApis?: string[] | undefined
  /** See `PeerOverview.deadlines`. */
  deadlines?: Deadline[] | undefined
  /** True if the peer or its IPFS node verifies all blocks periodically. */
  isScrubbed?: boolean | undefined
  /** The options that should be equal on all peers, as text by their keys in service.json. */
  settings?: Record<string, string> | undefined
}

const { absentable, boolean, int, ipfsRepoStatMsgpack, list, optional, record, struct, text, time } = msgpack

const deadlineMsgpack = struct<Deadline>({
  kind: optional('k', text),
  name: optional('n', text),
  at: optional('a', time),
  warnAt: optional('w', time),
  error: optional('e', text)
})

export const peerReportMsgpack: msgpack.MsgpackCodec<PeerReport> = struct<PeerReport>({
  ipfsAgent: optional('a', absentable(text)),
  repoStat: optional('r', absentable(ipfsRepoStatMsgpack)),
  inProgress: optional('u', absentable(int)),
  failed: optional('f', absentable(int)),
  retained: optional('rt', absentable(int)),
  stored: optional('st', absentable(int)),
  height: optional('h', absentable(int)),
  stalled: optional('s', absentable(list(text))),
  failedRepairs: optional('fr', absentable(int)),
  problems: optional('p', absentable(record(time))),
  undecided: optional('un', absentable(list(text))),
  apiUrl: optional('au', absentable(text)),
  isFull: optional('fu', absentable(boolean)),
  bucketBacklog: optional('bb', absentable(int)),
  bucketFault: optional('bf', absentable(text)),
  gcBlockedBy: optional('gb', absentable(text)),
  removalObstacle: optional('ro', absentable(text)),
  historyFaults: optional('hf', absentable(list(text))),
  openApis: optional('oa', absentable(list(text))),
  deadlines: optional('d', absentable(list(deadlineMsgpack))),
  isScrubbed: optional('sc', absentable(boolean)),
  settings: optional('se', absentable(record(text)))
})
