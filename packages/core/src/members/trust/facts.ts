/**
 * The cluster facts: the trusted and revoked peers, their tags and scheduling states, and the access requirements
 * (docs/dev/decisions/0077-joining.md).
 *
 * In an *exchange*, a peer reads the facts of another, and sends its own if they add anything. Each side merges them only if
 * it trusts the other, so followers read facts but cannot add any. A change is sent to all trusted peers at once. Periodic exchanges
 * reach the peers that have missed it.
 *
 * Restart: the facts are in a file of their own, so a lost or restored database neither opens nor isolates the peer. The
 * database has a copy of the trusted and revoked peers, for a lost or restored file. The first exchange precedes the start of
 * the consensus, so that a peer that was revoked meanwhile cannot write through this one.
 */
import { ClusterError, ClusterFacts, parseJSON } from '@ipfs-cluster/api'
import type { PeerId, SchedulingFact } from '@ipfs-cluster/api'
import { loadFacts, saveFacts } from '@ipfs-cluster/config'
import { abortable, EventBus, KeyedQueue, messageOf, RepeatingTask, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import pMap from 'p-map'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { EVERYBODY } from '../../consensus/crdt/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import { Ledger } from '../../state/ledger.ts'
import type { LedgerStore } from '../../state/ledger.ts'
import { haveSameFacts, mergeFacts } from './merge-facts.ts'
import type { Connections } from '../rpc/connections.ts'
import { EXTENSIONS } from '../rpc/extensions.ts'

/** Milliseconds for an exchange, including the dial. */
const EXCHANGE_TIMEOUT = 3000
const MAX_PARALLEL_EXCHANGES = 16

/** Characters of JSON: enough for about 2,000 peers with tags. Only revocations can exceed it, up to twice that. */
const MAX_SIZE = 256 * 1024

/** Invited followers that can get additional replicas. A public cluster must not fill its facts with them. */
const MAX_FOLLOWERS = 1000

const MAX_TAGS = 16
const TAG = /^[\w.-]{1,64}=[^=,\p{Cc}]{0,64}$/u

export interface FactsComponents {
  log: Logger
  peerId: PeerId
  consensus: Pick<Consensus, 'isTrusted' | 'setTrust'>
  datastore: LedgerStore
  /** Undefined if the peer has no connections. */
  connections: Pick<Connections, 'network' | 'extensions'> | undefined
}

export interface FactsInit {
  /** File for the facts. Absent: they are stored in the datastore. */
  path?: string | undefined
  /** The facts that the configuration adds. */
  configured?: Partial<ClusterFacts> | undefined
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
  /** The first exchange with each connected peer. A failed one is repeated by the periodic task. */
  readonly #contacts = new Map<PeerId, Promise<boolean>>()
  #current: ClusterFacts
  #saved = ClusterFacts.zero()
  #revoked: ReadonlySet<PeerId> = new Set()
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
    const copy = parseFacts((await this.#ledger.get('facts')) ?? '{}')
    const stored = path === undefined ? copy : await loadFacts(path)
    // Unless both are current, the periodic task writes them again.
    if (haveSameFacts(copy, this.#copyOf(stored))) this.#saved = stored
    this.#apply(mergeFacts(mergeFacts(this.#current, stored), copy))
    if (!this.#isEmpty) await this.#exchangeWith(this.listedPeers)
  }

  afterStart(): void {
    this.#task.start()
    this.#components.connections?.network.on('peer:connect', ({ peer }) => {
      this.#contacts.delete(peer)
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
    await this.#writes.idle()
  }

  get current(): ClusterFacts {
    return this.#current
  }

  /** True if the APIs of this peer refuse anonymous clients. A follower has no users, and accepts no changes. */
  get requiresCredentials(): boolean {
    return this.#current.requiresCredentials && !this.#init.isFollower
  }

  /** The other peers that are trusted by their ID, in the configuration or the facts. */
  get listedPeers(): PeerId[] {
    const all = new Set([...this.#init.trustedPeers, ...this.#current.trusted]).difference(this.#revoked)
    return [...all].filter((peer) => peer !== EVERYBODY && peer !== this.#components.peerId)
  }

  isRevoked(peer: PeerId): boolean {
    return this.#revoked.has(peer)
  }

  /** The tags that override those in the configuration of a peer. */
  tagsOf(peer: PeerId): Readonly<Record<string, string>> {
    return this.#current.tags[peer]?.tags ?? {}
  }

  /**
   * Changes a peer. Resolves when the change is on disk, and the peers that can be reached have it.
   *
   * @param changes - an empty value removes a tag
   * @throws ClusterError `ERR_BAD_REQUEST` for a revoked peer, an invalid tag, or if there are too many facts
   */
  async change(
    peer: PeerId,
    changes: { trust?: boolean; isFollower?: boolean; tags?: Readonly<Record<string, string>> }
  ): Promise<void> {
    if (this.isRevoked(peer)) throw badRequest(`${peer} was revoked, which is permanent. Give the peer a new identity`)
    const hasTags = Object.keys(changes.tags ?? {}).length > 0
    const entries = Object.entries({ ...this.tagsOf(peer), ...changes.tags })
    checkTags(Object.fromEntries(entries))
    const version = (this.#current.tags[peer]?.version ?? 0) + 1
    const tags = Object.fromEntries(entries.filter(([, value]) => value !== ''))
    const added = { trusted: changes.trust === true ? [peer] : [], tags: hasTags ? { [peer]: { version, tags } } : {} }
    const { requiresInvitation, followers } = this.#current
    const isListed = changes.isFollower === true && requiresInvitation && followers.length < MAX_FOLLOWERS
    await this.add({ ...added, followers: isListed ? [peer] : [] })
  }

  /** Ends the trust in a peer permanently. Same guarantee as {@link change}. */
  revoke(peer: PeerId): Promise<void> {
    return this.add({ revoked: [peer] }, 2 * MAX_SIZE)
  }

  /** Merges the facts of another peer, if it is trusted. */
  async receive(theirs: ClusterFacts, from: PeerId): Promise<void> {
    if (!this.#isSource(from)) return
    // A production peer that was pointed at an open cluster by mistake must not take it over.
    const isMember = this.#init.isFollower || theirs.trusted.includes(this.#components.peerId)
    if (theirs.requiresInvitation && !this.#current.requiresInvitation && !isMember) return
    for (const { tags } of Object.values(theirs.tags)) checkTags(tags)
    // The periodic task repeats a failed write, and reports it.
    if (this.#add(theirs, 2 * MAX_SIZE)) await this.#save().catch(() => {})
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
    const next = sources[this.#rounds++ % sources.length]
    if (next !== undefined && (!this.#isEmpty || this.#init.isFollower)) await this.#exchange(next)
    await this.#save()
  }

  /** Same guarantee as {@link change}. */
  async add(added: Partial<ClusterFacts>, maxSize: number = MAX_SIZE): Promise<void> {
    this.#add(added, maxSize)
    // In this order, so that a full disk does not keep a revocation from the other peers.
    await this.#exchangeWith(this.#connectedSources())
    await this.#save()
  }

  async #exchangeWith(peers: readonly PeerId[]): Promise<void> {
    await pMap(peers, (peer) => this.#exchange(peer), { concurrency: MAX_PARALLEL_EXCHANGES })
  }

  /** @returns false if the facts of that peer could not be read */
  async #exchange(peer: PeerId): Promise<boolean> {
    const { log, connections } = this.#components
    try {
      if (connections === undefined) return true
      const { rpc, offeredBy } = connections.extensions
      await withDeadline(EXCHANGE_TIMEOUT, this.#stopping.signal, async (signal) => {
        if (!(await offeredBy(peer, { signal }))) return
        const theirs = parseFacts(await rpc.call(peer, EXTENSIONS.Cluster.Facts, {}, { signal }))
        await this.receive(theirs, peer)
        if (this.#init.isFollower || haveSameFacts(mergeFacts(theirs, this.#current), theirs)) return
        await rpc.call(peer, EXTENSIONS.Cluster.AddFacts, ClusterFacts.toText(this.#current), { signal })
      })
      return true
    } catch (err) {
      log.debug(`could not exchange the cluster facts with ${peer}: ${messageOf(err)}`)
      return isRefusal(err)
    }
  }

  /** @returns true if the facts have changed */
  #add(added: Partial<ClusterFacts>, maxSize: number): boolean {
    const before = this.#current
    const merged = mergeFacts(before, added)
    if (haveSameFacts(merged, before)) return false
    if (ClusterFacts.toText(merged).length > maxSize)
      throw badRequest('the cluster has too many trusted, revoked and tagged peers. Remove the tags of former peers')
    for (const kind of ['trusted', 'revoked'] as const)
      for (const peer of new Set(merged[kind]).difference(new Set(before[kind])))
        this.#components.log.info(`${peer} is now ${kind}`)
    for (const [peer, fact] of Object.entries(merged.scheduling))
      if (fact !== before.scheduling[peer]) this.#components.log.info(`${peer} ${describeScheduling(fact)}`)
    this.#apply(merged)
    return true
  }

  #apply(facts: ClusterFacts): void {
    const { consensus, connections } = this.#components
    const { requiresInvitation, revoked } = facts
    this.#current = facts
    this.#revoked = new Set(revoked)
    const all = [...this.#init.trustedPeers, ...facts.trusted]
    const trusted = requiresInvitation ? all.filter((peer) => peer !== EVERYBODY) : all
    consensus.setTrust?.({ trusted, revoked, requiresInvitation })
    for (const peer of this.listedPeers) connections?.network.protect(peer)
    this.events.emit('change', facts)
  }

  #save(): Promise<void> {
    return this.#writes.run('facts', async () => {
      const [facts, { path }] = [this.#current, this.#init]
      if (haveSameFacts(facts, this.#saved)) return
      if (path !== undefined) await saveFacts(path, facts)
      await this.#ledger.put('facts', ClusterFacts.toText(this.#copyOf(facts)))
      this.#saved = facts
    })
  }

  /** The part for the database. It lacks the requirements, so that an operator can remove them from the file. */
  #copyOf(facts: ClusterFacts): ClusterFacts {
    const { trusted, followers, revoked } = facts
    return this.#init.path === undefined ? facts : { ...ClusterFacts.zero(), trusted, followers, revoked }
  }

  #connectedSources(): PeerId[] {
    return this.#components.connections?.network.connectedPeers().filter((peer) => this.#isSource(peer)) ?? []
  }

  /** Raft trusts only its current members, which a peer that has just started or joined does not have yet. */
  #isSource(peer: PeerId): boolean {
    return this.#components.consensus.isTrusted(peer) || this.#current.trusted.includes(peer)
  }
}

/** @throws ClusterError `ERR_BAD_REQUEST` if tags are too many or malformed */
export function checkTags(tags: Readonly<Record<string, string>>): void {
  const pairs = Object.entries(tags).map(([name, value]) => `${name}=${value}`)
  if (pairs.length > MAX_TAGS || !pairs.every((pair) => TAG.test(pair)))
    throw badRequest(`invalid tags. Use up to ${MAX_TAGS}, such as region=eu, with up to 64 characters on each side`)
}

/** @throws ClusterError `ERR_BAD_JSON` */
export function parseFacts(text: string): ClusterFacts {
  return ClusterFacts.fromJSON(parseJSON(text))
}

function describeScheduling({ kind, until }: SchedulingFact): string {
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
