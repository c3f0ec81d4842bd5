import { cidToText } from '@ipfs-cluster/api'
import { operationFor } from '@ipfs-cluster/core/pintracker'
import { blockKey } from '@ipfs-cluster/dag'
import type { CID } from 'multiformats/cid'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import type { NodePin, RemovedPin, Repository } from '../ipfs/repository.ts'
import { BlockIndex } from './block-index.ts'
import type { ChangeLog } from './change-log.ts'
import { CONFIRMATION_WINDOW, Minimums } from './minimums.ts'
import { Uploads } from './uploads.ts'
import { checkVerified } from './verification.ts'

/** The content of a pin that a client has created. Times are in virtual milliseconds. */
export interface Content {
  readonly pin: number
  readonly root: CID
  readonly blocks: readonly string[]
  /**
   * The number of lost disks that the weakest requested redundancy tolerates. {@link Minimums} checks the current
   * redundancy.
   */
  tolerance: number
  /**
   * The number of disks lost since the content last had that redundancy. Undefined until it first reaches the
   * redundancy, and Infinity after an unpin.
   */
  losses?: number
  lastLossAt: number
  /** True if the content is readable from the disks, including the disks of nodes that are down. */
  isStored: boolean
  /** The time at which the content was first stored. */
  storedAt?: number
  /** The time since which the running nodes have provided too little redundancy, if they do. */
  degradedSince?: number | undefined
  /** The time since which the running nodes have been unable to serve the content, if they are. */
  unavailableSince?: number | undefined
  /** True if the content became unavailable only after its removal, which is no loss. */
  isDiscarded?: boolean
}

/** Tracks all content on the IPFS nodes, and checks that content is lost only when too many disks are lost. */
export class Durability {
  readonly index = new BlockIndex()
  /** The content by the number of its pin. */
  readonly contents = new Map<number, Content>()
  /** Milliseconds from each loss of redundancy until it was restored. */
  readonly repairTimes: number[] = []
  /**
   * The CIDs that have ever been in the pinset of a peer, with the machines that have seen them allocated to
   * themselves.
   */
  readonly everPinned = new Map<string, Set<Machine>>()
  readonly uploads: Uploads
  readonly #minimums: Minimums
  /** The first time at which an IPFS node pinned each CID. */
  readonly storedAt = new Map<string, number>()
  readonly #world: World
  readonly #changes: ChangeLog
  readonly #byBlock = new Map<string, Content>()
  /** The root block of each sharded content, by the CID of its cluster DAG. */
  readonly #clusterDags = new Map<string, string>()
  /** Sum of the milliseconds for which each content was unavailable, without outages that are in progress. */
  #downtime = 0

