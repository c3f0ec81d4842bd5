import { rename, rm } from 'node:fs/promises'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/utils'
import type { Logger } from '@ipfs-cluster/utils'
import type { StoredPin } from '../../state/index.ts'
import { NEW_CLUSTER_TERMS } from './core/core.ts'
import type { Ballot, Entry, SnapshotMark } from './core/types.ts'
import { EntryType } from './core/types.ts'
import type { GoLog } from './go-folder.ts'
import { goLogStamp, readGoLog, rotateFolder, setGoLogAside, writeGoLog } from './go-folder.ts'
import type { RaftComponents, RaftInit } from './interface.ts'
import { RaftLogStore } from './raft-log-store.ts'
import { RaftState } from './raft-state.ts'
import { finishRestore } from './server.ts'
import { SnapshotFiles } from './snapshot-files.ts'
import { encodeStatePins } from './state-file.ts'

const NO_DATA = new Uint8Array(0)

/** Log, state and snapshots of a peer, and the folder with the files of Go peers. Works without other peers. */
export class RaftDisk {
  readonly store: RaftLogStore
  readonly state: RaftState
  readonly snapshots: SnapshotFiles
  readonly #peerId: PeerId
  readonly #init: Pick<RaftInit, 'backupsRotate' | 'dataFolder' | 'initPeerset'>
  readonly #log: Logger

