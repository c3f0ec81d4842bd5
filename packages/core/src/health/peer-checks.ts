/** The checks that each peer makes of itself. `createHealth` registers them, and supplies the missing conditions. */
import type { PeerOverview } from '@ipfs-cluster/api'
import { plainLine } from '@ipfs-cluster/runtime'
import { LOSS_ADVICE } from '../consensus/records/index.ts'
import { KUBO_SYNC_STEP } from '../ipfs/index.ts'
import { BUCKET_FAULTS, bucketAdvice, describeBacklog, describeBucketFaults } from './bucket-faults.ts'
import { MIN_FREE_DISK } from './defaults.ts'
import { describeHistoryFaults, hasCriticalHistoryFault } from './history-faults.ts'
import type { CheckTexts, ClusterState, PeerCheck, PeerFacts, Problem } from './interface.ts'
import { nameOf, namesOf } from './names.ts'
import { describeOpenApis, openApisAdvice } from './open-apis.ts'

/** Share of free storage below which an IPFS node counts as nearly full. */
const MIN_FREE_STORAGE = 0.05

const MINUTE = 60_000

export const ipfs: PeerCheck = {
  name: 'ipfs',
  severity: ifNoPeerServes,
  ok: 'all IPFS nodes are responding',
  isFailing: ({ ipfsError = '' }) => ipfsError !== '',
  text: (names) => `the IPFS node on ${names} is not responding, so pinning is paused there`,
  advice: (names) => `start the IPFS node on ${names}`
}

export const pinning: PeerCheck = {
  name: 'pinning',
  needsNode: true,
  severity: ifNoPeerServes,
  ok: 'all IPFS nodes can list and change pins',
  // The check `ipfs` reports a node that does not respond at all.
  isFailing: (facts) => facts.pinning === 'failing' && !facts.ipfsError,
  text: (names) => `the IPFS node on ${names} cannot list or change pins, so no new pins are allocated there`,
  advice: (names, peers, state) =>
    `find the cause in the log of ${names}. Unless the IPFS node is collecting garbage, restart that node. ` +
    failedDiskAdvice(peers, state)
}

/** Advises a drain only if another peer can take pins, because it could not finish otherwise. */
function failedDiskAdvice(failing: readonly PeerOverview[], { peers, pins }: ClusterState): string {
  const [first] = failing
  const canTakePins = ({ state, schedulingState, problems, isFull, allocated }: PeerOverview): boolean =>
    state === 'up' &&
    schedulingState === '' &&
    isFull !== true &&
    !['ipfs', 'pinning'].some((name) => Object.hasOwn(problems, name)) &&
    // The total omits shards, but a peer with fewer allocations than the failing one lacks some of them too.
    (first?.allocated === 0 || allocated < Math.max(first?.allocated ?? 0, pins.total - pins.allocatedEverywhere))
  if (first === undefined || !peers.some((peer) => !failing.includes(peer) && canTakePins(peer)))
    return 'If the disk has failed, add a peer, because no other peer can take the pins'
  return `If the disk has failed, run "ipfs-cluster-ctl peers drain ${first.id}"`
}

export const slowGc: CheckTexts = {
  name: 'slow_gc',
  severity: 'warning',
  ok: 'no garbage collection is slow',
  text: (names) => `a garbage collection on ${names} delays pins, or has taken more than 10 minutes`,
  advice: (names) =>
    `follow it with "ipfs-cluster-ctl health workers" on ${names}. To cancel it, interrupt the command that has started it`
}

export const consensus: CheckTexts = {
  name: 'consensus',
  severity: 'warning',
  ok: 'all running peers participate in consensus',
  text: (names) => `the Raft log is not replicated to ${names}, so the cluster tolerates fewer failures`,
  advice: (names) => `check the log of ${names} for a diverged Raft log or a lost connection to the leader`
}

export const disk: PeerCheck = {
  name: 'disk',
  severity: 'warning',
  ok: 'all peers have enough disk space for the pinset',
  isFailing: ({ diskFree = Infinity }) => diskFree < MIN_FREE_DISK,
  text: (names) => `the datastore on ${names} has less than 1 GiB of free disk space`,
  advice: (names) => `free disk space for the datastore on ${names} (with Raft, also for data_folder)`
}

