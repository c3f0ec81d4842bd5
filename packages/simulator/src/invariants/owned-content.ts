import { cidToText } from '@ipfs-cluster/api'
import type { Pin, PinRequest } from '@ipfs-cluster/api'
import { retentionOf } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { CID } from 'multiformats/cid'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import type { Cut } from '../network/fabric.ts'
import type { Exemption } from '../result.ts'
import type { Durability } from './durability.ts'
import { CONFIRMATION_WINDOW } from './minimums.ts'
import { tryRead } from './pinsets.ts'
import { isBinding, isFinal, isRemoval, keptUntil, lastingWrites, OPERATOR } from './promises.ts'
import type { Write } from './promises.ts'
import { Revival } from './revival.ts'
import type { RevivalSource } from './revival.ts'

/** Milliseconds for which all peers must have listed an owner, so that no earlier removal is still in progress. */
const SETTLE_TIME = 5000

/** A restore from a backup or from the trash. */
interface Restore {
  readonly reason: 'restored-backup' | 'restored-trash'
  /** The owners that the restore may have brought back: {@link OPERATOR}, and the names of pin requests. */
  readonly names: readonly string[]
  readonly revival: Revival
  /** The writes that certainly follow the restore. */
  readonly later: Write[]
}

/**
 * Checks one shared CID against the promises to its owners: the IPFS nodes keep the bytes while an owner lives and for
 * the retention of the trash, and free them afterward.
 */
export class OwnedContent {
  readonly root: CID
  readonly blocks: readonly string[]
  readonly writes: Write[] = []
  /** True if the disks store the bytes. */
  isStored = false
  readonly #world: World
  readonly #durability: Durability
  readonly #pins = new Map<Machine, Pin | undefined>()
  /** The network partitions that were active at the start of each write. */
  readonly #cuts = new Map<Write, Cut[]>()
  /** The restores that have ended. A pending one belongs to an unfinished run, which is not checked. */
  readonly #restores: Restore[] = []
  /** The end of the guarantee for the bytes, and the reason why it does not cover an owner that lives longer. */
  #guarantee: { until: number; gap: Exemption } = { until: -Infinity, gap: 'late-owner' }
  /** The last time at which a disk with some of the bytes was lost. */
  #lostAt = -Infinity
  /** True if the bytes have been able to survive a lost disk at some time after `#lostAt` and within the guarantee. */
  #wasRedundant = false

