import { bigInteger, boolean, float, list, nullable, record, text } from '../json/codec.ts'
import { cid, peerId } from '../json/kinds.ts'
import { document, field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Connections between peers, and between their IPFS nodes. */
export interface ConnectGraph extends Infer<typeof ConnectGraph> {}
export const ConnectGraph = struct('ConnectGraph', {
  clusterId: field('cluster_id', peerId),
  idToPeername: field('id_to_peername', record(text)),
  ipfsLinks: field('ipfs_links', record(list(peerId))),
  clusterLinks: field('cluster_links', record(list(peerId))),
  clusterTrustLinks: field('cluster_trust_links', record(boolean)),
  clusterToIpfs: field('cluster_to_ipfs', record(peerId))
})

/** Bytes and bytes per second of one protocol. */
export interface Bandwidth extends Infer<typeof Bandwidth> {}
export const Bandwidth = struct('Bandwidth', {
  totalIn: field('total_in', bigInteger),
  totalOut: field('total_out', bigInteger),
  rateIn: field('rate_in', float),
  rateOut: field('rate_out', float)
})

/** Traffic by protocol; the key `""` is traffic without one. */
export const BandwidthByProtocol = document(record(Bandwidth))

/** One key that garbage collection removed, or failed to. */
export interface IpfsRepoGc extends Infer<typeof IpfsRepoGc> {}
export const IpfsRepoGc = struct('IPFSRepoGC', {
  // Has `omitempty` in the Go release, to no effect: Go never omits a struct.
  key: field('key', nullable(cid)),
  error: optional('error', text)
})

/** Garbage collection on one peer. */
export interface RepoGc extends Infer<typeof RepoGc> {}
export const RepoGc = struct('RepoGC', {
  peer: field('peer', peerId),
  peername: field('peername', text),
  keys: field('keys', list(IpfsRepoGc)),
  error: optional('error', text)
})

/** Garbage collection on every peer. */
export interface GlobalRepoGc extends Infer<typeof GlobalRepoGc> {}
export const GlobalRepoGc = struct('GlobalRepoGC', {
  peerMap: field('peer_map', record(RepoGc))
})

/** Size of an IPFS repository in bytes. */
export interface IpfsRepoStat extends Infer<typeof IpfsRepoStat> {}
export const IpfsRepoStat = struct('IPFSRepoStat', {
  repoSize: field('RepoSize', bigInteger),
  storageMax: field('StorageMax', bigInteger)
})
