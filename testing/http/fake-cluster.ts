import {
  ClusterError,
  cidToText,
  emptyPin,
  matchesFilter,
  PinTypeBits,
  pinWithOptions,
  ReplicaCheckInfo,
  Time,
  withPinChanges
} from '@ipfs-cluster/api'
import type {
  AddedOutput,
  AddParams,
  Alert,
  GlobalPinInfo,
  Id,
  Metric,
  Overview,
  PeerId,
  Pin,
  PinChanges,
  PinInfo,
  PinInfoShort,
  PinOptions,
  Redundancy,
  ReplacementInfo,
  RepoGc,
  RetainedPinInfo,
  TrackerStatus
} from '@ipfs-cluster/api'
import { statusEntryOf } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type {
  AddEntry,
  ChangeOptions,
  ChangePinOptions,
  Cluster,
  ClusterEvents,
  PeerRow,
  StatusEntry,
  PinCidOptions,
  PinExplanation
} from '@ipfs-cluster/core'
import { decodePin, encodePin, pinKey, pinKeyToCid } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { IpfsContent } from '@ipfs-cluster/core/ipfs'
import type { ContentSource } from '@ipfs-cluster/core/ipfs'
import { detailedEntry } from '@ipfs-cluster/core/pintracker'
import { Holders } from '@ipfs-cluster/core/internal-do-not-import/content/replicas'
import type { HolderState } from '@ipfs-cluster/core/internal-do-not-import/content/replicas'
import {
  creationTime,
  isPinnedEverywhere,
  isReplicated,
  ROOT_TYPES,
  linesOfPins,
  setOfPin,
  shortIdOfPeer,
  storedPinTypeBit,
  typeBitsOf
} from '@ipfs-cluster/core/internal-do-not-import/state'
import type {
  AllocationCounts,
  AllocationSet,
  CreationListOptions,
  CreationPlace,
  CreationRange,
  ListOptions,
  PinLines,
  PinState,
  StoredPin
} from '@ipfs-cluster/core/internal-do-not-import/state'
import { EventBus, WorkerRegistry } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { FakeErasure } from './fake-erasure.ts'
import { FakeRepair } from './fake-repair.ts'

export const PEER = '12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF'
export const IPFS = '12D3KooWG3ySxUXCtRdZEN8H7uEmHXydFJMhZJHnf1neJr5Fm5Rg'

/** The row of a writer that is up. */
export function rowOf(id: PeerId, changes: Partial<PeerRow> = {}): PeerRow {
  const status = {
    role: 'writer',
    features: [],
    trust: 'trusted',
    scheduling: 'none',
    liveness: 'up',
    vote: 'exchange'
  } as const
  return { ...status, id, peername: '', lastSeen: Time.ZERO, ipfsAddresses: [], ...changes }
}

/** Entry of an add, with its content. */
export interface AddedEntry {
  path: string
  kind: AddEntry['kind']
  content: string
}