export const commits: CheckTexts = {
  name: 'commits',
  severity: 'critical',
  ok: 'all peers can store changes to the pinset',
  text: (names) => `${names} cannot store changes to the pinset, so the requests of clients fail there`,
  advice: (names) => `check the disk space and the log of ${names}. Until then, send changes to another peer`
}

export const features: CheckTexts = {
  name: 'features',
  severity: 'critical',
  ok: 'all peers have the features that the cluster requires',
  text: (names) => `the version on ${names} lacks a feature that the cluster requires, so changes are refused there`,
  advice: (names) => `upgrade ${names}. Until then, use another peer`
}

export const loss: CheckTexts = {
  name: 'loss',
  severity: 'critical',
  ok: 'no peer has lost changes to the pinset',
  text: (names) => `the datastore on ${names} has lost changes to the pinset, and no other peer has supplied them`,
  advice: (names) =>
    `start the peers that are down. If there are none, run "ipfs-cluster-ctl state accept-loss --force" on ${names}, and restore a backup`
}

export const checksums: CheckTexts = {
  name: 'checksums',
  severity: 'unknown',
  ok: 'no datastore is waiting for verification',
  text: (names) => `the datastore on ${names} is still being verified after a restart`,
  advice: () => ''
}

export const datastore: CheckTexts = {
  name: 'datastore',
  severity: 'critical',
  ok: 'no datastore is waiting for a rebuild',
  text: (names) => `the datastore on ${names} is corrupt, so its pinset can be wrong until it is rebuilt`,
  advice: (names) => `check the disk of ${names}, and its log for the progress of the rebuild`
}

export const capacity: PeerCheck = {
  name: 'capacity',
  needsNode: true,
  severity: (peers, state) => ifAllPeersFail(peers.filter(isFull), state),
  ok: 'all IPFS nodes have enough free storage',
  isFailing: (facts) => isFull(facts) || freeShareOf(facts) < MIN_FREE_STORAGE,
  text(names, peers) {
    const full = peers.filter(isFull)
    if (full.length > 0) return `the IPFS node on ${namesOf(full)} is full, so writes are failing there`
    if (peers.every((peer) => freeShareOf(peer) <= 0))
      return `the IPFS storage on ${names} is full, so no new pins are allocated there`
    return `the IPFS storage on ${names} is nearly full`
  },
  advice: (names) =>
    `free space with "ipfs-cluster-ctl ipfs gc". If that is not enough, raise limits.storage or free disk space on ${names}, or add a peer and run "ipfs-cluster-ctl rebalance"`
}

export const powerCut: PeerCheck = {
  name: 'power_cut',
  needsNode: true,
  severity: 'warning',
  ok: 'the blocks of new pins survive a power cut',
  isUndecided: (facts) => facts.durability === undefined,
  isFailing: (facts) => facts.durability === 'unflushed',
  text: (names) =>
    `Kubo on ${names} does not sync its blocks ("sync": false in Datastore.Spec), and the peer cannot flush them, so a power cut can lose new pins`,
  advice: (names) => `in the account or container of Kubo on ${names}, ${KUBO_SYNC_STEP}`
}

export const bucket: PeerCheck = {
  name: 'bucket',
  needsNode: true,
  severity: ifNoPeerServes,
  ok: 'no S3 bucket is failing',
  isDisabled: ({ peers }) => peers.every(({ bucketBacklog }) => bucketBacklog === undefined),
  detail: ({ peers }) => describeBacklog(peers),
  isFailing: ({ bucketFault }) => BUCKET_FAULTS.has(bucketFault),
  text: (_names, peers) => describeBucketFaults(peers),
  advice: (_names, peers) => bucketAdvice(peers)
}

export const gc: PeerCheck = {
  name: 'gc',
  needsNode: true,
  severity: 'warning',
  ok: 'no IPFS node has suspended garbage collection',
  isDisabled: hasNoEmbeddedNode,
  isFailing: ({ ipfsNetwork }) => ipfsNetwork?.gcSuspended !== undefined,
  text: (names) => `the IPFS node on ${names} has rebuilt its index, so garbage collection is suspended`,
  advice: (names) => `restore the pinset if it was lost, and wait: ${names} resumes once every pin has all its replicas`
}

