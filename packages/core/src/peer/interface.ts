import type {
  AddedOutput,
  AddParams,
  BlockQuery,
  ClusterFacts,
  EmptiedTrash,
  CountedPinInfo,
  GlobalPinInfo,
  Histories,
  ClusterUpgrade,
  Invitation,
  InvitationSettings,
  MissingBlocks,
  PeerId,
  PeerRole,
  Pin,
  PinResult,
  PinChanges,
  PinInfo,
  PinOptions,
  PinOwner,
  Policy,
  PolicyInfo,
  Privacy,
  Redundancy,
  RemovedPin,
  ReplacementInfo,
  LostBlocks,
  ReplicaCheckInfo,
  RestoreOptions,
  RestoreResult,
  StatusFilter,
  TrashEntry,
  UntrackedPin,
  VersionedPolicy
} from '@ipfs-cluster/api'
import type { AbortOptions, EventSource } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { AcceptLossOptions } from '../operations/accept-loss.ts'
import type { AuditEvent, Caller, Change } from '../access/admission/index.ts'
import type { ClusterDenylist } from '../access/denylist/index.ts'
import type { ClusterAccess } from '../access/index.ts'
import type { ChangePolicyOptions } from '../allocation/policies/index.ts'
import type { Consensus } from '../consensus/interface.ts'
import type { ClusterContent } from '../content/content.ts'
import type { AddEntry, AddOptions } from '../content/import/interface.ts'
import type { ClusterHoldings } from '../content/replicas/index.ts'
import type { ClusterErasure } from '../content/shards/index.ts'
import type { RebalancePlan } from '../controllers/placement/index.ts'
import type { ClusterRepair } from '../controllers/placement/interface.ts'
import type { ClusterSizes } from '../controllers/sizes/index.ts'
import type { ClusterWebhooks } from '../controllers/webhooks/index.ts'
import type { ClusterEvents } from '../members/events.ts'
import type { ClusterMetrics } from '../members/metrics.ts'
import type { PinExplanation } from '../members/status/interface.ts'
import type { BackupLine } from '../operations/backup/restore.ts'
import type { ClusterAliases } from '../operations/aliases/index.ts'
import type { ConfirmedPins } from '../operations/pin/confirmed-pins.ts'
import type { ChangePinOptions, PinCidOptions, ResolveOptions, UnpinCidOptions } from '../operations/pin/interface.ts'
import type { OwnedRequests } from '../operations/requests/index.ts'
import type { PinState } from '../state/interface.ts'
import type { ListPinsOptions } from '../tracker/interface.ts'
import type { StatusEntry } from '../tracker/listing/status-entry.ts'
import type { ClusterMembers, LocalPeer } from './members/interface.ts'
import type { Facts } from '../members/trust/facts.ts'
import type { UpgradeOptions } from '../members/trust/upgrade.ts'

/**
 * A peer, as HTTP APIs and programs use it. Its methods are the use cases of IPFS Cluster for content, on all peers of
 * the cluster; everything else is grouped in its properties. Each method that changes something passes {@link admit}
 * first.
 */
export interface Cluster {
  readonly peerId: PeerId
  readonly peername: string
  readonly events: EventSource<ClusterEvents>
  /** The pinset as this peer stores it. */
  readonly state: PinState
  /** The operations that involve only this peer. */
  readonly local: LocalPeer
  readonly members: ClusterMembers
  /** The settings that all peers share. */
  readonly facts: Pick<Facts, 'requiresCredentials' | 'unsupported' | 'untilCurrent'> & {
    readonly events: EventSource<{ change: ClusterFacts }>
  }
  readonly metrics: ClusterMetrics
  /** The holdings of the peers: the pins that their IPFS nodes store. */
  readonly holdings: Pick<ClusterHoldings, 'refresh'>
  /** Pins that have their minimum number of replicas. */
  readonly confirmed: ConfirmedPins
  /** Content as stored by the peers of the cluster. */
  readonly content: ClusterContent
  /** Content that the cluster refuses to pin and to serve. */
  readonly denylist: ClusterDenylist
  /** Maintenance, draining and rebalancing of peers, and the repair of under-replicated pins. */
  readonly repair: ClusterRepair
  /** Status, check and repair of erasure-coded pins. */
  readonly erasure: ClusterErasure
  /** Synchronization with the changes of other peers. */
  readonly consensus: Pick<Consensus, 'outage' | 'progress' | 'announcedHeights' | 'giveUpUnavailable'> & {
    /** State of history compaction on this peer; undefined if it cannot be read. */
    histories?(): Promise<Histories | undefined>
  }
  /** Aliases and their versions. */
  readonly aliases: ClusterAliases
  /** Backups of the pinset and the records. Only for administrators. */
  readonly backup: ClusterBackup
  /** Removed pins that can be restored. */
  readonly trash: ClusterTrash
  /** Placement policies. */
  readonly policies: ClusterPolicies
  /** Sizes of pins. */
  readonly sizes: ClusterSizes
  /** Webhooks and their deliveries. */
  readonly webhooks: ClusterWebhooks
  /** Users and tokens. */
  readonly access: ClusterAccess
  /** The pin requests of the caller. Present only for the role `user`. */
  readonly requests?: OwnedRequests

