import { createHash } from 'node:crypto'
import { cp, open, readdir, rm, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { TestCluster } from './cluster.ts'
import { COMPACTING, compactStore, storeOf } from './history.ts'
import type { Peer } from './peer.ts'
import { untilHeld, untilPinsetsMatch, ipfsPins, pinMany, pinnedCids, unpin } from './pins.ts'
import { until } from './until.ts'

/** Kinds of damage to a file. */
export const DAMAGES = ['one flipped bit', '512 random bytes', 'the end cut off'] as const

/** How the peer ends before the damage. If it is killed, its newest pins are in the log, otherwise in tables. */
export type Ending = 'killed' | 'stopped'

/** Result of a trial. */
export interface Outcome {
  /** Number of pins that both peers have in the end, out of {@link PINS}. */
  readonly pins: number
  /** Number of lost pins that the damaged peer has reported. */
  readonly reported: number
}

const SHARED = 360
const ALONE = 40
export const PINS = SHARED + ALONE

/** Milliseconds in which the peers must recover. */
const RECOVERY_TIMEOUT = 60_000

const DATA_FILE = /^(\d+\.(ldb|log)|MANIFEST-\d+|CURRENT|HIGH-WATER-MARK)$/

/**
 * Trials that damage a file in the datastore of a peer. There are two peers, and the damaged one has pins that the
 * other has not received. Each trial begins with the same directories.
 */
export class DamageTrials implements AsyncDisposable {
  readonly #cluster: TestCluster
  readonly #peers: readonly [damaged: Peer, healthy: Peer]
  /** All pins, beginning with those that both peers have. */
  readonly #cids: ReadonlySet<string>
  readonly #shared: ReadonlySet<string>

  private constructor(cluster: TestCluster, peers: readonly [Peer, Peer], cids: readonly string[]) {
    this.#cluster = cluster
    this.#peers = peers
    this.#cids = new Set(cids)
    this.#shared = new Set(cids.slice(0, SHARED))
  }

  /** @param options - `isCompacted`: half of the shared pins, and some removals, are only in the history bases */
  static async prepare({ isCompacted = false }: { isCompacted?: boolean } = {}): Promise<DamageTrials> {
    const cluster = new TestCluster({ env: { CLUSTER_CRDT_REPAIRINTERVAL: '5s', ...(isCompacted && COMPACTING) } })
    const damaged = await cluster.add()
    const healthy = await cluster.add()
    const cids = await pinMany(damaged, 'in tables', SHARED / 2)
    if (isCompacted) await compactBoth(cluster, cids)
    else await damaged.stop()
    await cluster.join(damaged)
    cids.push(...(await pinMany(damaged, 'in the log', SHARED / 2)))
    await untilPinsetsMatch([damaged, healthy], cids, RECOVERY_TIMEOUT)
    await healthy.stop()
    cids.push(...(await pinMany(damaged, 'alone', ALONE)))
    await damaged.kill()
    await saveDirectory(damaged, 'killed')
    await damaged.start()
    await damaged.stop()
    await saveDirectory(damaged, 'stopped')
    await saveDirectory(healthy, 'stopped')
    return new DamageTrials(cluster, [damaged, healthy], cids)
  }

  /**
   * Damages a file, starts both peers, and waits until they have recovered.
   *
   * @param seed - determines the kind and place of the damage
   * @throws Error if they do not recover in time, or list CIDs that were never pinned
   */
  async run(seed: number, ending: Ending = 'killed'): Promise<Outcome> {
    const [damaged, healthy] = this.#peers
    await restoreDirectory(damaged, ending)
    await restoreDirectory(healthy, 'stopped')
    const description = await damage(storeOf(damaged), seed)
    try {
      await this.#cluster.join(healthy)
      await this.#cluster.join(damaged)
      let pins = 0
      let reported = 0
      await until(async () => {
        const [own, other] = await Promise.all([this.#pinsOf(damaged), this.#pinsOf(healthy)])
        reported = reportedLoss(damaged)
        pins = own.size
        const isComplete = this.#shared.isSubsetOf(own) && pins + reported === PINS
        return isComplete && other.size === pins && own.isSubsetOf(other)
      }, RECOVERY_TIMEOUT).catch((cause: unknown) => {
        throw new Error(`${description}: ${pins} pins left, ${reported} reported lost\n${damaged.daemon.stderr}`, {
          cause
        })
      })
      return { pins, reported }
    } finally {
      await Promise.all([damaged.dispose(), healthy.dispose()])
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cluster[Symbol.asyncDispose]()
  }

  /** CIDs that are in the pinset of the peer and pinned on its IPFS node. */
  async #pinsOf(peer: Peer): Promise<Set<string>> {
    const [listed, cids] = await Promise.all([pinnedCids(peer), ipfsPins(peer.ipfsRpc)])
    const held = new Set(cids)
    const unknown = listed.union(held).difference(this.#cids)
    if (unknown.size > 0) throw new Error(`never pinned: ${[...unknown].join(' ')}`)
    return listed.intersection(held)
  }
}

/** Pins and unpins other CIDs, which must never return, and compacts both peers. Leaves the first one stopped. */
async function compactBoth(cluster: TestCluster, cids: readonly string[]): Promise<void> {
  const removed = await pinMany(cluster.at(0), 'removed', ALONE)
  await untilHeld(cluster.peers, [...cids, ...removed])
  await Promise.all(removed.map((cid) => unpin(cluster.at(0), cid)))
  await untilHeld(cluster.peers, cids)
  for (const peer of cluster.peers) {
    await peer.stop()
    if ((await compactStore(storeOf(peer))).deleted === 0) throw new Error('no block was deleted')
  }
  await cluster.join(cluster.at(1))
}

/** Number of lost pins in the latest report of the peer; 0 if it has reported their recovery since. */
function reportedLoss(peer: Peer): number {
  const lines = `${peer.daemon.stdout}${peer.daemon.stderr}`.matchAll(
    /(\d+) pins were lost when|number of pins has recovered/g
  )
  return Number([...lines].at(-1)?.[1] ?? 0)
}

/** Damages a random file of a datastore. Returns a description of the damage. */
async function damage(directory: string, seed: number): Promise<string> {
  const random = createHash('sha256').update(String(seed)).digest()
  const fraction = (at: number): number => random.readUInt32LE(at) / 2 ** 32
  const files: { name: string; size: number }[] = []
  for (const name of (await readdir(directory)).filter((found) => DATA_FILE.test(found)).sort()) {
    const { size } = await stat(join(directory, name))
    if (size > 0) files.push({ name, size })
  }
  // Prefer tables and logs, which have most of the bytes.
  const large = files.filter(({ name }) => /^\d/.test(name))
  const choices = [...files, ...large, ...large, ...large]
  const { name, size } = choices[Math.floor(fraction(0) * choices.length)] ?? { name: '', size: 0 }
  const path = join(directory, name)
  const at = Math.floor(fraction(4) * size)
  const kind = DAMAGES[seed % DAMAGES.length] ?? DAMAGES[0]
  if (kind === 'the end cut off') await truncate(path, at)
  else {
    await using file = await open(path, 'r+')
    const length = kind === 'one flipped bit' ? 1 : Math.min(512, size - at)
    const bytes = Buffer.alloc(length)
    await file.read(bytes, 0, length, at)
    if (kind === 'one flipped bit') bytes.writeUInt8(bytes.readUInt8() ^ (1 << (random.readUInt8(8) & 7)))
    else for (let i = 0; i < length; i += random.length) random.copy(bytes, i)
    await file.write(bytes, 0, length, at)
  }
  return `${kind} of ${name}, at ${at} of ${size} bytes`
}

async function saveDirectory(peer: Peer, name: string): Promise<void> {
  await cp(join(peer.directory, 'peer'), join(peer.directory, name), { recursive: true })
}

async function restoreDirectory(peer: Peer, name: string): Promise<void> {
  await rm(join(peer.directory, 'peer'), { recursive: true, force: true })
  await cp(join(peer.directory, name), join(peer.directory, 'peer'), { recursive: true })
}
