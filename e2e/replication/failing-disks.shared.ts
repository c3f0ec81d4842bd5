/**
 * Disks fail under running IPFS nodes, and no operator acts. The grace period takes two minutes of real time, so all
 * disks of a suite fail together, each on its own peer of one cluster.
 */
import { execFileSync } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { HealthCheck } from '@ipfs-cluster/api'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { pathOf } from '../../scripts/jest/needs.ts'
import { clientOf } from '../harness/client.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'
import { HangingDisk, VirtualDisk } from '../harness/virtual-disk.ts'

export interface Cell {
  readonly node: 'embedded' | 'kubo'
  /** The directory that is on the disk. */
  readonly scope: 'blocks' | 'repository'
  readonly fault: 'dies' | 'turns read-only' | 'hangs' | 'is unmounted'
}

/** Milliseconds from the faults until health must have named each peer, and until the replicas must be back. */
const DEADLINES = { health: 180_000, repair: 420_000 }
const TIMEOUT = 600_000

/** A peer whose disk fails. */
interface Victim {
  readonly peer: Peer
  fail(): void
  /** Makes the disk work again, and restarts the programs that need it. */
  recover(): Promise<void>
}

/** The pins of a victim. */
interface Pins {
  /** Has its other replica on a healthy peer. */
  readonly shared: CID
  /** Has no other replica. */
  readonly sole: CID
  /** Was added after a disk turned read-only, before any peer had noticed that. */
  late?: CID
}

