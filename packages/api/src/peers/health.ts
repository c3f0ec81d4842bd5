import { absentable, bigInteger, boolean, float, list, nullable, record, text } from '../json/codec.ts'
import { cid, peerId } from '../json/kinds.ts'
import { document, field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { TrashUsage } from '../pins/removal.ts'

/** Connections between peers, and between their IPFS nodes. */
export interface ConnectGraph extends Infer<typeof ConnectGraph> {}
export const ConnectGraph = struct('ConnectGraph', {
  /** ID of the peer that produced the graph. */
  clusterId: field('cluster_id', peerId),
  /** Name of each peer, by peer ID. */
  idToPeername: field('id_to_peername', record(text)),
  /** Map from each IPFS node to the nodes that it is connected to. */
  ipfsLinks: field('ipfs_links', record(list(peerId))),
  /** Map from each peer to the peers that it is connected to. */
  clusterLinks: field('cluster_links', record(list(peerId))),
  /** Whether the contacted peer trusts each peer, by peer ID. */
  clusterTrustLinks: field('cluster_trust_links', record(boolean)),
  /** Map from each peer ID to the ID of its IPFS node. */
  clusterToIpfs: field('cluster_to_ipfs', record(peerId))
})

/** Total traffic of one protocol in bytes, and its current rate in bytes per second. */
export interface Bandwidth extends Infer<typeof Bandwidth> {}
export const Bandwidth = struct('Bandwidth', {
  /** Total bytes received. */
  totalIn: field('total_in', bigInteger),
  /** Total bytes sent. */
  totalOut: field('total_out', bigInteger),
  /** Bytes received per second. */
  rateIn: field('rate_in', float),
  /** Bytes sent per second. */
  rateOut: field('rate_out', float)
})

/** Traffic by protocol. Traffic that belongs to no protocol is listed under the key `""`. */
export const BandwidthByProtocol = document(record(Bandwidth))

/** A block that garbage collection removed or failed to remove. */
export interface IpfsRepoGc extends Infer<typeof IpfsRepoGc> {}
export const IpfsRepoGc = struct('IPFSRepoGC', {
  // The Go release declares this field with `omitempty`, which has no effect, because Go never omits a struct.
  /** CID of the block. */
  key: field('key', nullable(cid)),
  /** Error message if the operation failed. */
  error: optional('error', text)
})

/** Result of garbage collection on one peer. */
export interface RepoGc extends Infer<typeof RepoGc> {}
export const RepoGc = struct('RepoGC', {
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** Name of the peer. */
  peername: field('peername', text),
  /** Result for each block. */
  keys: field('keys', list(IpfsRepoGc)),
  /** Content that the trash of the peer still keeps pinned. Omitted if there is none. */
  trash: optional('trash', absentable(TrashUsage)),
  /** Error message if the operation failed. */
  error: optional('error', text)
})

/** Results of garbage collection on all peers. */
export interface GlobalRepoGc extends Infer<typeof GlobalRepoGc> {}
export const GlobalRepoGc = struct('GlobalRepoGC', {
  /** Result on each peer, by peer ID. */
  peerMap: field('peer_map', record(RepoGc))
})

/** Size of an IPFS repository in bytes. */
export interface IpfsRepoStat extends Infer<typeof IpfsRepoStat> {}
export const IpfsRepoStat = struct('IPFSRepoStat', {
  /** Current size in bytes. */
  repoSize: field('RepoSize', bigInteger),
  /** Storage limit in bytes. */
  storageMax: field('StorageMax', bigInteger)
})

/** Joins the parts in which the results of a garbage collection are streamed. */
export function joinRepoGc(parts: Iterable<RepoGc>): GlobalRepoGc {
  const peers = Map.groupBy(parts, ({ peer }) => peer)
  const joined = Array.from(peers, ([peer, own]) => ({
    peer,
    peername: '',
    error: '',
    ...own.at(-1),
    keys: own.flatMap(({ keys }) => keys)
  }))
  return { peerMap: Object.fromEntries(joined.map((result) => [result.peer, result])) }
}
