import { randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { open, rename, rm, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf, syncDirectory } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { migrateRaftLog } from '../../legacy/raft-log.ts'
import type { StoredPin } from '../../state/index.ts'
import {
  DAMAGED_DATABASE,
  DATABASE,
  EMPTY_LOG,
  EntryType,
  moveToBackup,
  namesIn,
  NEW_CLUSTER_TERMS,
  RaftLogStore,
  readRecords,
  removeData,
  SnapshotFiles,
  SNAPSHOTS
} from '@ipfs-cluster/raft'
import type { RaftLog, SnapshotFile, SnapshotPosition } from '@ipfs-cluster/raft'
import { ImportId } from './import-id.ts'
import type { RaftComponents, RaftInit } from './interface.ts'
import { RaftState } from './raft-state.ts'
import { encodeStatePins, verifyStatePins } from './state-file.ts'

const NO_DATA = new Uint8Array(0)

/** Index of an imported snapshot, as in the Go release. */
const IMPORT_INDEX = 2

/**
 * Log, vote and snapshots in the data directory, and the pinset that results from them. The directory is the only
 * source of truth ([decision](../../../../../docs/dev/decisions/0051-raft-storage.md)). Works without other peers.
 */
export class RaftDisk {
  readonly store: RaftLogStore
  readonly state: RaftState
  readonly snapshots: SnapshotFiles
  readonly #peerId: PeerId
  readonly #datastore: RaftComponents['datastore']
  readonly #init: Pick<RaftInit, 'backupsRotate' | 'dataFolder' | 'importPeerset' | 'initPeerset'>
  readonly #log: Logger
  /** The newest snapshot when the directory was read. */
  #snapshot: SnapshotFile | undefined
  /** True if {@link store} holds the content of the directory. */
  #isRead = false

  constructor(components: RaftComponents, init: RaftInit) {
    this.#peerId = components.peerId
    this.#datastore = components.datastore
    this.#init = init
    this.#log = components.logger.forComponent('raft')
    this.store = new RaftLogStore(init.dataFolder)
    this.state = new RaftState(components)
    this.snapshots = new SnapshotFiles(init.dataFolder, this.#log, verifyStatePins)
  }

  /**
   * Loads the vote and the log.
   *
   * @throws ClusterError `ERR_DATASTORE_CORRUPT` if they are damaged, and there are no other members to repair them
   */
  async load(): ReturnType<RaftLogStore['load']> {
    const damage = this.#isRead ? undefined : await this.#read()
    if (damage !== undefined) await this.#continueWithoutLog(damage)
    return this.store.load()
  }

  /**
   * Opens the stored pinset without taking part in the cluster, for programs that read it while the peer is stopped.
   * It includes all changes in the log, because the leader may have acknowledged any of them.
   *
   * @throws ClusterError `ERR_DATASTORE_CORRUPT` if the log is damaged, and no pinset is cached
   */
  async open(): Promise<void> {
    const damage = await this.#read()
    if (damage !== undefined) {
      if (this.state.size === 0) throw damage
      return this.#log.error(`${damage.message}. Using the ${this.state.size} pins that this peer last applied`)
    }
    const { log } = await this.store.load()
    await this.#discardForeignState(log)
    // A leader may yet replace the last entries, and a running peer must see their unpins.
    if (this.state.applied.last.index < log.last.index) await this.state.saveRunId(undefined)
    await this.#applyUpTo(log, log.last.index)
  }

  /** Moves all data to a backup, with a snapshot of the pins. */
  async clean(): Promise<void> {
    await this.#setAside()
    await this.state.clean()
  }

  /** Replaces the pinset. All peers of the cluster must import the same pins, or start empty and be added. */
  async replaceAll(pins: AsyncIterable<readonly StoredPin[]>): Promise<void> {
    const { dataFolder } = this.#init
    const before = this.state.applied.configuration.voters
    const draft = join(dataFolder, 'import.tmp')
    await rm(draft, { recursive: true, force: true })
    const position: SnapshotPosition = {
      last: { index: IMPORT_INDEX, term: 1 },
      configuration: this.#firstServers(await this.#peersAfterImport()),
      configurationIndex: 1
    }
    const id = new ImportId()
    async function* pieces(): AsyncGenerator<Uint8Array> {
      for await (const some of pins) {
        id.add(some)
        yield encodeStatePins(some)
      }
    }
    try {
      await new SnapshotFiles(draft, this.#log, verifyStatePins).write(position, pieces())
      await this.clean()
      await rename(join(draft, SNAPSHOTS), join(dataFolder, SNAPSHOTS))
      await syncDirectory(dataFolder)
    } finally {
      await rm(draft, { recursive: true, force: true })
      // The directory is empty, and so is removed, only if a failed import has created it.
      await rmdir(dataFolder).catch(() => {})
    }
    const { ballot } = await this.load()
    await this.store.write([{ type: 'saveBallot', ballot: { ...ballot, cluster: id.toString() } }])
    await this.openState()
    this.#logImportedMembers(position.configuration.voters, before)
  }

  /**
   * Returns the other members after an import. The peerstore file also lists peers that were removed or never joined,
   * which would count for the quorum.
   */
  async #peersAfterImport(): Promise<PeerId[]> {
    const { importPeerset = [], initPeerset = [] } = this.#init
    const listed = (importPeerset.length > 0 ? importPeerset : initPeerset).filter((peer) => peer !== this.#peerId)
    const { log } = await this.store.load()
    const members = listed.filter((peer) => log.configuration.configuration.voters.includes(peer))
    const former = [log.snapshot, ...log.slice(1, log.last.index)].flatMap((each) => each.configuration?.voters ?? [])
    return members.length > 0 ? members : listed.filter((peer) => !former.includes(peer))
  }

  #logImportedMembers(members: readonly PeerId[], before: readonly PeerId[]): void {
    const dropped = before.filter((peer) => !members.includes(peer))
    if (dropped.length > 0) {
      this.#log.warn(
        `the import removed the Raft members that are not in the peerstore file: ${dropped.join(', ')}. ` +
          'To add them back, start them with --bootstrap, or add their addresses to that file and import again'
      )
    }
    this.#log.info(
      members.length === 1
        ? 'this peer is the only member after the import'
        : `members after the import: ${members.join(', ')}. Import the same file on each of them, or run ` +
            '"ipfs-cluster-service state raft force-new-cluster" to start this peer alone'
    )
  }

  /**
   * Makes this peer the only member of its cluster, with all changes in its log: the last resort when most other
   * members are lost permanently. The remaining members must delete their data and be added again.
   *
   * @returns the previous members besides this peer
   * @throws ClusterError `ERR_NOT_SUPPORTED` if this peer was not a member of a cluster
   */
  async forceNewCluster(): Promise<PeerId[]> {
    const damage = await this.#read()
    if (damage !== undefined) throw damage
    const peerId = this.#peerId
    const { ballot, log } = await this.store.load()
    const { voters } = log.configuration.configuration
    if (!voters.includes(peerId)) {
      throw new ClusterError(
        'ERR_NOT_SUPPORTED',
        'cannot force a new cluster: this peer is not a voting member of an existing cluster'
      )
    }
    const { isNew: _, ...kept } = ballot
    const term = ballot.term + NEW_CLUSTER_TERMS
    const configuration = { voters: [peerId], learners: [] }
    const index = log.last.index + 1
    await this.store.write([
      { type: 'append', entries: [{ index, term, type: EntryType.configuration, data: NO_DATA, configuration }] },
      { type: 'saveBallot', ballot: { ...kept, term, vote: undefined } }
    ])
    return voters.filter((voter) => voter !== peerId)
  }

  #firstServers(others = this.#init.initPeerset ?? []): { voters: PeerId[]; learners: PeerId[] } {
    return { voters: [...new Set([...others, this.#peerId])], learners: [] }
  }

  /** Continues with existing data, or founds a new cluster. */
  async begin(): Promise<void> {
    await this.load()
    if (!(await this.store.isEmpty())) return
    const configuration = this.#firstServers()
    await this.store.write([
      { type: 'append', entries: [{ index: 1, term: 1, type: EntryType.configuration, data: NO_DATA, configuration }] },
      { type: 'saveBallot', ballot: { term: 1, vote: undefined, isNew: true } }
    ])
  }

  /**
   * Continues as a member that may have lost acknowledged entries. The stored ballot keeps {@link begin} from founding
   * a cluster.
   */
  async awaitLeader(): Promise<void> {
    const { ballot } = await this.load()
    this.#log.warn(
      `this member has lost Raft data in ${this.#init.dataFolder}, and waits to fetch it from a leader. If the other ` +
        'members have lost theirs too, run "ipfs-cluster-service state cleanup", and restore a backup'
    )
    await this.store.write([{ type: 'saveBallot', ballot: { ...ballot, term: Math.max(1, ballot.term), isNew: true } }])
  }

  /** Brings the pinset up to the last entry that is known to be committed, and ties it to the log. */
  async openState(): Promise<void> {
    const { log } = await this.load()
    await this.snapshots.removeUnfinished()
    await this.#discardForeignState(log)
    // The ID is new in each run, because copies of a directory can continue with different entries at the same index
    // and term.
    const runId = randomUUID()
    await this.store.saveRunId(runId)
    await this.state.saveRunId(runId)
    await this.#applyUpTo(log, this.store.commit)
    const { voters } = log.configuration.configuration
    // The entries of a single voter are all committed.
    if (voters.length === 1 && voters[0] === this.#peerId) await this.#applyUpTo(log, log.last.index)
    this.store.setCommit(this.state.applied.last.index)
  }

  /** Saves a snapshot at a graceful shutdown, because `state export` of the Go release ignores the log. */
  async close(): Promise<void> {
    this.#isRead = false
    await this.#saveSnapshot()
  }

  async #saveSnapshot(): Promise<void> {
    try {
      const saved = (await this.snapshots.newest())?.position.last.index ?? 0
      if (saved === 0 && this.state.size === 0) return
      if (saved < this.state.applied.last.index) await this.state.save(this.snapshots)
    } catch (err) {
      this.#log.warn(`could not save a snapshot: ${messageOf(err)}. The log still has all changes`)
    }
  }

  /**
   * Reads the directory into the store.
   *
   * @returns the error if it is damaged; the store then holds the intact part
   */
  async #read(): Promise<ClusterError | undefined> {
    this.#isRead = false
    await this.state.open()
    try {
      await this.#readFiles()
    } catch (err) {
      if (err instanceof ClusterError && err.code === 'ERR_DATASTORE_CORRUPT') return err
      throw err
    }
    this.#isRead = true
    return undefined
  }

  async #readFiles(): Promise<void> {
    const { dataFolder } = this.#init
    await migrateRaftLog(this.#datastore, dataFolder)
    this.#snapshot = await this.snapshots.newest()
    const snapshot = this.#snapshot?.position
    const { index = 0, term = 0 } = snapshot?.last ?? {}
    // Only an import leaves a snapshot without a log. Otherwise, votes and entries were lost.
    const ballot = index === IMPORT_INDEX ? { term, vote: undefined } : { ...EMPTY_LOG.ballot, term }
    this.store.reset({ ...EMPTY_LOG, ballot, snapshot })
    if ((await namesIn(dataFolder)).includes(DATABASE)) await this.#readDatabase()
    const { log } = await this.store.load()
    if (log.last.index === 0 && this.store.runId === undefined && !(await this.snapshots.isEmpty())) {
      throw new ClusterError('ERR_DATASTORE_CORRUPT', `all snapshots in ${dataFolder} are damaged`)
    }
  }

  async #readDatabase(): Promise<void> {
    const { dataFolder } = this.#init
    const { header, entries } = await readRecords(join(dataFolder, DATABASE))
    const base = entries[0] === undefined ? header.base : entries[0].index - 1
    const isComplete = (): boolean => (this.#snapshot?.position.last.index ?? 0) >= base
    const { last } = this.state.applied
    const isInLog = last.index === base || entries[last.index - base - 1]?.term === last.term
    if (!isComplete() && isInLog && (await this.state.isFrom(header.runId))) {
      this.#snapshot = await this.state.save(this.snapshots)
      this.#log.warn(
        `the snapshot in ${dataFolder} was missing or damaged, so this peer rebuilt it from its pinset. Check the disk`
      )
    }
    const snapshot = this.#snapshot?.position
    const term = snapshot?.last.term ?? 0
    const ballot = header.ballot.term < term ? { ...header.ballot, term, vote: undefined } : header.ballot
    this.store.reset({ ...header, ballot, snapshot, entries })
    if (!isComplete()) {
      throw new ClusterError(
        'ERR_DATASTORE_CORRUPT',
        `the snapshot that precedes the log in ${dataFolder} is missing or damaged`
      )
    }
  }

  /**
   * Continues without a log that cannot be read. The other members store its entries, and this peer may not vote before
   * it has fetched them.
   *
   * @throws ClusterError `ERR_DATASTORE_CORRUPT` if there are no other members
   */
  async #continueWithoutLog(err: ClusterError): Promise<void> {
    const { dataFolder, initPeerset = [] } = this.#init
    const database = join(dataFolder, DATABASE)
    const known = this.state.applied.last.index > 0 ? this.state.applied : this.#snapshot?.position
    if ((known?.configuration.voters ?? initPeerset).every((voter) => voter === this.#peerId)) {
      const salvage =
        'run "ipfs-cluster-service state export" and then "state import" to keep the ' +
        `${this.state.size} pins that were last applied, `
      const advice = `restore the Raft data from a backup, or remove ${database} to continue with the remaining data`
      throw new ClusterError(
        'ERR_DATASTORE_CORRUPT',
        `${messageOf(err)}, and no other peer has this data. To recover, ${this.state.size > 0 ? salvage : ''}${advice}`
      )
    }
    this.#log.error(
      `${messageOf(err)}. This peer continues without the damaged data and fetches the missing entries from other peers`
    )
    // The log is copied instead of moved, because a peer without a log would found a new cluster after a crash.
    if ((await namesIn(dataFolder)).includes(DATABASE)) await copy(database, join(dataFolder, DAMAGED_DATABASE))
    const { ballot } = await this.store.load()
    await this.state.clean()
    await this.store.write([{ type: 'saveBallot', ballot: { ...ballot, term: Math.max(1, ballot.term), isNew: true } }])
    this.#isRead = true
  }

  /** True if the state results from this log, and includes no entry that the log lacks. */
  async #isStateOf(log: RaftLog): Promise<boolean> {
    const { index, term } = this.state.applied.last
    return (
      (await this.state.isFrom(this.store.runId)) && (index < log.snapshot.last.index || log.termAt(index) === term)
    )
  }

  async #discardForeignState(log: RaftLog): Promise<void> {
    if (await this.#isStateOf(log)) return
    const { dataFolder } = this.#init
    const { size, applied } = this.state
    if (size > 0 && applied.last.index > log.last.index) {
      this.#log.warn(
        `${dataFolder} was removed or replaced: discarding the ${size} pins of the previous run. Their content ` +
          'stays on the IPFS node. If this is unexpected, stop the peer and check data_folder and its volume'
      )
    } else if (log.last.index > 1) this.#log.info(`loading the pinset from ${dataFolder}`)
    await this.state.clean()
  }

  async #applyUpTo(log: RaftLog, index: number): Promise<void> {
    if (this.state.applied.last.index < log.snapshot.last.index) {
      const isCurrent = this.#snapshot?.position.last.index === log.snapshot.last.index
      const file = isCurrent ? this.#snapshot : await this.snapshots.newest()
      if (file !== undefined) await this.state.restore(file)
    }
    await this.state.apply(log.slice(1, index))
  }

  /** Empties the directory. Keeps a backup unless the directory has never contained a pin. */
  async #setAside(): Promise<void> {
    const { dataFolder, backupsRotate = 6 } = this.#init
    const damage = await this.#read()
    const { log } = await this.store.load()
    if (await this.#isStateOf(log)) await this.#saveSnapshot()
    const hasCommands = log.slice(1, log.last.index).some(({ type }) => type === EntryType.command)
    if (damage !== undefined || hasCommands || !(await this.snapshots.isEmpty())) {
      this.#log.warn(`moved the Raft data in ${dataFolder} to ${await moveToBackup(dataFolder, backupsRotate)}`)
    }
    await removeData(dataFolder)
    this.store.reset(EMPTY_LOG)
    this.#isRead = false
  }
}

/** Node's `copyFile` calls `fchown`, for which the system call filter of a hardened systemd unit kills the process. */
async function copy(from: string, to: string): Promise<void> {
  const file = await open(to, 'w', 0o600)
  try {
    for await (const chunk of createReadStream(from)) await file.writeFile(chunk as Buffer)
  } finally {
    await file.close()
  }
}
