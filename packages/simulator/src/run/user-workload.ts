import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { cidToText, ClusterError, defaultAddParams, defaultPinOptions, emptyLabels, Time } from '@ipfs-cluster/api'
import type { AddParams, Alias, NewAliasVersion, Pin, PinRequest } from '@ipfs-cluster/api'
import type { Cluster, OwnedRequests } from '@ipfs-cluster/core'
import { blockKey, rawBlock } from '@ipfs-cluster/dag'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import type { Checks } from '../invariants/checks.ts'
import type { Durability } from '../invariants/durability.ts'
import { OwnedContent } from '../invariants/owned-content.ts'
import type { Pinset } from '../invariants/pinsets.ts'
import { isRemoval, OPERATOR } from '../invariants/promises.ts'
import type { Write } from '../invariants/promises.ts'
import type { Random } from '../platform/random.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { REQUEST_TIMEOUT } from './client.ts'

const USERS = ['alice', 'bob', 'carol']

/** An alias of the cluster and one of a user. Each keeps one version. */
const ALIASES = ['www', 'alice:www']

/** CIDs that the owners share, besides the uploads. They are few, so that changes conflict. */
const SHARED_CIDS = 4

/** Users cannot choose sharding, so the operator adds this content. */
const UPLOADS = [
  { size: 3000, shard: true, shardSize: 2500, chunker: 'size-1000' },
  { size: 512 * 1024, redundancy: { data: 2, parity: 1 }, chunker: 'size-131072' }
]

/** Milliseconds between two listings of the owners on each peer. */
const POLL_INTERVAL = 2000

/** Milliseconds from a request to the earliest expiry that it sets or changes. */
const MIN_LIFETIME = 3000
const UPLOAD_LIFETIME = 10_000

/** Errors that promise that the request had no effect. */
const REJECTIONS = new Set(['ERR_NOT_PINNED', 'ERR_PIN_OWNED', 'ERR_ALIAS_CONFLICT', 'ERR_RECORDS_INCOMPLETE'])

/** The random choices for one change. */
interface Choice {
  readonly origin: Machine
  readonly content: OwnedContent
  readonly name: string
  /** Virtual milliseconds, and the same expiry on a correct wall clock. */
  readonly until: number
  readonly expireAt: Time
}

type Effect = Pick<Write, 'owner' | 'kind' | 'until'> & { content: OwnedContent }

interface Action {
  readonly effects: readonly Effect[]
  perform(cluster: Cluster, options: AbortOptions): Promise<unknown>
}

/** Makes the operator, users and aliases claim and release the same CIDs at random. */
export class UserWorkload {
  readonly counts = { restores: 0 }
  readonly #world: World
  readonly #durability: Durability
  readonly #random: Random
  readonly #contents: OwnedContent[] = []
  /** The pin requests. The `id` of a request is set once it is acknowledged. */
  readonly #requests: { owner: string; content: OwnedContent; user: string; id?: string }[] = []
  readonly #versions: { owner: string; content: OwnedContent; alias: string; replicas: number }[] = []
  #pending = 0

  constructor(world: World, durability: Durability) {
    this.#world = world
    this.#durability = durability
    this.#random = world.scheduler.random('users')
  }

