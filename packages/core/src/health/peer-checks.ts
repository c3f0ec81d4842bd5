import type { PeerOverview, Time } from '@ipfs-cluster/api'
import { LOSS_ADVICE } from '../consensus/records/index.ts'
import { BUCKET_FAULTS, bucketAdvice, describeBacklog, describeBucketFaults } from './bucket-faults.ts'
import { describeHistoryFaults, hasCriticalHistoryFault } from './history-faults.ts'
import type { Check, PeerState, Problem } from './interface.ts'
import { namesOf } from './names.ts'
import { describeOpenApis, openApisAdvice } from './open-apis.ts'

/** Share of free storage below which an IPFS node counts as nearly full. */
const MIN_FREE_STORAGE = 0.05

/** Free bytes on the disk of the datastore below which it counts as nearly full. */
export const MIN_FREE_DISK: number = 1024 ** 3

const MINUTE = 60_000
const MAX_WAIT = 6 * 60 * MINUTE

/** A check that a peer makes of itself. */
interface PeerCheck extends Pick<Check, 'detail'> {
  readonly severity: Problem['state'] | ((peers: readonly PeerOverview[]) => Problem['state'])
  /**
   * Milliseconds for which the problem has to last.
   *
   * @default 0
   */
  readonly after?: number
  /** True if the facts come from the IPFS node, and are unknown while it is down. */
  readonly needsNode?: boolean
  readonly ok: string
  /** @param now - Unix milliseconds */
  readonly isFailing: (peer: PeerState, now: number) => boolean
  /** @param names - peers that have the problem */
  readonly text: (names: string, peers: readonly PeerOverview[]) => string
  readonly advice: (names: string, peers: readonly PeerOverview[]) => string
}