  /** Returns the same peer for another caller, whose changes the admission checks then receive. */
  as(caller: Caller): Cluster
  /**
   * Runs the admission checks. Call it only for a change that no method of this object makes.
   *
   * @throws the error of the first check that refuses the change
   */
  admit(change: Change, options?: AbortOptions): Promise<void>
  /** Writes to the audit log. Call it only for a request that reaches no method of this object. */
  audit(event: AuditEvent): void

  /**
   * Pins a CID. Resolves when the cluster has accepted the pin, not when IPFS nodes store the content.
   *
   * @throws ClusterError `ERR_NOT_ENOUGH_PEERS` if too few peers are available, `ERR_PIN_CONFLICT` if the existing pin
   *   of the CID cannot take the new type or mode, and `ERR_FOLLOWER_MODE` on a follower, like every method that
   *   changes pins
   */
  pin(cid: CID, pinOptions: PinOptions, options?: PinCidOptions): Promise<PinResult>
  /** Pins the CID that an IPFS path currently resolves to. */
  pinPath(path: string, pinOptions: PinOptions, options?: PinCidOptions): Promise<PinResult>
  /**
   * Protects a DAG on the IPFS node of this peer from garbage collection until the cluster has pinned it. If the
   * cluster does not, the protection ends after 10 minutes.
   *
   * @throws ClusterError `ERR_FOLLOWER_MODE`; `ERR_IPFS` if the node lacks the root or cannot complete the DAG
   */
  pinProvisionally(cid: CID, options?: AbortOptions): Promise<void>
  /**
   * Changes some options of a pin. Its allocations stay the same unless the number of replicas changes.
   *
   * @throws ClusterError `ERR_NOT_PINNED` without `create`
   */
  changePin(cid: CID, changes: PinChanges, options?: ChangePinOptions): Promise<PinResult>
  /**
   * Removes the claim of the caller. The CID stays pinned if it has other owners, which the result lists for an
   * operator.
   *
   * @throws ClusterError `ERR_NOT_PINNED` if the caller has no pin to remove, `ERR_PIN_OWNED` if only others own the
   *   pin, `ERR_ALIAS_CONFLICT` if the user keeps the CID only through an alias
   */
  unpin(cid: CID, options?: UnpinCidOptions): Promise<RemovedPin>
  unpinPath(path: string, options?: UnpinCidOptions): Promise<RemovedPin>
  /** Up to 100 users and aliases that keep each CID pinned. Empty lists for a caller without `cluster:read`. */
  owners(cids: readonly CID[]): Promise<PinOwner[][]>
  /** Returns the pin keys for which {@link owners} may list an owner, with one lookup. */
  filterOwned(keys: readonly string[]): Promise<Set<string>>
  /** False if {@link owners} is empty for every CID, so that a search can skip the lookups. */
  mayHaveOwners(): boolean
  /** Pins that the cluster will remove once their successors are replicated. See {@link PinCidOptions.supersedes}. */
  replacements(): ReplacementInfo[]
  /**
   * @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset, `ERR_PIN_UNREADABLE` if the stored pin
   *   cannot be decoded
   */
  pinGet(cid: CID, options?: AbortOptions): Promise<Pin>
  /** The CID that an IPFS path currently resolves to. */
  resolve(path: string, options?: ResolveOptions): Promise<CID>

  /**
   * Status of a CID on all peers; `unpinned` if it is not in the pinset. An erasure-coded pin is `pinned` while it can
   * be read, with an `error` that begins with "degraded" if it has lost redundancy, and `pin_error` if it cannot be
   * read.
   */
  status(cid: CID, options?: AbortOptions): Promise<GlobalPinInfo>
  /** Adds to a status what a client needs to decide whether its pin is stored. */
  countedStatus(status: GlobalPinInfo, options?: AbortOptions): Promise<CountedPinInfo>
  /** The other members whose replicas count less than those of an ordinary trusted peer. */
  peerRoles(): Record<PeerId, PeerRole>

