import { createCipheriv, hash } from 'node:crypto'
import { cidToText, ClusterError, defaultAddParams, defaultPinOptions, REDUNDANCY_CODES } from '@ipfs-cluster/api'
import type { AddParams, PinOptions } from '@ipfs-cluster/api'
import type { AddEntry, Cluster } from '@ipfs-cluster/core'
import { blockKey, rawBlock } from '@ipfs-cluster/dag'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { World } from '../cluster/world.ts'
import type { Change, ChangeLog } from '../invariants/change-log.ts'
import type { Content, Durability } from '../invariants/durability.ts'
import type { Request, Step } from '../scenario/steps.ts'

/** Milliseconds after which a client cancels a request. */
export const REQUEST_TIMEOUT = 120_000

/** Uploads are real bytes, so they are as small as erasure coding allows: 256 KiB per data shard. */
const BLOCK_SIZE = 128 * 1024
const BLOCKS_PER_SHARD = 2

/** Errors that promise that the request had no effect. After any other error, the outcome is unknown. */
const REJECTIONS = new Set(['ERR_NOT_PINNED', 'ERR_NOT_ENOUGH_PEERS', 'ERR_POLICY_UNSATISFIED'])

const KINDS: Record<Request['do'], Change['kind']> = {
  pin: 'pin',
  update: 'pin',
  replace: 'pin',
  'select-policy': 'update',
  add: 'pin',
  'add-sharded': 'pin',
  'add-coded': 'pin',
  rename: 'update',
  'set-replicas': 'update',
  move: 'update',
  convert: 'conversion',
  unpin: 'unpin'
}

/** Sends the requests of a scenario, and records their outcomes. Any request may fail. */
export class Client {
  /** Milliseconds of each successful request. */
  readonly latencies: number[] = []
  requests = 0
  pending = 0
  readonly #world: World
  readonly #changes: ChangeLog
  readonly #durability: Durability
  /** Pins whose content comes from an upload instead of an external provider. */
  readonly #uploads = new Set<number>()
  /** Lost disks that the weakest policy tolerates. With few eligible peers, an erasure code tolerates one. */
  readonly #policyTolerance: number

  constructor(world: World, changes: ChangeLog, durability: Durability, steps: readonly Step[]) {
    const policies = [...world.scenario.policies, ...steps.flatMap((step) => (step.do === 'set-policy' ? step.to : []))]
    this.#policyTolerance = Math.min(...policies.map(({ replicas }) => (replicas ? replicas.min - 1 : 1)))
    this.#world = world
    this.#changes = changes
    this.#durability = durability
  }

