import {
  AddedOutput,
  Alert,
  BandwidthByProtocol,
  BatchResult,
  BlockQuery,
  carSelectionToQuery,
  cidToText,
  ClusterUpgrade,
  CodedPinInfo,
  CodedStatusInfo,
  ConnectGraph,
  parseCid,
  ContentEntry,
  defaultPinOptions,
  DrainProgressInfo,
  encodeQuery,
  CountedPinInfo,
  ExplainedPinInfo,
  FileInfo,
  formatGoDuration,
  givenPinOptionsToQuery,
  GlobalPinInfo,
  GlobalRepoGc,
  HealthCheck,
  Id,
  Invitation,
  InvitationSettings,
  KnownPeerInfo,
  LogLine,
  Metric,
  MissingBlocks,
  Overview,
  PeerApi,
  PeerChanges,
  PinResult,
  pinChangesToJSON,
  PinCountsInfo,
  PinsetCount,
  PinTotals,
  pinOptionsToQuery,
  Privacy,
  RebalancePlanInfo,
  RebalanceProgressInfo,
  Released,
  RemovedPin,
  RepairProgressInfo,
  ReplacementInfo,
  LostBlocks,
  ReplicaCheckInfo,
  RestoreResult,
  RetainedPinInfo,
  Safety,
  SchedulingStateInfo,
  SettingInfo,
  ShardRepairInfo,
  SizedPin,
  statusFilterNames,
  SyncProgressInfo,
  TimelineEntry,
  Token,
  Trends,
  UntrackedPin,
  Version,
  WorkerStatus,
  withLazyCid
} from '@ipfs-cluster/api'
import type {
  CarSelection,
  AddParams,
  Bandwidth,
  JsonValue,
  PeerId,
  PinChanges,
  PinOptions,
  PinType,
  Redundancy,
  RepoGc,
  RestoreOptions,
  SchedulingAction,
  StatusFilter,
  TrendRange,
  TrendSample
} from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { AbortOptions } from './abort-options.ts'
import { AccessClient } from './access.ts'
import type { AddEntry } from './add/multipart.ts'
import type { UploadProgress } from './add/upload.ts'
import * as answers from './decoders.ts'
import type { Decoder } from './decoders.ts'
import type { BatchChange } from './batch.ts'
import { DenylistClient } from './denylist.ts'
import type { ClusterEvent, EventsOptions } from './events.ts'
import { TransportError } from './errors.ts'
import { pageQuery, selectionQuery } from './listing.ts'
import type { Page, PageOptions, PinSelection } from './listing.ts'
import { AliasClient } from './aliases.ts'
import { PolicyClient } from './policies.ts'
import { queryOf } from './query.ts'
import { Requester } from './requester.ts'
import type { RequesterInit } from './requester.ts'
import type { Transport } from './transport/interface.ts'
import { TrashClient } from './trash.ts'
import { WebhookClient } from './webhooks.ts'

/** Components of a client. */
export interface ClusterClientComponents {
  readonly transport: Transport
}

/** Options of a client. */
export type ClusterClientInit = RequesterInit

/** Options of {@link ClusterClient.add}. */
export interface AddOptions extends AbortOptions {
  /** Called after each chunk that was sent. */
  readonly onProgress?: (progress: UploadProgress) => void
}

/** Options of calls that can apply to all peers or only to the contacted peer. */
export interface LocalOptions extends AbortOptions {
  /** Restrict the call to the contacted peer. @default false */
  readonly local?: boolean
}

/** Options of long listings. */
export interface ListingOptions extends AbortOptions {
  /**
   * Decodes the CID of each item on first use, which halves the time of a listing that only prints it. Compare such a
   * CID with `equals`, and do not spread or clone it.
   *
   * @default false
   */
  readonly lazyCids?: boolean
}

/** Options of calls that can return the data of another peer. */
export interface PeerOptions extends AbortOptions {
  /** ID of a trusted peer. */
  readonly peer?: PeerId | undefined
}

/** Options for reading the pinset. */
export interface SizeOptions extends AbortOptions {
  /**
   * Includes the size of each pin, if it is known. Go peers ignore this option.
   *
   * @default false
   */
  readonly size?: boolean
  /** Includes the users and aliases that keep each pin. Ignored by Go peers and for the role `user`. @default false */
  readonly owners?: boolean
}

/** Options of {@link ClusterClient.unpin}. */
export interface UnpinOptions extends AbortOptions {
  /** Also removes the pin for all users and aliases. Go peers ignore this option. @default false */
  readonly force?: boolean | undefined
  /** Reports the result or error without removing the pin. Go peers respond with status 404. @default false */
  readonly dryRun?: boolean | undefined
}

/** Range of a file. */
export interface ContentOptions extends AbortOptions {
  /** Offset of the first byte to return. @default 0 */
  readonly offset?: number
  /** Maximum number of bytes to return, at least 1. @default all bytes from `offset` */
  readonly length?: number
  /** Called before the first byte arrives. If `isDirectory` is true, the response is a directory listing. */
  readonly onOpen?: (content: { readonly isDirectory: boolean }) => void
}

/** Options of {@link ClusterClient.pin}. */
export interface PinCallOptions extends AbortOptions {
  /**
   * If the pin exists, keep the options that you omit instead of resetting them to their defaults. Go peers always
   * reset them.
   *
   * @default false
   */
  readonly keep?: boolean
  /**
   * Remove the pin in `pinUpdate` when the new pin has its minimum number of replicas. Go peers always keep the old
   * pin.
   *
   * @default false
   */
  readonly unpin?: boolean
}

