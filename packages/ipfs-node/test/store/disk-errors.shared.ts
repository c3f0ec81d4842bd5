/** A sweep of I/O errors, after https://sqlite.org/testing.html#ioerrtesting. */
import { appendFile, cp, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { collect, pseudoRandom } from '@ipfs-cluster/testing/ipfs-node/support'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { Blocks } from '../../src/dag/blocks.ts'
import { messageOf } from '../../src/errors.ts'
import { GarbageCollector } from '../../src/pins/garbage-collector.ts'
import { Leases } from '../../src/pins/leases.ts'
import { Pins } from '../../src/pins/pins.ts'
import { Repo } from '../../src/repo/repo.ts'
import { BlockStore } from '../../src/store/block-store.ts'
import { Scrubber } from '../../src/store/scrubber.ts'
import { Segments } from '../../src/store/segments.ts'
import { FailingDisk, OPERATIONS } from './failing-disk.ts'
import type { Fault, Operation } from './failing-disk.ts'

interface Block {
  cid: CID
  data: Uint8Array
}

interface Dag {
  name: string
  root: CID
  blocks: Block[]
}

/** A root that links a leaf, and a block with another leaf. */
function dag(name: string, seed: number): Dag {
  const [first, second] = [0, 100].map((i) => rawBlock(pseudoRandom(600, seed + i))) as [Block, Block]
  const inner = cborBlock([second.cid])
  const root = cborBlock([first.cid, inner.cid])
  return { name, root: root.cid, blocks: [first, second, inner, root] }
}

/** The runbook cannot add these two again, so only the disk has their blocks. */
const OLD = dag('old', 1)
const NEW = dag('new', 2)
const WITH_SOURCE = dag('with a source', 3)
const REMOVED = dag('removed', 4)

/** The storage of a node, without its background tasks. */
async function openNode(path: string) {
  await using stack = new AsyncDisposableStack()
  const repo = stack.adopt(await Repo.open(path, { profile: 'offline', log() {} }), (opened) => opened.close())
  const { database, blocksPath: directory } = repo
  const checkDirectory = (): Promise<void> => repo.checkBlocks()
  const store = new BlockStore(database, new Segments({ directory, segmentSize: 2500, reserve: 0, checkDirectory }))
  stack.defer(() => store.close())
  await store.open()
  const blocks = new Blocks({ store })
  const leases = new Leases()
  const pins = new Pins({ database, blocks, leases })
  await pins.acceptedLosses.load()
  // A rebuilt index does not suspend this collector, as if the operator had resumed it at once.
  const collector = new GarbageCollector({ blocks, pins, leases })
  const cleanups = stack.move()
  return { store, blocks, leases, pins, collector, close: () => cleanups.disposeAsync() }
}

type Node = Awaited<ReturnType<typeof openNode>>

async function add({ blocks, leases, pins, store }: Node, { root, blocks: content }: Dag): Promise<void> {
  using lease = leases.acquire()
  for (const [i, { cid, data }] of content.entries()) {
    await blocks.put(cid, data, lease)
    // Another client flushes in the middle of the upload, and gets the error.
    if (i === 1) await store.flush().catch(() => {})
  }
  await pins.record(root, 'recursive', { lease })
}

async function scrub({ store }: Node): Promise<void> {
  const round = Promise.withResolvers<void>()
  // The scrubber saves its progress at the end of a round, and logs a failure.
  const components = { store, database: { get: () => undefined, write: async () => round.resolve() } }
  const scrubber = new Scrubber({ ...components, log: () => round.resolve() }, { dutyCycle: 1 })
  scrubber.start()
  await round.promise
  await scrubber.stop()
}

/** One run of the workload and the runbook, whose steps may fail. */
class Run {
  /** The DAGs whose pins were acknowledged. */
  readonly pinned = new Set([OLD])
  /** Errors that are no evidence of loss, but were reported as one. */
  readonly misreported: string[] = []
  node: Node | undefined
  readonly #path: string

  constructor(path: string) {
    this.#path = path
  }

  async workload(): Promise<void> {
    await this.#add(NEW)
    await this.#add(WITH_SOURCE)
    await this.#step(({ pins }) => pins.add(OLD.root, 'recursive'))
    await this.#verify()
    await this.#step(({ pins }) => pins.remove(REMOVED.root, { recursive: true }))
    await this.#step(({ collector }) => collect(collector.collect()))
    await this.#step(scrub)
    await this.stop()
    // The operator accepts the directory as it is, so the index is rebuilt.
    await writeFile(join(this.#path, 'blocks/stamp'), '')
    await this.#step(async () => {})
  }

  async runbook(): Promise<void> {
    const failed = await this.#verify()
    await this.#step(({ pins }) => collect(pins.markIncomplete()))
    await this.#step(({ pins }) => pins.acceptedLosses.replace(failed))
    for (const { root } of this.pinned) {
      await this.#step(({ pins }) => pins.add(root, 'recursive', { onAcceptedLoss: () => {} }))
    }
    await this.#add(WITH_SOURCE)
    await this.#step(({ collector }) => collect(collector.collect()))
  }

  async stop(): Promise<void> {
    await this.node?.close().catch(() => {})
    this.node = undefined
  }

  /** Starts the node unless it runs, like a supervisor. */
  async start(): Promise<Node> {
    return (this.node ??= await openNode(this.#path))
  }

  async #step(action: (node: Node) => Promise<unknown>): Promise<boolean> {
    try {
      await action(await this.start())
      return true
    } catch {
      return false
    }
  }

  async #add(content: Dag): Promise<void> {
    if (await this.#step((node) => add(node, content))) this.pinned.add(content)
  }

  /** @returns the blocks that read as missing or unreadable */
  async #verify(): Promise<CID[]> {
    const failed: CID[] = []
    await this.#step(async ({ blocks, store }) => {
      for (const { cid } of [...this.pinned].flatMap((each) => each.blocks)) {
        await blocks.get(cid, { offline: true, readLeaves: true }).catch((err: unknown) => {
          failed.push(cid)
          const isUnreadable = messageOf(err).startsWith(`cannot read block ${cid.toString()}: 0000`)
          if (!isUnreadable && store.segments.unscanned().length === 0) this.misreported.push(messageOf(err))
        })
      }
    })
    return failed
  }
}

/** Checks the bytes of all acknowledged pins, and that the totals of the segments match the index. */
async function expectIntact({ blocks, store }: Node, pinned: Iterable<Dag>): Promise<void> {
  for (const { name, blocks: content } of pinned) {
    const isIntact = async ({ cid, data }: Block): Promise<boolean | string> =>
      blocks.getUncached(cid).then((bytes) => Buffer.compare(bytes, data) === 0, messageOf)
    expect([name, await Promise.all(content.map(isIntact))]).toEqual([name, content.map(() => true)])
  }
  expect(store.segments.totals().count).toBe((await collect(store.entries())).length)
}

/** Checks that the running node has recovered. */
async function expectHealed(node: Node, pinned: Set<Dag>): Promise<void> {
  const { pins, store, collector } = node
  await store.rescan()
  await expectIntact(node, pinned)
  await add(node, WITH_SOURCE)
  pinned.add(WITH_SOURCE)
  for (const { root } of pinned) await pins.add(root, 'recursive')
  await pins.remove(REMOVED.root, { recursive: true }).catch(() => {})
  expect(await collect(pins.markIncomplete())).toEqual([])
  await collect(collector.collect())
  expect(await store.has(REMOVED.root.multihash.bytes)).toBe(false)
}

/** Fills a repo in which a compaction moves pinned blocks, and leaves it as a crash does. */
async function makeTemplate(path: string): Promise<void> {
  const node = await openNode(path)
  for (const [i, { cid, data }] of OLD.blocks.entries()) {
    await node.blocks.put(cid, data)
    await node.blocks.put(REMOVED.blocks[i]!.cid, REMOVED.blocks[i]!.data)
  }
  for (const { root } of [OLD, REMOVED]) await node.pins.add(root, 'recursive')
  const newest = node.store.segments.all().at(-1)!.path
  await node.close()
  await appendFile(newest, 'the start of a block')
}

/** Milliseconds for the faults of one operation. The long test has hundreds for reads. */
const TIMEOUT = 900_000

/** Operations that the workload does not reach, because only a node with a bucket makes them. */
const BUCKET_ONLY: readonly Operation[] = ['rename']

/**
 * Defines a test for each file operation.
 *
 * @param faultsOf - lists the faults of an operation that a run without faults calls `calls` times
 */
export function sweepDiskErrors(faultsOf: (calls: number) => Omit<Fault, 'operation'>[]): void {
  let directory: string
  let counted: Map<Operation, number>

  async function run(fault?: Fault): Promise<FailingDisk> {
    const path = join(directory, 'repo')
    await rm(path, { recursive: true, force: true })
    await cp(join(directory, 'template'), path, { recursive: true })
    const cell = new Run(path)
    using disk = new FailingDisk(fault)
    try {
      await cell.workload()
      await cell.runbook()
      counted ??= new Map(disk.calls)
      if (fault?.times === Infinity) {
        // The disk is repaired only after a restart has met the fault too.
        await cell.stop()
        await cell.runbook()
        await cell.stop()
      }
      disk.fault = undefined
      expect(cell.misreported).toEqual([])
      await expectHealed(await cell.start(), cell.pinned)
      await cell.stop()
      await expectIntact(await cell.start(), cell.pinned)
      if (fault === undefined) expect(cell.pinned.size).toBe(3)
      return disk
    } finally {
      await cell.stop()
    }
  }

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'disk-errors-'))
    await makeTemplate(join(directory, 'template'))
    await run()
  })

  afterAll(() => rm(directory, { recursive: true, force: true }))

  it('reaches every file operation', () => {
    expect(OPERATIONS.filter((operation) => !counted.has(operation))).toEqual(BUCKET_ONLY)
  })

  it.each(OPERATIONS.filter((operation) => !BUCKET_ONLY.includes(operation)))(
    'loses no block, and recovers, if %s fails',
    async (operation) => {
      const problems: string[] = []
      for (const fault of faultsOf(counted.get(operation) ?? 0)) {
        const problem = await run({ operation, ...fault }).then(
          ({ failures }) => (failures > 0 ? undefined : 'the fault did not occur'),
          messageOf
        )
        if (problem !== undefined) problems.push(`${fault.code}, ${fault.times} times after ${fault.after}: ${problem}`)
      }
      expect(problems).toEqual([])
    },
    TIMEOUT
  )
}

/** Numbers of calls that fail: once, for a while, and for good. */
export const DURATIONS = [1, 12, Infinity]