  /**
   * Checks whether a pin can find its root block in a private cluster. Takes at most a second.
   *
   * @returns the cause and the next step if every trusted peer replies that it lacks the block; undefined otherwise
   */
  missingRoot(cid: CID, options?: AbortOptions): Promise<string | undefined>
  /** Explains the status of a CID. If it is not pinned, explains where a pin would be allocated. */
  explain(cid: CID, options?: AbortOptions): Promise<PinExplanation>
  /** Streams the status of all matching pins. */
  statusAll(filter: StatusFilter, options?: AbortOptions): AsyncIterable<GlobalPinInfo>
  /** Like {@link statusAll}, in batches and without decoding settled pins. */
  listStatuses(filter: StatusFilter, options?: ListPinsOptions): AsyncIterable<readonly StatusEntry[]>
  /** Retries failed operations of a CID on all peers, and returns the new status. */
  recover(cid: CID, options?: AbortOptions): Promise<GlobalPinInfo>
  /**
   * Retries failed operations of a CID on this peer, and of the shards if it is a sharded pin.
   *
   * @throws ClusterError `ERR_NOT_PINNED` if there is neither a pin nor a failed unpin
   */
  recoverLocal(cid: CID, options?: AbortOptions): Promise<PinInfo>
  /** Retries all failed operations on all peers, and yields the ones that were queued. */
  recoverAll(options?: AbortOptions): AsyncIterable<GlobalPinInfo>
  /**
   * Makes the peers of a pin verify its blocks, and repair corrupt and missing ones. Yields a result for each replica,
   * and the state `running` every 10 seconds while it waits for one.
   *
   * @param cid - undefined for all pins
   * @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset
   */
  verify(cid: CID | undefined, options?: AbortOptions): AsyncIterable<ReplicaCheckInfo>
  /**
   * Accepts the loss of blocks. Every pin that links them then counts as healthy without them, until they return.
   *
   * @param blocks - up to 1,000 of the blocks that {@link verify} could not repair in the pin
   * @throws ClusterError `ERR_LOSS_UNPROVEN` if a peer stores or may store one of them; `ERR_UPGRADE_NEEDED`;
   *   `ERR_NOT_PINNED`
   */
  acceptLoss(cid: CID, blocks: readonly CID[], options?: AcceptLossOptions): Promise<LostBlocks>

  /** Reports whether an IPFS node would publish new content. If that is unknown, the cluster counts as public. */
  privacy(options?: AbortOptions): Promise<Privacy>
  /**
   * Adds content. Yields one output for each node of the DAG, the root last. Unless `params.noPin` is set, the root is
   * pinned before the last output.
   */
  add(entries: AsyncIterable<AddEntry>, params: AddParams, options?: AddOptions): AsyncIterable<AddedOutput>
  /**
   * Finds the blocks that an add with the format `blocks` must include. Without `params.holders`, it selects the
   * holders first, and `cids` are a sample of the content.
   *
   * @throws ClusterError `ERR_DENIED` if one of the CIDs is denied, `ERR_RATE_LIMIT` if a user queries too many blocks
   *   per second, and the errors with which that add would be refused
   */
  missingBlocks(
    cids: readonly CID[],
    params: AddParams,
    options?: AbortOptions & Pick<BlockQuery, 'recursive'>
  ): Promise<MissingBlocks>
  /**
   * Converts a pin to an erasure code, or to replicas with `none`. Its CID stays the same, and the former shards
   * or replicas are kept until the new ones are complete.
   *
   * @yields the progress, and finally the pin, whose `redundancy` describes the result
   * @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset, `ERR_PIN_CONFLICT` if the pin cannot be
   *   converted, `ERR_NOT_ENOUGH_PEERS` if too few peers are available
   */
  convert(root: CID, redundancy: Redundancy, options?: AbortOptions): AsyncIterable<AddedOutput>

  /**
   * Creates an invitation for one new peer.
   *
   * @throws ClusterError `ERR_NOT_SUPPORTED` without a cluster secret, and for a follower that could change pins
   */
  invite(settings: Partial<InvitationSettings>, options?: AbortOptions): Promise<Invitation>

  /**
   * Makes the cluster require the features and the format of this release from all peers.
   *
   * @throws ClusterError `ERR_UPGRADE_BLOCKED` while a trusted peer lacks one of them
   */
  upgrade(options?: UpgradeOptions): Promise<ClusterUpgrade>