/** A cluster of one peer that keeps pins in memory. */
export class FakeCluster implements Cluster {
  readonly peerId: PeerId = PEER
  readonly peername = 'peer0'
  readonly as = (): Cluster => this
  readonly audit = (): void => {}
  /** A test that needs users, tokens or policies assigns those of a real peer. */
  access = { whoami: async () => ({}) } as Cluster['access']
  declare webhooks: Cluster['webhooks']
  declare policies: Cluster['policies']
  declare missingBlocks: Cluster['missingBlocks']
  declare aliases: Cluster['aliases']
  declare backup: Cluster['backup']
  declare trash: Cluster['trash']
  readonly upgrade: Cluster['upgrade'] = async () => ({ version: '', added: [] })
  readonly invite: Cluster['invite'] = async () => ({
    id: '0',
    addresses: [],
    token: 'icj_',
    command: 'init',
    expires: Time.now(),
    notes: []
  })
  readonly facts = { requiresCredentials: false, untilCurrent: async () => {} } as Cluster['facts']
  readonly owners: Cluster['owners'] = async (cids) => cids.map(() => [])
  readonly filterOwned: Cluster['filterOwned'] = async () => new Set()
  readonly mayHaveOwners: Cluster['mayHaveOwners'] = () => false
  readonly sizes: Cluster['sizes'] = {
    attach: async (pins) => [...pins],
    bytesOf: async (pins) => pins.map(() => undefined),
    overheadsOf: async (pins) => pins.map(() => 1),
    async *measure(cid) {
      if (cid !== undefined) yield { ...emptyPin(cid), size: 1 }
    }
  }
  readonly countedStatus: Cluster['countedStatus'] = async (info) => ({
    ...info,
    countedPeers: Object.keys(info.peerMap)
  })
  readonly peerRoles: Cluster['peerRoles'] = () => ({})
  readonly missingRoot: Cluster['missingRoot'] = async () => undefined
  readonly privacy: Cluster['privacy'] = async () => ({ isPrivate: false, reason: 'the IPFS node is public' })
  readonly admit = async (): Promise<void> => {}
  readonly state: PinState
  /** Without blocks, except those of identity CIDs. */
  source: ContentSource = new IpfsContent({
    getBlock: async () => {
      throw new Error('not found')
    }
  })
  readonly stored = new Map<string, StoredPin>()
  readonly calls: string[] = []
  /** The option `sync` of each change. */
  readonly syncs: (boolean | undefined)[] = []
  readonly entries: AddedEntry[] = []
  readonly addParams: AddParams[] = []
  /** Errors to throw, by method. */
  readonly failures = new Map<string, Error>()
  /** Streams to return instead of the pins, by method. */
  readonly streams = new Map<string, (signal: AbortSignal | undefined) => AsyncIterable<unknown>>()
  /** Statuses of pins other than `pinned`, by CID. */
  readonly statuses = new Map<string, TrackerStatus>()
  /** The options of each call of `pin`. */
  readonly pinOptions: PinOptions[] = []
  /** Pending replacements. None is ever confirmed, so the old pins stay. */
  readonly replacing: ReplacementInfo[] = []
  /** Holdings of the peers that are up. */
  readonly holders = new Map<PeerId, HolderState>()
  retained: RetainedPinInfo[] = []
  alertList: Alert[] = []
  metricList: Metric[] = []
  /** The members. Only {@link PEER} is up at first. */
  rows: PeerRow[] = [rowOf(PEER)]

  constructor() {
    this.state = {
      get: async (cid) => this.#find(cid),
      lookup: async (cid) => this.#find(cid) ?? (this.stored.has(cidToText(cid)) ? 'damaged' : undefined),
      has: async (cid) => this.stored.has(cidToText(cid)),
      getStored: async (keys) => {
        const pins = new Map([...this.stored.values()].map((pin) => [pin.key, pin]))
        return keys.flatMap((key) => pins.get(key) ?? [])
      },
      list: (options) => this.#list(options),
      listStored: (options) => this.#listStored(options),
      listLines: (options) => this.#listLines(options),
      listByCreation: (options) => this.#listByCreation(options),
      placesOf: async (keys) => {
        this.calls.push(`placesOf ${keys.length}`)
        return this.#byCreation()
          .filter(({ key, value }) => keys.includes(key) && hasType(value, ROOT_TYPES))
          .map(({ created, key }) => ({ created, key }))
      },
      countByCreation: async (range) =>
        this.#byCreation(range).filter(({ value }) => hasType(value, ROOT_TYPES)).length,
      pinsPerPeer: async () => this.#pinsPerPeer(),
      allocationCounts: async () => this.#allocationCounts(),
      count: async () => this.stored.size
    }
  }

  /** Restores the initial state. */
  reset(): void {
    for (const map of [this.stored, this.failures, this.streams, this.statuses, this.holders]) map.clear()
    for (const list of [this.calls, this.syncs, this.entries, this.addParams, this.pinOptions, this.replacing])
      list.length = 0
    this.retained = []
    this.alertList = []
    this.metricList = []
    this.rows = [rowOf(PEER)]
    this.notReadyReason = undefined
  }

