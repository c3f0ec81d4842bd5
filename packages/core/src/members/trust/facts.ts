/**
 * The cluster facts: the trusted and revoked peers, their tags and scheduling states, and the access requirements
 * (docs/dev/decisions/0077-joining.md).
 *
 * In an *exchange*, a peer reads the facts of another, and sends its own if they add anything. Each side merges them
 * only if it trusts the other, so followers read facts but cannot add any. A change is sent to all trusted peers at
 * once. Periodic exchanges reach the peers that have missed it. The facts of an older epoch are ignored (`epochs.ts`).
 *
 * Restart: the facts are in a file of their own, so a lost or restored database neither opens nor isolates the peer.
 * The database stores a copy of the trusted and revoked peers, for a lost or restored file. The first exchange precedes
 * the start of the consensus, so that a peer that was revoked meanwhile cannot write through this peer.
 */
import { hash } from 'node:crypto'
import {
  ClusterError,
  ClusterFacts,
  directoryFormatOf,
  findUnsupported,
  parseJSON,
  schedulingKindOf
} from '@ipfs-cluster/api'
import type { PeerId, SchedulingFact, Unsupported } from '@ipfs-cluster/api'
import { loadFacts, saveFacts } from '@ipfs-cluster/config'
import { abortable, EventBus, KeyedQueue, messageOf, RepeatingTask, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import pMap from 'p-map'
import { EXTENSION_PROTOCOL, isRefusal } from '@ipfs-cluster/gorpc'
import { EVERYBODY } from '../../consensus/crdt/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import { Ledger } from '../../state/ledger.ts'
import type { LedgerStore } from '../../state/ledger.ts'
import { epochAdvice, mergeCopies } from './epochs.ts'
import { areValidTags, formatFacts, haveSameFacts, mergeFacts, withoutInvalid } from './merge-facts.ts'
import type { Connections } from '../rpc/connections.ts'
import { EXTENSIONS } from '../rpc/extensions.ts'

/** Milliseconds for an exchange, including the dial. */
const EXCHANGE_TIMEOUT = 3000
/** Milliseconds for a periodic exchange, which has to transfer full facts even over a slow link. */
const PERIODIC_TIMEOUT = 30_000
const MAX_PARALLEL_EXCHANGES = 16

/** Maximum number of peers whose epochs are stored, apart from the listed peers. */
const MAX_EPOCHS = 1000

/**
 * Maximum number of peers that are queried before the consensus starts. A compromised peer can list thousands that do
 * not exist.
 */
const MAX_FIRST_EXCHANGES = 4 * MAX_PARALLEL_EXCHANGES

interface MemberChanges {
  trust?: boolean
  isFollower?: boolean
  tags?: Readonly<Record<string, string>>
}

export interface FactsComponents {
  log: Logger
  peerId: PeerId
  consensus: Pick<Consensus, 'isTrusted' | 'setTrust' | 'quorum'>
  datastore: LedgerStore
  /** True for a member that this peer remembers. */
  remembers(peer: PeerId): boolean
  /** Undefined if the peer has no connections. */
  connections: Pick<Connections, 'network' | 'extensions'> | undefined
}

export interface FactsInit {
  /** File for the facts. If absent, they are stored in the datastore. */
  path?: string | undefined
  /**
   * Records the format that the cluster requires in the peer directory. Precedes each write of the facts. Absent if
   * there is no peer directory.
   */
  raiseFormat?: ((format: number) => Promise<void>) | undefined
  /** The facts that the configuration adds. */
  configured?: Partial<ClusterFacts> | undefined
  /** True if this peer requires credentials whatever the facts say. Other peers do not learn it. */
  protectsApis?: boolean | undefined
  /** `trusted_peers` of the configuration. */
  trustedPeers: readonly PeerId[]
  /** Milliseconds between two periodic exchanges. */
  interval: number
  isFollower: boolean
}

export class Facts implements Startable {
  readonly events: EventBus<{ change: ClusterFacts }>
  readonly #components: FactsComponents
  readonly #init: FactsInit
  readonly #ledger: Ledger
  readonly #task: RepeatingTask
  readonly #writes = new KeyedQueue<'facts'>()
  readonly #stopping = new AbortController()
  /** The first exchange with each connected peer. A failed exchange is repeated by the periodic task. */
  readonly #contacts = new Map<PeerId, Promise<boolean>>()
  /** The epoch that each source of facts has reported. Go peers count as being in this peer's epoch. */
  readonly #epochs = new Map<PeerId, number>()
  /**
   * The digest of the reply in the last exchange with each peer. Merging padded facts again would take most of the CPU
   * time.
   */
  readonly #merged = new Map<PeerId, string>()
  #current: ClusterFacts
  #saved = ClusterFacts.zero()
  #revoked: ReadonlySet<PeerId> = new Set()
  #trusted: ReadonlySet<PeerId> = new Set()
  #unsupported: Unsupported | undefined
  #rounds = 0

  constructor(components: FactsComponents, init: FactsInit) {
    const onError = (err: unknown): void =>
      components.log.error(`could not update the cluster facts: ${messageOf(err)}`)
    const { interval } = init
    this.#components = components
    this.#init = init
    this.#ledger = new Ledger(components.datastore, 'members')
    this.#current = mergeFacts(ClusterFacts.zero(), init.configured ?? {})
    this.events = new EventBus(onError)
    this.#task = new RepeatingTask({ name: 'facts', interval, run: () => this.#catchUp(), onError })
  }

  /** @throws ConfigError if the file is unreadable */
  async start(): Promise<void> {
    const { path } = this.#init
    const { connections } = this.#components
    const copy = parseFacts((await this.#ledger.get('facts')) ?? '{}')
    const stored = path === undefined ? copy : await loadFacts(path)
    // Unless the file and the database copy are both current, the periodic task writes them again.
    if (haveSameFacts(copy, this.#copyOf(stored))) this.#saved = stored
    const facts = mergeCopies(stored, copy, this.#current)
    const confirmed = facts.epoch === 0 ? undefined : await this.#ledger.get(confirmedKey(facts.epoch))
    for (const peer of confirmed?.split(' ') ?? []) this.#epochs.set(peer, facts.epoch)
    await this.#init.raiseFormat?.(directoryFormatOf(facts.requiredFeatures))
    this.#apply(facts)
    this.#warnOfIgnoredPeers()
    const hasAddress = (peer: PeerId): number => connections?.network.addressesOf([peer]).length ?? 0
    const peers = this.listedPeers.sort((a, b) => Math.sign(hasAddress(b)) - Math.sign(hasAddress(a)))
    if (!this.#isEmpty) await this.#exchangeWith(peers.slice(0, MAX_FIRST_EXCHANGES))
  }

  afterStart(): void {
    this.#task.start()
    this.#components.connections?.network.on('peer:connect', ({ peer }) => {
      this.#contacts.delete(peer)
      // The digests are cleared, because the reserve can now take the entries of that peer.
      this.#merged.clear()
      if (this.#isSource(peer)) this.refresh()
    })
  }

  /** Starts the exchanges that are due. */
  refresh(): void {
    this.#task.runNow()
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#task.stop()
    await Promise.all([this.#writes.idle(), this.#ledger.idle()])
  }

  get current(): ClusterFacts {
    return this.#current
  }

  /** True if the APIs of this peer refuse anonymous clients. The fact skips a follower, which has no users. */
  get requiresCredentials(): boolean {
    return this.#init.protectsApis === true || (this.#current.requiresCredentials && !this.#init.isFollower)
  }

  /**
   * A requirement of the cluster that this peer cannot meet. The peer then only replicates, votes and accepts
   * revocations.
   */
  get unsupported(): Unsupported | undefined {
    return this.#unsupported
  }

  /** @throws ClusterError `ERR_PEER_EXCLUDED` while a requirement is {@link unsupported} */
  readonly checkSupported = (): void => {
    if (this.#unsupported !== undefined)
      throw new ClusterError('ERR_PEER_EXCLUDED', `this peer refuses changes: ${this.#unsupported.reason}`)
  }

  /** The other peers that are trusted by their ID, in the configuration or the facts. */
  get listedPeers(): PeerId[] {
    return [...this.#trusted].filter((peer) => peer !== this.#components.peerId)
  }

  /** True if a peer is trusted by its ID. Its changes can still be refused, because of its epoch or by Raft. */
  isListed(peer: PeerId): boolean {
    const { requiresInvitation, trusted } = this.#current
    // Unless invitations are required, the configuration of a Raft cluster names only its first members.
    const trustsConfigured = this.#components.consensus.quorum === undefined || requiresInvitation
    return this.#trusted.has(peer) && (trustsConfigured || trusted.includes(peer))
  }

  /** The listed peers that have reported another epoch. */
  get otherEpochs(): ReadonlyMap<PeerId, number> {
    return new Map([...this.#epochs].filter(([peer, epoch]) => epoch !== this.#current.epoch && this.#isSource(peer)))
  }

  /**
   * The newer epoch of most of the trusted peers that are connected, apart from Go peers; undefined if most are not in
   * a newer epoch.
   */
  get newerEpoch(): number | undefined {
    if (this.otherEpochs.size === 0) return undefined
    const hasEpoch = (peer: PeerId): boolean =>
      this.#components.connections?.network.supports(peer, EXTENSION_PROTOCOL) === true
    const epochs = this.#connectedSources()
      .filter(hasEpoch)
      .map((peer) => this.#epochs.get(peer) ?? 0)
    const newer = epochs.filter((epoch) => epoch > this.#current.epoch)
    return 2 * newer.length > epochs.length ? Math.min(...newer) : undefined
  }

  isRevoked(peer: PeerId): boolean {
    return this.#revoked.has(peer)
  }

  /** The tags that override those in the configuration of a peer. */
  tagsOf(peer: PeerId): Readonly<Record<string, string>> {
    return this.#current.tags[peer]?.tags ?? {}
  }

  /**
   * Changes a peer. Resolves when the change is on disk, and the peers that can be reached have received it.
   *
   * @param changes - an empty value removes a tag
   * @throws ClusterError `ERR_BAD_REQUEST` for a revoked peer, an invalid tag, or if there are too many facts
   */
  async change(peer: PeerId, changes: MemberChanges): Promise<void> {
    await this.add(this.factsFor(peer, changes))
  }

  /** Returns the facts that {@link change} would add, and throws the same errors. */
  factsFor(peer: PeerId, changes: MemberChanges): Partial<ClusterFacts> {
    if (this.isRevoked(peer)) throw badRequest(`${peer} was revoked, which is permanent. Give the peer a new identity`)
    const hasTags = Object.keys(changes.tags ?? {}).length > 0
    const entries = Object.entries({ ...this.tagsOf(peer), ...changes.tags })
    checkTags(Object.fromEntries(entries))
    const version = (this.#current.tags[peer]?.version ?? 0) + 1
    const tags = Object.fromEntries(entries.filter(([, value]) => value !== ''))
    const added = {
      trusted: changes.trust === true ? [peer] : [],
      tags: hasTags ? { [peer]: { ...this.#current.tags[peer], version, tags } } : {}
    }
    const isListed = changes.isFollower === true && this.#current.requiresInvitation
    const trial = this.#merge(added)
    if ((changes.trust === true && !trial.trusted.includes(peer)) || (hasTags && trial.tags[peer] === undefined))
      throw badRequest(`the cluster facts are full, and ${peer} is unknown. Start that peer, and repeat the command`)
    return { ...added, followers: isListed ? [peer] : [] }
  }

  /** Ends the trust in a peer permanently. Same guarantee as {@link change}, and never refused. */
  revoke(peer: PeerId): Promise<void> {
    return this.add({ revoked: [peer] }, peer)
  }

  /** Handles the first call of an exchange. A starting peer makes that call before it can send any change. */
  answer(epoch: number, caller: PeerId): string {
    this.#setEpoch(caller, epoch)
    return formatFacts(this.#current)
  }

  /** True if the facts have space for a scheduling state of that peer. */
  accepts(peer: PeerId, fact: SchedulingFact): boolean {
    return this.isRevoked(peer) || this.#merge({ scheduling: { [peer]: fact } }).scheduling[peer] !== undefined
  }

  /** Merges the facts of another peer, if it is trusted. */
  async receive(theirs: ClusterFacts, from: PeerId): Promise<void> {
    this.#setEpoch(from, theirs.epoch)
    if (!this.#isSource(from) || theirs.epoch < this.#current.epoch) return
    // A production peer that was pointed at an open cluster by mistake must not take it over.
    const isMember = this.#init.isFollower || theirs.trusted.includes(this.#components.peerId)
    if (theirs.requiresInvitation && !this.#current.requiresInvitation && !isMember) return
    // The periodic task repeats a failed write, and reports it.
    if (this.#add(withoutInvalid(theirs))) await this.#save().catch(() => {})
  }

  /** Resolves when this peer has asked each trusted peer that is connected for its facts. */
  async untilCurrent(options: AbortOptions = {}): Promise<void> {
    const contacts = this.#connectedSources().map((peer) => {
      const contact = this.#contacts.get(peer) ?? this.#exchange(peer)
      this.#contacts.set(peer, contact)
      return contact
    })
    await abortable(Promise.all(contacts), options)
  }

  get #isEmpty(): boolean {
    return haveSameFacts(this.#current, ClusterFacts.zero())
  }

  async #catchUp(): Promise<void> {
    const sources = this.#connectedSources()
    for (const [peer, contact] of this.#contacts)
      if (!sources.includes(peer) || !(await contact)) this.#contacts.delete(peer)
    await this.untilCurrent()
    // A peer that gets its first facts sends them to the others, but not to followers.
    const next = sources[this.#rounds % sources.length]
    this.#rounds++
    if (next !== undefined && (!this.#isEmpty || this.#init.isFollower)) await this.#exchange(next, PERIODIC_TIMEOUT)
    await this.#save()
  }

  /**
   * Adds facts, with the same guarantee as {@link change}.
   *
   * @param urgent - a peer whose entries can use the reserve, even if it was never met
   * @throws ClusterError `ERR_FOLLOWER_MODE` on a follower, whose facts no other peer would accept
   */
  async add(added: Partial<ClusterFacts>, urgent?: PeerId): Promise<void> {
    if (this.#init.isFollower)
      throw new ClusterError(
        'ERR_FOLLOWER_MODE',
        'this peer is configured to be in follower mode. Write operations are disabled'
      )
    this.#add(added, urgent)
    // The save comes last, so that a full disk does not keep a revocation from the other peers.
    if (added.revoked !== undefined) await this.#announce(added.revoked)
    await this.#exchangeWith(this.#connectedSources())
    await this.#save().catch((cause: unknown) => {
      const problem = `the change is in effect, but this peer could not save it: ${messageOf(cause)}`
      throw new ClusterError(
        'ERR_FILE_ACCESS',
        `${problem}. The peer retries, so check its disk before you restart it`,
        { cause }
      )
    })
  }

  /** Sends revocations alone, because an exchange of padded facts can time out. */
  async #announce(revoked: PeerId[]): Promise<void> {
    const { log, connections } = this.#components
    const { epoch, requiresInvitation } = this.#current
    const text = ClusterFacts.toText({ ...ClusterFacts.zero(), epoch, requiresInvitation, revoked })
    const send = (peer: PeerId): Promise<unknown> =>
      withDeadline(EXCHANGE_TIMEOUT, this.#stopping.signal, async (signal) =>
        connections?.extensions.rpc.call(peer, EXTENSIONS.Cluster.AddFacts, text, { signal })
      ).catch((err: unknown) => log.debug(`could not send a revocation to ${peer}: ${messageOf(err)}`))
    await pMap(this.#connectedSources(), send, { concurrency: MAX_PARALLEL_EXCHANGES })
  }

  async #exchangeWith(peers: readonly PeerId[]): Promise<void> {
    await pMap(peers, (peer) => this.#exchange(peer), { concurrency: MAX_PARALLEL_EXCHANGES })
  }

  /**
   * Exchanges facts with a peer.
   *
   * @returns false if the facts of that peer could not be read
   */
  async #exchange(peer: PeerId, timeout = EXCHANGE_TIMEOUT): Promise<boolean> {
    const { log, connections } = this.#components
    try {
      if (connections === undefined) return true
      const { epoch } = this.#current
      const { rpc, offeredBy } = connections.extensions
      await withDeadline(timeout, this.#stopping.signal, async (signal) => {
        if (!(await offeredBy(peer, { signal }))) return this.#setEpoch(peer, epoch)
        const reply = await rpc.call(peer, EXTENSIONS.Cluster.Facts, epoch, { signal })
        const digest = hash('sha256', reply)
        if (this.#merged.get(peer) === digest) return
        const theirs = parseFacts(reply)
        await this.receive(theirs, peer)
        const ours = this.#current
        const canAdd =
          !this.#init.isFollower && theirs.epoch === epoch && !haveSameFacts(mergeFacts(theirs, ours), theirs)
        if (canAdd) await rpc.call(peer, EXTENSIONS.Cluster.AddFacts, formatFacts(ours), { signal })
        if (ours === this.#current && this.#isSource(peer)) this.#merged.set(peer, digest)
      })
      return true
    } catch (err) {
      log.debug(`could not exchange the cluster facts with ${peer}: ${messageOf(err)}`)
      return isRefusal(err)
    }
  }

  /**
   * Merges and applies facts.
   *
   * @returns true if the facts have changed
   */
  #add(added: Partial<ClusterFacts>, urgent?: PeerId): boolean {
    const before = this.#current
    const merged = this.#merge(added, urgent)
    if (haveSameFacts(merged, before)) return false
    for (const kind of ['trusted', 'revoked'] as const)
      for (const peer of new Set(merged[kind]).difference(new Set(before[kind])))
        this.#components.log.info(`${peer} is now ${kind}`)
    for (const [peer, fact] of Object.entries(merged.scheduling))
      if (fact !== before.scheduling[peer]) this.#components.log.info(`${peer} ${describeScheduling(fact)}`)
    this.#apply(merged)
    return true
  }

  #merge(added: Partial<ClusterFacts>, urgent?: PeerId): ClusterFacts {
    const { peerId, connections } = this.#components
    const named = new Set([
      urgent,
      peerId,
      ...this.#init.trustedPeers,
      ...(connections?.network.connectedPeers() ?? [])
    ])
    return mergeFacts(this.#current, added, { isMet: (peer) => named.has(peer) || this.#components.remembers(peer) })
  }

  #apply(facts: ClusterFacts): void {
    const before = this.#trusted
    const unsupported = findUnsupported(facts)
    if (unsupported !== undefined && unsupported.reason !== this.#unsupported?.reason)
      this.#components.log.error(
        `refusing ${unsupported.concernsAccess ? 'clients' : 'changes'}: ${unsupported.reason}`
      )
    this.#unsupported = unsupported
    this.#current = facts
    this.#merged.clear()
    this.#revoked = new Set(facts.revoked)
    // The configuration can name peers that an epoch has discarded, so it counts only in epoch 0.
    const configured = facts.epoch === 0 ? this.#init.trustedPeers.filter((peer) => peer !== EVERYBODY) : []
    this.#trusted = new Set([...configured, ...facts.trusted]).difference(this.#revoked)
    this.#applyTrust()
    for (const peer of this.listedPeers) if (!before.has(peer)) this.#components.connections?.network.protect(peer)
    this.events.emit('change', facts)
  }

  #applyTrust(): void {
    const { epoch, revoked, requiresInvitation } = this.#current
    const isOpen = !requiresInvitation && this.#init.trustedPeers.includes(EVERYBODY)
    this.#components.consensus.setTrust?.({
      trusted: isOpen ? [...this.#trusted, EVERYBODY] : [...this.#trusted],
      only: epoch === 0 ? undefined : this.#confirmedPeers(),
      revoked,
      requiresInvitation: requiresInvitation || epoch > 0
    })
  }

  #confirmedPeers(): PeerId[] {
    return this.listedPeers.filter((peer) => this.#epochs.get(peer) === this.#current.epoch)
  }

  #setEpoch(peer: PeerId, epoch: number): void {
    const { log } = this.#components
    const own = this.#current.epoch
    // In the first epoch, any number of peers can be trusted, and need no entry.
    if (!this.#isSource(peer) || epoch === (this.#epochs.get(peer) ?? (own === 0 ? 0 : undefined))) return
    if (this.#epochs.size < MAX_EPOCHS || this.#trusted.has(peer)) this.#epochs.set(peer, epoch)
    if (epoch < own)
      log.warn(`refusing ${peer}, which is in the older epoch ${epoch}. If it stays, ${epochAdvice('it', own)}`)
    if (epoch > own && !this.#init.isFollower)
      log.warn(
        `${peer} refuses this peer, because it is in the newer epoch ${epoch}. If you started that epoch, ${epochAdvice('this peer', epoch)}`
      )
    if (own === 0) return
    this.#applyTrust()
    // If the write fails, the peer is confirmed again after a restart.
    this.#ledger
      .put(confirmedKey(own), this.#confirmedPeers().join(' '))
      .catch((err: unknown) => log.debug(messageOf(err)))
  }

  #warnOfIgnoredPeers(): void {
    const ignored = this.#init.trustedPeers.filter((peer) => !this.#trusted.has(peer) && !this.isRevoked(peer))
    if (this.#current.epoch === 0 || ignored.length === 0) return
    this.#components.log.warn(
      `the configuration names ${ignored.length} peers that epoch ${this.#current.epoch} does not trust, such as ${ignored[0]}. ` +
        `To trust it, run "ipfs-cluster-ctl peers set --trust ${ignored[0]}"`
    )
  }

  #save(): Promise<void> {
    return this.#writes.run('facts', async () => {
      const facts = this.#current
      const { path } = this.#init
      if (haveSameFacts(facts, this.#saved)) return
      await this.#init.raiseFormat?.(directoryFormatOf(facts.requiredFeatures))
      if (path !== undefined) await saveFacts(path, facts)
      await this.#ledger.put('facts', ClusterFacts.toText(this.#copyOf(facts)))
      this.#saved = facts
    })
  }

  /**
   * Returns the part of the facts for the database. That part lacks the requirements, so that an operator can remove
   * them from the file.
   */
  #copyOf(facts: ClusterFacts): ClusterFacts {
    const { epoch, trusted, followers, revoked } = facts
    return this.#init.path === undefined ? facts : { ...ClusterFacts.zero(), epoch, trusted, followers, revoked }
  }

  #connectedSources(): PeerId[] {
    return this.#components.connections?.network.connectedPeers().filter((peer) => this.#isSource(peer)) ?? []
  }

  /**
   * True if this peer accepts facts from a peer. Raft trusts only its current members, which a peer that has just
   * started or joined has not loaded yet.
   */
  #isSource(peer: PeerId): boolean {
    return this.#components.consensus.isTrusted(peer) || this.#current.trusted.includes(peer)
  }
}

/** @throws ClusterError `ERR_BAD_REQUEST` if tags are too many or malformed */
export function checkTags(tags: Readonly<Record<string, string>>): void {
  if (!areValidTags(tags))
    throw badRequest('invalid tags. Use up to 16, such as region=eu, with up to 64 characters on each side')
}

/** @throws ClusterError `ERR_BAD_JSON` if the text is malformed, or a field has the wrong type */
export function parseFacts(text: string): ClusterFacts {
  return ClusterFacts.fromJSON(parseJSON(text))
}

/** Key in the ledger for the peers that are known to be in an epoch. */
function confirmedKey(epoch: number): string {
  return `epoch-${epoch}`
}

function describeScheduling(fact: SchedulingFact): string {
  const kind = schedulingKindOf(fact)
  const { until } = fact
  const end = until === 0 ? '' : ` until ${new Date(until).toISOString()}`
  return {
    maintenance: `is under maintenance${end}: its pins are not reallocated while it is offline`,
    cordon: 'is cordoned: it keeps its pins, but receives no new allocations',
    drain: `is being drained${end}: its pins are moving to other peers`,
    left: 'has been removed',
    lost: 'has allocations in an imported pinset. If it does not come online, its pins will be reallocated',
    none: 'is back in service'
  }[kind]
}

function badRequest(message: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', message)
}