export const PEER_CHECKS = {
  ipfs: {
    severity: 'critical',
    ok: 'all IPFS nodes are responding',
    isFailing: ({ ipfsError = '' }) => ipfsError !== '',
    text: (names) => `the IPFS node on ${names} is not responding, so pinning is paused there`,
    advice: (names) => `start the IPFS node on ${names}`
  },
  consensus: {
    severity: 'critical',
    ok: 'all running peers participate in consensus',
    isFailing: ({ isStalled = false }) => isStalled,
    text: (names) => `the Raft log is not replicated to ${names}, so the cluster tolerates fewer failures`,
    advice: (names) => `check the log of ${names} for a diverged Raft log or a lost connection to the leader`
  },
  disk: {
    severity: 'critical',
    ok: 'all peers have enough disk space for the pinset',
    isFailing: ({ diskFree = Infinity }) => diskFree < MIN_FREE_DISK,
    text: (names) => `the datastore on ${names} has less than 1 GiB of free disk space`,
    advice: (names) => `free disk space for the datastore on ${names} (with Raft, also for data_folder)`
  },
  checksums: {
    severity: 'unknown',
    ok: 'no datastore is waiting for verification',
    isFailing: ({ hasUnverifiedTables = false }) => hasUnverifiedTables,
    text: (names) => `the datastore on ${names} is still being verified after a restart`,
    advice: () => ''
  },
  datastore: {
    severity: 'critical',
    ok: 'no datastore is waiting for a rebuild',
    isFailing: ({ isDatastoreDamaged = false }) => isDatastoreDamaged,
    text: (names) => `the datastore on ${names} is corrupt, so its pinset can be wrong until it is rebuilt`,
    advice: (names) => `check the disk of ${names}, and its log for the progress of the rebuild`
  },
  capacity: {
    needsNode: true,
    severity: 'critical',
    ok: 'no IPFS node is full',
    isFailing: ({ isFull = false }) => isFull,
    text: (names) => `the IPFS node on ${names} is full, and writes are failing`,
    advice: (names) => `free disk space or raise limits.storage on ${names}, or add a peer`
  },
  storage: {
    needsNode: true,
    severity: 'warning',
    ok: 'all IPFS nodes have enough free storage',
    isFailing: ({ repoSize = 0n, storageMax = 0n, isFull = false }) =>
      !isFull && storageMax > 0n && 1 - Number(repoSize) / Number(storageMax) < MIN_FREE_STORAGE,
    text: (names) => `the IPFS storage on ${names} is nearly full`,
    advice: (names) => `run "ipfs-cluster-ctl ipfs gc" to free space on ${names}, then run "ipfs-cluster-ctl rebalance"`
  },
  bucket: {
    needsNode: true,
    severity: 'critical',
    ok: 'no S3 bucket is failing',
    detail: describeBacklog,
    isFailing: ({ bucketFault }) => BUCKET_FAULTS.has(bucketFault),
    text: (_names, peers) => describeBucketFaults(peers),
    advice: (_names, peers) => bucketAdvice(peers)
  },
  bucket_gc: {
    needsNode: true,
    severity: 'warning',
    ok: 'no restore from S3 is suspending garbage collection',
    isFailing: ({ bucketFault }) => bucketFault === 'restored',
    text: (names) => `the IPFS node on ${names} was restored from its bucket, so garbage collection is suspended`,
    advice: (names) =>
      `restore the pinset if it was lost, and wait: ${names} resumes once every pin has all its replicas`
  },
  swarm_key: {
    needsNode: true,
    severity: 'critical',
    ok: 'no swarm.key is malformed',
    isFailing: ({ ipfsNetwork }) => ipfsNetwork?.swarmKey !== undefined,
    text: (names) => `the IPFS node on ${names} has an invalid swarm.key and cannot connect to other nodes`,
    advice: (names) => `fix the swarm.key file on ${names} (the log shows its path), then restart the peer`
  },
  swarm: {
    needsNode: true,
    severity: 'warning',
    ok: 'the IPFS nodes can connect to each other',
    isFailing: ({ hasUnconnectedMembers = false }) => hasUnconnectedMembers,
    text: (names) =>
      `the IPFS node on ${names} cannot connect to another IPFS node in the cluster, so replication can stall`,
    advice: (names) =>
      `find the unreachable node in the log of ${names}, then open its IPFS swarm port (4001 by default)`
  },
  network: {
    needsNode: true,
    severity: 'warning',
    ok: 'no IPFS node is isolated',
    isFailing: ({ ipfsNetwork }) => ipfsNetwork?.isolated !== undefined,
    text: (names) => `the IPFS node on ${names} is not connected to the public network`,
    advice: (names) =>
      `check the internet connection and ipfs_node.bootstrap on ${names}, or set ipfs_node.profile to "private"`
  },
  reachable: {
    needsNode: true,
    severity: 'warning',
    ok: 'no IPFS node is blocked by a firewall',
    isFailing: ({ ipfsNetwork }) => ipfsNetwork?.unreachable !== undefined,
    text: (names) =>
      `the IPFS node on ${names} is unreachable from the public network, so public nodes cannot fetch its content`,
    advice: (names) => `open or forward the IPFS swarm port (4001 by default) on ${names}`
  },
  address: {
    needsNode: true,
    severity: 'warning',
    ok: 'no IPFS node announces a wrong address',
    isFailing: ({ ipfsNetwork }) => ipfsNetwork?.address !== undefined,
    text: (names) =>
      `the IPFS node on ${names} announces an address that differs from the address that other nodes observe`,
    advice: (names) => `set ipfs_node.announce_multiaddress on ${names} to the observed address, which the log shows`
  },
  announce: {
    needsNode: true,
    severity: 'warning',
    ok: 'provider records are renewed in time',
    isFailing: ({ ipfsNetwork }) => ipfsNetwork?.announcing !== undefined,
    text: (names) => `the IPFS node on ${names} cannot announce its pins before their provider records expire`,
    advice: (names) => `check the internet connection on ${names}, or set ipfs_node.announce_strategy to "roots"`
  },
  gateway: {
    needsNode: true,
    severity: 'warning',
    ok: 'no embedded gateway fetches arbitrary content for the public',
    isFailing: ({ ipfsNetwork }) => ipfsNetwork?.openGateway !== undefined,
    text: (names) => `the gateway on ${names} fetches, stores and serves any CID for anyone who can connect`,
    advice: (names) => `set ipfs_node.gateway.serve to "pinned" on ${names}, then restart the peer`
  },
  sites: {
    needsNode: true,
    severity: 'warning',
    ok: 'no gateway host is missing its alias or pin',
    isFailing: ({ ipfsNetwork }) => ipfsNetwork?.missingSite !== undefined,
    text: (names) => `a host in ipfs_node.gateway.hosts on ${names} refers to a missing alias or pin`,
    advice: (names) =>
      `find the host in the log of ${names}, then deploy its site with "ipfs-cluster-ctl add -r --alias NAME" or pin its CID`
  },
  sync: {
    severity: 'warning',
    after: 15 * MINUTE,
    ok: 'no peer is missing pinset changes',
    isFailing: ({ lacksChanges = false }) => lacksChanges,
    text: (names) => `${names} cannot fetch or store some pinset changes of other peers`,
    advice: missingChangesAdvice
  },
  history: {
    severity: (peers) => (hasCriticalHistoryFault(peers) ? 'critical' : 'warning'),
    ok: 'history compaction has no problems',
    isFailing: ({ historyFaults = [] }) => historyFaults.length > 0,
    text: (_names, peers) => describeHistoryFaults('text', peers),
    advice: (_names, peers) => describeHistoryFaults('advice', peers)
  },
  pins: {
    severity: 'warning',
    ok: 'no pins are failing',
    isFailing: ({ failed = 0 }) => failed > 0,
    text: (names) => `pins or unpins are failing on ${names}`,
    advice: () => 'list the failures with "ipfs-cluster-ctl status --filter error"'
  },
  blocks: {
    severity: 'warning',
    ok: 'no damaged blocks are waiting for repair',
    isFailing: ({ damaged = 0 }) => damaged > 0,
    text: (names) => `pins on ${names} have corrupt or missing blocks that are not repaired`,
    advice: (names) => `find the pins in the log of ${names}, then run "ipfs-cluster-ctl verify CID"`
  },
  queue: {
    severity: 'warning',
    ok: 'no pin is stuck in the queue',
    isFailing: ({ queuedSince }, now) => queuedSince !== undefined && now - queuedSince.toMilliseconds() > MAX_WAIT,
    text: (names) => `a pin has been queued on ${names} for more than 6 hours`,
    advice: () =>
      'list the queued pins with "ipfs-cluster-ctl status --filter queued", ' +
      'then run "ipfs-cluster-ctl status --why CID"'
  },
  discovery: {
    severity: 'warning',
    after: MINUTE,
    ok: 'no peer is isolated by failing peer discovery',
    isFailing: ({ isIsolated = false }) => isIsolated,
    text: (names) => `${names} cannot reach any peer at cluster.peer_addresses`,
    advice: (names) => `check DNS and the firewall, and search the log of ${names} for "peer discovery"`
  },
  webhooks: {
    severity: 'warning',
    ok: 'no webhook is failing',
    isFailing: ({ hasFailingWebhooks = false }) => hasFailingWebhooks,
    text: (names) => `webhook deliveries are failing on ${names}, or were dropped within the last day`,
    advice: () => 'list the errors with "ipfs-cluster-ctl webhook ls", then fix the receiver or remove the webhook'
  },
  api: {
    severity: 'warning',
    ok: 'the APIs are protected',
    isFailing: ({ openApis = [] }) => openApis.length > 0,
    text: (_names, peers) => describeOpenApis(peers),
    advice: (_names, peers) => openApisAdvice(peers)
  },
  denylist: {
    severity: 'warning',
    ok: 'no denylist file has errors',
    isFailing: ({ hasDenylistProblem = false }) => hasDenylistProblem,
    text: (names) => `a denylist file on ${names} is malformed or inaccessible, so some rules are not in force`,
    advice: (names) => `fix the .deny file that the log of ${names} names`
  },
  wildcard: {
    severity: 'warning',
    ok: 'no users are exposed by trusted_peers "*"',
    isFailing: ({ hasOpenRecords = false }) => hasOpenRecords,
    text: (names) => `trusted_peers is "*" on ${names}, so anyone with the cluster secret can change users and tokens`,
    advice: (names) => `list the peer IDs in consensus.crdt.trusted_peers on ${names}`
  },
  records: {
    severity: 'critical',
    ok: 'no peer is missing changes to users and tokens',
    isFailing: ({ hasStalledRecords = false }) => hasStalledRecords,
    text: (names) => `${names} cannot fetch or store changes to the records, so all tokens are rejected there`,
    advice: missingChangesAdvice
  },
  tokens: {
    severity: 'critical',
    ok: 'no token is rejected because of lost records',
    isFailing: ({ hasLostRecords = false }) => hasLostRecords,
    text: (names) => `${names} lost records, which may include revocations, so all tokens are rejected there`,
    advice: () => LOSS_ADVICE
  }
} as const satisfies Record<string, PeerCheck>