export const gcBlocked: PeerCheck = {
  name: 'gc_pin',
  needsNode: true,
  severity: 'warning',
  ok: 'no damaged pin blocks garbage collection',
  isFailing: ({ gcBlockedBy }) => gcBlockedBy !== undefined,
  text: (names, peers) =>
    `garbage collection on ${names} fails, because the pin ${blockingPin(peers)} has lost a block with links`,
  advice: (_names, peers) =>
    `run "ipfs-cluster-ctl verify ${blockingPin(peers)}". If that cannot repair it, add the content again, accept the loss (not with Kubo), or remove the pin and empty the trash`
}

export const scrub: CheckTexts = {
  name: 'scrub',
  needsNode: true,
  severity: 'warning',
  ok: 'no scrub is overdue',
  isDisabled: ({ peers, unscrubbed }) => peers.every(({ id, state }) => state !== 'up' || unscrubbed.includes(id)),
  detail({ peers, unscrubbed }) {
    const skipped = peers.filter(({ id }) => unscrubbed.includes(id))
    return skipped.length === 0 ? undefined : `no scrub runs on ${namesOf(skipped)}`
  },
  text: (names) => `${names} could not verify all blocks within the scrub interval, so damage is detected late`,
  advice: (names) =>
    `check the log and the disk of ${names} for errors and other load, or add a peer and run "ipfs-cluster-ctl rebalance"`
}

export const swarmKey: PeerCheck = {
  name: 'swarm_key',
  needsNode: true,
  severity: ifAllPeersFail,
  ok: 'no swarm.key is malformed',
  isDisabled: hasNoEmbeddedNode,
  isFailing: ({ ipfsNetwork }) => ipfsNetwork?.swarmKey !== undefined,
  text: (names) => `the IPFS node on ${names} has an invalid swarm.key and cannot connect to other nodes`,
  advice: (names) => `fix the swarm.key file on ${names} (the log shows its path), then restart the peer`
}

export const swarm: CheckTexts = {
  name: 'swarm',
  needsNode: true,
  severity: 'warning',
  ok: 'the IPFS nodes can connect to each other',
  text: (names) =>
    `the IPFS node on ${names} cannot connect to another IPFS node in the cluster, so replication can stall`,
  advice: (names) => `find the unreachable node in the log of ${names}, then open its IPFS swarm port (4001 by default)`
}

export const network: PeerCheck = {
  name: 'network',
  needsNode: true,
  severity: 'warning',
  ok: 'no IPFS node is isolated',
  isDisabled: hasNoEmbeddedNode,
  isFailing: ({ ipfsNetwork }) => ipfsNetwork?.isolated !== undefined,
  text: (names) => `the IPFS node on ${names} is not connected to the public network`,
  advice: (names) =>
    `check the internet connection and ipfs_node.bootstrap on ${names}, or set ipfs_node.profile to "private"`
}

export const reachable: PeerCheck = {
  name: 'reachable',
  needsNode: true,
  severity: 'warning',
  ok: 'no IPFS node is blocked by a firewall',
  isDisabled: hasNoEmbeddedNode,
  isFailing: ({ ipfsNetwork }) => ipfsNetwork?.unreachable !== undefined,
  text: (names) =>
    `the IPFS node on ${names} is unreachable from the public network, so public nodes cannot fetch its content`,
  advice: (names) => `open or forward the IPFS swarm port (4001 by default) on ${names}`
}

export const address: PeerCheck = {
  name: 'address',
  needsNode: true,
  severity: 'warning',
  ok: 'no IPFS node announces a wrong address',
  isDisabled: hasNoEmbeddedNode,
  isFailing: ({ ipfsNetwork }) => ipfsNetwork?.address !== undefined,
  text: (names) =>
    `the IPFS node on ${names} announces an address that differs from the address that other nodes observe`,
  advice: (names) => `set ipfs_node.announce_multiaddress on ${names} to the observed address, which the log shows`
}

export const announce: PeerCheck = {
  name: 'announce',
  needsNode: true,
  severity: 'warning',
  ok: 'provider records are renewed in time',
  isDisabled: hasNoEmbeddedNode,
  isFailing: ({ ipfsNetwork }) => ipfsNetwork?.announcing !== undefined,
  text: (names) => `the IPFS node on ${names} cannot announce its pins before their provider records expire`,
  advice: (names) => `check the internet connection on ${names}, or set ipfs_node.announce_strategy to "roots"`
}

