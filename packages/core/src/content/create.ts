import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, ComponentLogger, EventSource } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { DEFAULT_PING_INTERVAL, pingTtl } from '../allocation/monitor/index.ts'
import type { Consensus } from '../consensus/index.ts'
import type { Records } from '../consensus/records/index.ts'
import { isPinnedAs } from '../ipfs/index.ts'
import type { IpfsConnector } from '../ipfs/index.ts'
import { pinKey, pinKeyToCid } from '../state/codec/index.ts'
import type { PinTracker, PinTrackerEvents } from '../tracker/index.ts'
import { Content } from './content.ts'
import type { ClusterContent } from './content.ts'
import { shardsOfClusterDag } from './meta-pins.ts'
import type { AcceptedPinsComponents } from './replicas/accepted-pins.ts'
import type { HoldingsWatchComponents } from './replicas/holdings-watch.ts'
import { AcceptedPins, CompletedPins, findNeverStored, HoldingsWatch, LostPins } from './replicas/index.ts'
import { Erasure, LocalShards, ShardFinder } from './shards/index.ts'
import type { ErasureComponents } from './shards/index.ts'
import type { CodedWatchComponents } from './shards/coded-watch.ts'
import { DamageReports, LocalReplicas, ReplicaProofs, verifyPins } from './verify/index.ts'
import type { AcceptedLosses, DamageRecord, VerifyComponents } from './verify/index.ts'
import { Sampler } from './verify/sampler.ts'

/** The information about cluster members, and the calls to them, that this directory needs. */
export type ContentPeers = Pick<
  HoldingsWatchComponents,
  'peerId' | 'volunteers' | 'supplementary' | 'isTrusted' | 'isTrustedToStore' | 'member' | 'nodeOf'
> &
  Omit<ErasureComponents, 'logger' | 'state' | 'ipfs' | 'retainersOf' | 'holdings' | 'reallocateLost'> &
  Pick<VerifyComponents, 'everyPeer' | 'holder'> &
  Pick<AcceptedPinsComponents, 'incarnationOf' | 'isRemoved'> &
  Pick<ClusterContent, 'fetchThroughBridge'>

export interface ContentDependencies {
  logger: ComponentLogger
  events: CodedWatchComponents['events'] & EventSource<Pick<PinTrackerEvents, 'pin:released'>>
  datastore: Datastore
  ipfs: IpfsConnector
  consensus: Pick<Consensus, 'state' | 'heads'>
  records: Pick<Records, 'getMany'>
  tracker: Pick<PinTracker, 'recover' | 'failedFirstFetches' | 'hasCompleted'>
  damaged: DamageRecord
  losses: AcceptedLosses
}

/** Finds, reads, verifies and rebuilds the bytes in the IPFS nodes. */
export interface ContentParts {
  readonly accepted: AcceptedPins
  readonly completedPins: CompletedPins
  readonly lostPins: LostPins
  readonly holdings: HoldingsWatch
  /** Counts the failed pins of this peer whose content was never stored. Only their requester can fix them. */
  readonly neverStoredFailures: () => Promise<number>
  /** @throws ClusterError `ERR_CONTENT_UNAVAILABLE` if the IPFS node would wait for blocks whose loss is accepted */
  readonly checkPinnable: (pin: Pin, options: AbortOptions) => Promise<void>
  readonly finder: ShardFinder
  readonly content: Content
  readonly shards: LocalShards
  readonly damaged: DamageRecord
  readonly damageReports: DamageReports
  readonly losses: AcceptedLosses
  readonly sampler: Sampler
  readonly replicas: LocalReplicas
  readonly proofs: ReplicaProofs
  readonly erasure: Erasure
  readonly verify: (cid: CID | undefined, options?: AbortOptions) => ReturnType<typeof verifyPins>
}