  /** Creates the users and the content, and schedules the changes. */
  async start(): Promise<void> {
    const { scenario, externalBlocks, members } = this.#world
    const origin = this.#random.pick(members)
    const allowedPolicies = scenario.policies.map(({ name }) => name)
    for (const user of USERS) await origin.call(({ access }) => access.addUser(user, { allowedPolicies }))
    for (let i = 0; i < SHARED_CIDS; i++) {
      const block = rawBlock(new TextEncoder().encode(`shared ${i}`))
      externalBlocks.set(blockKey(block.cid), { ...block, size: scenario.pinSize })
      await this.#track(block.cid)
    }
    for (const [i, { size, ...params }] of UPLOADS.slice(0, members.length < 3 ? 1 : 2).entries()) {
      const name = `upload${i}`
      const { until, expireAt } = this.#expiry(UPLOAD_LIFETIME)
      const content = await this.#track(await origin.call((each) => upload(each, size, { ...params, name, expireAt })))
      content.end(content.begin({ owner: OPERATOR, kind: 'create', name, origin, until }), 'acknowledged')
    }
    setInterval(() => this.#world.running.forEach((machine) => void this.#observe(machine)), POLL_INTERVAL)
    for (let i = 0; i < scenario.userChanges; i++)
      setTimeout(() => void this.#change(`change${i}`), this.#random.below(scenario.duration))
  }

  /** Returns the first difference between a converged cluster and the promises to the owners. */
  async check(pinset: Pinset): Promise<string | undefined> {
    if (this.#pending > 0) return 'a request of an owner has not returned'
    for (const [i, machine] of this.#world.members.entries()) {
      const all = await machine.call(listRequests)
      for (const content of this.#contents) {
        const cid = cidToText(content.root)
        const requests = all.filter((each) => each.cid.equals(content.root))
        const problem =
          content.checkRequests(requests) ?? (i === 0 && (await content.check(machine, pinset.get(cid), requests)))
        if (problem) return `${cid} ${problem} (listed by ${machine.name})`
        for (const unmet of findUnmet(pinset.get(cid), requests)) {
          const lacksPeers = this.#world.members.length < (unmet.alias?.replicationFactorMin ?? 0)
          if (this.#world.finalChecks.applies('owners', { 'missing-replicas': lacksPeers }))
            return `${cid} has a lower minimum than ${unmet.name} asks for`
        }
      }
      const aliases = (await machine.call((cluster) => cluster.aliases.list())).filter(({ name }) =>
        ALIASES.includes(name)
      )
      const unpruned = aliases.find((alias) => !isPruned(alias, all, this.#world.finalChecks))
      if (unpruned !== undefined) return `${machine.name} still has a previous version of the alias ${unpruned.name}`
      const reverted = aliases.find((alias) => this.#isReverted(alias))
      if (reverted !== undefined) return `${machine.name} serves an outdated version of the alias ${reverted.name}`
    }
    return undefined
  }

  /**
   * True if the last deployment is not the current version, although it followed all other deployments and had no
   * concurrent one.
   */
  #isReverted({ name, versions }: Alias): boolean {
    const last = this.#versions.findLast(({ alias }) => alias === name)
    const current = versions.find(({ state }) => state === 'current')
    if (last === undefined || current === undefined || current.cid.equals(last.content.root)) return false
    const { finalChecks, members } = this.#world
    const isLive = last.content.isStored && last.content.live(Infinity).some(({ owner }) => owner === last.owner)
    return isLive && finalChecks.applies('owners', { 'missing-replicas': members.length < last.replicas })
  }

  async #track(root: CID): Promise<OwnedContent> {
    const content = new OwnedContent(this.#world, this.#durability, root, await this.#durability.index.blocksOf(root))
    this.#world.timeline.names.set(cidToText(root), `shared${this.#contents.length}`)
    this.#contents.push(content)
    return content
  }

  async #observe(machine: Machine): Promise<void> {
    const listed = await machine
      .call((cluster) =>
        Promise.all([listRequests(cluster), ...this.#contents.map(({ root }) => cluster.state.get(root))])
      )
      .catch(() => undefined)
    if (listed === undefined) return
    const [requests, ...pins] = listed
    for (const [i, content] of this.#contents.entries()) content.observe(machine, pins[i], requests)
  }

  /** Returns a random expiry. It falls on a whole second, because pins store whole seconds. */
  #expiry(minimum = MIN_LIFETIME): Pick<Choice, 'until' | 'expireAt'> {
    const { scenario, scheduler } = this.#world
    const seconds = Math.ceil((Date.now() + minimum + this.#random.below(scenario.duration / 2)) / 1000)
    return { until: Math.floor(scheduler.now) + 1000 * seconds - Date.now(), expireAt: new Time(seconds) }
  }

  async #change(name: string): Promise<void> {
    const { scenario, timeline } = this.#world
    const random = this.#random
    const origin = this.#world.runningFrom(random.below(scenario.peers))
    if (origin === undefined) return
    await this.#observe(origin)
    const kind = random.pick(scenario.userChangeKinds)
    // Only the cluster stores the uploads, so an upload that it has freed cannot be pinned again.
    const content = random.pick(this.#contents.filter(({ isStored, blocks }) => isStored || blocks.length === 1))
    const expiry = random.chance(0.6) ? this.#expiry() : { until: Infinity, expireAt: Time.ZERO }
    const action = await this.#plan(kind, { origin, content, name, ...expiry })
    if (action === undefined) return
    const effects = action.effects.map(
      (each) =>
        `${each.owner} owns ${cidToText(each.content.root)} until ${((each.until - timeline.origin) / 1000).toFixed(1)}`
    )
    const text = `${kind} ${name} (${effects.join(', ')})`
    timeline.record(origin.name, 'step', text)
    const writes = action.effects.map((each) => [each.content, each.content.begin({ ...each, name, origin })] as const)
    this.#pending++
    try {
      await origin.call((each) =>
        withDeadline(REQUEST_TIMEOUT, undefined, (signal) => action.perform(each, { signal }))
      )
      for (const [each, write] of writes) each.end(write, 'acknowledged')
      timeline.record(origin.name, 'response', `${text}: ok`)
    } catch (error) {
      const isRejected = error instanceof ClusterError && REJECTIONS.has(error.code)
      for (const [each, write] of writes) each.end(write, isRejected ? 'rejected' : 'failed')
      timeline.record(origin.name, 'response', `${text} failed: ${messageOf(error)}`)
    }
    this.#pending--
  }

  /** @returns undefined if there is nothing to change */
  async #plan(kind: Scenario['userChangeKinds'][number], choice: Choice): Promise<Action | undefined> {
    const { content, name, until, expireAt } = choice
    switch (kind) {
      case 'claim': {
        const options = { ...defaultPinOptions(), name, expireAt, metadata: this.#metadata(content) }
        return {
          // Pinning sharded content again is only an edit, because a concurrent unpin deletes its shards.
          effects: [{ content, owner: OPERATOR, kind: content.blocks.length > 1 ? 'edit' : 'create', until }],
          perform: (cluster, abort) => cluster.pin(content.root, options, abort)
        }
      }
      case 'unpin':
        return {
          effects: [this.#removal({ content, owner: OPERATOR })],
          perform: (cluster, abort) => cluster.unpin(content.root, abort)
        }
      case 'request':
        return this.#request(choice, this.#random.pick(USERS))
      case 'remove-request':
      case 'replace-request':
        return this.#endRequest(choice, kind === 'replace-request')
      case 'set-expiry':
        return this.#setExpiry(choice)
      case 'deploy':
        return this.#deploy(choice)
      case 'restore':
        return this.#restore(choice)
    }
  }

  #request({ content, name, until, expireAt }: Choice, user: string, replaces?: string): Action {
    const labels = { ...emptyLabels(), name, expireAt, metadata: this.#metadata(content) }
    const entry = { owner: name, content, user }
    this.#requests.push(entry)
    return {
      effects: [{ content, owner: name, kind: 'create', until }],
      async perform(cluster, abort) {
        const { request } = await requestsOf(cluster, user).add(content.root, labels, { ...abort, replaces })
        Object.assign(entry, { id: request.id })
      }
    }
  }

  #endRequest(choice: Choice, isReplaced: boolean): Action | undefined {
    const isOpen = (last?: Write): boolean =>
      last !== undefined && (isRemoval(last) ? !last.isAcknowledged : last.until > this.#world.scheduler.now)
    const old = this.#pick(
      this.#requests.filter(({ content, owner }) => isOpen(content.writes.findLast((each) => each.owner === owner)))
    )
    if (old?.id === undefined) return undefined
    const { user, id } = old
    const content = this.#random.pick(this.#contents.slice(0, SHARED_CIDS))
    const action: Action = isReplaced
      ? this.#request({ ...choice, content, until: Infinity, expireAt: Time.ZERO }, user, id)
      : { effects: [], perform: (cluster, abort) => requestsOf(cluster, user).remove(id, abort) }
    return { ...action, effects: [...action.effects, this.#removal(old, isReplaced ? 'prune' : 'remove')] }
  }

  /** Extends or shortens the claim of the operator, or the only request of a user for a CID. */
  #setExpiry({ origin, name, until, expireAt }: Choice): Action | undefined {
    const requests = Map.groupBy(this.#requests, ({ content, user }) => `${cidToText(content.root)} ${user}`)
    const owners = [
      ...this.#contents.map((content) => ({ content, owner: OPERATOR, user: undefined })),
      ...requests.values().flatMap((group) => (group.length === 1 ? group : []))
    ]
    const soon = this.#world.scheduler.now + MIN_LIFETIME
    const chosen = this.#pick(
      owners.filter(({ content, owner }) =>
        content.live(soon).some((each) => each.owner === owner && each.seenAt.has(origin))
      )
    )
    if (chosen === undefined) return undefined
    const { content, owner, user } = chosen
    // Setting the same expiry again changes nothing, so it does not compete with a concurrent shortening.
    if (content.writes.some((each) => each.owner === owner && each.until === until)) return undefined
    return {
      effects: [{ content, owner, kind: 'edit', until }],
      perform: (cluster, abort) => viewOf(cluster, user).changePin(content.root, { name, expireAt }, abort)
    }
  }

  #deploy({ origin, content, name }: Choice): Action {
    const alias = this.#random.pick(ALIASES)
    const earlier = this.#versions.filter((each) => each.alias === alias)
    const { rmin, rmax, peers } = this.#world.scenario
    // Only an operator can choose the replicas. Shards cannot get more.
    const canAddReplica = rmin > 0 && rmin < peers && content.blocks.length === 1
    const more = canAddReplica && this.#random.chance(0.3) ? 1 : 0
    const version = { owner: name, content, alias, replicas: alias.includes(':') ? rmin : rmin + more }
    this.#versions.push(version)
    // Either of two concurrent versions can prune the other.
    const hasRival = earlier.some((each) =>
      each.content.writes.some(
        ({ name: other, kind, seenAt }) => other === each.owner && kind === 'create' && !seenAt.has(origin)
      )
    )
    const pruned = (hasRival ? [...earlier, version] : earlier).filter(
      (each) =>
        !each.content.writes.some(({ owner, kind, endedAt }) => owner === each.owner && kind === 'prune' && endedAt)
    )
    const factors = { replicationFactorMin: rmin + more, replicationFactorMax: Math.max(rmax, rmin + more) }
    const settings: NewAliasVersion = {
      target: cidToText(content.root),
      name,
      keep: 1,
      ...(!alias.includes(':') && factors)
    }
    return {
      effects: [
        { content, owner: name, kind: 'create', until: Infinity },
        ...pruned.map((each) => this.#removal(each, 'prune'))
      ],
      perform: ({ aliases }, abort) => aliases.set(alias, settings, abort)
    }
  }

  async #restore({ origin }: Choice): Promise<Action | undefined> {
    const cids = await origin.call(listOwnerlessTrash).catch(() => [])
    const content = this.#pick(this.#contents.filter(({ root }) => cids.some((cid) => cid.equals(root))))
    if (content === undefined) return undefined
    return {
      effects: [{ content, owner: 'trash', kind: 'restore', until: Infinity }],
      perform: ({ trash }, abort) => trash.restore(content.root, abort).then(() => this.counts.restores++)
    }
  }

  #removal({ content, owner }: Pick<Effect, 'content' | 'owner'>, kind: Write['kind'] = 'remove'): Effect {
    return { content, owner, kind, until: this.#world.scheduler.now }
  }

  /**
   * Returns metadata that may select a policy. Uploads get no policy, so that they are not converted and their shards
   * stay under test.
   */
  #metadata({ blocks }: OwnedContent): Record<string, string> {
    const policy = blocks.length === 1 && this.#random.chance(0.5) && this.#pick(this.#world.scenario.policies)
    return policy ? { policy: policy.name } : {}
  }

  #pick<T>(values: readonly T[]): T | undefined {
    return values[this.#random.below(values.length)]
  }
}

/** True if an alias keeps no previous versions, except the versions that a restore spares for a day. */
function isPruned({ versions }: Alias, requests: readonly PinRequest[], checks: Checks): boolean {
  const isSpared = (version: string): boolean =>
    requests.some(({ id, alias }) => alias?.sparedUntil.isZero === false && version.endsWith(id.slice(-6)))
  const previous = versions.filter(({ state }) => state === 'previous')
  return !previous.some(({ version }) => checks.applies('owners', { 'spared-version': isSpared(version) }))
}

/** Returns the versions that ask for more replicas than their pin has. Shards keep their redundancy. */
function findUnmet(pin: Pin | undefined, requests: readonly PinRequest[]): PinRequest[] {
  if (pin?.type !== 'pin' || pin.replicationFactorMin < 0) return []
  return requests.filter(
    ({ alias, failure }) => failure === '' && (alias?.replicationFactorMin ?? 0) > pin.replicationFactorMin
  )
}

function listRequests({ access }: Cluster): Promise<PinRequest[]> {
  return Array.fromAsync(access.requests({}))
}

/**
 * Lists the content in the trash that has no pin request. Content with a request returns automatically, and ends with
 * that request.
 */
async function listOwnerlessTrash(cluster: Cluster): Promise<CID[]> {
  const entries = await Array.fromAsync(cluster.trash.list())
  const requests = await listRequests(cluster)
  return entries.flatMap(({ cid }) => (requests.some((each) => each.cid.equals(cid)) ? [] : cid))
}

function viewOf(cluster: Cluster, user: string | undefined): Cluster {
  return user === undefined ? cluster : cluster.as({ api: 'library', user, role: 'user' })
}

function requestsOf(cluster: Cluster, user: string): OwnedRequests {
  const { requests } = viewOf(cluster, user)
  if (requests === undefined) throw new Error('the role "user" has no pin requests')
  return requests
}

async function upload(cluster: Cluster, size: number, params: Partial<AddParams>): Promise<CID> {
  const file = { kind: 'file', path: 'file', content: Readable.from([Buffer.alloc(size, randomBytes(1021))]) }
  const outputs = await Array.fromAsync(
    cluster.add(Readable.from([file]), { ...defaultAddParams(), rawLeaves: true, ...params })
  )
  const root = outputs.findLast(({ name }) => name === file.path)?.cid
  if (!root) throw new Error('the upload returned no CID')
  return root
}