const BY_NAME: ReadonlyMap<string, PeerCheck> = new Map<string, PeerCheck>(Object.entries(PEER_CHECKS))

/** Names of the checks that a peer fails. Facts that are not known count as good. */
export function failedChecks(peer: PeerState, now: number = Date.now()): string[] {
  return [...BY_NAME].filter(([, check]) => check.isFailing(peer, now)).map(([name]) => name)
}

/** Milliseconds for which a problem has to last before it counts. */
export function holdTimeOf(name: string): number {
  return BY_NAME.get(name)?.after ?? 0
}

/** The problems that another peer reports, without those of checks that only other releases have. */
export function knownProblems(problems: Readonly<Record<string, Time>>): Record<string, Time> {
  return Object.fromEntries(Object.entries(problems).filter(([name]) => BY_NAME.has(name)))
}

/** Checks of the peers, each with all peers that fail it. */
export const peerChecks: readonly Check[] = Array.from(
  BY_NAME,
  ([name, { severity, needsNode = false, ok, detail, text, advice }]) => ({
    name,
    ok,
    detail,
    find({ peers }) {
      const failing = peers.filter(({ problems }) => Object.hasOwn(problems, name))
      const names = namesOf(failing)
      const isUnknown = needsNode && peers.some(({ problems }) => Object.hasOwn(problems, 'ipfs'))
      if (failing.length === 0) return isUnknown ? 'unknown' : undefined
      return {
        state: typeof severity === 'string' ? severity : severity(failing),
        text: text(names, failing),
        advice: advice(names, failing),
        peers: failing.map(({ id }) => id)
      }
    }
  })
)

/** Start of a problem as the peers that have it report; undefined if none does. */
export function failingSince(name: string, peers: readonly Pick<PeerOverview, 'problems'>[]): Time | undefined {
  const times = peers.flatMap(({ problems }) => problems[name] ?? []).filter(({ isZero }) => !isZero)
  return times.toSorted((a, b) => a.toMilliseconds() - b.toMilliseconds())[0]
}

function missingChangesAdvice(names: string): string {
  return (
    `check the disk space and the log of ${names}, and start the peers that are down. ` +
    'If they are permanently lost, skip their changes with "ipfs-cluster-ctl state accept-loss"'
  )
}