  readonly events = new EventBus<ClusterEvents>()
  readonly repair = new FakeRepair((call) => this.#called(call))
  readonly erasure = new FakeErasure((call) => this.#called(call))
  readonly verify: Cluster['verify'] = async function* (cid) {
    if (cid !== undefined) yield { ...ReplicaCheckInfo.zero(), cid, peer: PEER, state: 'intact' }
  }
  readonly acceptLoss: Cluster['acceptLoss'] = async (_cid, blocks) => ({ blocks: [...blocks] })
  readonly holdings: Cluster['holdings'] = {
    refresh: async () => new Holders({ peers: this.holders, everywhere: [...this.holders.keys()] })
  }
  syncing: Cluster['consensus']['progress']
  lostLeader: Cluster['consensus']['outage']

  get consensus(): Cluster['consensus'] {
    return {
      outage: this.lostLeader,
      ...(this.syncing && { progress: this.syncing }),
      giveUpUnavailable: async () => this.#called('giveUpUnavailable')
    }
  }

  readonly local: Cluster['local'] = {
    version: () => '1.1.6',
    setCertificate: () => {},
    id: async () => {
      this.#called('id')
      return this.#id(PEER)
    },
    peers: () => this.#peers(),
    status: async (cid) => this.#localStatus(cid),
    list: (filter, options) => this.#listLocal(filter, options),
    pinCounts: async () => {
      this.#called('pinCounts')
      return { statuses: { pinned: this.stored.size }, comparedAt: new Time(1_700_000_000) }
    },
    recoverAll: (options) => {
      this.#called('recoverAllLocal')
      return this.#stream('recoverAllLocal', options?.signal, async (cid) => this.#localStatus(cid))
    },
    repoGc: () => this.#repoGc(),
    workers: () => this.workers.list(),
    queuedSince: () => undefined,
    isFull: () => false,
    diskUsage: async () => undefined,
    bandwidthByProtocol: () => ({ '': { totalIn: 1n, totalOut: 2n, rateIn: 0.5, rateOut: 0 } })
  }
  readonly workers = new WorkerRegistry()
  readonly confirmed: Cluster['confirmed'] = {
    check: async () => undefined,
    list: (options) => this.state.list(options)
  }
  readonly members: Cluster['members'] = {
    listed: () => [],
    change: async () => {},
    trends: () => [],
    timeline: () => [],
    logs: async () => [],
    apis: async () => [{ id: PEER, url: 'https://peer0.example.org', tags: { group: 'default' } }],
    rows: () => this.rows,
    add: async (peer) => {
      this.#called(`peerAdd ${peer}`)
      return this.#id(peer)
    },
    remove: async (peer) => this.#called(`peerRemove ${peer}`),
    overview: async () => this.#overview(),
    healthChecks: async () => [
      {
        name: 'ipfs',
        state: 'critical',
        text: 'down',
        advice: 'start it',
        since: new Time(1_700_000_000),
        peers: [PEER]
      },
      { name: 'replicas', state: 'ok', text: 'fine', advice: '', since: Time.ZERO, peers: [] }
    ],
    safety: async ({ without = [] } = {}) => {
      const { pins } = this.#overview()
      const counts = { unavailable: 0, alreadyUnavailable: 0, possiblyUnavailable: 0, underReplicated: 0 }
      return { peer: PEER, without: [...without], ...counts, pins }
    },
    retained: async () => this.retained,
    release: async (peer, cid) => {
      this.#called(`release ${peer} ${cid === undefined ? 'all' : cidToText(cid)}`)
      const before = this.retained.length
      this.retained = this.retained.filter((each) => each.peer !== peer || cid?.equals(each.cid) === false)
      return before - this.retained.length
    },
    connectGraph: async () => ({
      clusterId: PEER,
      idToPeername: { [PEER]: this.peername },
      ipfsLinks: { [IPFS]: [] },
      clusterLinks: { [PEER]: [] },
      clusterTrustLinks: { [PEER]: true },
      clusterToIpfs: { [PEER]: IPFS }
    }),
    repoStat: async () => {
      this.#called('repoStat')
      return { repoSize: 100n, storageMax: 10_000_000_000n }
    },
    repoGc: () => this.#repoGc()
  }
  readonly metrics: Cluster['metrics'] = {
    latest: (name) => this.metricList.filter((metric) => metric.name === name),
    names: () => [...new Set(this.metricList.map((metric) => metric.name))],
    alerts: () => this.alertList
  }
  readonly content: Cluster['content'] = {
    open: () => this.source,
    openIncomplete: async (root) => this.incomplete.get(cidToText(root)),
    fetchThroughBridge: async () => undefined,
    rebuildBlock: async () => undefined
  }
  readonly denylist = { checkPath: async (_path: string) => {} } as Cluster['denylist']
  allocation: PinExplanation['allocation']

  notReadyReason: string | undefined

  waitingFor(): string | undefined {
    return this.notReadyReason
  }

  async explain(cid: CID): Promise<PinExplanation> {
    this.#called(`explain ${cidToText(cid)}`)
    return { info: await this.status(cid), ...(this.allocation && { allocation: this.allocation }) }
  }

  /** Sources of content with lost parts, by root CID. */
  readonly incomplete = new Map<string, ContentSource>()

  async pin(cid: CID, options: PinOptions, change?: PinCidOptions): Promise<Pin> {
    this.syncs.push(change?.sync)
    this.#called('pin')
    this.pinOptions.push(options)
    const pin = pinWithOptions(cid, options)
    this.put(pin)
    if (change?.supersedes !== undefined) this.replacing.push({ from: change.supersedes, to: cid, reason: '' })
    return pin
  }

  replacements(): ReplacementInfo[] {
    return this.replacing
  }

  async changePin(cid: CID, changes: PinChanges, { create = false, sync }: ChangePinOptions = {}): Promise<Pin> {
    this.syncs.push(sync)
    this.#called('changePin')
    const pin = withPinChanges(create ? (this.#find(cid) ?? emptyPin(cid)) : this.#get(cid), changes)
    this.put(pin)
    return pin
  }

  async unpin(cid: CID, change?: ChangeOptions & { dryRun?: boolean | undefined }): Promise<Pin> {
    if (change?.dryRun === true) return this.#get(cid)
    this.syncs.push(change?.sync)
    this.#called('unpin')
    const pin = this.#get(cid)
    this.stored.delete(cidToText(cid))
    return pin
  }

  async pinPath(path: string, options: PinOptions, change?: PinCidOptions): Promise<Pin> {
    this.#called(`pinPath ${path}`)
    return this.pin(CID.parse('bafkqabtimvwgy3yk'), options, change)
  }

  async pinProvisionally(): Promise<void> {
    this.#called('pinProvisionally')
  }

  async unpinPath(path: string, change?: ChangeOptions): Promise<Pin> {
    this.#called(`unpinPath ${path}`)
    return this.unpin(CID.parse('bafkqabtimvwgy3yk'), change)
  }

  async pinGet(cid: CID): Promise<Pin> {
    this.#called('pinGet')
    return this.#get(cid)
  }

  async *#list(options?: ListOptions): AsyncIterable<Pin> {
    for await (const batch of this.#listStored(options)) for (const { value } of batch) yield decodePin(value)
  }

  async status(cid: CID): Promise<GlobalPinInfo> {
    this.#called(`status ${cidToText(cid)}`)
    return { ...this.#common(cid), peerMap: { [PEER]: this.#short(cid) } }
  }

  #localStatus(cid: CID): PinInfo {
    this.#called(`statusLocal ${cidToText(cid)}`)
    return { ...this.#common(cid), peer: PEER, ...this.#short(cid) }
  }

  statusAll(filter: number, options?: { signal?: AbortSignal }): AsyncIterable<GlobalPinInfo> {
    this.#called(`statusAll ${filter}`)
    return this.#stream('statusAll', options?.signal, (cid) => this.status(cid))
  }

  /** The same as {@link statusAll}, or the statuses of some pins, with the matching peers. */
  async *listStatuses(
    filter: number,
    { keys, ...options }: NonNullable<Parameters<Cluster['listStatuses']>[1]> = {}
  ): AsyncIterable<readonly StatusEntry[]> {
    if (keys === undefined) {
      for await (const info of this.statusAll(filter, options)) yield [statusEntryOf(info)]
      return
    }
    for (const key of keys) {
      const info = await this.status(pinKeyToCid(key))
      const peers = Object.entries(info.peerMap).filter(([, { status }]) => matchesFilter(status, filter))
      if (peers.length > 0) yield [statusEntryOf({ ...info, peerMap: Object.fromEntries(peers) })]
    }
  }

  async *#listLocal(
    filter: number,
    { keys, ...options }: NonNullable<Parameters<Cluster['local']['list']>[1]> = {}
  ): ReturnType<Cluster['local']['list']> {
    if (keys !== undefined) {
      yield keys.map((key) => detailedEntry(key, this.#localStatus(pinKeyToCid(key))))
      return
    }
    this.#called(`statusAllLocal ${filter}`)
    const infos = this.#stream('statusAllLocal', options?.signal, async (cid) => this.#localStatus(cid))
    for await (const info of infos) yield [detailedEntry(pinKey(info.cid), info)]
  }

  async recover(cid: CID): Promise<GlobalPinInfo> {
    this.#called('recover')
    return this.status(cid)
  }

  async recoverLocal(cid: CID): Promise<PinInfo> {
    this.#called('recoverLocal')
    this.#get(cid)
    return this.#localStatus(cid)
  }

  recoverAll(options?: { signal?: AbortSignal }): AsyncIterable<GlobalPinInfo> {
    this.#called('recoverAll')
    return this.#stream('recoverAll', options?.signal, (cid) => this.status(cid))
  }

  async *add(entries: AsyncIterable<AddEntry>, params: AddParams): AsyncIterable<AddedOutput> {
    this.addParams.push(params)
    this.#called('add')
    for await (const { path, kind, content } of entries) {
      const chunks: Uint8Array[] = []
      for await (const item of content ?? []) chunks.push(...(item instanceof Uint8Array ? [item] : item))
      const text = Buffer.concat(chunks).toString()
      this.entries.push({ path, kind, content: text })
      const cid = CID.parse('bafkqabtimvwgy3yk')
      if (kind === 'file') yield { name: path, cid, bytes: 0, size: text.length, allocations: [PEER] }
    }
    const failure = this.failures.get('add at the end')
    if (failure !== undefined) throw failure
  }

  async *convert(cid: CID, redundancy: Redundancy): AsyncIterable<AddedOutput> {
    this.#called(`convert ${cidToText(cid)} ${redundancy}`)
    yield { name: 'n', cid: null, bytes: 5, size: 0, allocations: [] }
    yield { name: 'n', cid, bytes: 0, size: 5, allocations: [PEER], redundancy: 'stored in 3 replicas' }
  }

  async resolve(path: string): Promise<CID> {
    this.#called(`resolve ${path}`)
    return CID.parse(path.split('/')[2] ?? '')
  }

  async *#repoGc(): AsyncGenerator<RepoGc> {
    this.#called('repoGc')
    yield {
      peer: PEER,
      peername: this.peername,
      keys: [{ key: CID.parse('bafkqabtimvwgy3yk'), error: '' }],
      error: ''
    }
  }

  #overview(): Overview {
    this.#called('overview')
    const total = this.stored.size
    return {
      peer: PEER,
      cluster: 'films',
      repinning: true,
      next: [{ reason: 'failed', text: 'see what failed' }],
      pins: {
        total,
        allocatedEverywhere: total,
        untrusted: { replicas: 0, only: 0, counted: false },
        everywhere: total,
        complete: 0,
        reduced: 0,
        underReplicated: 0,
        unavailable: 0,
        neverStored: 0,
        uncertain: 0,
        retained: 0,
        byReplicas: {}
      },
      peers: [
        {
          id: PEER,
          peername: 'peer0',
          state: 'up',
          lastSeen: Time.ZERO,
          error: '',
          version: '1.1.6',
          ipfsAgent: 'kubo/0.44.0',
          ipfsError: '',
          allocated: 0,
          inProgress: 0,
          failed: 0,
          repoSize: 100n,
          storageMax: 10_000_000_000n,
          schedulingState: '',
          role: 'writer',
          trust: 'trusted',
          distrusts: [],
          problems: {}
        }
      ]
    }
  }

  async ready(): Promise<void> {}

  put(pin: Pin): void {
    this.stored.set(cidToText(pin.cid), { key: pinKey(pin.cid), value: encodePin(pin) })
  }

  #called(call: string): void {
    this.calls.push(call)
    const failure = this.failures.get(call.split(' ', 1)[0] ?? '')
    if (failure !== undefined) throw failure
  }

  #find(cid: CID): Pin | undefined {
    const stored = this.stored.get(cidToText(cid))
    return stored === undefined ? undefined : decodePin(stored.value)
  }

  #get(cid: CID): Pin {
    const pin = this.#find(cid)
    if (pin === undefined) throw new ClusterError('ERR_NOT_PINNED', 'pin is not part of the pinset')
    return pin
  }

  async *#listStored(options: ListOptions = {}): AsyncIterable<readonly StoredPin[]> {
    this.calls.push(`listStored ${options.types ?? 0}`)
    const stream = this.streams.get('listStored')
    if (stream !== undefined) return yield* stream(options.signal) as AsyncIterable<readonly StoredPin[]>
    const { types = 0, after = '', limit = Infinity } = options
    const pins = [...this.stored.values()]
      .filter(
        ({ key, value }) =>
          key > after && ([0, PinTypeBits.all].includes(types) || (storedPinTypeBit(value) & types) !== 0)
      )
      .sort((a, b) => (a.key < b.key ? -1 : 1))
      .slice(0, limit)
    for (let start = 0; start < pins.length; start += 100) yield pins.slice(start, start + 100)
  }