  /** Resolves when the peer is READY: its consensus and its IPFS node are available. */
  ready(options?: AbortOptions): Promise<void>
  /**
   * Reason why this peer should not receive requests yet: it is not READY, or has not merged the changes made while it
   * was offline. Undefined if it can serve. Does not depend on other peers being online.
   */
  waitingFor(): string | undefined
}

/** Creates and restores backups, whose format `BackupHeader` describes. */
export interface ClusterBackup {
  /**
   * Streams a backup, in chunks of whole lines.
   *
   * @throws ClusterError `ERR_NOT_SYNCED` if this peer may lack pins or records, `ERR_FOLLOWER_MODE` on a follower
   */
  create(options?: AbortOptions): AsyncIterable<string>
  /**
   * Adds the entries of a backup that the cluster lacks, and yields the result of each. Verify the checksum first.
   *
   * @throws ClusterError `ERR_NOT_SYNCED` without a majority, or if this peer may lack pins or records;
   *   `ERR_BAD_BACKUP` if the input is not a backup; `ERR_FOLLOWER_MODE` on a follower
   */
  restore(lines: AsyncIterable<BackupLine>, options?: RestoreOptions & AbortOptions): AsyncIterable<RestoreResult>
}

/** The trash of all peers. A caller with the role `user` can only list and restore their own entries. */
export interface ClusterTrash {
  /**
   * Merges the entries of the peers that are up, without shards. Sorted like the pinset.
   *
   * @param options - `onSilent` is called for each peer whose entries are missing
   */
  list(options?: AbortOptions & { onSilent?: ((peer: PeerId) => void) | undefined }): AsyncIterable<TrashEntry>
  /**
   * Pins a CID again, with its options, shards and owners, but without an expiry that has passed. A version returns to
   * its alias, and a removed alias returns with its whole history.
   *
   * @throws ClusterError `ERR_NOT_IN_TRASH` if the CID is not in the trash, `ERR_DENIED` if the content is denied,
   *   `ERR_QUOTA` if a quota would be exceeded
   */
  restore(cid: CID, options?: AbortOptions): Promise<PinResult>
  /** Unpins trash from the IPFS nodes now. @param cid - undefined for all entries */
  empty(cid: CID | undefined, options?: AbortOptions): Promise<EmptiedTrash[]>
  /** Lists the pins of the IPFS nodes that the cluster will never remove. Omits Go peers and peers that are down. */
  untracked(options?: AbortOptions): AsyncIterable<UntrackedPin>
  /**
   * Unpins trash on this peer because its IPFS node needs space: the oldest entries of the owner with the most trash.
   *
   * @returns false if there was no trash to unpin
   */
  evict(bytes: number, options?: AbortOptions): Promise<boolean>
}

/** The placement policies of a cluster. A pin selects one through the entry `policy` of its metadata. */
export interface ClusterPolicies {
  /** All policies by name. Includes a removed policy while pins use it. */
  list(options?: AbortOptions): Promise<PolicyInfo[]>
  /**
   * A caller with the role `user` can read only the policies that they can select.
   *
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if the policy does not exist, `ERR_FORBIDDEN` if the caller may not read
   *   it
   */
  get(name: string): Promise<VersionedPolicy>
  /**
   * Creates or replaces a policy. It applies to new allocations at once. Rebalancing moves existing pins.
   *
   * @throws ClusterError `ERR_BAD_POLICY` if the policy is invalid, `ERR_POLICY_CHANGED` if the policy is not at the
   *   expected version, `ERR_FOLLOWER_MODE` if this peer is a follower
   */
  set(policy: Policy, options?: ChangePolicyOptions): Promise<PolicyInfo>
  /** Reports the result of {@link set} with a plan for the existing pins, and changes nothing. Scans the pinset. */
  dryRun(policy: Policy, options?: ChangePolicyOptions): Promise<Omit<PolicyInfo, 'plan'> & { plan: RebalancePlan }>
  /**
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if the policy does not exist, `ERR_POLICY_IN_USE` if the policy is in
   *   use, `ERR_POLICY_CHANGED` if the policy is not at the expected version
   */
  remove(name: string, options?: ChangePolicyOptions): Promise<void>
  /**
   * Selects the policy of pins that specify neither a policy nor replication options. An empty name selects none.
   *
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if the policy does not exist
   */
  setDefault(name: string, options?: AbortOptions): Promise<void>
}