export const gateway: PeerCheck = {
  name: 'gateway',
  needsNode: true,
  severity: 'warning',
  ok: 'no embedded gateway fetches arbitrary content for the public',
  isDisabled: hasNoEmbeddedNode,
  isFailing: ({ ipfsNetwork }) => ipfsNetwork?.openGateway !== undefined,
  text: (names) => `the gateway on ${names} fetches, stores and serves any CID for anyone who can connect`,
  advice: (names) => `set ipfs_node.gateway.serve to "pinned" on ${names}, then restart the peer`
}

export const sites: PeerCheck = {
  name: 'sites',
  needsNode: true,
  severity: 'warning',
  ok: 'no gateway host is missing its alias or pin',
  isDisabled: hasNoEmbeddedNode,
  isFailing: ({ ipfsNetwork }) => ipfsNetwork?.missingSite !== undefined,
  text: (names) => `a host in ipfs_node.gateway.hosts on ${names} refers to a missing alias or pin`,
  advice: (names) =>
    `find the host in the log of ${names}, then deploy its site with "ipfs-cluster-ctl add -r --alias NAME DIRECTORY" or pin its CID`
}

export const sync: CheckTexts = {
  name: 'sync',
  severity: 'warning',
  after: 15 * MINUTE,
  ok: 'no peer is missing pinset changes',
  text: (names) => `${names} cannot fetch or store some pinset changes of other peers`,
  advice: missingChangesAdvice
}

export const joined: CheckTexts = {
  name: 'joined',
  severity: 'critical',
  ok: 'no peer is waiting for its first sync',
  text: (names) =>
    `${names} started with a new or outdated datastore and has reached no other member, so it can lack pins`,
  advice: (_names, _peers, state) => `start the other peers, or check the network${lostPeerAdvice(state)}`
}

export const identity: CheckTexts = {
  name: 'identity',
  severity: 'critical',
  ok: 'no two peers share an identity',
  text: (names) =>
    `${names} found two processes with the same peer ID, as after cloning a machine, so changes can be lost`,
  advice: (names) =>
    `find their addresses with "ipfs-cluster-ctl health alerts" on ${names}. Stop the clone, and give it a new identity as the log of ${names} describes`
}

export const history: PeerCheck = {
  name: 'history',
  severity: (peers) => (hasCriticalHistoryFault(peers) ? 'critical' : 'warning'),
  ok: 'history compaction has no problems',
  isFailing: ({ historyFaults = [] }) => historyFaults.length > 0,
  text: (_names, peers) => describeHistoryFaults('text', peers),
  advice: (_names, peers) => describeHistoryFaults('advice', peers)
}

export const pins: CheckTexts = {
  name: 'pins',
  severity: 'warning',
  ok: 'no pins are failing',
  text: (names) => `pins or unpins are failing on ${names}`,
  advice: () => 'list the failures with "ipfs-cluster-ctl status --filter error"'
}

export const blocks: CheckTexts = {
  name: 'blocks',
  severity: 'warning',
  ok: 'no damaged blocks are waiting for repair',
  text: (names) => `pins on ${names} have corrupt or missing blocks that are not repaired`,
  advice: (_names, peers, state) =>
    'list the pins with "ipfs-cluster-ctl status --filter error", then run "ipfs-cluster-ctl verify CID". ' +
    failedDiskAdvice(peers, state)
}

export const queue: CheckTexts = {
  name: 'queue',
  severity: 'warning',
  ok: 'no pin is stuck in the queue',
  text: (names) => `a pin has been queued on ${names} for more than 6 hours`,
  advice: () =>
    'list the queued pins with "ipfs-cluster-ctl status --filter queued", ' +
    'then run "ipfs-cluster-ctl status --why CID"'
}

export const discovery: CheckTexts = {
  name: 'discovery',
  severity: 'warning',
  after: MINUTE,
  ok: 'no peer is isolated by failing peer discovery',
  text: (names) => `${names} cannot reach any peer at cluster.peer_addresses`,
  advice: (names) => `check DNS and the firewall, and search the log of ${names} for "peer discovery"`
}