  constructor(components: RaftComponents, init: RaftInit) {
    this.#peerId = components.peerId
    this.#init = init
    this.#log = components.logger.forComponent('raft')
    this.store = new RaftLogStore(components.datastore)
    this.state = new RaftState(components)
    this.snapshots = new SnapshotFiles(init.dataFolder, this.#log)
  }

  /** Vote and log, imported from a Go peer if necessary. */
  async load(): ReturnType<RaftLogStore['load']> {
    await this.#importGoLog()
    return this.store.load()
  }

  /**
   * Opens the stored pinset without taking part in the cluster, for programs that read it while the peer is stopped.
   * For the only member of a cluster it includes all acknowledged changes; for one of several, changes shortly before a
   * power failure may be missing until it runs again.
   */
  async open(): Promise<void> {
    await this.#importGoLog()
    await this.openState()
    const { log } = await this.store.load()
    const { voters } = log.configuration.configuration
    // The entries of a single voter are all committed.
    if (voters.length === 1 && voters[0] === this.#peerId) await this.state.apply(log.slice(1, log.last.index))
  }

  /** Deletes all data, and keeps a snapshot of the pins in the renamed folder. */
  async clean(): Promise<void> {
    await this.#setAside()
    await this.store.clean()
    await this.state.clean()
  }

  /** All peers of the cluster must import the same pins, or start empty and be added. */
  async replaceAll(pins: AsyncIterable<readonly StoredPin[]>): Promise<void> {
    const { dataFolder } = this.#init
    const draft = `${dataFolder}.import`
    await rm(draft, { recursive: true, force: true })
    const mark: SnapshotMark = {
      last: { index: 2, term: 1 },
      configuration: this.#firstServers(),
      configurationIndex: 1
    }
    async function* pieces(): AsyncGenerator<Uint8Array> {
      for await (const some of pins) yield encodeStatePins(some)
    }
    try {
      await new SnapshotFiles(draft, this.#log).write(mark, pieces())
      await this.#setAside()
      await rename(draft, dataFolder)
    } finally {
      await rm(draft, { recursive: true, force: true })
    }
    await this.store.clean()
    await this.open()
  }

  /**
   * Makes this peer the only member of its cluster, with all changes in its log: the last resort when most other
   * members are lost for good. Remaining ones must delete their data and be added again.
   *
   * @returns the previous members besides this one
   * @throws ClusterError `ERR_NOT_SUPPORTED` if this peer was not a member of a cluster
   */
  async forceNewCluster(): Promise<PeerId[]> {
    await this.open()
    const peerId = this.#peerId
    const { ballot, log } = await this.store.load()
    const { voters } = log.configuration.configuration
    if (!voters.includes(peerId)) {
      throw new ClusterError(
        'ERR_NOT_SUPPORTED',
        'this peer has no vote in a cluster, so there is nothing to continue from'
      )
    }
    const term = ballot.term + NEW_CLUSTER_TERMS
    const configuration = { voters: [peerId], learners: [] }
    const index = log.last.index + 1
    await this.store.write([
      { type: 'append', entries: [{ index, term, type: EntryType.configuration, data: NO_DATA, configuration }] },
      { type: 'saveBallot', ballot: { term, vote: undefined } }
    ])
    return voters.filter((voter) => voter !== peerId)
  }

  #firstServers(): { voters: PeerId[]; learners: PeerId[] } {
    return { voters: [...new Set([...(this.#init.initPeerset ?? []), this.#peerId])], learners: [] }
  }

  /** Continues with existing data, or founds a new cluster. */
  async begin(): Promise<void> {
    await this.#importGoLog()
    if (!(await this.store.isEmpty())) return
    const configuration = this.#firstServers()
    await this.store.write([
      { type: 'append', entries: [{ index: 1, term: 1, type: EntryType.configuration, data: NO_DATA, configuration }] },
      { type: 'saveBallot', ballot: { term: 1, vote: undefined, isNew: true } }
    ])
  }

  async openState(): Promise<void> {
    await this.state.open()
    await finishRestore({ store: this.store, state: this.state, snapshots: this.snapshots })
  }

  /** Imports data that a Go peer or an import has left since this program last ran. */
  async #importGoLog(): Promise<void> {
    const { dataFolder } = this.#init
    const stamp = await goLogStamp(dataFolder)
    if (!(await this.store.isEmpty()) && (stamp === '' || stamp === (await this.store.goStamp()))) return
    const snapshot = await this.snapshots.newest()
    let found: GoLog | undefined
    try {
      found = await readGoLog(dataFolder)
      if ((found?.entries[0]?.index ?? 0) > (snapshot?.mark.last.index ?? 0) + 1) {
        throw new ClusterError(
          'ERR_DATASTORE_CORRUPT',
          `the snapshot before the log in ${dataFolder} is gone or damaged`
        )
      }
    } catch (err) {
      return this.#continueWithoutGoLog(err, snapshot?.mark)
    }
    if (found === undefined && snapshot === undefined) return
    const ballot = found?.ballot ?? { term: snapshot?.mark.last.term ?? 0, vote: undefined }
    await this.store.replace(ballot, snapshot?.mark, found?.entries ?? [])
    if (snapshot === undefined) await this.state.clean()
    // From now on our log is the newer one, also after a crash.
    await this.store.saveGoStamp(stamp)
    this.#log.info(`imported the state in ${dataFolder}`)
  }

  /**
   * Continues without the log of a Go peer that cannot be read: the other members have its content, and this peer may
   * not vote before it has that, too.
   *
   * @throws ClusterError `ERR_DATASTORE_CORRUPT` if there are no other members
   */
  async #continueWithoutGoLog(err: unknown, snapshot: SnapshotMark | undefined): Promise<void> {
    const { dataFolder, initPeerset = [] } = this.#init
    const isEmpty = await this.store.isEmpty()
    const { ballot, log } = await this.store.load()
    const known = isEmpty ? snapshot?.configuration : log.configuration.configuration
    if ((known?.voters ?? initPeerset).every((voter) => voter === this.#peerId)) {
      const advice = `restore it from a backup, or remove ${dataFolder}/raft.db to continue with the remaining data`
      throw new ClusterError(
        'ERR_DATASTORE_CORRUPT',
        `${messageOf(err)}, and no other peer has what was in it: ${advice}`
      )
    }
    this.#log.error(`${messageOf(err)}. This peer continues without it, and gets the missing entries from the others`)
    if (!isEmpty) await this.store.write([{ type: 'saveBallot', ballot: { ...ballot, isNew: true } }])
    else if (snapshot !== undefined) {
      await this.store.replace({ term: snapshot.last.term, vote: undefined, isNew: true }, snapshot, [])
    }
    await setGoLogAside(dataFolder)
  }

  /** Renames the folder, with a snapshot of all pins in it. */
  async #setAside(): Promise<void> {
    const { dataFolder, backupsRotate = 6 } = this.#init
    await this.state.open()
    const { last } = this.state.applied
    const saved = (await this.snapshots.newest())?.mark.last.index ?? 0
    if (saved < last.index && (await this.state.pins.count()) > 0) await this.state.save(this.snapshots)
    await rotateFolder(dataFolder, backupsRotate)
  }

  /** Exports the files of a Go peer, which could continue where this one has stopped. */
  async exportForGo(ballot: Ballot, entries: readonly Entry[]): Promise<void> {
    const { dataFolder } = this.#init
    if (this.state.applied.last.index === 0) return
    // A complete log without pins needs no snapshot.
    if (entries[0]?.index !== 1 || (await this.state.pins.count()) > 0) await this.state.save(this.snapshots)
    await writeGoLog(dataFolder, { ballot, entries })
    await this.store.saveGoStamp(await goLogStamp(dataFolder))
  }
}
