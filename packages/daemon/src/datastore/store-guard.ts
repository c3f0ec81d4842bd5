/**
 * Detects a data directory that is not the one that this peer used last: missing, empty, restored from an older copy,
 * or from another peer. Such a directory is consistent in itself, so the evidence has to be outside it.
 *
 * Each directory contains a *stamp* with a random ID and a generation, and the peer directory stores a copy of all
 * stamps. The generation increases at the start, every minute and at the stop, in the directories first. A crash in
 * between therefore never makes a directory look older. A directory with data but without a stamp was created by the Go
 * release, or by a repair.
 */
import { randomUUID } from 'node:crypto'
import { readdir, readFile, rm, rmdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { ClusterError, shellWord } from '@ipfs-cluster/api'
import { loadFacts, readPeerstore, writeFileAtomic } from '@ipfs-cluster/config'
import type { PeerConfig, PeerDirectory, ServiceConfigInit } from '@ipfs-cluster/config'
import { hasDatabase } from '@ipfs-cluster/datastore'
import { CLUSTER_RECORD } from './cluster-record.ts'
import { findDatastore } from './find.ts'

const STAMP_FILE = 'STAMP'
const STAMPS_FILE = 'stores.json'

/** Milliseconds between two generations. A copy that was made in the last interval before a crash is not detected. */
export const STAMP_INTERVAL = 60_000

/** `pinset` is the datastore of a CRDT peer, and `cache` is the datastore of a Raft peer. */
type StoreName = 'pinset' | 'cache' | 'raft' | 'records'

interface Stamp {
  readonly id: string
  readonly generation: number
}

type Consensus = ServiceConfigInit['consensus']

/** Content of stores.json. It keeps the stamps of the consensus that is not in use. */
interface Stamps extends Partial<Record<StoreName, Stamp | undefined>> {
  /** The consensus of the last run. */
  consensus?: Consensus | undefined
  /** The consensus that the operator has chosen since the last run. */
  chosen?: Consensus | undefined
}

/** The problem of a store. `hidden` means that the current pinset is stored for the other consensus. */
type Fault = 'missing' | 'older' | 'foreign' | 'hidden'

const NAMES: Record<Consensus, string> = { crdt: 'CRDT', raft: 'Raft' }

const PROBLEMS: Record<Exclude<Fault, 'hidden'>, string> = {
  missing: 'is missing or empty, but this peer has stored data there',
  older: 'is older than the one that this peer used last',
  foreign: 'belongs to another peer'
}

/** The stores that a peer has to fetch again from the other members. */
export interface StoreLosses {
  /** The datastore is missing or older. */
  readonly datastore: boolean
  /** The Raft directory is missing or older. */
  readonly raft: boolean
}

export class StoreGuard {
  readonly #directory: string
  readonly #file: string
  readonly #locations: Partial<Record<StoreName, string>>
  readonly #consensus: Consensus
  #stamps: Stamps

  private constructor(directory: string, locations: Partial<Record<StoreName, string>>, stamps: Stamps) {
    this.#directory = directory
    this.#file = join(directory, STAMPS_FILE)
    this.#locations = locations
    this.#consensus = locations.raft === undefined ? 'crdt' : 'raft'
    this.#stamps = stamps
  }

  /** Reads the stamps, and changes nothing. @throws the errors of {@link findDatastore} */
  static async open({ config, directory }: Pick<PeerConfig, 'config' | 'directory'>): Promise<StoreGuard> {
    const { location } = await findDatastore({ config, directory })
    const { raft } = config.consensus
    const own = raft
      ? { cache: location, raft: resolve(raft.dataFolder || join(directory.path, 'raft')) }
      : { pinset: location }
    const stamps = await readStamps(directory)
    return new StoreGuard(directory.path, { ...own, records: join(directory.path, 'records') }, stamps)
  }

  /** Explains how to carry the pins over, if the last run used the other consensus. */
  get switchWarning(): string | undefined {
    const { consensus: last = this.#consensus } = this.#stamps
    return last === this.#consensus ? undefined : switchWarning(this.#directory, last)
  }

  /**
   * @param hasOthers - see {@link hasOtherWriters}
   * @throws ClusterError `ERR_STORE_LOST` for the store of another peer, or if no other peer can replace a lost one
   */
  async check(hasOthers: boolean): Promise<StoreLosses> {
    const lost = new Set<StoreName>()
    for (const [name, location] of this.#stores()) {
      const fault = await this.#faultOf(name, location)
      // Lost records never stop the start: they report their own loss, and the peer has to run for their restore.
      const isReplaceable = hasOthers || name === 'cache' || name === 'records'
      if (fault === 'foreign' || (fault !== undefined && !isReplaceable)) throw this.#refusal(name, location, fault)
      if (fault !== undefined) lost.add(name)
    }
    return { datastore: lost.has('pinset') || lost.has('cache'), raft: lost.has('raft') }
  }

  /**
   * Checks the pinset for commands that read it. They must not report a lost or hidden pinset as empty.
   *
   * @param isChosen - true if the operator has named the consensus for this command
   * @throws ClusterError `ERR_STORE_LOST` if the store of the pinset is missing or hidden
   */
  async checkPresent(isChosen = false): Promise<void> {
    for (const [name, location] of this.#stores()) {
      const fault = hasPinset(name) ? await this.#faultOf(name, location, isChosen) : undefined
      if (fault === 'missing' || fault === 'hidden') throw this.#refusal(name, location, fault)
    }
  }

  /** Starts a new generation of the stores that exist. Call it only after {@link check}. */
  async renew(): Promise<void> {
    const stamps: Stamps = { ...this.#stamps, consensus: this.#consensus, chosen: undefined }
    for (const [name, location] of this.#stores()) {
      const last = this.#stamps[name]
      const found = await readStamp(location)
      const generation = Math.max(last?.generation ?? 0, found?.generation ?? 0) + 1
      const stamp = { id: (last ?? found)?.id ?? randomUUID(), generation }
      const exists = await hasData(name, location)
      if (exists) await writeFileAtomic(join(location, STAMP_FILE), JSON.stringify(stamp), 0o600)
      // A volume that was unmounted meanwhile is still expected.
      stamps[name] = exists ? stamp : last
    }
    await this.#save(stamps)
  }

  /** Accepts any state of the pinset, after it was deleted or replaced on purpose. */
  async forgetPinset(): Promise<void> {
    const forgotten = { pinset: undefined, cache: undefined, raft: undefined, consensus: undefined, chosen: undefined }
    if (Object.keys(this.#stamps).length > 0) await this.#save({ ...this.#stamps, ...forgotten })
    for (const [name, location] of this.#stores())
      if (name !== 'records') await rm(join(location, STAMP_FILE), { force: true })
    await rm(join(this.#directory, CLUSTER_RECORD), { force: true })
    // Scripts for the Go release expect no Raft directory after a cleanup, and only the stamp has kept it from being
    // removed.
    if (this.#locations.raft !== undefined) await rmdir(this.#locations.raft).catch(() => {})
  }

  async #save(stamps: Stamps): Promise<void> {
    await writeStamps(this.#file, stamps)
    this.#stamps = stamps
  }

  #stores(): [StoreName, string][] {
    return Object.entries(this.#locations) as [StoreName, string][]
  }

  async #faultOf(name: StoreName, location: string, isChosen = false): Promise<Fault | undefined> {
    const { [name]: last, consensus = this.#consensus, chosen } = this.#stamps
    if (hasPinset(name) && !isChosen && ![consensus, chosen].includes(this.#consensus)) return 'hidden'
    if (last === undefined) return undefined
    if (!(await hasData(name, location))) return 'missing'
    const found = (await readStamp(location)) ?? last
    if (found.id !== last.id) return 'foreign'
    return found.generation < last.generation ? 'older' : undefined
  }

  #refusal(name: StoreName, location: string, fault: Fault): ClusterError {
    if (fault === 'hidden') {
      const last = this.#consensus === 'raft' ? 'crdt' : 'raft'
      return new ClusterError(
        'ERR_STORE_LOST',
        `the pinset of this peer is stored for ${NAMES[last]}, but service.json selects ${NAMES[this.#consensus]}. ` +
          `Correct service.json, or repeat "init --force" with "--consensus ${last}". To switch without the pins, pass ` +
          `"--consensus ${this.#consensus}" instead. ${carryOver(this.#directory, last)}`
      )
    }
    const discard =
      name === 'records'
        ? `mv ${shellWord(location)} ${shellWord(`${location}.old`)}`
        : `ipfs-cluster-service -c ${shellWord(this.#directory)} state cleanup`
    const alternative =
      fault === 'missing'
        ? ''
        : `, or "rm ${shellWord(this.#file)}" to use the directory as it is, with its outdated expiries and removals`
    return new ClusterError(
      'ERR_STORE_LOST',
      `${location} ${PROBLEMS[fault]}. Check the volume and the configuration. To accept the loss, run "${discard}"${alternative}`
    )
  }
}

/**
 * Records that the operator has chosen a consensus, so that the peer starts with it although the pinset is stored for
 * the other consensus. The directory must be locked.
 *
 * @returns a warning with the commands that carry the pins over; undefined if the consensus stays the same
 */
export async function chooseConsensus(directory: PeerDirectory, chosen: Consensus): Promise<string | undefined> {
  const stamps = await readStamps(directory)
  if (stamps.consensus === undefined) return undefined
  await writeStamps(join(directory.path, STAMPS_FILE), { ...stamps, chosen })
  return stamps.consensus === chosen ? undefined : switchWarning(directory.path, stamps.consensus)
}

function switchWarning(directory: string, last: Consensus): string {
  return `the consensus has changed, so the ${NAMES[last]} pinset is kept but not used. ${carryOver(directory, last)}`
}

function carryOver(directory: string, from: Consensus): string {
  const state = `ipfs-cluster-service -c ${shellWord(directory)} state`
  const file = join(directory, 'pinset.json')
  return (
    `To carry the pins over, run "${state} export --consensus ${from} -f ${shellWord(file)}" and ` +
    `"${state} import ${shellWord(file)}" while the peer is stopped`
  )
}

/** True if the configuration, the facts or the peerstore name a peer from which this one accepts the pinset. */
export async function hasOtherWriters(
  { config, identity, directory }: Pick<PeerConfig, 'config' | 'identity' | 'directory'>,
  bootstrap: readonly string[] = []
): Promise<boolean> {
  const { followerMode, peerAddresses, peerstoreFile } = config.cluster
  const { trustedPeers = '*' } = config.consensus.crdt ?? {}
  const named = trustedPeers === '*' ? (config.consensus.raft?.initPeerset ?? []) : trustedPeers
  const { trusted, revoked } = await loadFacts(directory.facts)
  if (followerMode || [...named, ...trusted].some((peer) => peer !== identity.id && !revoked.includes(peer)))
    return true
  if (trustedPeers !== '*') return false
  const peerstore = await readPeerstore(resolve(directory.path, peerstoreFile || directory.peerstore)).catch(() => '')
  const addresses = [...bootstrap, ...peerAddresses, ...peerstore.split('\n').map((line) => line.trim())]
  return addresses.some((address) => address.startsWith('/') && !address.endsWith(identity.id))
}

function hasPinset(name: StoreName): boolean {
  return name === 'pinset' || name === 'raft'
}

async function hasData(name: StoreName, location: string): Promise<boolean> {
  if (name !== 'raft') return hasDatabase(location)
  const names = await readdir(location).catch((): string[] => [])
  return names.includes('raft.db') || names.includes('snapshots')
}

async function readStamps({ path }: PeerDirectory): Promise<Stamps> {
  return (await readJson(join(path, STAMPS_FILE))) ?? {}
}

function writeStamps(file: string, stamps: Stamps): Promise<void> {
  return writeFileAtomic(file, `${JSON.stringify(stamps)}\n`, 0o600)
}

async function readStamp(location: string): Promise<Stamp | undefined> {
  const { id, generation } = ((await readJson(join(location, STAMP_FILE))) ?? {}) as Partial<Stamp>
  return typeof id === 'string' && typeof generation === 'number' ? { id, generation } : undefined
}

/** Resolves to undefined for a file that is absent or damaged, which is no evidence of anything. */
function readJson(path: string): Promise<unknown> {
  return readFile(path, 'utf8')
    .then(JSON.parse)
    .catch(() => undefined)
}