  constructor(world: World, changes: ChangeLog) {
    this.#world = world
    this.#changes = changes
    this.uploads = new Uploads(world)
    this.#minimums = new Minimums(world)
    world.events.on('added', (machine) => {
      machine.node.events.on('stored', (block) => this.index.learn(block))
      machine.node.events.on('pinned', (pin) => this.#onPinned(machine, pin))
      machine.node.events.on('unpinned', (pin) => this.#onUnpinned(machine, pin))
    })
    world.events.on('node:changed', ({ node }) => {
      for (const content of this.#contentsOf(node.repository.pins.values())) this.#update(content)
    })
    let affected = new Set<Content>()
    world.events.on('node:erasing', ({ node }) => (affected = this.#countLoss(node.repository)))
    world.events.on('node:erased', (machine) => affected.forEach((each) => this.#checkLoss(each, machine)))
    world.events.on('pinset', ({ machine, cid, pin }) => {
      const holders = this.everPinned.get(cid) ?? new Set()
      if (pin !== undefined && operationFor(pin, machine.id) === 'pin') holders.add(machine)
      this.everPinned.set(cid, holders)
      if (pin?.type === 'clusterdag-pin' && pin.reference !== null) this.#clusterDags.set(cid, blockKey(pin.reference))
      // An update copies the replication factors of the source pin as its peer lists them.
      const updated = pin?.type === 'pin' && pin.pinUpdate && this.#byBlock.get(blockKey(pin.cid))
      if (updated) this.limitTolerance(updated, Math.max(0, pin.replicationFactorMin - 1))
    })
  }

  /** The disks of all IPFS nodes. */
  get repositories(): Repository[] {
    return this.#world.machines.map(({ node }) => node.repository)
  }

  /** The content that has been stored and not unpinned. */
  get wanted(): Content[] {
    return [...this.contents.values()].filter(
      ({ pin, storedAt }) => storedAt !== undefined && this.#changes.isWanted(pin)
    )
  }

  /** The share of its lifetime for which content was unavailable, from 0 to 1. */
  unavailability(): number {
    const { now } = this.#world.scheduler
    let downtime = this.#downtime
    let lifetime = 0
    for (const { storedAt = now, unavailableSince = now } of this.wanted) {
      downtime += now - unavailableSince
      lifetime += now - storedAt
    }
    return lifetime === 0 ? 0 : Math.min(1, downtime / lifetime)
  }

  /** Starts to track the content of a pin. */
  async track(pin: number, root: CID, tolerance: number): Promise<Content> {
    const content = {
      pin,
      root,
      blocks: await this.index.blocksOf(root),
      tolerance,
      lastLossAt: -Infinity,
      isStored: false
    }
    this.contents.set(pin, content)
    for (const key of content.blocks) this.#byBlock.set(key, content)
    this.#world.timeline.names.set(cidToText(root), `pin${pin}`)
    this.#changes.identify(pin, cidToText(root))
    this.#update(content)
    return content
  }

  /** Records a request for a redundancy that tolerates this number of lost disks. */
  limitTolerance(content: Content, tolerance: number): void {
    if (tolerance >= content.tolerance) return
    content.tolerance = tolerance
    this.#update(content)
  }

  /**
   * True if the content must be readable: it has reached its redundancy, and has lost no more disks than it tolerates.
   */
  isGuaranteed(content: Content): boolean {
    this.#forgetLosses(content)
    return (content.losses ?? Infinity) <= content.tolerance && this.#changes.isWanted(content.pin)
  }

  #contentsOf(pins: Iterable<NodePin>): Set<Content> {
    const blocks = [...pins].flatMap((pin) => this.index.related(pin.blocks))
    return new Set(blocks.flatMap((key) => this.#byBlock.get(key) ?? []))
  }

  #onPinned(machine: Machine, pin: NodePin): void {
    if (!this.storedAt.has(pin.cid)) this.storedAt.set(pin.cid, this.#world.scheduler.now)
    const contents = [...this.#contentsOf([pin])]
    this.uploads.onPinned(
      machine,
      pin.cid,
      contents.map((each) => each.pin)
    )
    for (const content of contents) this.#update(content)
  }

  #onUnpinned(machine: Machine, pin: RemovedPin): void {
    const { scheduler, checks, timeline } = this.#world
    for (const content of this.#contentsOf([pin])) {
      const wasStored = content.isStored
      const isWanted = this.#changes.isWanted(content.pin)
      const isUnpinned = !isWanted || this.#followsUnpin(content, pin.cid)
      this.#update(content)
      if (isUnpinned && content.degradedSince !== undefined) content.losses = Infinity
      if (!wasStored || !isWanted) continue
      if (!isUnpinned) this.#checkVerified(machine, pin, content)
      const isChecked = checks.applies('durability', {
        'concurrent-unpin': isUnpinned,
        'recent-disk-loss': !this.isGuaranteed(content) && scheduler.now - content.lastLossAt < CONFIRMATION_WINDOW
      })
      if (isChecked && !content.isStored)
        timeline.fail(
          'durability',
          `${machine.name} released the last replica of pin${content.pin} by unpinning ${pin.cid}`
        )
    }
    if (pin.isDamaged !== true) this.#minimums.checkRelease(machine, pin.cid)
  }

  #checkVerified(machine: Machine, { cid, intact }: RemovedPin, content: Content): void {
    // The parity of an obsolete shard is no longer needed.
    const blocks = this.#minimums.isRemoved(cid) ? intact.filter((key) => content.blocks.includes(key)) : intact
    checkVerified(this.#world, machine, {
      cid,
      blocks,
      copies: this.#minimums.required(cid),
      isGarbage: !this.everPinned.has(cid)
    })
  }

  /** True if the release of a CID can be the late effect of a removal, although the content was pinned again. */
  #followsUnpin({ pin, root }: Content, cid: string): boolean {
    const repinnedAt = this.#changes.repinnedAt(pin)
    if (repinnedAt === undefined) return false
    const isOldShard = this.#minimums.isRemoved(cid) && (this.storedAt.get(cid) ?? 0) <= repinnedAt
    return isOldShard || this.#minimums.isRemoved(cidToText(root))
  }

  /** Restarts the guarantee of content that has regained its redundancy, once no release can rely on a lost disk. */
  #forgetLosses(content: Content): void {
    if (!content.losses || content.degradedSince !== undefined) return
    if (this.#world.scheduler.now - content.lastLossAt < CONFIRMATION_WINDOW) return
    if (!this.#withoutShardList(this.repositories).includes(content)) content.losses = 0
  }

  /** The sharded content whose list of shards is on none of these disks. */
  #withoutShardList(disks: readonly Repository[]): Content[] {
    return [...this.#clusterDags]
      .filter(([cid]) => this.#minimums.isPinned(cid) && !disks.some((disk) => disk.holds(cid)))
      .flatMap(([, root]) => this.#byBlock.get(root) ?? [])
  }

  #countLoss(repository: Repository): Set<Content> {
    const affected = this.#contentsOf(repository.pins.values())
    for (const content of affected) {
      this.#forgetLosses(content)
      content.lastLossAt = this.#world.scheduler.now
      if (content.losses !== undefined) content.losses += this.index.lossesOf(content.blocks, repository)
    }
    // Sharded content is not redundant until another node stores the list of its shards.
    for (const content of this.#withoutShardList(this.repositories.filter((each) => each !== repository)))
      content.losses = Infinity
    return affected
  }

  #checkLoss(content: Content, { name }: Machine): void {
    this.#update(content)
    if (!this.#changes.isWanted(content.pin)) return
    if (!this.#world.checks.applies('durability', { 'no-redundancy': !this.isGuaranteed(content) }) || content.isStored)
      return
    const message = `pin${content.pin} was lost with the disk of ${name}, although it must survive ${content.tolerance} lost disks`
    this.#world.timeline.fail('durability', message)
  }

  #update(content: Content): void {
    this.#forgetLosses(content)
    const { blocks, tolerance } = content
    const { scheduler, machines, externalBlocks } = this.#world
    const { now } = scheduler
    const running = machines.flatMap(({ node }) => (node.isServing ? node.repository : []))
    const isRedundant = this.index.tolerates(blocks, running, tolerance)
    const isAvailable = isRedundant || this.index.isReadable(blocks, running)
    content.isStored = isAvailable || this.index.isReadable(blocks, this.repositories)
    if (content.isStored) content.storedAt ??= now
    if (content.losses === undefined && (isRedundant || this.index.tolerates(blocks, this.repositories, tolerance)))
      this.#changes.confirm(cidToText(content.root))
    if (isRedundant && content.losses === undefined) {
      content.losses = 0
      // From here on, the cluster is the only source of the content.
      for (const key of blocks) externalBlocks.delete(key)
    }
    if (this.#changes.isWanted(content.pin)) {
      if (isRedundant && content.degradedSince !== undefined) this.repairTimes.push(now - content.degradedSince)
      if (isAvailable) this.#downtime += now - (content.unavailableSince ?? now)
    }
    content.degradedSince = isRedundant || content.losses === undefined ? undefined : (content.degradedSince ?? now)
    if (content.unavailableSince === undefined) content.isDiscarded = !this.#changes.isWanted(content.pin)
    content.unavailableSince =
      isAvailable || content.storedAt === undefined ? undefined : (content.unavailableSince ?? now)
  }
}