/**
 * Client for the REST API of a peer. Every method throws ApiError if the peer responds with an error, and
 * TransportError if there is no valid response, such as a StallError if the peer is frozen. You can iterate each
 * stream once. Exiting the loop cancels the request.
 */
export class ClusterClient {
  /** Users, tokens and their backup. */
  readonly access: AccessClient
  /** Aliases and their versions. */
  readonly aliases: AliasClient
  /** Placement policies. */
  readonly policies: PolicyClient
  /** Content that the cluster refuses to pin and to serve. */
  readonly denylist: DenylistClient
  /** Removed pins that can be restored. */
  readonly trash: TrashClient
  /** Webhooks and their deliveries. */
  readonly webhooks: WebhookClient
  readonly #transport: Transport
  readonly #requester: Requester

  constructor(components: ClusterClientComponents, init: ClusterClientInit = {}) {
    this.#transport = components.transport
    this.#requester = new Requester(components.transport, init)
    this.access = new AccessClient(this.#requester)
    this.aliases = new AliasClient(this.#requester)
    this.denylist = new DenylistClient(this.#requester)
    this.policies = new PolicyClient(this.#requester)
    this.trash = new TrashClient(this.#requester)
    this.webhooks = new WebhookClient(this.#requester)
  }

  /** Closes idle connections, and stops the discovery of peers. */
  async close(): Promise<void> {
    await this.#transport.close()
  }

  /** Returns the identity and addresses of the peer, and its view of the cluster membership. */
  async id(options: AbortOptions = {}): Promise<Id> {
    return this.#requester.document('GET', '/id', Id, options)
  }

  async version(options: AbortOptions = {}): Promise<Version> {
    return this.#requester.document('GET', '/version', Version, options)
  }

  /** True if the peer supports the routes and parameters that the Go release lacks. */
  async isExtended(options: AbortOptions = {}): Promise<boolean> {
    return (await this.version(options)).version.includes('+ts.')
  }

  /** Resolves if the API responds. Needs no credentials. */
  async health(options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('GET', '/health', answers.nothing, options)
  }

  /**
   * Resolves if the peer has started and caught up with the pinset. Otherwise, rejects with an ApiError that has status
   * 503 and explains why the peer is not ready. Requires no credentials.
   */
  async healthReady(options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('GET', '/health/ready', answers.nothing, options)
  }

  /**
   * Creates a bearer token for the user of this client.
   *
   * @param options - `for` is the lifetime in milliseconds. By default, and on Go peers, the token never expires.
   */
  async token(options: AbortOptions & { for?: number } = {}): Promise<string> {
    const query = options.for === undefined ? '' : `?for=${formatGoDuration(options.for)}`
    return (await this.#requester.document('POST', `/token${query}`, Token, options)).token
  }

  /** Lists the members of the cluster. If a member does not respond, only its `id` and `error` are set. */
  peers(options: AbortOptions = {}): AsyncIterable<Id> {
    return this.#requester.stream('GET', '/peers', Id, options)
  }

  /** Lists the REST APIs that trusted peers advertise. Not available on Go peers. */
  async peerApis(options: AbortOptions = {}): Promise<PeerApi[]> {
    return this.#requester.document('GET', '/peers/apis', answers.listOf(PeerApi), options)
  }

  /** Adds a member to a Raft cluster. In a CRDT cluster, only returns the identity of the peer. */
  async peerAdd(peer: PeerId, options: AbortOptions = {}): Promise<Id> {
    return this.#requester.document('POST', '/peers', Id, { ...options, content: { peer_id: peer } })
  }

  /** Creates an invitation for one new peer. Its token contains the cluster secret. */
  async peerInvite(settings: Partial<InvitationSettings> = {}, options: AbortOptions = {}): Promise<Invitation> {
    const content = InvitationSettings.toJSON({ ...InvitationSettings.zero(), ...settings })
    return this.#requester.document('POST', '/peers/invitations', Invitation, { ...options, content })
  }

  /**
   * Makes the features and the format of the contacted peer's version mandatory for all peers. A rollback is impossible
   * afterwards.
   *
   * @param options - `dryRun` only checks the peers
   * @throws ApiError with status 409 if a peer lacks a feature
   */
  async peersUpgrade({
    dryRun = false,
    ...options
  }: AbortOptions & { dryRun?: boolean } = {}): Promise<ClusterUpgrade> {
    return this.#requester.document('POST', `/peers/upgrade?dry-run=${dryRun}`, ClusterUpgrade, options)
  }

  /** Sets tags of a peer, or trusts it, on all peers. */
  async peerChange(peer: PeerId, changes: Partial<PeerChanges>, options: AbortOptions = {}): Promise<void> {
    const content = PeerChanges.toJSON({ ...PeerChanges.zero(), ...changes })
    await this.#requester.document('PATCH', `${peerPath(peer)}/membership`, answers.nothing, { ...options, content })
  }

  /**
   * Removes a member. A Raft member then shuts down. With CRDT, rejects unless the peer is down or is revoked.
   *
   * @param options - `revoke` ends the trust in the peer permanently, which a production cluster always does. Go peers
   *   ignore it
   */
  async peerRemove(
    peer: PeerId,
    { revoke = false, ...options }: AbortOptions & { revoke?: boolean } = {}
  ): Promise<void> {
    await this.#requester.document('DELETE', peerPath(peer) + (revoke ? '?revoke=true' : ''), answers.nothing, options)
  }

  /**
   * Adds content and pins it. Yields each file and directory as it is stored, ending with the root. Entries are read
   * only as fast as the peer accepts them. If the upload fails, the error reports what was stored and how to continue.
   *
   * With `streamChannels: false`, the peer responds only after the upload, so errors have an HTTP status. Use this
   * option to add many files from a browser, because browsers do not read the response while they send the request.
   */
  async *add(
    entries: AsyncIterable<AddEntry> | Iterable<AddEntry>,
    params: Partial<AddParams> = {},
    { onProgress, ...options }: AddOptions = {}
  ): AsyncGenerator<AddedOutput, void, void> {
    const { addPath, createBoundary, encodeEntries, encodeWithBlobs, Upload } = await import('./add/index.ts')
    const upload = new Upload(onProgress)
    const boundary = createBoundary()
    const path = addPath(params)
    const body = {
      type: `multipart/form-data; boundary=${boundary}`,
      bytes: encodeEntries(upload.counted(entries), boundary),
      parts: encodeWithBlobs(entries, boundary)
    }
    try {
      const outputs =
        params.streamChannels === false
          ? await this.#requester.document('POST', path, answers.listOf(AddedOutput), { ...options, body })
          : this.#requester.stream('POST', path, AddedOutput, { ...options, body })
      for await (const output of outputs) {
        upload.onOutput(output)
        yield output
      }
      upload.requireOutput()
    } catch (error) {
      throw upload.withAdvice(error)
    }
  }

  /** True if the credentials are the token of a user, so that roles, scopes and settings of that user apply. */
  get hasUserToken(): boolean {
    return this.#requester.hasUserToken
  }

  /** Reports whether the IPFS nodes of the cluster would publish new content. Not available on Go peers. */
  async privacy(options: AbortOptions = {}): Promise<Privacy> {
    return this.#requester.document('GET', '/privacy', Privacy, options)
  }

  /**
   * Finds the blocks that an add with the format `blocks` has to include (docs/dev/spec/rest.md#incremental-uploads).
   * Not available on Go peers.
   *
   * @param params - the parameters of the add. Without `holders`, the peer selects them, and `cids` are a sample of the
   * content
   */
  async missingBlocks(
    cids: CID[],
    params: Partial<AddParams>,
    { recursive, ...options }: AbortOptions & Pick<BlockQuery, 'recursive'> = {}
  ): Promise<MissingBlocks> {
    const { addPath } = await import('./add/index.ts')
    const content = BlockQuery.toJSON({ cids, recursive })
    // Earlier releases refuse an unknown parameter on this route, and ignore it in the add.
    const alias = params.alias && { ...params.alias, keyIds: undefined }
    const path = addPath({ ...params, alias }, '/add/missing')
    return this.#requester.document('POST', path, MissingBlocks, { ...options, content, isRead: true })
  }

  /**
   * Converts a pin to erasure coding, or back to replication with `none`. Yields progress updates, followed by the
   * result. An interrupted conversion leaves the pin unchanged.
   */
  convert(cid: CID, redundancy: Redundancy, options: AbortOptions = {}): AsyncIterable<AddedOutput> {
    const path = `/erasure/${cidToText(cid)}/convert?redundancy=${redundancy}`
    return this.#requester.stream('POST', path, AddedOutput, options)
  }

  /**
   * Reads a file or a byte range from any peers that store it. Not available on Go peers.
   *
   * @param path - a CID with an optional path, such as `bafy.../photos/cat.jpg`
   */
  content(path: string, { offset = 0, length, signal, onOpen }: ContentOptions = {}): AsyncIterable<Uint8Array> {
    const isEntireFile = offset === 0 && length === undefined
    const range = `bytes=${offset}-${length === undefined ? '' : offset + length - 1}`
    return this.#requester.bytes(`/content/${escapePath(path)}`, {
      ...(signal && { signal }),
      ...(!isEntireFile && { headers: { range } }),
      onAnswer(header) {
        // HTTP allows a proxy to ignore the range, so the response is checked. Directories have no ranges, and are
        // exempt.
        const isDirectory = header('accept-ranges') === undefined
        if (!isEntireFile && !isDirectory && header('content-range')?.startsWith(`bytes ${offset}-`) !== true)
          throw new TransportError('ERR_BAD_RESPONSE', 'the response ignores the requested range', {
            answered: true,
            advice: 'Make any proxy in front of the peer pass on the Range header.'
          })
        onOpen?.({ isDirectory })
      }
    })
  }

  /**
   * Reads blocks as a CAR, which the caller has to verify (docs/dev/spec/rest.md#verified-downloads). Not available on
   * Go peers.
   *
   * @param path - see {@link content}
   */
  contentBlocks(
    path: string,
    selection: Partial<CarSelection> = {},
    options: AbortOptions = {}
  ): AsyncIterable<Uint8Array> {
    const query = encodeQuery([['format', 'car'], ...carSelectionToQuery(selection)])
    return this.#requester.bytes(`/content/${escapePath(path)}?${query}`, options)
  }

  /** Reads a file or directory as a tar archive. Entry names start with the last segment of the path. */
  contentArchive(path: string, options: AbortOptions = {}): AsyncIterable<Uint8Array> {
    return this.#requester.bytes(`/content/${escapePath(path)}?format=tar`, options)
  }

  /** Describes a file, directory or symbolic link. */
  contentStat(path: string, options: AbortOptions = {}): Promise<FileInfo> {
    return this.#requester.document('GET', `/content/${escapePath(path)}?format=stat`, FileInfo, options)
  }

  /** Like {@link contentList}, with the type, size, mode and time of each entry. The peer reads one block per entry. */
  contentDetails(path: string, options: ListingOptions = {}): AsyncIterable<FileInfo> {
    const type = options.lazyCids ? withLazyCid(FileInfo) : FileInfo
    return this.#requester.stream('GET', `/content/${escapePath(path)}?format=details`, type, options)
  }

  /** Lists a directory. */
  contentList(path: string, options: AbortOptions = {}): AsyncIterable<ContentEntry> {
    return this.#requester.stream('GET', `/content/${escapePath(path)}?format=list`, ContentEntry, options)
  }

  /**
   * Pins a CID. Resolves as soon as the pin is in the pinset. Use {@link ClusterClient.status} to check whether the
   * peers have fetched the content.
   */
  async pin(cid: CID, pinOptions: Partial<PinOptions> = {}, options: PinCallOptions = {}): Promise<PinResult> {
    return this.pinPath(`/ipfs/${cidToText(cid)}`, pinOptions, options)
  }

  /** Pins the content at a path (`/ipfs/<cid>/<path>`, `/ipns/<name>`), which the peer resolves. */
  async pinPath(
    path: string,
    pinOptions: Partial<PinOptions> = {},
    { keep = false, unpin = false, ...options }: PinCallOptions = {}
  ): Promise<PinResult> {
    const query = keep
      ? `keep=true&${givenPinOptionsToQuery(pinOptions)}`
      : pinOptionsToQuery({ ...defaultPinOptions(), ...pinOptions })
    return this.#requester.document(
      'POST',
      `/pins${escapePath(path)}?${query}${unpin ? '&unpin=true' : ''}`,
      PinResult,
      options
    )
  }

  /**
   * Lists the pins that the peer will remove when their replacements have enough replicas. Not available on Go peers.
   */
  async replacements(options: AbortOptions = {}): Promise<ReplacementInfo[]> {
    return this.#requester.document('GET', '/replacements', answers.listOf(ReplacementInfo), options)
  }

  /** Changes the given options of a pin. Not available on Go peers. */
  async pinSet(cid: CID, changes: PinChanges, options: AbortOptions = {}): Promise<PinResult> {
    const content = pinChangesToJSON(changes)
    return this.#requester.document('PATCH', `/pins/${cidToText(cid)}`, PinResult, { ...options, content })
  }

  /**
   * Removes a pin and returns it. Without `force`, the CID stays pinned for the `owners` in the result.
   *
   * @throws ApiError with status 409 if only users or aliases own the pin
   */
  async unpin(cid: CID, options: UnpinOptions = {}): Promise<RemovedPin> {
    return this.unpinPath(`/ipfs/${cidToText(cid)}`, options)
  }

  /** Removes the pin of the content at a path, and returns it. */
  async unpinPath(path: string, { force, dryRun, ...options }: UnpinOptions = {}): Promise<RemovedPin> {
    const target = `${dryRun ? '/dry-run' : ''}/pins${escapePath(path)}${force ? '?force=true' : ''}`
    return this.#requester.document('DELETE', target, RemovedPin, options)
  }

  /**
   * Lists the pinset, or the pins of some types.
   *
   * @param options - Go peers ignore the selection. Sorting by time needs {@link allocationPage}
   * @throws RangeError if the filter is empty
   */
  allocations(
    filter: readonly PinType[] = ['all'],
    options: SizeOptions & ListingOptions & PinSelection = {}
  ): AsyncIterable<SizedPin> {
    const path = `/allocations?${selectionQuery(options, { filter: typesOf(filter), ...detailsOf(options) })}`
    return this.#requester.stream('GET', path, options.lazyCids ? withLazyCid(SizedPin) : SizedPin, options)
  }

  /** Returns the number of pins in the pinset, without a scan. Not available on Go peers. */
  async allocationCount(options: AbortOptions = {}): Promise<number> {
    return (await this.#requester.document('GET', '/allocations/count', PinsetCount, options)).count
  }

  /**
   * Sums the sizes of the selected pins. Not available on Go peers.
   *
   * @param options - `by` also sums for each owner, policy or value of a metadata key
   */
  async allocationTotals(
    options: AbortOptions &
      Omit<PinSelection, 'order'> & { by?: 'owner' | 'policy' | `metadata.${string}` | undefined } = {}
  ): Promise<PinTotals> {
    const path = `/allocations/totals?${selectionQuery(options, { by: options.by })}`
    return this.#requester.document('GET', path, PinTotals, options)
  }

  /** Returns one pin. Throws ApiError with status 404 if the CID is not in the pinset. */
  async allocation(cid: CID, options: SizeOptions = {}): Promise<SizedPin> {
    const query = encodeQuery(Object.entries(detailsOf(options)))
    const path = `/allocations/${cidToText(cid)}${query && `?${query}`}`
    return this.#requester.document('GET', path, SizedPin, options)
  }

  /**
   * Measures pins of unknown size, and yields them. Not available on Go peers.
   *
   * @param cid - one pin. The default is all pins that are sharded or stored on the contacted peer
   */
  measure(cid?: CID, options: AbortOptions = {}): AsyncIterable<SizedPin> {
    return this.#requester.stream('POST', cid === undefined ? '/sizes' : `/sizes/${cidToText(cid)}`, SizedPin, options)
  }

  /**
   * Returns the status of a CID on each peer. A CID that is not in the pinset is `unpinned`, except on the trusted peers
   * that report an unfinished unpin.
   *
   * @param options - `counted` requests what `verdictOf` needs, `checkRoot` requests `missingRoot`, and `details` the progress on each peer
   */
  async status(
    cid: CID,
    options: LocalOptions & { counted?: boolean; checkRoot?: boolean; details?: boolean } = {}
  ): Promise<CountedPinInfo> {
    const { local = false, counted, checkRoot, details } = options
    const extras = Object.entries({ counted, 'check-root': checkRoot, details }).filter(([, isSet]) => isSet)
    const path = `/pins/${cidToText(cid)}?local=${local}${extras.map(([name]) => `&${name}=true`).join('')}`
    return this.#requester.document('GET', path, CountedPinInfo, options)
  }

  /** Returns the roles that `replicasOf` needs beside the statuses of a listing. Undefined for a Go peer. */
  async peerRoles(options: AbortOptions = {}): Promise<CountedPinInfo['peerRoles']> {
    // The roles come with the status of any CID. This is the CID of no bytes.
    return (await this.status(parseCid('bafkqaaa'), { ...options, local: true, counted: true })).peerRoles
  }

  /** Yields the status of the given CIDs, in no particular order. An empty list yields nothing. */
  async *statusOf(cids: readonly CID[], options: LocalOptions = {}): AsyncIterable<GlobalPinInfo> {
    // For an empty list, the peer would return all pins.
    if (cids.length > 0) yield* this.#statusStream(0, cids, options)
  }

  /**
   * Yields the status of every pin.
   *
   * @param filter - includes only the pins and peers that have one of these statuses. Use 0 to include all.
   */
  statusAll(filter: StatusFilter = 0, options: LocalOptions & ListingOptions = {}): AsyncIterable<GlobalPinInfo> {
    return this.#statusStream(filter, [], options)
  }

  /** Returns the number of pins in each status on the contacted peer. */
  async pinCounts(options: AbortOptions = {}): Promise<PinCountsInfo> {
    return this.#requester.document('GET', '/pins/counts', PinCountsInfo, options)
  }

  /** Retries the pin or unpin of a CID on the peers where it failed. */
  async recover(cid: CID, options: LocalOptions = {}): Promise<GlobalPinInfo> {
    const path = `/pins/${cidToText(cid)}/recover?local=${options.local === true}`
    return this.#requester.document('POST', path, GlobalPinInfo, options)
  }

  /** Retries all failed pins and unpins, and yields their new status. */
  recoverAll(options: LocalOptions = {}): AsyncIterable<GlobalPinInfo> {
    return this.#requester.stream('POST', `/pins/recover?local=${options.local === true}`, GlobalPinInfo, options)
  }

  /** Lists the pins of the IPFS nodes that are neither in the pinset nor in the trash. Not available on Go peers. */
  untracked(options: AbortOptions = {}): AsyncIterable<UntrackedPin> {
    return this.#requester.stream('GET', '/ipfs/untracked', UntrackedPin, options)
  }

  /** Removes unpinned blocks from the IPFS nodes. Yields the results peer by peer, and large ones in several parts. */
  async *repoGc(options: LocalOptions = {}): AsyncIterable<RepoGc> {
    const path = `/ipfs/gc?local=${options.local === true}`
    // A Go peer lists all removed blocks in one document.
    for await (const { peerMap } of this.#requester.stream('POST', path, GlobalRepoGc, {
      ...options,
      hasLargeDocuments: true
    })) {
      yield* Object.values(peerMap)
    }
  }

  /**
   * Returns a summary of the peers, the replication of pins, and recommended actions.
   *
   * @param options - `by` is the name of a tag by which to group the peers
   */
  async overview(options: AbortOptions & { by?: string | undefined } = {}): Promise<Overview> {
    const query = options.by === undefined ? '' : `?by=${encodeURIComponent(options.by)}`
    return this.#requester.document('GET', `/overview${query}`, Overview, options)
  }

  /**
   * Counts the pins in each replication state.
   *
   * @param options - `without`: peers to treat as down, to simulate their failure
   */
  async safety({ without = [], ...options }: AbortOptions & { without?: readonly PeerId[] } = {}): Promise<Safety> {
    const query = without.length === 0 ? '' : `?without=${without.join()}`
    return this.#requester.document('GET', `/safety${query}`, Safety, options)
  }

  /** Returns the results of all health checks, most urgent first. */
  async healthChecks(options: AbortOptions = {}): Promise<HealthCheck[]> {
    return this.#requester.document('GET', '/health/checks', answers.listOf(HealthCheck), options)
  }

  /**
   * Returns recent trend samples, oldest first. The peer keeps them in memory, so they begin with its start.
   *
   * @param options - `range` defaults to `hour`. `peer` selects the samples of a trusted peer instead of the cluster.
   */
  async trends({ range = 'hour', peer, ...options }: PeerOptions & { range?: TrendRange } = {}): Promise<
    TrendSample[]
  > {
    const path = `/health/trends?range=${range}${peerParameter(peer)}`
    return (await this.#requester.document('GET', path, Trends, options)).samples
  }

  /** Returns the latest changes of peers, health checks, aliases and erasure-coded pins, newest first. */
  async timeline(options: AbortOptions = {}): Promise<TimelineEntry[]> {
    return this.#requester.document('GET', '/health/timeline', answers.listOf(TimelineEntry), options)
  }

  /**
   * Returns the background workers of the peer and of its embedded IPFS node, sorted by name. Requires the role
   * `operator`. Not available on Go peers.
   */
  async workers(options: AbortOptions = {}): Promise<WorkerStatus[]> {
    return this.#requester.document('GET', '/health/workers', answers.listOf(WorkerStatus), options)
  }

  /** Returns the connections between peers and between their IPFS nodes. */
  async connectGraph(options: AbortOptions = {}): Promise<ConnectGraph> {
    return this.#requester.document('GET', '/health/graph', ConnectGraph, options)
  }

  /** Returns recent alerts, newest first. */
  async alerts(options: AbortOptions = {}): Promise<Alert[]> {
    return this.#requester.document('GET', '/health/alerts', answers.listOf(Alert), options)
  }

  /** Returns the traffic by protocol. Traffic that belongs to no protocol is listed under the key `""`. */
  async bandwidth(options: AbortOptions = {}): Promise<Record<string, Bandwidth>> {
    return this.#requester.document('GET', '/health/bandwidth', BandwidthByProtocol, options)
  }

  /** Returns the latest valid value of the named metric from each peer. */
  async metrics(name: string, options: AbortOptions = {}): Promise<Metric[]> {
    const path = `/monitor/metrics/${encodeURIComponent(name)}`
    return this.#requester.document('GET', path, answers.listOf(Metric), options)
  }

  async metricNames(options: AbortOptions = {}): Promise<string[]> {
    return this.#requester.document('GET', '/monitor/metrics', answers.texts, options)
  }

  /**
   * Yields the recent log entries of the peer, oldest first. Not available on Go peers.
   *
   * @param options - `follow` streams new entries until you exit the loop, and disables the timeout. It cannot be
   * combined with `peer`, which defaults to the contacted peer.
   */
  logs({ follow = false, peer, ...options }: PeerOptions & { readonly follow?: boolean } = {}): AsyncIterable<LogLine> {
    return this.#requester.stream('GET', `/logs?follow=${follow}${peerParameter(peer)}`, LogLine, {
      ...options,
      isEndless: follow
    })
  }

  /** Returns the log level of each component of the peer. */
  async logLevels(options: AbortOptions = {}): Promise<Record<string, string>> {
    return this.#requester.document('GET', '/logs/levels', answers.textsByName, options)
  }

  /**
   * Changes log levels until the peer restarts. Returns the levels of all components.
   *
   * @param levels - new levels by component name. Use `all` to set every component.
   */
  async setLogLevels(
    levels: Readonly<Record<string, string>>,
    options: AbortOptions = {}
  ): Promise<Record<string, string>> {
    return this.#requester.document('PUT', '/logs/levels', answers.textsByName, { ...options, content: levels })
  }

  /** Returns one page of the pinset, optionally filtered by pin type. */
  async allocationPage(
    filter: readonly PinType[] = ['all'],
    options: PageOptions & SizeOptions = {}
  ): Promise<Page<SizedPin>> {
    const query = pageQuery(options, { filter: typesOf(filter), ...detailsOf(options) })
    return this.#page(`/allocations?${query}`, SizedPin, options)
  }

  /**
   * Returns the status of one page of the pinset.
   *
   * @param filter - includes only pins with one of these statuses, or all pins if 0. The filter is applied after
   * pagination, so an empty page is not necessarily the last page.
   * @param options - `hideShards` omits shards and cluster DAGs
   */
  async statusPage(
    filter: StatusFilter = 0,
    options: PageOptions & LocalOptions & { hideShards?: boolean } = {}
  ): Promise<Page<GlobalPinInfo>> {
    const words = filter === 0 ? '' : statusFilterNames(filter)
    const query = pageQuery(options, {
      filter: words,
      local: String(options.local === true),
      ...(options.hideShards === true && { 'hide-shards': 'true' })
    })
    return this.#page(`/pins?${query}`, GlobalPinInfo, options)
  }

  /** Returns the status of a CID on each peer, and explains both the status and the allocation. */
  async explain(cid: CID, options: AbortOptions & { counted?: boolean } = {}): Promise<ExplainedPinInfo> {
    const path = `/pins/${cidToText(cid)}?explain=true${options.counted === true ? '&counted=true' : ''}`
    return this.#requester.document('GET', path, ExplainedPinInfo, options)
  }

  /**
   * Adds, changes or removes many pins. Yields one result for each change, in input order. A rejected change does not
   * affect the others. Changes are applied concurrently, so several changes to the same CID can take effect in any
   * order.
   */
  pinBatch(
    changes: AsyncIterable<BatchChange> | Iterable<BatchChange>,
    options: AbortOptions = {}
  ): AsyncIterable<BatchResult> {
    const body = { type: 'application/x-ndjson', bytes: linesOf(changes) }
    return this.#requester.stream('POST', '/pins/batch', BatchResult, { ...options, body })
  }

  /**
   * Subscribes to events. Throws TransportError if the connection breaks. To resume, call the method again with the
   * `id` of the last event. The timeout of the client does not apply.
   */
  async *events(options: EventsOptions = {}): AsyncGenerator<ClusterEvent, void, void> {
    const { types, lastEventId, signal, onOpen } = options
    // The last event ID goes in the query, because a header would need to be allowed by CORS.
    const query = queryOf({ 'last-event-id': lastEventId, types: types?.join() })
    const how = { isEndless: true, ...(signal && { signal }), ...(onOpen && { onAnswer: onOpen }) }
    // The stream is not framed, because proxies recognize this content type and do not buffer it.
    const bytes = this.#requester.bytes(`/events${query}`, { ...how, headers: { accept: 'text/event-stream' } })
    const { readEvents } = await import('./events.ts')
    yield* readEvents(bytes)
  }

  /**
   * Streams a backup of the pinset, the users, the aliases and the policies. See `BackupHeader` for the format.
   *
   * @throws ApiError with status 503 if the peer may lack changes of other peers
   */
  backup(options: AbortOptions = {}): AsyncIterable<Uint8Array> {
    return this.#requester.bytes('/backup', options)
  }

  /** Adds the entries of a {@link backup} that the cluster lacks. Verify the checksum in its `BackupFooter` first. */
  restore(
    bytes: AsyncIterable<Uint8Array>,
    { cids, users, expired, webhooks, dryRun, ...options }: RestoreOptions & AbortOptions = {}
  ): AsyncIterable<RestoreResult> {
    const query = queryOf({
      cids: cids?.map(cidToText).join(),
      users: users?.join(),
      expired: expired || undefined,
      webhooks: webhooks || undefined,
      'dry-run': dryRun || undefined
    })
    const body = { type: 'application/x-ndjson', bytes }
    return this.#requester.stream('POST', `/backup/restore${query}`, RestoreResult, { ...options, body })
  }

  /** Returns the progress of the peer in synchronizing the pinset with other peers. */
  async sync(options: AbortOptions = {}): Promise<SyncProgressInfo> {
    return this.#requester.document('GET', '/sync', SyncProgressInfo, options)
  }

  /** Stops retrying missing changes that no connected peer stores. A change that arrives later is still merged. */
  async syncGiveUp(options: AbortOptions = {}): Promise<SyncProgressInfo> {
    return this.#requester.document('DELETE', '/sync/missing', SyncProgressInfo, options)
  }

  /** Returns the OpenAPI 3.1 document of the API. */
  async openApi(options: AbortOptions = {}): Promise<JsonValue> {
    return this.#requester.document('GET', '/openapi.json', answers.anything, options)
  }

  /** Returns the effective settings of the peer and the source of each value. */
  async config(options: AbortOptions = {}): Promise<SettingInfo[]> {
    return this.#requester.document('GET', '/config', answers.listOf(SettingInfo), options)
  }

  /** Lists current and former members from the local records of the contacted peer. */
  async knownPeers(options: AbortOptions = {}): Promise<KnownPeerInfo[]> {
    return this.#requester.document('GET', '/peers/known', answers.listOf(KnownPeerInfo), options)
  }

  /** Lists the peers that are under maintenance, cordoned, drained or lost. */
  async schedulingStates(options: AbortOptions = {}): Promise<SchedulingStateInfo[]> {
    return this.#requester.document('GET', '/peers/scheduling', answers.listOf(SchedulingStateInfo), options)
  }

  /**
   * Puts a peer under maintenance, so that its pins are not reallocated while it is down.
   *
   * @param options - `for` is the duration in milliseconds. By default, maintenance lasts until you end it.
   */
  async peerMaintenance(peer: PeerId, options: AbortOptions & { for?: number } = {}): Promise<SchedulingStateInfo> {
    const query = options.for === undefined ? '' : `?for=${formatGoDuration(options.for)}`
    return this.#requester.document('POST', `${peerPath(peer)}/maintenance${query}`, SchedulingStateInfo, options)
  }

  /** Cordons a peer: it keeps its pins and gets no new ones. */
  async peerCordon(peer: PeerId, options: AbortOptions = {}): Promise<SchedulingStateInfo> {
    return this.#requester.document('POST', `${peerPath(peer)}/cordon`, SchedulingStateInfo, options)
  }

  /**
   * Drains a peer by moving its pins to other peers.
   *
   * @param options - `toMinimum` lets pins drop to their minimum number of replicas if there are too few peers
   */
  async peerDrain(peer: PeerId, options: AbortOptions & { toMinimum?: boolean } = {}): Promise<SchedulingStateInfo> {
    const query = `?to-minimum=${options.toMinimum === true}`
    return this.#requester.document('POST', `${peerPath(peer)}/drain${query}`, SchedulingStateInfo, options)
  }

  /** Returns the progress of a drain. */
  async peerDrainProgress(peer: PeerId, options: AbortOptions = {}): Promise<DrainProgressInfo> {
    return this.#requester.document('GET', `${peerPath(peer)}/drain`, DrainProgressInfo, options)
  }

  /**
   * Lists the content that peers keep after a pin has moved, until the new replicas are confirmed.
   *
   * @param options - `peer`: restricts the list to one peer. The request fails if that peer is down.
   */
  async retained({ peer, ...options }: AbortOptions & { peer?: PeerId } = {}): Promise<RetainedPinInfo[]> {
    const query = peer === undefined ? '' : `?peer=${encodeURIComponent(peer)}`
    return this.#requester.document('GET', `/retained${query}`, answers.listOf(RetainedPinInfo), options)
  }

  /**
   * Makes a peer unpin content that has moved to other peers, even if they have not confirmed their replicas. This can
   * delete the last replica.
   *
   * @param options - `cid`: the pin to release. By default, the peer releases all retained pins.
   * @returns the number of released pins
   */
  async peerRelease(peer: PeerId, { cid, ...options }: AbortOptions & { cid?: CID | undefined } = {}): Promise<number> {
    const path = `${peerPath(peer)}/retained${cid === undefined ? '' : `?cid=${cidToText(cid)}`}`
    return (await this.#requester.document('DELETE', path, Released, options)).released
  }

  /**
   * Ends the maintenance, cordon or drain of a peer. Succeeds if the peer is in no state.
   *
   * @throws ApiError with status 409 if the peer is in another state
   */
  async peerUncordon(peer: PeerId, kind: SchedulingAction, options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('DELETE', `${peerPath(peer)}/scheduling?kind=${kind}`, answers.nothing, options)
  }

  /** Returns the progress of automatic repair, which replaces the replicas on peers that are down. */
  async repairProgress(options: AbortOptions = {}): Promise<RepairProgressInfo> {
    return this.#requester.document('GET', '/repair', RepairProgressInfo, options)
  }

  /**
   * Lists erasure-coded pins with their remaining redundancy.
   *
   * @param options - `atRisk` omits healthy pins
   */
  codedPins(options: AbortOptions & { atRisk?: boolean } = {}): AsyncIterable<CodedPinInfo> {
    return this.#requester.stream('GET', `/erasure?at-risk=${options.atRisk === true}`, CodedPinInfo, options)
  }

  /** Returns the location of each shard of an erasure-coded pin, and the failures that the pin tolerates. */
  async codedStatus(cid: CID, options: AbortOptions = {}): Promise<CodedStatusInfo> {
    return this.#requester.document('GET', `/erasure/${cidToText(cid)}`, CodedStatusInfo, options)
  }

  /**
   * Verifies the blocks of a pin on the peers that store it, and repairs corrupt and missing ones. Yields one result
   * for each replica, whose state is never `running`.
   *
   * @param cid - the root CID, or undefined for all pins
   */
  async *verify(cid: CID | undefined, options: AbortOptions = {}): AsyncIterable<ReplicaCheckInfo> {
    const path = cid === undefined ? '/verify' : `/verify/${cidToText(cid)}`
    for await (const check of this.#requester.stream('POST', path, ReplicaCheckInfo, options)) {
      if (check.state !== 'running') yield check
    }
  }

  /**
   * Accepts the loss of blocks. Every pin that links them then counts as healthy without them. Rejects if a peer stores
   * or may store one of the blocks.
   *
   * @param blocks - up to 1,000 of the blocks that {@link verify} could not repair in the pin
   */
  async acceptLoss(
    cid: CID,
    blocks: readonly CID[],
    { dryRun = false, ...options }: AbortOptions & { dryRun?: boolean } = {}
  ): Promise<LostBlocks> {
    const path = `/verify/${cidToText(cid)}/accept-loss?dry-run=${dryRun}`
    const content = LostBlocks.toJSON({ blocks: [...blocks] })
    return this.#requester.document('POST', path, LostBlocks, { ...options, content })
  }

  /**
   * Rebuilds the lost and damaged shards of an erasure-coded pin. Yields the progress of each repair.
   *
   * @param cid - the root CID, or undefined for all erasure-coded pins
   * @param options - `dryRun` lists the repairs without starting them
   */
  repairShards(
    cid: CID | undefined,
    options: AbortOptions & { dryRun?: boolean } = {}
  ): AsyncIterable<ShardRepairInfo> {
    const path = `${erasurePath(cid)}/repair?dry-run=${options.dryRun === true}`
    return this.#requester.stream('POST', path, ShardRepairInfo, options)
  }

  /** Returns a plan that balances storage usage across peers, without moving any pins. */
  async rebalancePlan(options: AbortOptions = {}): Promise<RebalancePlanInfo> {
    return this.#requester.document('GET', '/rebalance/plan', RebalancePlanInfo, options)
  }

  /** Starts rebalancing in the background. If you omit the plan, the peer computes a new plan. */
  async rebalance(plan?: RebalancePlanInfo, options: AbortOptions = {}): Promise<RebalanceProgressInfo> {
    if (plan === undefined) return this.#requester.document('POST', '/rebalance', RebalanceProgressInfo, options)
    const content = RebalancePlanInfo.toJSON(plan)
    return this.#requester.document('POST', '/rebalance', RebalanceProgressInfo, { ...options, content })
  }

  async rebalanceProgress(options: AbortOptions = {}): Promise<RebalanceProgressInfo> {
    return this.#requester.document('GET', '/rebalance', RebalanceProgressInfo, options)
  }

  /** Stops rebalancing. Resolves when the active moves have finished or been reverted. */
  async rebalanceStop(options: AbortOptions = {}): Promise<RebalanceProgressInfo> {
    return this.#requester.document('DELETE', '/rebalance', RebalanceProgressInfo, options)
  }

  async #page<T>(path: string, answer: Decoder<T>, { signal }: AbortOptions): Promise<Page<T>> {
    const { items, header } = await this.#requester.page(path, 'x-next-cursor', answer, signal && { signal })
    return { items, ...(header !== undefined && { next: header }) }
  }

  #statusStream(
    filter: StatusFilter,
    cids: readonly CID[],
    options: LocalOptions & ListingOptions
  ): AsyncIterable<GlobalPinInfo> {
    const names = filter === 0 ? '' : encodeURIComponent(statusFilterNames(filter))
    const query = `local=${options.local === true}&filter=${names}&cids=${cids.map(cidToText).join(',')}`
    const type = options.lazyCids ? withLazyCid(GlobalPinInfo) : GlobalPinInfo
    return this.#requester.stream('GET', `/pins?${query}`, type, options)
  }
}

/** Refuses an empty filter here, because the peer keeps the behavior of the Go release, and would return all pins. */
function typesOf(filter: readonly PinType[]): string {
  if (filter.length === 0) throw new RangeError('the list of pin types is empty. Name a type, or "all"')
  return filter.join(',')
}

function detailsOf({ size, owners }: SizeOptions): Record<string, string> {
  return { ...(size && { size: 'true' }), ...(owners && { owners: 'true' }) }
}

function peerPath(peer: PeerId): string {
  return `/peers/${encodeURIComponent(peer)}`
}

function peerParameter(peer: PeerId | undefined): string {
  return peer === undefined ? '' : `&peer=${encodeURIComponent(peer)}`
}

function erasurePath(cid: CID | undefined): string {
  return cid === undefined ? '/erasure' : `/erasure/${cidToText(cid)}`
}

/** Escapes each segment of a path. */
function escapePath(path: string): string {
  return path.split('/').map(encodeURIComponent).join('/')
}

async function* linesOf(
  changes: AsyncIterable<BatchChange> | Iterable<BatchChange>
): AsyncGenerator<Uint8Array, void, void> {
  const { batchLines } = await import('./batch.ts')
  yield* batchLines(changes)
}
