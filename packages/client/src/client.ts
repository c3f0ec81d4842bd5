import {
  AddedOutput,
  Alert,
  BandwidthByProtocol,
  BatchResult,
  cidToText,
  CodedItemInfo,
  CodedStatusInfo,
  ConnectGraph,
  ContentEntry,
  defaultPinOptions,
  DrainProgressInfo,
  encodeQuery,
  ExplainedPinInfo,
  formatGoDuration,
  givenPinOptionsToQuery,
  GlobalPinInfo,
  GlobalRepoGc,
  HealthCheck,
  Id,
  KnownPeerInfo,
  LogLine,
  Metric,
  Overview,
  SchedulingStateInfo,
  Pin,
  pinChangesToJSON,
  PinCountsInfo,
  pinOptionsToQuery,
  RebalancePlanInfo,
  RebalanceProgressInfo,
  Released,
  RepairProgressInfo,
  ReplacementInfo,
  RetainedPinInfo,
  Safety,
  SettingInfo,
  ShardCheckInfo,
  ShardRepairInfo,
  statusFilterNames,
  SyncProgressInfo,
  Token,
  Version
} from '@ipfs-cluster/api'
import type {
  AddParams,
  Bandwidth,
  JsonValue,
  PeerId,
  PinChanges,
  PinOptions,
  PinType,
  Redundancy,
  StatusFilter
} from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { AbortOptions } from './abort-options.ts'
import type { AddEntry } from './add/multipart.ts'
import type { UploadProgress } from './add/upload.ts'
import * as answers from './answers.ts'
import type { Answer } from './answers.ts'
import type { BatchChange } from './batch.ts'
import type { ClusterEvent, EventsOptions } from './events.ts'
import { pageQuery } from './listing.ts'
import type { Page, PageOptions } from './listing.ts'
import { Requester } from './requester.ts'
import type { RequesterInit } from './requester.ts'
import type { Transport } from './transport/interface.ts'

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

/** Options of calls that concern all peers, or only the contacted one. */
export interface LocalOptions extends AbortOptions {
  /** Restrict the call to the contacted peer. @default false */
  readonly local?: boolean
}

/** Range of a file. */
export interface ContentOptions extends AbortOptions {
  /** First byte. @default 0 */
  readonly offset?: number
  /** Most bytes to return, at least 1. @default all bytes from `offset` */
  readonly length?: number
  /** Called before the first byte. `isDirectory`: the bytes are the entries of a directory, not a file. */
  readonly onOpen?: (content: { readonly isDirectory: boolean }) => void
}

/** Options of {@link ClusterClient.pin}. */
export interface PinCallOptions extends AbortOptions {
  /**
   * Keep options of an existing pin that are not given, instead of resetting them to their defaults. Go peers ignore
   * this and reset them. @default false
   */
  readonly keep?: boolean
  /**
   * Remove the pin named by `pinUpdate` once the new one has its minimum of replicas. Go peers ignore this and keep it.
   *
   * @default false
   */
  readonly unpin?: boolean
}

/**
 * Client of the REST API of a peer. Every method throws ApiError if the peer responds with an error, and TransportError
 * if there is no valid response. Streams can be iterated once; leaving the loop ends the request.
 */
export class ClusterClient {
  readonly #transport: Transport
  readonly #requester: Requester

  constructor(components: ClusterClientComponents, init: ClusterClientInit = {}) {
    this.#transport = components.transport
    this.#requester = new Requester(components.transport, init)
  }

  /** Closes idle connections. */
  async close(): Promise<void> {
    await this.#transport.close()
  }

  /** Identity and addresses of the peer, and the members that it sees. */
  async id(options: AbortOptions = {}): Promise<Id> {
    return this.#requester.document('GET', '/id', Id, options)
  }

  async version(options: AbortOptions = {}): Promise<Version> {
    return this.#requester.document('GET', '/version', Version, options)
  }

  /** Resolves if the API responds. Needs no credentials. */
  async health(options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('GET', '/health', answers.nothing, options)
  }

  /**
   * Resolves if the peer is ready for requests: it has started, and has merged the changes that others made while it
   * was offline. Otherwise rejects with an ApiError of status 503 that names what it waits for. Needs no credentials.
   */
  async healthReady(options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('GET', '/health/ready', answers.nothing, options)
  }