  constructor(world: World, durability: Durability, root: CID, blocks: readonly string[]) {
    this.#world = world
    this.#durability = durability
    this.root = root
    this.blocks = blocks
    const watch = ({ node, name }: Machine): void => {
      node.events.on('unpinned', (pin) => {
        if (durability.index.related(blocks).some((key) => pin.blocks.has(key))) this.#checkRelease(name)
      })
    }
    world.machines.forEach(watch)
    world.events.on('added', watch)
    world.events.on('directory:rollback', ({ machine, since }) => this.#forget(machine, since))
    world.events.on('directory:erased', (machine) => this.#forget(machine))
    world.events.on('node:erasing', (machine) => this.#checkLoss(machine))
    world.events.on('backup:restored', ({ cid, content: { pin, requests }, ...source }) => {
      if (cid !== cidToText(root)) return
      const names = requests.filter(({ expireAt }) => expireAt.isZero).map(({ name }) => name)
      if (pin !== undefined && retentionOf(pin).claim === Infinity) names.push(OPERATOR)
      this.#onRestored('restored-backup', names, source)
    })
    world.events.on('node:erased', () => this.#update())
  }

  /** The writes that certainly keep the content at a time. */
  live(time = this.#now): Write[] {
    return this.writes.filter((write) => keptUntil(write, this.writes) >= time)
  }

  /** Records a write before the client sends it. */
  begin(fields: Pick<Write, 'owner' | 'kind' | 'name' | 'origin' | 'until'>): Write {
    const { owner, kind, origin } = fields
    const overrides = this.writes.filter((each) => each.owner === owner && each.seenAt.has(origin))
    const write: Write = { ...fields, startedAt: this.#now, overrides, seenAt: new Map() }
    // An explicit unpin does not wait for other peers, so it respects only the owners that its peer lists.
    const isBlind = !this.live().some(
      (each) => each.owner !== OPERATOR && each.kind !== 'restore' && each.seenAt.has(origin)
    )
    if (owner === OPERATOR && kind === 'remove' && isBlind) this.#endGuarantee('concurrent-unpin')
    this.#cuts.set(write, [...this.#world.fabric.cuts])
    this.writes.push(write)
    for (const { revival, later } of this.#restores) if (revival.precedesRequestOn(origin)) later.push(write)
    this.#update()
    return write
  }

  /** Records the outcome of a write. A `rejected` write had no effect, and a `failed` write may have taken effect. */
  end(write: Write, outcome: 'acknowledged' | 'rejected' | 'failed'): void {
    const { scenario, fabric } = this.#world
    const { origin } = write
    if (outcome === 'rejected') this.writes.splice(this.writes.indexOf(write), 1)
    write.isAcknowledged = outcome === 'acknowledged'
    if (write.isAcknowledged) write.seenAt.set(origin, this.#now)
    // A Raft leader can still commit a forwarded request.
    if (write.isAcknowledged || scenario.consensus === 'crdt') write.endedAt = this.#now
    if (write.kind === 'restore' && outcome !== 'rejected') {
      const names = this.writes.map((each) => (each.owner === OPERATOR ? OPERATOR : each.name))
      this.#onRestored('restored-trash', names, { origin, hasFailed: outcome === 'failed' })
    }
    const separates = (cut: Cut, { host }: Machine): boolean =>
      fabric.cuts.has(cut) && cut(host, origin.host) && cut(origin.host, host)
    if (scenario.consensus === 'crdt')
      write.unseen = this.writes.filter((each) => this.#cuts.get(each)?.some((cut) => separates(cut, each.origin)))
    this.#update()
  }

  /** Records which writes have reached a machine, from the pin and the pin requests that it lists for the CID. */
  observe(machine: Machine, pin: Pin | undefined, requests: readonly PinRequest[]): void {
    const names = new Set([pin, ...requests].map((each) => each?.name))
    this.#pins.set(machine, pin)
    for (const write of this.writes) {
      const { kind, name, overrides, seenAt } = write
      const isVisible =
        kind === 'remove'
          ? overrides.some((each) => each.seenAt.has(machine)) && !overrides.some((each) => names.has(each.name))
          : names.has(name) ||
            (kind === 'restore' && isBinding(write) && pin !== undefined && pin.expireAt.seconds <= 0)
      if (isVisible && !seenAt.has(machine)) seenAt.set(machine, this.#now)
    }
    this.#update()
  }

  /** Returns the first difference between the requests that a recovered peer lists for the CID and the promises. */
  checkRequests(requests: readonly PinRequest[]): string | undefined {
    const listed = this.writes.filter((write) => !isRemoval(write) && requests.some(({ name }) => name === write.name))
    const lost = this.live(Infinity).find(
      ({ owner, kind }) => owner !== OPERATOR && kind !== 'restore' && !listed.some((each) => each.owner === owner)
    )
    if (lost !== undefined) return `has lost the request ${lost.name}`
    const allowed = lastingWrites(this.writes)
    const isDue = (write: Write): boolean => this.#world.finalChecks.applies('owners', this.#revivalsOf(write))
    const ended =
      listed.find((write) => !allowed.includes(write) && isDue(write)) ?? requests.find(({ replacedBy }) => replacedBy)
    return ended && `still has the removed, replaced or expired request ${ended.name}`
  }

  /** Returns the first problem of the content in a recovered cluster. Requests that are listed count as owners. */
  async check(reader: Machine, pin: Pin | undefined, requests: readonly PinRequest[]): Promise<string | undefined> {
    const { finalChecks, members } = this.#world
    for (const { isAcknowledged, isLost = false, kind } of this.writes)
      if (kind !== 'prune') finalChecks.applies('owners', { 'failed-request': !isAcknowledged, 'lost-change': isLost })
    const owner = this.live(Infinity)[0] ?? requests.find(({ failure }) => failure === '')
    if (owner !== undefined) {
      if (pin === undefined || pin.expireAt.seconds > 0) return `is unpinned or expires, although ${owner.name} owns it`
      // The loss itself was checked when it happened.
      const error =
        finalChecks.applies('owners', { 'lost-content': !this.isStored }) && (await tryRead(reader, this.root))
      return error ? `is unreadable: ${error}` : undefined
    }
    const claims = lastingWrites(this.writes).filter((each) => each.owner === OPERATOR)
    const isClaimed = pin !== undefined && pin.expireAt.seconds <= 0
    const isDue = finalChecks.applies('owners', {
      'concurrent-claim': isClaimed && claims.some(isBinding),
      'failed-request': isClaimed && claims.length > 0,
      ...(isClaimed && this.#revivalsOf({ name: OPERATOR, owner: OPERATOR }))
    })
    if (!isDue) return undefined
    if (pin !== undefined) return 'has no owner, but is still pinned'
    const blocks = this.#durability.index.related(this.blocks)
    const holder = members.find(({ node }) => blocks.some((key) => node.repository.isPinned(key)))
    return holder && `has no owner, but the IPFS node of ${holder.name} still pins its blocks`
  }

  get #now(): number {
    return this.#world.scheduler.now
  }

  /** Returns whether each kind of restore may have brought back an owner, without a removal after that restore. */
  #revivalsOf({ name, owner }: Pick<Write, 'name' | 'owner'>): Record<Restore['reason'], boolean> {
    const removes = (write: Write): boolean =>
      write.owner === owner && write.kind === 'remove' && isFinal(write, this.writes)
    const lasting = this.#restores.filter(({ names, later }) => names.includes(name) && !later.some(removes))
    const has = (wanted: Restore['reason']): boolean => lasting.some(({ reason }) => reason === wanted)
    return { 'restored-trash': has('restored-trash'), 'restored-backup': has('restored-backup') }
  }

  #onRestored(reason: Restore['reason'], names: readonly string[], source: RevivalSource): void {
    this.#restores.push({ reason, names, revival: new Revival(this.#world, source, ['pinset', 'records']), later: [] })
  }

  #checkRelease(peer: string): void {
    const { checks, timeline, scenario } = this.#world
    const { until, gap } = this.#guarantee
    const wasStored = this.isStored
    const [owner] = this.live()
    const isInTrash = this.#now < until + scenario.trashRetention
    this.#update()
    if (!wasStored || (owner === undefined && !isInTrash)) return
    const isChecked = checks.applies('owners', {
      [gap]: !this.isStored && !isInTrash,
      'recent-disk-loss': !this.isStored && Math.min(until, this.#now) - this.#lostAt < CONFIRMATION_WINDOW
    })
    if (!isChecked || this.isStored) return
    const reason = until < this.#now ? 'the trash must still keep it' : `${owner?.name} owns it`
    timeline.fail('owners', `${peer} released the last replica of ${cidToText(this.root)}, although ${reason}`)
  }

  #checkLoss({ name, node: { repository } }: Machine): void {
    const { checks, timeline, scenario } = this.#world
    const { index, repositories } = this.#durability
    if (!index.related(this.blocks).some((key) => repository.isPinned(key))) return
    this.#update()
    const mustSurvive = this.#wasRedundant && scenario.rmin > 1 && index.lossesOf(this.blocks, repository) === 1
    const isLost = !index.isReadable(
      this.blocks,
      repositories.filter((each) => each !== repository)
    )
    if (this.live().length > 0 && checks.applies('owners', { 'no-redundancy': isLost && !mustSurvive }) && isLost)
      timeline.fail('owners', `${cidToText(this.root)} was lost with the disk of ${name}`)
    this.#lostAt = this.#now
  }

  /** An owner extends the guarantee if it reaches a majority in time. After a gap, it must first reach all peers. */
  #update(): void {
    const { machines, scenario } = this.#world
    const { index, repositories } = this.#durability
    this.isStored = index.isReadable(this.blocks, repositories)
    const secured = this.live().filter(
      ({ owner, seenAt }) => seenAt.size > machines.length / 2 || (owner === OPERATOR && scenario.consensus === 'raft')
    )
    if (!this.isStored) this.#guarantee.until = -Infinity
    else if (secured.length === 0) this.#endGuarantee('late-owner')
    else if (this.#guarantee.until > this.#now || this.#isSettled(secured))
      this.#guarantee = { until: Math.max(...secured.map((each) => keptUntil(each, this.writes))), gap: 'late-owner' }
    const isStable = this.#guarantee.until > this.#now && this.#now - this.#lostAt > CONFIRMATION_WINDOW
    this.#wasRedundant = isStable && (this.#wasRedundant || index.tolerates(this.blocks, repositories, 1))
  }

  #isSettled(secured: readonly Write[]): boolean {
    const { members } = this.#world
    if (this.live().length === this.writes.length) return true
    const since = this.#now - SETTLE_TIME
    const hasPin = (machine: Machine): boolean => {
      const pin = this.#pins.get(machine)
      const isHolder = pin?.type === 'pin' && pin.allocations?.includes(machine.id) === true
      return machine.isUp && pin !== undefined && (!isHolder || machine.node.repository.holds(cidToText(this.root)))
    }
    return (
      members.every(hasPin) &&
      secured.some(({ seenAt }) => members.every((machine) => (seenAt.get(machine) ?? Infinity) < since))
    )
  }

  #endGuarantee(gap: Exemption): void {
    if (this.#guarantee.until > this.#now) this.#guarantee = { until: this.#now, gap }
  }

  /**
   * Records that a machine has lost writes.
   *
   * @param since - the time of the first unsynced write, or undefined if synced writes are lost too
   */
  #forget(machine: Machine, since?: number): void {
    for (const write of this.writes) {
      const { seenAt, origin, owner } = write
      if (since !== undefined && (origin === machine || (seenAt.get(machine) ?? 0) < since)) continue
      const isCommitted = owner === OPERATOR && this.#world.scenario.consensus === 'raft'
      if (seenAt.delete(machine) && seenAt.size === 0 && !isCommitted) write.isLost = true
    }
    this.#update()
  }
}