/** Two healthy peers, and the victims. */
class DiskBed implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack()
  readonly #directory = this.#stack.use(temporaryDirectory()).path
  /** Disposed after the programs that use them. */
  readonly #disks = this.#stack.use(new AsyncDisposableStack())
  readonly #hanging: HangingDisk[] = []
  #namespace!: Namespace
  cluster!: TestCluster
  healthy!: readonly [keeper: Peer, spare: Peer]

  async start(): Promise<void> {
    this.#namespace = this.#stack.use(await Namespace.open())
    const env = { CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '3s' }
    this.cluster = this.#stack.use(new TestCluster({ namespace: this.#namespace, intervals: 'default', env }))
    this.healthy = [await this.#makePeer(), await this.#makePeer()]
  }

  async makeVictim({ node, scope, fault }: Cell): Promise<Victim> {
    const home = join(this.#directory, randomUUID())
    mkdirSync(home)
    const kubo = node === 'kubo' ? await startKubo(pathOf('kubo'), home, this.#namespace) : undefined
    this.#stack.defer(() => kubo?.kill())
    await kubo?.stop()
    const peer = await this.#makePeer(kubo, join(home, 'user'))
    this.#stack.defer(async () => (peer.running ? peer.killWithNode() : undefined))
    const repository = kubo === undefined ? join(peer.directory, 'peer/ipfs') : join(home, 'ipfs')
    const path = scope === 'blocks' ? join(repository, 'blocks') : repository

    const saved = join(home, 'saved')
    if (existsSync(path)) renameSync(path, saved)
    const disk = this.#disks.use(fault === 'hangs' ? await HangingDisk.mount(path) : new VirtualDisk(path, 2048))
    if (existsSync(saved)) cpSync(saved, path, { recursive: true })
    execFileSync('sync', ['--file-system', path])
    await kubo?.start()

    if (disk instanceof HangingDisk) {
      this.#hanging.push(disk)
      return { peer, fail: () => disk.hang(), recover: async () => disk.resume() }
    }
    const method = fault === 'dies' ? 'losePower' : fault === 'is unmounted' ? 'unplug' : 'turnReadOnly'
    const recover = async (): Promise<void> => {
      await Promise.all([peer.killWithNode(), kubo?.kill()])
      disk.restorePower()
      await kubo?.start()
      await this.cluster.join(peer)
    }
    const fail = (): void => {
      // Kubo does not sync its blocks, and would lose the newest ones.
      execFileSync('sync', ['--file-system', path])
      disk[method]()
    }
    return { peer, fail, recover }
  }

  /** Uploads a file of several blocks, with one replica on each of these peers. */
  async add(peers: readonly Peer[], flags = '--wait'): Promise<CID> {
    const file = join(this.#directory, randomUUID())
    writeFileSync(file, randomBytes(600_000))
    const placement = `--rmin ${peers.length} --rmax ${peers.length} --allocations ${peers.map(({ id }) => id).join()}`
    return CID.parse(await ctl(this.healthy[0], `add --quieter ${flags} ${placement} ${file}`))
  }

  async allocations(cid: CID): Promise<string[]> {
    const pin = (await (await fetch(`${this.healthy[0].rest}/allocations/${String(cid)}`)).json()) as {
      allocations: string[]
    }
    return pin.allocations.sort()
  }

  async problems(): Promise<HealthCheck[]> {
    return (await clientOf(this.healthy[0]).healthChecks()).filter(({ state }) => !['ok', 'unknown'].includes(state))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A process that waits for a disk cannot always be killed.
    for (const disk of this.#hanging) disk.resume()
    await this.#stack.disposeAsync()
  }

  #makePeer(kubo?: Kubo, directory?: string): Promise<Peer> {
    return this.cluster.make(OUR_BINS, { ipfsPort: kubo?.port, ...(directory !== undefined && { directory }) })
  }
}

/**
 * Defines the tests of some cells, which share one cluster. They run in order, because the last ones end the faults.
 */
export function testFailingDisks(cells: readonly Cell[]): void {
  const bed = new DiskBed()
  const victims = new Map<Cell, Victim & Pins>()
  /** Has a replica on every peer, so that no peer is free. */
  let everywhere: CID
  let failedAt = 0
  const untilDeadline = async (deadline: number, condition: () => Promise<boolean>): Promise<void> => {
    await until(condition, Math.max(10_000, failedAt + deadline - performance.now())).catch(async (cause: unknown) => {
      const problems = (await bed.problems()).map(({ name, text }) => `${name}: ${text}`)
      throw new Error(['timed out with these health checks:', ...problems].join('\n'), { cause })
    })
  }
  const isOnHealthyPeers = async (cid: CID): Promise<boolean> =>
    (await Promise.all(bed.healthy.map((peer) => storesIntact(peer, cid)))).every(Boolean)
  const rows = cells.map((cell) => [`the disk with the ${cell.scope} of ${cell.node} ${cell.fault}`, cell] as const)

  beforeAll(async () => {
    await bed.start()
    const made = new Map<Cell, Victim>()
    for (const cell of cells) made.set(cell, await bed.makeVictim(cell))
    await bed.cluster.joinAll(bed.cluster.peers)
    const [keeper, spare] = bed.healthy
    everywhere = await bed.add(bed.cluster.peers)
    for (const [cell, victim] of made) {
      const pins = { shared: await bed.add([keeper, victim.peer]), sole: await bed.add([victim.peer]) }
      expect(await Promise.all([victim.peer, spare].map((peer) => storesIntact(peer, pins.shared)))).toEqual([
        true,
        false
      ])
      victims.set(cell, { ...victim, ...pins })
    }
    for (const victim of victims.values()) victim.fail()
    failedAt = performance.now()
    for (const [{ fault }, victim] of victims)
      if (fault === 'turns read-only') victim.late = await bed.add([keeper, victim.peer], '--local')
  }, TIMEOUT)
  afterAll(() => bed[Symbol.asyncDispose]())

  describe('health names the peer', () => {
    it.each(rows)('when %s', async (_, cell) => {
      const { id } = victims.get(cell)!.peer
      // A node whose repository fails can also exit or stop responding, and so can the peer that embeds it.
      const checks = cell.scope === 'blocks' && cell.fault !== 'hangs' ? ['pinning'] : ['pinning', 'ipfs']
      if (cell.node === 'embedded' && cell.scope === 'repository' && cell.fault === 'hangs') checks.push('peers')
      await untilDeadline(DEADLINES.health, async () =>
        (await bed.problems()).some(({ name, peers }) => checks.includes(name) && peers.includes(id))
      )
    })
  })

  describe('the replication factor returns', () => {
    it.each(rows)(
      'when %s',
      async (_, cell) => {
        const { peer, shared, late } = victims.get(cell)!
        await untilDeadline(DEADLINES.repair, () => isOnHealthyPeers(late ?? shared))
        await untilDeadline(DEADLINES.repair, async () => !(await bed.allocations(late ?? shared)).includes(peer.id))
        // Replicas that a read-only disk still returns need not move.
        if (late !== undefined) await until(async () => (await storesIntact(peer, shared)) || isOnHealthyPeers(shared))
      },
      TIMEOUT
    )
  })

  it('allocates new pins to the healthy peers, and advises a drain', async () => {
    const file = join(bed.healthy[0].directory, 'new')
    writeFileSync(file, randomBytes(1000))
    const cid = CID.parse(await ctl(bed.healthy[0], `add --quieter --wait --rmin 2 --rmax ${cells.length + 2} ${file}`))
    expect(await bed.allocations(cid)).toEqual(bed.healthy.map(({ id }) => id).sort())
    expect((await bed.problems()).find(({ name }) => name === 'pinning')?.advice).toContain('peers drain')
  })

  it('keeps the replicas that have no free peer or no intact replica, and reports why', async () => {
    expect(await bed.allocations(everywhere)).toEqual(bed.cluster.peers.map(({ id }) => id).sort())
    for (const { peer, sole } of victims.values()) expect(await bed.allocations(sole)).toContain(peer.id)
    const texts = async (): Promise<string> => (await bed.problems()).map(({ text }) => text).join('\n')
    await until(async () => /cannot repair .*because no peer is available/.test(await texts()))
    await until(async () => /pins? ha(s|ve) no replica/.test(await texts()))
  })

  it(
    'has released none of them when the disks return',
    async () => {
      for (const victim of victims.values()) await victim.recover()
      await until(async () => (await bed.problems()).every(({ name }) => !['pinning', 'ipfs', 'peers'].includes(name)))
      await discardUnpinned(bed.cluster.peers)
      const count = async (cid: CID): Promise<number> =>
        (await Promise.all(bed.cluster.peers.map((peer) => storesIntact(peer, cid)))).filter(Boolean).length
      expect(await count(everywhere)).toBe(bed.cluster.peers.length)
      // A pin of a node that was down has been reallocated, and may have moved by now.
      for (const [cell, { shared, sole }] of victims)
        expect([cell, (await count(sole)) >= 1, (await count(shared)) >= 2]).toEqual([cell, true, true])
    },
    TIMEOUT
  )
}