  async *#listLines(options?: ListOptions): AsyncIterable<PinLines> {
    for await (const pins of this.#listStored(options)) yield* linesOfPins(pins)
  }

  #byCreation(range: CreationRange = {}): (StoredPin & CreationPlace)[] {
    const { before = Infinity, after = -Infinity, order, behind } = range
    const pins = [...this.stored.values()]
      .map(({ key, value }) => ({
        key,
        value,
        created: creationTime(key, decodePin(value).timestamp).toMilliseconds()
      }))
      .filter(({ created }) => created < before && created > after)
      .sort((a, b) => a.created - b.created || (a.key < b.key ? -1 : 1))
    if (order !== 'oldest') pins.reverse()
    if (behind === undefined) return pins
    const sign = order === 'oldest' ? 1 : -1
    const isBehind = ({ created, key }: CreationPlace): boolean =>
      (created - behind.created || (key < behind.key ? -1 : Number(key > behind.key))) * sign > 0
    return pins.filter(isBehind)
  }

  async *#listByCreation(options: CreationListOptions = {}): AsyncIterable<readonly (StoredPin & CreationPlace)[]> {
    const { types = 0 } = options
    const isWanted = ({ value }: StoredPin): boolean => types === 0 || hasType(value, types)
    const pins = this.#byCreation(options).filter(isWanted)
    for (let start = 0; start < pins.length; start += 7) yield pins.slice(start, start + 7)
  }

  #allocationCounts(): AllocationCounts {
    const sets = new Map<string, AllocationSet>()
    for (const pin of this.stored
      .values()
      .map(({ value }) => decodePin(value))
      .filter(isReplicated)) {
      const set = setOfPin(pin)
      const peers = isPinnedEverywhere(pin) ? undefined : (pin.allocations ?? []).map(shortIdOfPeer)
      sets.set(set, { min: pin.replicationFactorMin, peers, count: (sets.get(set)?.count ?? 0) + 1 })
    }
    return { sets, uncounted: 0 }
  }

  #pinsPerPeer(): Map<PeerId, number> {
    const counts = new Map<PeerId, number>()
    for (const { value } of this.stored.values()) {
      for (const peer of decodePin(value).allocations ?? []) counts.set(peer, (counts.get(peer) ?? 0) + 1)
    }
    return counts
  }

  async *#stream<T>(name: string, signal: AbortSignal | undefined, item: (cid: CID) => Promise<T>): AsyncIterable<T> {
    const stream = this.streams.get(name)
    if (stream !== undefined) return yield* stream(signal) as AsyncIterable<T>
    for (const text of this.stored.keys()) yield item(CID.parse(text))
  }

  #common(cid: CID): Pick<GlobalPinInfo, 'cid' | 'name' | 'allocations' | 'origins' | 'created' | 'metadata'> {
    const pin = this.#find(cid)
    if (pin === undefined)
      return { cid, name: '', allocations: null, origins: null, created: Time.ZERO, metadata: null }
    const { name, allocations, origins, timestamp, metadata } = pin
    return { cid, name, allocations, origins, created: timestamp, metadata }
  }

  #short(cid: CID): PinInfoShort {
    return {
      peername: this.peername,
      ipfsPeerId: IPFS,
      ipfsPeerAddresses: [],
      status: this.statuses.get(cidToText(cid)) ?? (this.stored.has(cidToText(cid)) ? 'pinned' : 'unpinned'),
      timestamp: Time.ZERO,
      error: '',
      attemptCount: 0,
      priorityPin: false
    }
  }

  async *#peers(): AsyncIterable<Id> {
    this.#called('peers')
    yield this.#id(PEER)
  }

  #id(id: PeerId): Id {
    return {
      id,
      addresses: [`/ip4/127.0.0.1/tcp/9096/p2p/${id}`],
      clusterPeers: [id],
      clusterPeersAddresses: [],
      version: '1.1.6',
      commit: '',
      rpcProtocolVersion: '/ipfscluster/1.0/rpc',
      error: '',
      ipfs: { id: IPFS, addresses: [], error: '' },
      peername: this.peername
    }
  }
}

function hasType(stored: Uint8Array, types: number): boolean {
  return (typeBitsOf(decodePin(stored)) & types) !== 0
}