  /**
   * Creates a bearer token for the user of this client.
   *
   * @param options - `for`: milliseconds until it expires; absent: never. Go peers ignore it
   */
  async token(options: AbortOptions & { for?: number } = {}): Promise<string> {
    const query = options.for === undefined ? '' : `?for=${formatGoDuration(options.for)}`
    return (await this.#requester.document('POST', `/token${query}`, Token, options)).token
  }

  /** Members of the cluster. For a member that does not respond, only `id` and `error` are set. */
  peers(options: AbortOptions = {}): AsyncIterable<Id> {
    return this.#requester.stream('GET', '/peers', Id, options)
  }

  /** Adds a member (Raft), or returns the ID of a peer (CRDT). */
  async peerAdd(peer: PeerId, options: AbortOptions = {}): Promise<Id> {
    return this.#requester.document('POST', '/peers', Id, { ...options, content: { peer_id: peer } })
  }

  /** Removes a member, which then shuts down. Rejects in CRDT clusters. */
  async peerRemove(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('DELETE', `/peers/${encodeURIComponent(peer)}`, answers.nothing, options)
  }

  /**
   * Adds content and pins it. Yields each file and directory as it is built, the root last. Reads the entries no faster
   * than the peer. The error of an incomplete add says what has been stored, and how to continue.
   *
   * With `streamChannels: false` the peer responds when it has everything, and an error has a status. Browsers need that
   * for many files: they read no response before they have sent the whole request.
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

  /**
   * Converts a pinned item to an erasure code, or to replicas with `none`. Returns the number of bytes read so far, and
   * at last the item with the result. An interrupted conversion leaves it unchanged.
   */
  convert(cid: CID, redundancy: Redundancy, options: AbortOptions = {}): AsyncIterable<AddedOutput> {
    const path = `/erasure/${cidToText(cid)}/convert?redundancy=${redundancy}`
    return this.#requester.stream('POST', path, AddedOutput, options)
  }

  /**
   * Reads a file or a range of it, from whichever peers have it. Not available on Go peers.
   *
   * @param path - a CID, with a path below it: `bafy.../photos/cat.jpg`
   */
  content(path: string, { offset = 0, length, signal, onOpen }: ContentOptions = {}): AsyncIterable<Uint8Array> {
    const isWhole = offset === 0 && length === undefined
    const range = `bytes=${offset}-${length === undefined ? '' : offset + length - 1}`
    return this.#requester.bytes(`/content/${escapePath(path)}`, {
      ...(signal && { signal }),
      ...(!isWhole && { headers: { range } }),
      // Only files have ranges.
      ...(onOpen && { onAnswer: (header) => onOpen({ isDirectory: header('accept-ranges') === undefined }) })
    })
  }

  /** Reads a file or a whole directory as a tar archive, whose entries begin with the last name of the path. */
  contentArchive(path: string, options: AbortOptions = {}): AsyncIterable<Uint8Array> {
    return this.#requester.bytes(`/content/${escapePath(path)}?format=tar`, options)
  }

  /** Lists a directory. */
  contentList(path: string, options: AbortOptions = {}): AsyncIterable<ContentEntry> {
    return this.#requester.stream('GET', `/content/${escapePath(path)}?format=list`, ContentEntry, options)
  }

  /**
   * Pins a CID. Resolves when the pinset has the pin; see {@link ClusterClient.status} for when the content is there.
   */
  async pin(cid: CID, pinOptions: Partial<PinOptions> = {}, options: PinCallOptions = {}): Promise<Pin> {
    return this.pinPath(`/ipfs/${cidToText(cid)}`, pinOptions, options)
  }

  /** Pins the content at a path (`/ipfs/<cid>/<path>`, `/ipns/<name>`), which the peer resolves. */
  async pinPath(
    path: string,
    pinOptions: Partial<PinOptions> = {},
    { keep = false, unpin = false, ...options }: PinCallOptions = {}
  ): Promise<Pin> {
    const query = keep
      ? `keep=true&${givenPinOptionsToQuery(pinOptions)}`
      : pinOptionsToQuery({ ...defaultPinOptions(), ...pinOptions })
    return this.#requester.document(
      'POST',
      `/pins${escapePath(path)}?${query}${unpin ? '&unpin=true' : ''}`,
      Pin,
      options
    )
  }

  /** Pins that the peer removes once the pins that replace them have their replicas. Not available on Go peers. */
  async replacements(options: AbortOptions = {}): Promise<ReplacementInfo[]> {
    return this.#requester.document('GET', '/replacements', answers.listOf(ReplacementInfo), options)
  }

  /** Changes the given options of a pin. Not available on Go peers. */
  async pinSet(cid: CID, changes: PinChanges, options: AbortOptions = {}): Promise<Pin> {
    const content = pinChangesToJSON(changes)
    return this.#requester.document('PATCH', `/pins/${cidToText(cid)}`, Pin, { ...options, content })
  }

  /** Removes a pin and returns it. */
  async unpin(cid: CID, options: AbortOptions = {}): Promise<Pin> {
    return this.unpinPath(`/ipfs/${cidToText(cid)}`, options)
  }

  /** Removes the pin of the content at a path, and returns it. */
  async unpinPath(path: string, options: AbortOptions = {}): Promise<Pin> {
    return this.#requester.document('DELETE', `/pins${escapePath(path)}`, Pin, options)
  }

  /** Lists the pinset, or the pins of some types. An empty filter means all types. */
  allocations(filter: readonly PinType[] = ['all'], options: AbortOptions = {}): AsyncIterable<Pin> {
    return this.#requester.stream('GET', `/allocations?filter=${encodeURIComponent(filter.join(','))}`, Pin, options)
  }

  /** One pin. Throws ApiError with status 404 if it is not in the pinset. */
  async allocation(cid: CID, options: AbortOptions = {}): Promise<Pin> {
    return this.#requester.document('GET', `/allocations/${cidToText(cid)}`, Pin, options)
  }

  /** Status of a CID on the peers. A CID outside the pinset is `unpinned`. */
  async status(cid: CID, options: LocalOptions = {}): Promise<GlobalPinInfo> {
    const path = `/pins/${cidToText(cid)}?local=${options.local === true}`
    return this.#requester.document('GET', path, GlobalPinInfo, options)
  }

  /** Status of some CIDs, in any order. */
  statusOf(cids: readonly CID[], options: LocalOptions = {}): AsyncIterable<GlobalPinInfo> {
    return this.#statusStream(0, cids, options)
  }

  /**
   * Status of the whole pinset.
   *
   * @param filter - only pins that have one of these statuses on some peer, with only those peers; 0: all
   */
  statusAll(filter: StatusFilter = 0, options: LocalOptions = {}): AsyncIterable<GlobalPinInfo> {
    return this.#statusStream(filter, [], options)
  }

  /** Number of pins per status on the contacted peer. */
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

  /** Removes unpinned blocks from the IPFS nodes. */
  async repoGc(options: LocalOptions = {}): Promise<GlobalRepoGc> {
    return this.#requester.document('POST', `/ipfs/gc?local=${options.local === true}`, GlobalRepoGc, options)
  }

  /** State of the whole cluster: peers, replicas of pins, recommended actions. */
  async overview(options: AbortOptions = {}): Promise<Overview> {
    return this.#requester.document('GET', '/overview', Overview, options)
  }

  /**
   * Number of pins by the replicas that the IPFS nodes hold.
   *
   * @param options.without - peers to count as offline, to learn what their loss would mean
   */
  async safety({ without = [], ...options }: AbortOptions & { without?: readonly PeerId[] } = {}): Promise<Safety> {
    const query = without.length === 0 ? '' : `?without=${without.join()}`
    return this.#requester.document('GET', `/safety${query}`, Safety, options)
  }

  /** Results of all checks of the cluster, the most urgent first. */
  async healthChecks(options: AbortOptions = {}): Promise<HealthCheck[]> {
    return this.#requester.document('GET', '/health/checks', answers.listOf(HealthCheck), options)
  }

  /** Connections between peers. */
  async connectGraph(options: AbortOptions = {}): Promise<ConnectGraph> {
    return this.#requester.document('GET', '/health/graph', ConnectGraph, options)
  }

  /** Expired metrics, newest first. */
  async alerts(options: AbortOptions = {}): Promise<Alert[]> {
    return this.#requester.document('GET', '/health/alerts', answers.listOf(Alert), options)
  }

  /** Traffic by protocol; the key `""` is traffic without one. */
  async bandwidth(options: AbortOptions = {}): Promise<Record<string, Bandwidth>> {
    return this.#requester.document('GET', '/health/bandwidth', BandwidthByProtocol, options)
  }

  /** Latest valid metric of each peer, by the name of the metric. */
  async metrics(name: string, options: AbortOptions = {}): Promise<Metric[]> {
    const path = `/monitor/metrics/${encodeURIComponent(name)}`
    return this.#requester.document('GET', path, answers.listOf(Metric), options)
  }

  async metricNames(options: AbortOptions = {}): Promise<string[]> {
    return this.#requester.document('GET', '/monitor/metrics', answers.texts, options)
  }

  /**
   * Last lines of the log of the peer, the oldest first. Not available on Go peers.
   *
   * @param options - `follow` continues with new lines until the loop is left; the timeout does not apply then
   */
  logs({ follow = false, ...options }: AbortOptions & { readonly follow?: boolean } = {}): AsyncIterable<LogLine> {
    return this.#requester.stream('GET', `/logs?follow=${follow}`, LogLine, { ...options, isEndless: follow })
  }

  /** Log level of each component of the peer. */
  async logLevels(options: AbortOptions = {}): Promise<Record<string, string>> {
    return this.#requester.document('GET', '/logs/levels', answers.textsByName, options)
  }

  /**
   * Changes log levels of the peer until it stops, and returns those of all components.
   *
   * @param levels - by component; `all` stands for all of them, and others keep theirs
   */
  async setLogLevels(
    levels: Readonly<Record<string, string>>,
    options: AbortOptions = {}
  ): Promise<Record<string, string>> {
    return this.#requester.document('PUT', '/logs/levels', answers.textsByName, { ...options, content: levels })
  }

  /** One page of the pinset, or of some types of pins. */
  async allocationPage(filter: readonly PinType[] = ['all'], options: PageOptions = {}): Promise<Page<Pin>> {
    return this.#page(`/allocations?${pageQuery(options, { filter: filter.join(',') })}`, Pin, options)
  }

  /**
   * Status of one page of the pinset.
   *
   * @param filter - only pins that have one of these statuses; 0: all. Applied to each page, which may thus be empty
   *   although there is a next one
   */
  async statusPage(filter: StatusFilter = 0, options: PageOptions & LocalOptions = {}): Promise<Page<GlobalPinInfo>> {
    const words = filter === 0 ? '' : statusFilterNames(filter)
    const query = pageQuery(options, { filter: words, local: String(options.local === true) })
    return this.#page(`/pins?${query}`, GlobalPinInfo, options)
  }

  /** Status of a CID on each peer with the reasons for it, and why these peers were chosen. */
  async explain(cid: CID, options: AbortOptions = {}): Promise<ExplainedPinInfo> {
    return this.#requester.document('GET', `/pins/${cidToText(cid)}?explain=true`, ExplainedPinInfo, options)
  }

  /**
   * Adds, changes or removes many pins. Yields the result of each change, in the order of the changes; a refused change
   * does not affect the others. Changes are read while results arrive, no faster than the peer, and applied
   * concurrently: the order of several changes of one CID is undefined.
   */
  pinBatch(
    changes: AsyncIterable<BatchChange> | Iterable<BatchChange>,
    options: AbortOptions = {}
  ): AsyncIterable<BatchResult> {
    const body = { type: 'application/x-ndjson', bytes: linesOf(changes) }
    return this.#requester.stream('POST', '/pins/batch', BatchResult, { ...options, body })
  }

  /**
   * Subscribes to events. Throws a TransportError if the connection breaks: call it again with the `id` of the last
   * event. The timeout of the client does not apply.
   */
  async *events(options: EventsOptions = {}): AsyncGenerator<ClusterEvent, void, void> {
    const { types = [], lastEventId = '', signal, onOpen } = options
    // In the query, since CORS would have to allow a header.
    const query = encodeQuery([
      ['last-event-id', lastEventId],
      ['types', types.join(',')]
    ])
    const how = { isEndless: true, ...(signal && { signal }), ...(onOpen && { onAnswer: onOpen }) }
    // Not framed: proxies recognize this type, and do not buffer it.
    const bytes = this.#requester.bytes(`/events?${query}`, { ...how, headers: { accept: 'text/event-stream' } })
    const { readEvents } = await import('./events.ts')
    yield* readEvents(bytes)
  }

  /**
   * Exports the pinset in the format of `ipfs-cluster-service state export`. An ApiError after the content names pins
   * that cannot be decoded; all others are in the export.
   */
  stateExport(options: AbortOptions = {}): AsyncIterable<Uint8Array> {
    return this.#requester.bytes('/state/export', options)
  }

  /** Progress of replicating the changes of other peers. */
  async sync(options: AbortOptions = {}): Promise<SyncProgressInfo> {
    return this.#requester.document('GET', '/sync', SyncProgressInfo, options)
  }

  /** Gives up missing changes that no connected peer has. One that turns up later is still merged. */
  async syncGiveUp(options: AbortOptions = {}): Promise<SyncProgressInfo> {
    return this.#requester.document('DELETE', '/sync/missing', SyncProgressInfo, options)
  }

  /** OpenAPI 3.1 description of the API. */
  async openApi(options: AbortOptions = {}): Promise<JsonValue> {
    return this.#requester.document('GET', '/openapi.json', answers.anything, options)
  }

  /** Settings that the peer runs with, and where each comes from. */
  async config(options: AbortOptions = {}): Promise<SettingInfo[]> {
    return this.#requester.document('GET', '/config', answers.listOf(SettingInfo), options)
  }

  /** Current and former members of the cluster, as the contacted peer knows them, without calls to other peers. */
  async knownPeers(options: AbortOptions = {}): Promise<KnownPeerInfo[]> {
    return this.#requester.document('GET', '/peers/known', answers.listOf(KnownPeerInfo), options)
  }

  /** Peers that are under maintenance, cordoned, drained or lost. */
  async schedulingStates(options: AbortOptions = {}): Promise<SchedulingStateInfo[]> {
    return this.#requester.document('GET', '/peers/scheduling', answers.listOf(SchedulingStateInfo), options)
  }

  /**
   * Puts a peer under maintenance: while it is offline, its pins are not moved to other peers.
   *
   * @param options - `for`: milliseconds until the maintenance expires; absent: never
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
   * Drains a peer: moves its pins to other peers.
   *
   * @param options - `toMinimum`: with too few other peers, leave pins with their minimum of replicas
   */
  async peerDrain(peer: PeerId, options: AbortOptions & { toMinimum?: boolean } = {}): Promise<SchedulingStateInfo> {
    const query = `?to-minimum=${options.toMinimum === true}`
    return this.#requester.document('POST', `${peerPath(peer)}/drain${query}`, SchedulingStateInfo, options)
  }

  /** Progress of a drain. */
  async peerDrainProgress(peer: PeerId, options: AbortOptions = {}): Promise<DrainProgressInfo> {
    return this.#requester.document('GET', `${peerPath(peer)}/drain`, DrainProgressInfo, options)
  }

  /**
   * Content that peers keep until the peers that it is allocated to have confirmed their replicas.
   *
   * @param options.peer - only this peer; the request then fails if it is down
   */
  async retained({ peer, ...options }: AbortOptions & { peer?: PeerId } = {}): Promise<RetainedPinInfo[]> {
    const query = peer === undefined ? '' : `?peer=${encodeURIComponent(peer)}`
    return this.#requester.document('GET', `/retained${query}`, answers.listOf(RetainedPinInfo), options)
  }

  /**
   * Makes a peer unpin retained content without a confirmation. That may delete the last replica.
   *
   * @param options.cid - only this pin; by default all that the peer retains
   * @returns number of released pins
   */
  async peerRelease(peer: PeerId, { cid, ...options }: AbortOptions & { cid?: CID | undefined } = {}): Promise<number> {
    const path = `${peerPath(peer)}/retained${cid === undefined ? '' : `?cid=${cidToText(cid)}`}`
    return (await this.#requester.document('DELETE', path, Released, options)).released
  }

  /** Ends the maintenance or cordon of a peer, or stops its drain. */
  async peerUncordon(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('DELETE', `${peerPath(peer)}/scheduling`, answers.nothing, options)
  }

  /** Progress of the repair of pins that lost replicas with peers that are gone. */
  async repairProgress(options: AbortOptions = {}): Promise<RepairProgressInfo> {
    return this.#requester.document('GET', '/repair', RepairProgressInfo, options)
  }

  /**
   * Lists erasure-coded items with their remaining redundancy.
   *
   * @param options - `atRisk`: only items with lost shards
   */
  codedItems(options: AbortOptions & { atRisk?: boolean } = {}): AsyncIterable<CodedItemInfo> {
    return this.#requester.stream('GET', `/erasure?at-risk=${options.atRisk === true}`, CodedItemInfo, options)
  }

  /** Returns the shards of an erasure-coded item with their peers, and the failures that it tolerates. */
  async codedStatus(cid: CID, options: AbortOptions = {}): Promise<CodedStatusInfo> {
    return this.#requester.document('GET', `/erasure/${cidToText(cid)}`, CodedStatusInfo, options)
  }

  /**
   * Verifies the shards of an erasure-coded item on all peers. Returns a result for each shard and peer.
   *
   * @param cid - root CID; undefined for all items
   */
  checkShards(cid: CID | undefined, options: AbortOptions = {}): AsyncIterable<ShardCheckInfo> {
    return this.#requester.stream('POST', `${itemPath(cid)}/check`, ShardCheckInfo, options)
  }

  /**
   * Rebuilds lost and damaged shards of an erasure-coded item. Returns the progress of each.
   *
   * @param cid - root CID; undefined for all items
   * @param options - `dryRun`: only returns the planned repairs
   */
  repairShards(
    cid: CID | undefined,
    options: AbortOptions & { dryRun?: boolean } = {}
  ): AsyncIterable<ShardRepairInfo> {
    const path = `${itemPath(cid)}/repair?dry-run=${options.dryRun === true}`
    return this.#requester.stream('POST', path, ShardRepairInfo, options)
  }

  /** Plans moves that even out the used space of the peers. Changes nothing. */
  async rebalancePlan(options: AbortOptions = {}): Promise<RebalancePlanInfo> {
    return this.#requester.document('GET', '/rebalance/plan', RebalancePlanInfo, options)
  }

  /** Executes a plan in the background; without one, plans anew. */
  async rebalance(plan?: RebalancePlanInfo, options: AbortOptions = {}): Promise<RebalanceProgressInfo> {
    if (plan === undefined) return this.#requester.document('POST', '/rebalance', RebalanceProgressInfo, options)
    const content = RebalancePlanInfo.toJSON(plan)
    return this.#requester.document('POST', '/rebalance', RebalanceProgressInfo, { ...options, content })
  }

  async rebalanceProgress(options: AbortOptions = {}): Promise<RebalanceProgressInfo> {
    return this.#requester.document('GET', '/rebalance', RebalanceProgressInfo, options)
  }

  /** Stops a rebalancing; resolves when the active moves have finished or are reverted. */
  async rebalanceStop(options: AbortOptions = {}): Promise<RebalanceProgressInfo> {
    return this.#requester.document('DELETE', '/rebalance', RebalanceProgressInfo, options)
  }

  async #page<T>(path: string, answer: Answer<T>, { signal }: AbortOptions): Promise<Page<T>> {
    const { items, header } = await this.#requester.page(path, 'x-next-cursor', answer, signal && { signal })
    return { items, ...(header !== undefined && { next: header }) }
  }

  #statusStream(filter: StatusFilter, cids: readonly CID[], options: LocalOptions): AsyncIterable<GlobalPinInfo> {
    const names = filter === 0 ? '' : encodeURIComponent(statusFilterNames(filter))
    const query = `local=${options.local === true}&filter=${names}&cids=${cids.map(cidToText).join(',')}`
    return this.#requester.stream('GET', `/pins?${query}`, GlobalPinInfo, options)
  }
}

function peerPath(peer: PeerId): string {
  return `/peers/${encodeURIComponent(peer)}`
}

function itemPath(cid: CID | undefined): string {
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