export function createContent(
  { logger, events, datastore, ipfs, consensus, records, tracker, damaged, losses }: ContentDependencies,
  { peers, reallocateLost }: { peers: ContentPeers; reallocateLost: ErasureComponents['reallocateLost'] },
  init: { monitorPingInterval?: number; followerMode?: boolean; pinOnlyOnUntrustedPeers?: boolean | undefined }
): ContentParts {
  const {
    monitorPingInterval: interval = DEFAULT_PING_INTERVAL,
    followerMode = false,
    pinOnlyOnUntrustedPeers = false
  } = init
  const { state } = consensus
  const log = logger.forComponent('cluster')
  const everywhere = (): PeerId[] =>
    peers
      .livePeers()
      .filter((peer) => peer === peers.peerId || (peers.isTrusted(peer) && !peers.volunteers().includes(peer)))
  const completedPins = new CompletedPins({ ...peers, log, state, records, events, datastore })
  const accepted = new AcceptedPins({
    ...peers,
    log,
    state,
    records,
    datastore,
    everywhere,
    completed: completedPins,
    isFollower: followerMode
  })
  const lostPins: LostPins = new LostPins({
    log,
    state,
    datastore,
    holders: () => holdings.latest(),
    wasStoredHere: (removal) => tracker.hasCompleted?.(removal) === true
  })
  const onRound: HoldingsWatchComponents['onRound'] = async (holders, options) => {
    await accepted.review(holders, options)
    await completedPins.review(holders, options)
    await lostPins.review(holders, options)
  }
  const onReport: HoldingsWatchComponents['onReport'] = (peer, report) =>
    accepted.onReport(peer, report, () => holdings.latest())
  const holdings: HoldingsWatch = new HoldingsWatch(
    { ...peers, log, state, events, datastore, heads: () => consensus.heads ?? [], onRound, onReport },
    { interval, settleTime: pingTtl(interval), isFollower: followerMode, countsUntrusted: pinOnlyOnUntrustedPeers }
  )
  const neverStoredFailures = async (): Promise<number> =>
    (await findNeverStored(state, holdings.latest(), tracker.failedFirstFetches?.() ?? [])).length
  const sources = { ...peers, logger, state, ipfs, retainersOf: (shard: CID) => holdings.retainersOf(pinKey(shard)) }
  const finder = new ShardFinder(sources)
  const content = new Content(sources, finder)
  const shards = new LocalShards({ ...sources, recover: (cid, options) => tracker.recover(cid, options) }, finder)
  // The embedded node hides a pin that has lost blocks until it is pinned again, so a healed pin is recovered.
  damaged.events.on('healed', (key) => {
    tracker.recover(pinKeyToCid(key)).catch((err: unknown) => log.debug(messageOf(err)))
  })
  const checkPinnable: ContentParts['checkPinnable'] = async (pin, options) => {
    if (!damaged.mayHaveAcceptedLoss(pin) || !holdings.latest().hasAcceptedLoss(pinKey(pin.cid))) return
    if ((await ipfs.isEmbedded?.(options)) === true || isPinnedAs(await ipfs.pinStatus(pin, options), pin.maxDepth))
      return
    const problem = 'the pin has lost blocks, and Kubo cannot pin an incomplete DAG'
    throw new ClusterError('ERR_CONTENT_UNAVAILABLE', `${problem}. Allocate it to a peer with an embedded IPFS node`)
  }
  const sampler = new Sampler({ log, peerId: peers.peerId, state, ipfs, damaged })
  const replicas = new LocalReplicas({ ...sources, finder, shards, damaged })
  const proofs = new ReplicaProofs({ replicas, ipfs, damage: damaged.events, events })
  const erasure = new Erasure({ ...sources, events, holdings, reallocateLost })
  const shardsOf: VerifyComponents['shardsOf'] = (cid, options) => shardsOfClusterDag({ state, ipfs }, cid, options)
  const withDamaged = (cid: CID): PeerId[] => holdings.latest().withDamaged(pinKey(cid))
  const verify: ContentParts['verify'] = (cid, options) =>
    verifyPins({ ...peers, state, shardsOf, withDamaged }, cid, options)
  return {
    accepted,
    completedPins,
    lostPins,
    holdings,
    neverStoredFailures,
    checkPinnable,
    finder,
    content,
    shards,
    damaged,
    damageReports: new DamageReports({ damaged, ipfs }),
    losses,
    sampler,
    replicas,
    proofs,
    erasure,
    verify
  }
}
