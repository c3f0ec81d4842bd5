import { access, link, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { DEFAULT_REPAIR_INTERVAL } from '@ipfs-cluster/merkle-crdt'
import { messageOf, RepeatingTask, syncDirectory } from '@ipfs-cluster/runtime'
import {
  isDamage,
  isDatabaseFile,
  isVolume,
  levelDatastore,
  rebuiltLocation,
  salvage,
  workLocation
} from '@ipfs-cluster/datastore'
import type { Datastore, FileDatastore } from '@ipfs-cluster/datastore'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CrdtConsensus } from './index.ts'
import { CHECK_SHARE, DEFERRED_CHECK_SHARE, MIN_REBUILD_INTERVAL, RECENT_CHECK_INTERVAL } from './defaults.ts'

/** Options of a {@link DatastoreRecovery}. */
export interface DatastoreRecoveryInit {
  /** Directory of the datastore. */
  location: string
  datastore: FileDatastore
  replica: CrdtConsensus
  /** Creates a consensus over another datastore, without hooks or network. */
  replicaOn: (datastore: Datastore) => CrdtConsensus
  /** Milliseconds between two checks of all files. 0 disables the periodic check. */
  checkInterval: number
  log: Logger
}

/**
 * Rebuilds a damaged datastore from its intact entries, at the start and while the peer runs. The damaged directory is
 * kept; missing changes are fetched from other peers. The new directory replaces the old one only when it is complete,
 * so that a process killed during a rebuild starts it again.
 */
export class DatastoreRecovery {
  readonly #init: DatastoreRecoveryInit
  /** File that requests a rebuild at the next start: entries were malformed although the checksums match. */
  readonly #request: string
  readonly #check: RepeatingTask
  readonly #recentCheck: RepeatingTask
  #isRunning = false
  #isDamaged = false
  #rebuilding: Promise<void> | undefined
  #rebuiltAt = -Infinity

