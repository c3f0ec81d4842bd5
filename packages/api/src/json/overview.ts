import type { NextStep, Overview, PeerOverview } from '../peers/overview.ts'
import { absentable, bigInteger, boolean, field, integer, list, optional, record, struct, text } from './codec.ts'
import type { JsonCodec } from './codec.ts'
import { document } from './document.ts'
import { codedOverviewCodec } from './erasure.ts'
import { peerId } from './kinds/address.ts'
import { time } from './kinds/time.ts'
import { pinsOverviewCodec } from './safety.ts'

const peerCodec: JsonCodec<PeerOverview> = struct<PeerOverview>({
  id: field('id', peerId),
  peername: field('peername', text),
  state: field('state', text),
  lastSeen: optional('last_seen', time),
  error: optional('error', text),
  version: field('version', text),
  ipfsAgent: field('ipfs_agent', text),
  ipfsError: optional('ipfs_error', text),
  allocated: field('allocated', integer),
  underWay: optional('under_way', absentable(integer)),
  failed: optional('failed', absentable(integer)),
  retained: optional('retained', absentable(integer)),
  repoSize: optional('repo_size', absentable(bigInteger)),
  storageMax: optional('storage_max', absentable(bigInteger)),
  mark: optional('mark', text),
  distrusts: field('distrusts', list(peerId)),
  height: optional('height', absentable(integer)),
  problems: optional('problems', record(time))
})

const nextStepCodec: JsonCodec<NextStep> = struct<NextStep>({
  reason: field('reason', text),
  text: field('text', text)
})

export const overviewCodec: JsonCodec<Overview> = struct<Overview>({
  peer: field('peer', peerId),
  cluster: field('cluster', text),
  repinning: field('repinning', boolean),
  quorum: optional('quorum', absentable(integer)),
  pins: field('pins', pinsOverviewCodec),
  erasure: optional('erasure', absentable(codedOverviewCodec)),
  peers: field('peers', list(peerCodec)),
  next: field('next', list(nextStepCodec))
})

export const { toJSON: overviewToJSON, fromJSON: overviewFromJSON } = document(overviewCodec)
