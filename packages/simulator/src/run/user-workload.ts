import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { cidToText, defaultAddParams, defaultPinOptions, Time } from '@ipfs-cluster/api'
import type { Cluster, OwnedRequests } from '@ipfs-cluster/core/peer'
import { isRequested, neverExpires } from '@ipfs-cluster/core/state'
import { blockKey, rawBlock } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { World } from '../cluster/world.ts'
import type { Pinset } from '../invariants/pinsets.ts'
import type { Random } from '../platform/random.ts'

const USERS = ['alice', 'bob', 'carol']
const NO_LABELS = { name: '', metadata: {}, origins: [], expireAt: Time.ZERO }

/** CIDs that the users share, besides one sharded item. They are few, so that changes conflict. */
const SHARED_CIDS = 5

/** Name of the sharded item, with which the names of its child pins start. */
const SHARDED = 'requested-item'

/** An `attempted` change is pending or has failed, so it may or may not take effect. */
type Outcome = 'attempted' | 'acknowledged'

interface Item {
  readonly cid: CID
  readonly isSharded: boolean
  /** The acknowledged requests. */
  readonly requests: { readonly user: string; readonly id: string; removal?: Outcome }[]
  operatorPin?: Outcome
}

/** Adds and removes the pin requests of users at random, and checks that the final pinset follows from them. */
export class UserWorkload {
  readonly #world: World
  readonly #random: Random
  readonly #items: Item[] = []
  #pending = 0

  constructor(world: World) {
    this.#world = world
    this.#random = world.scheduler.random('users')
  }

  /** Creates the users and the content, and schedules the changes. */
  async start(): Promise<void> {
    const { scenario, externalBlocks, timeline, members } = this.#world
    for (let i = 0; i < SHARED_CIDS; i++) {
      const block = rawBlock(new TextEncoder().encode(`shared ${i}`))
      externalBlocks.set(blockKey(block.cid), { ...block, size: scenario.pinSize })
      this.#items.push({ cid: block.cid, isSharded: false, requests: [] })
    }
    await members[0]?.call(async (cluster) => {
      for (const user of USERS) await cluster.access.addUser(user, {})
      const item = { cid: await addSharded(cluster), isSharded: true, requests: [] }
      this.#items.push(item)
      await addRequest(cluster, item, this.#random.pick(USERS))
      // At its expiry, the pin of the operator becomes that of the user.
      await cluster.changePin(item.cid, { expireAt: new Time(Time.now().seconds + 2) })
      while (!isRequested(await cluster.pinGet(item.cid))) await new Promise((resolve) => setTimeout(resolve, 500))
    })
    for (const [i, { cid }] of this.#items.entries()) timeline.names.set(cidToText(cid), `shared${i}`)
    for (let i = 0; i < scenario.userChanges; i++)
      setTimeout(() => void this.#change(), this.#random.below(scenario.duration))
  }

  /** Returns the first difference between a converged pinset and the acknowledged changes. */
  async check(pinset: Pinset): Promise<string | undefined> {
    if (this.#pending > 0) return 'a request of a user has not returned'
    for (const { removal } of this.#items.flatMap(({ requests }) => requests))
      this.#world.finalChecks.applies('acknowledged', { 'failed-request': removal === 'attempted' })
    for (const machine of this.#world.members) {
      for (const item of this.#items) {
        const stored = await machine.call(({ access }) =>
          Array.fromAsync(access.requests({ cid: item.cid }), ({ id }) => id)
        )
        const problem = checkItem(item, stored, pinset)
        if (problem !== undefined) return `${cidToText(item.cid)} ${problem} on ${machine.name}`
      }
    }
    return undefined
  }

  async #change(): Promise<void> {
    const machine = this.#world.runningFrom(this.#random.below(this.#world.scenario.peers))
    if (machine === undefined) return
    const item = this.#random.pick(this.#items)
    const [action, perform] = this.#choose(item)
    const text = `${action} ${cidToText(item.cid)}`
    this.#world.timeline.record(machine.name, 'step', text)
    this.#pending++
    const result = await machine.call(perform).then(() => 'ok', messageOf)
    this.#pending--
    this.#world.timeline.record(machine.name, 'response', `${text}: ${result}`)
  }

  #choose(item: Item): [action: string, perform: (cluster: Cluster) => Promise<unknown>] {
    const random = this.#random
    if (!item.isSharded && random.chance(0.04)) {
      item.operatorPin ??= 'attempted'
      return [
        'the operator pins',
        (cluster) => cluster.pin(item.cid, defaultPinOptions()).then(() => (item.operatorPin = 'acknowledged'))
      ]
    }
    const removable = item.requests.filter(({ removal }) => removal !== 'acknowledged')
    if (removable.length === 0 || random.chance(0.25)) {
      const user = random.pick(USERS)
      return [`${user} requests`, (cluster) => addRequest(cluster, item, user)]
    }
    const request = random.pick(removable)
    request.removal = 'attempted'
    return [
      `${request.user} removes ${request.id} of`,
      (cluster) =>
        requestsOf(cluster, request.user)
          .remove(request.id)
          .then(() => (request.removal = 'acknowledged'))
    ]
  }
}

/** @param stored - IDs of the requests that a peer has for the item */
function checkItem(
  { cid, isSharded, requests, operatorPin }: Item,
  stored: readonly string[],
  pinset: Pinset
): string | undefined {
  for (const { id, removal } of requests) {
    if (removal === undefined && !stored.includes(id)) return `has lost the request ${id}`
    if (removal === 'acknowledged' && stored.includes(id)) return `still has the removed request ${id}`
  }
  const pin = pinset.get(cidToText(cid))
  const isWanted = operatorPin === 'acknowledged' || requests.some(({ id }) => stored.includes(id))
  if (isWanted && (pin === undefined || !neverExpires(pin))) return 'is wanted, but is unpinned or about to expire'
  if (stored.length > 0) return undefined
  if (pin !== undefined && (isRequested(pin) || operatorPin === undefined)) return 'has no request, but is still pinned'
  return isSharded && pinset.values().some(({ name }) => name.startsWith(SHARDED))
    ? 'has left shards behind'
    : undefined
}

async function addRequest(cluster: Cluster, { cid, requests }: Item, user: string): Promise<void> {
  const { request } = await requestsOf(cluster, user).add(cid, NO_LABELS)
  requests.push({ user, id: request.id })
}

function requestsOf(cluster: Cluster, user: string): OwnedRequests {
  const { requests } = cluster.as({ api: 'library', user, role: 'user' })
  if (requests === undefined) throw new Error('the role "user" has no pin requests')
  return requests
}

/** Users cannot choose sharding, so the operator adds the content. */
async function addSharded(cluster: Cluster): Promise<CID> {
  const sharding = { shard: true, shardSize: 2500, chunker: 'size-1000' }
  const params = { ...defaultAddParams(), ...sharding, name: SHARDED }
  const file = { kind: 'file', path: 'file', content: Readable.from([randomBytes(3000)]) }
  const outputs = await Array.fromAsync(cluster.add(Readable.from([file]), params))
  const root = outputs.findLast(({ name }) => name === file.path)?.cid
  if (!root) throw new Error('the upload returned no CID')
  return root
}