  constructor(init: DatastoreRecoveryInit) {
    const { location, checkInterval, log } = init
    // Deferred tables are verified even if periodic checks are off.
    const interval = checkInterval > 0 ? checkInterval : DEFAULT_REPAIR_INTERVAL
    this.#init = init
    this.#request = workLocation(location, 'damaged')
    const onError = (err: unknown): void => log.error(`could not check the files of the datastore: ${messageOf(err)}`)
    this.#check = new RepeatingTask({
      name: 'datastore-check',
      interval,
      delay: interval,
      run: (signal) => this.#verify(signal),
      onError
    })
    this.#recentCheck = new RepeatingTask({
      name: 'datastore-recent-check',
      interval: RECENT_CHECK_INTERVAL,
      run: (signal) => this.#verifyRecent(signal),
      onError
    })
  }

  /** True from the detection of damage until a rebuild succeeds. */
  get isDamaged(): boolean {
    return this.#isDamaged
  }

  /** Wraps the datastore with recovery. Start this instead of the datastore itself. */
  readonly store: Startable = {
    start: async (options) => {
      const { datastore } = this.#init
      await this.#moveIntoPlace()
      const found = await readFile(this.#request, 'utf8').catch(() => undefined)
      if (found !== undefined && (await isThere(this.#init.location))) await this.#rebuild(found, options)
      try {
        await datastore.open({ ...options, defersOldTables: true })
      } catch (err) {
        if (!isDamage(err)) throw err
        await this.#rebuild(messageOf(err), options)
        await datastore.open(options)
      }
    },
    afterStart: () => {
      this.#isRunning = true
      this.#isDamaged = false
      this.#check.start()
      this.#recentCheck.start()
      if (this.#init.datastore.hasUnverifiedTables) this.#check.runNow()
    },
    beforeStop: async () => {
      this.#isRunning = false
      await Promise.all([this.#check.stop(), this.#recentCheck.stop()])
      await this.#rebuilding
    },
    stop: () => this.#init.datastore.close()
  }

  /**
   * Starts a rebuild of the datastore in use, unless one is running. Reads and writes wait while the files are
   * replaced.
   */
  onDamage(reason: string): void {
    if (!this.#isRunning || this.#rebuilding !== undefined) return
    this.#isDamaged = true
    const { log } = this.#init
    if (performance.now() - this.#rebuiltAt < MIN_REBUILD_INTERVAL) {
      log.error(`the datastore is damaged again (${reason}): replace the disk, then restart the peer`)
      return
    }
    this.#rebuiltAt = performance.now()
    this.#rebuilding = this.#rebuildInUse(reason)
      .catch((err: unknown) => log.error(`could not rebuild the datastore: ${messageOf(err)}`))
      .finally(() => (this.#rebuilding = undefined))
  }

  /** Requests a rebuild at the next start if the error reports a damaged datastore. */
  async requestRebuild(error: unknown): Promise<void> {
    if (isDamage(error)) await writeFile(this.#request, messageOf(error)).catch(() => {})
  }

  async #verify(signal: AbortSignal): Promise<void> {
    const { datastore, checkInterval, log } = this.#init
    const isDeferred = datastore.hasUnverifiedTables
    if (isDeferred) log.info('verifying the older tables of the datastore in the background')
    else if (checkInterval <= 0) return
    const damage = await datastore.verify({ signal, share: isDeferred ? DEFERRED_CHECK_SHARE : CHECK_SHARE })
    if (damage !== undefined) this.onDamage(damage)
    else if (isDeferred) log.info('verified all tables of the datastore')
  }

  async #verifyRecent(signal: AbortSignal): Promise<void> {
    if (this.#isDamaged) return
    const damage = await this.#init.datastore.verifyRecent({ signal })
    if (damage !== undefined) this.onDamage(damage)
  }

  /** Copies most entries while the damaged datastore is in use, and later writes while it is closed. */
  async #rebuildInUse(reason: string): Promise<void> {
    const { datastore, replica } = this.#init
    await this.#begin(reason)
    await this.#copyIntact()
    await replica.replaceStore(() =>
      datastore.replaceFiles(async () => {
        await this.#copyIntact()
        await this.#replace()
      })
    )
    this.#isDamaged = false
  }

  async #rebuild(reason: string, { signal }: AbortOptions = {}): Promise<void> {
    signal?.throwIfAborted()
    await this.#begin(reason)
    await this.#copyIntact()
    await this.#replace()
  }

  async #begin(reason: string): Promise<void> {
    this.#init.log.error(`THE DATASTORE IS DAMAGED (${reason}). Rebuilding it from its intact entries`)
    await rm(this.#next, { recursive: true, force: true })
  }

  /** Copies intact entries that the new datastore lacks. */
  async #copyIntact(): Promise<void> {
    const { location, replica, datastore, log } = this.#init
    const next = levelDatastore({ location: this.#next })
    await next.open()
    try {
      const adopter = this.#init.replicaOn(next)
      const count = await salvage(
        location,
        (key, value) => replica.isIntactBlock(key, value),
        (store) => adopter.importStore(store)
      )
      log.info(`recovered ${count} intact changes from the damaged datastore: ${await adopter.state.count()} pins`)
      // The new datastore inherits the high-water mark of the old one, so that the loss is detected.
      next.highWaterMark.write(datastore.highWaterMark.read() ?? '')
    } finally {
      await next.close()
    }
  }

  async #replace(): Promise<void> {
    const { location, log } = this.#init
    const aside = asideLocation(location)
    if (isVolume(location)) await rename(this.#next, workLocation(location, 'complete'))
    else await rename(location, aside)
    await this.#moveIntoPlace(aside)
    await rm(this.#request, { force: true })
    log.error(
      `rebuilt the datastore and moved the damaged files to ${aside}. Check the disk, then delete that directory`
    )
  }

  /** Directory of the new datastore until it is complete. */
  get #next(): string {
    return rebuiltLocation(this.#init.location)
  }

  /** Moves the new datastore into place. If the old one is missing, the new one is complete, even after a crash. */
  async #moveIntoPlace(aside = asideLocation(this.#init.location)): Promise<void> {
    const { location } = this.#init
    if (!(await isThere(location)) && (await isThere(this.#next))) await rename(this.#next, location)
    const complete = workLocation(location, 'complete')
    if (!(await isThere(complete))) return
    // A volume cannot be renamed, so its files are replaced. Links keep the source complete, to repeat this after a
    // kill.
    await moveFiles(location, aside)
    for (const name of (await readdir(complete)).filter(isDatabaseFile)) {
      const from = join(complete, name)
      const to = join(location, name)
      // Some file systems, such as exFAT, have no hard links, so the file is copied if linking fails.
      await link(from, to).catch(async () => writeFile(to, await readFile(from), { flush: true }))
    }
    await rename(complete, this.#next)
    await syncDirectory(location)
    await rm(this.#next, { recursive: true })
  }
}

/**
 * Starts a datastore whose data has another source. A damaged one is replaced by an empty one.
 *
 * @param recovery - a sentence for the log about how the data is restored
 */
export function replacedIfDamaged(datastore: Datastore, location: string, log: Logger, recovery: string): Startable {
  return {
    start: async (options) => {
      try {
        await datastore.open(options)
      } catch (err) {
        if (!isDamage(err)) throw err
        await moveAside(location, log, `${messageOf(err)}. ${recovery}`)
        await datastore.open(options)
      }
    },
    stop: () => datastore.close()
  }
}

/** Moves the files of a closed, damaged datastore to a new directory, and logs that directory after the message. */
export async function moveAside(location: string, log: Logger, message: string): Promise<void> {
  const aside = asideLocation(location)
  await moveFiles(location, aside)
  log.error(`${message}. Check the disk, then delete ${aside}`)
}

function asideLocation(location: string): string {
  return workLocation(location, `damaged-${new Date().toISOString().replaceAll(/[:.]/g, '-')}`)
}

async function moveFiles(from: string, to: string): Promise<void> {
  await mkdir(to, { mode: 0o700 })
  for (const name of (await readdir(from)).filter(isDatabaseFile)) await rename(join(from, name), join(to, name))
}

function isThere(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false
  )
}