  async send(request: Request): Promise<void> {
    const { timeline, scheduler } = this.#world
    const { pin } = request
    const isUpload = request.do.startsWith('add')
    if (isUpload) this.#uploads.add(pin)
    const tolerance = Math.min(this.#toleranceOf(request), this.#policyTolerance)
    let content = this.#durability.contents.get(pin)
    if (KINDS[request.do] === 'pin' && !this.#uploads.has(pin)) content ??= await this.#provide(pin, tolerance)
    if (content === undefined && !isUpload) return
    if (content !== undefined) this.#durability.limitTolerance(content, tolerance)
    this.requests++
    const machine = this.#world.runningFrom(request.peer)
    if (machine === undefined) return
    const change = this.#changes.begin(pin, KINDS[request.do], machine)
    const changes = new Map([[pin, change]])
    if (isUpload || request.do === 'convert') this.#durability.uploads.begin(pin, change)
    const source = 'from' in request && request.from !== pin ? this.#durability.contents.get(request.from) : undefined
    if (request.do === 'replace' && source !== undefined && content !== undefined) {
      const replacement = this.#changes.begin(source.pin, 'replacement', machine)
      replacement.successor = cidToText(content.root)
      changes.set(source.pin, replacement)
    }
    const perform = async (cluster: Cluster, options: AbortOptions): Promise<CID> => {
      if (content === undefined || isUpload) return this.#upload(cluster, request, change.name, options)
      const replacement = source && changes.get(source.pin)
      if (replacement !== undefined) replacement.isOnPartialHistory = (cluster.consensus.progress?.missing ?? 0) > 0
      await this.#change(cluster, request, { root: content.root, change, source: source?.root }, options)
      return content.root
    }
    this.pending++
    try {
      const root = await machine.call((cluster) =>
        withDeadline(REQUEST_TIMEOUT, undefined, (signal) => perform(cluster, { signal }))
      )
      for (const entry of changes) this.#changes.acknowledge(...entry)
      this.latencies.push(scheduler.now - change.startedAt)
      timeline.record(machine.name, 'response', `${request.do} ${change.name}: ok`)
      if (content === undefined) await this.#durability.track(pin, root, tolerance)
    } catch (error) {
      const isRejected = error instanceof ClusterError && REJECTIONS.has(error.code)
      for (const entry of changes) this.#changes[isRejected ? 'reject' : 'fail'](...entry)
      timeline.record(machine.name, 'response', `${request.do} ${change.name} failed: ${messageOf(error)}`)
    }
    this.pending--
  }

  async #change(
    cluster: Cluster,
    request: Request,
    { root, change, source }: { root: CID; change: Change; source: CID | undefined },
    options: AbortOptions
  ): Promise<unknown> {
    const { name } = change
    switch (request.do) {
      case 'unpin':
        return cluster.unpin(root, options)
      case 'rename':
        return cluster.changePin(root, { name }, options)
      case 'set-replicas':
        return cluster.changePin(root, { name, ...this.#factorsOf(request) }, options)
      case 'move':
        return cluster.changePin(root, { name, userAllocations: [this.#world.all[request.target]?.id ?? ''] }, options)
      case 'select-policy':
        return this.#world.events.emit(
          'placed',
          await cluster.changePin(root, { name, metadata: { policy: request.policy } }, options)
        )
      case 'convert':
        return Array.fromAsync(cluster.convert(root, request.to, options))
      default: {
        const pin = await cluster.pin(
          root,
          { ...defaultPinOptions(), name, pinUpdate: source ?? null, ...this.#placementOf(request) },
          { ...options, ...(request.do === 'replace' && { supersedes: source }) }
        )
        this.#world.events.emit('placed', pin)
        // Pinning an erasure-coded pin again only relabels it, because a concurrent unpin deletes its shards.
        if (pin.type === 'meta-pin') Object.assign(change, { kind: 'update', isRepin: true })
        return pin
      }
    }
  }

  async #upload(cluster: Cluster, request: Request, name: string, options: AbortOptions): Promise<CID> {
    const isCoded = request.do === 'add-coded'
    const params: AddParams = {
      ...defaultAddParams(),
      name,
      chunker: `size-${BLOCK_SIZE}`,
      rawLeaves: true,
      ...(isCoded ? { redundancy: request.code } : this.#placementOf(request)),
      ...('local' in request && { local: request.local }),
      ...(request.do === 'add-sharded' && { shard: true, shardSize: 3.5 * BLOCK_SIZE })
    }
    // Other content must be large enough for a later conversion to the standard code.
    const { data, parity } = REDUNDANCY_CODES.standard
    const shards = isCoded ? request.code.data : Math.max(2, Math.min(data, this.#world.scenario.peers - parity))
    const keystream = createCipheriv('chacha20', hash('sha256', this.#labelOf(request.pin), 'buffer'), Buffer.alloc(16))
    const content = streamOf(keystream.update(Buffer.alloc(shards * BLOCKS_PER_SHARD * BLOCK_SIZE)))
    const file: AddEntry = { kind: 'file', path: 'file', content }
    const outputs = await Array.fromAsync(cluster.add(streamOf(file), params, options))
    const root = outputs.findLast((output) => output.name === file.path)?.cid
    if (!root) throw new Error('the upload returned no CID')
    return root
  }

  /** Creates content on a node outside the cluster. */
  #provide(pin: number, tolerance: number): Promise<Content> {
    const { cid, data } = rawBlock(new TextEncoder().encode(this.#labelOf(pin)))
    this.#world.externalBlocks.set(blockKey(cid), { cid, data, size: this.#world.scenario.pinSize })
    return this.#durability.track(pin, cid, tolerance)
  }

  #labelOf(pin: number): string {
    return `seed ${this.#world.scenario.seed}, pin ${pin}`
  }

  /**
   * Returns the placement options of a request. Without them, the peer applies its defaults, which the scenario sets.
   */
  #placementOf(request: Request): Partial<PinOptions> {
    const target = 'target' in request ? this.#world.all[request.target ?? -1] : undefined
    return {
      ...(('rmin' in request || 'rmax' in request) && this.#factorsOf(request)),
      ...('policy' in request && request.policy !== undefined && { metadata: { policy: request.policy } }),
      ...(target && { userAllocations: [target.id] })
    }
  }

  #factorsOf(request: Request): Pick<PinOptions, 'replicationFactorMin' | 'replicationFactorMax'> {
    const { rmin, rmax } = { ...this.#world.scenario, ...('rmin' in request && { rmax: request.rmin }), ...request }
    return { replicationFactorMin: rmin, replicationFactorMax: rmax ?? rmin }
  }

  /**
   * Returns the number of lost disks that the content tolerates after the request, or Infinity if the request does not
   * change the redundancy.
   */
  #toleranceOf(request: Request): number {
    if (request.do === 'add-coded') return request.code.parity
    if (request.do === 'convert' && request.to !== 'none') return REDUNDANCY_CODES[request.to].parity
    if (request.do === 'rename' || request.do === 'move' || request.do === 'unpin') return Infinity
    // A pin that is allocated to all peers needs at least one replica.
    return Math.max(0, this.#factorsOf(request).replicationFactorMin - 1)
  }
}

async function* streamOf<T>(value: T): AsyncGenerator<T, void, undefined> {
  yield value
}