export const webhooks: CheckTexts = {
  name: 'webhooks',
  severity: 'warning',
  ok: 'no webhook is failing',
  text: (names) => `webhook deliveries are failing on ${names}, or were dropped within the last day`,
  advice: () => 'list the errors with "ipfs-cluster-ctl webhook ls", then fix the receiver or remove the webhook'
}

export const api: PeerCheck = {
  name: 'api',
  severity: 'warning',
  ok: 'the APIs are protected',
  isFailing: ({ openApis = [] }) => openApis.length > 0,
  text: (_names, peers) => describeOpenApis(peers),
  advice: (_names, peers) => openApisAdvice(peers)
}

export const denylist: CheckTexts = {
  name: 'denylist',
  severity: 'warning',
  ok: 'no denylist file has errors',
  text: (names) => `a denylist file on ${names} is malformed or inaccessible, so some rules are not in force`,
  advice: (names) => `fix the .deny file that the log of ${names} names`
}

export const removals: PeerCheck = {
  name: 'removals',
  severity: 'warning',
  after: 10_000,
  ok: 'no automatic removal is waiting',
  isFailing: ({ removalObstacle }) => removalObstacle !== undefined,
  text: (names, [peer]) =>
    `automatic removals are waiting on ${names}: ${plainLine(peer?.removalObstacle ?? 'unknown reason')}`,
  advice: (_names, _peers, state) => `check the clocks, and start the peers that are down${lostPeerAdvice(state)}`
}

export const wildcard: CheckTexts = {
  name: 'wildcard',
  severity: 'warning',
  ok: 'no users are exposed by trusted_peers "*"',
  text: (names) => `trusted_peers is "*" on ${names}, so anyone with the cluster secret can change users and tokens`,
  advice: (names) => `list the peer IDs in consensus.crdt.trusted_peers on ${names}`
}

export const records: CheckTexts = {
  name: 'records',
  severity: 'critical',
  ok: 'no peer is missing changes to users and tokens',
  text: (names) => `${names} lacks records, which may include revocations, so all tokens are rejected there`,
  advice: (names) => `check the disk space and the log of ${names}, and ${LOSS_ADVICE}`
}

function isFull({ isFull = false }: PeerFacts): boolean {
  return isFull
}

/** The free part of the storage of an IPFS node; 1 if it has no known limit. */
function freeShareOf({ repoSize = 0n, storageMax = 0n }: PeerFacts): number {
  return storageMax > 0n ? 1 - Number(repoSize) / Number(storageMax) : 1
}

/** Returns a sentence about how to remove the first peer that is down; empty if all peers are up. */
function lostPeerAdvice({ peers }: ClusterState): string {
  const down = peers.find(({ state }) => state === 'down')
  return down === undefined ? '' : `. If ${nameOf(down)} is lost, run "ipfs-cluster-ctl peers rm ${down.id}"`
}

function blockingPin(peers: readonly PeerOverview[]): string {
  return peers.find(({ gcBlockedBy }) => gcBlockedBy !== undefined)?.gcBlockedBy ?? 'CID'
}

function missingChangesAdvice(names: string): string {
  return (
    `check the disk space and the log of ${names}, and start the peers that are down. ` +
    'If they are permanently lost, skip their changes with "ipfs-cluster-ctl state accept-loss --force"'
  )
}

/**
 * Returns `critical` only if all running peers fail, because the other peers take over the work of a failed IPFS node.
 */
function ifAllPeersFail(failing: readonly PeerOverview[], { peers }: ClusterState): Problem['state'] {
  return peers.every((peer) => peer.state !== 'up' || failing.includes(peer)) ? 'critical' : 'warning'
}

/**
 * Like {@link ifAllPeersFail}, but also `critical` if pins may be unavailable. The replicas on a node that does not
 * respond count as unknown, so the `replicas` check does not report them.
 */
function ifNoPeerServes(failing: readonly PeerOverview[], state: ClusterState): Problem['state'] {
  return state.possiblyUnavailable > 0 ? 'critical' : ifAllPeersFail(failing, state)
}

function hasNoEmbeddedNode({ networks }: ClusterState): boolean {
  return networks.values().every((each) => each === undefined)
}
