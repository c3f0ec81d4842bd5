/**
 * Makes the pins of a Kubo survive a power cut (docs/concepts/data-safety.md#power-cuts-with-kubo).
 *
 * By default, Kubo syncs the record of a pin, but not its blocks. If this peer can reach their file system, it flushes
 * that before a pin counts as complete. A failed flush fails the pins that have waited for it. Until a flush works again,
 * the node counts as `unflushed`, like one on another machine, so that other pins continue.
 */
import { randomBytes } from 'node:crypto'
import { resolve } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { rawBlock } from '@ipfs-cluster/dag'
import { abortable, isTimeout, messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import type { Block, Durability } from '../interface.ts'
import { ifRefused, isNodeUnreachable } from '../kubo-error.ts'
import type { KuboRpc } from '../rpc/kubo-rpc.ts'
import { blockDatastoreOf } from './datastore-spec.ts'
import type { BlockDatastore } from './datastore-spec.ts'
import { FileSystemFlusher, FLUSH_TIMES } from './file-system-flusher.ts'
import type { FlushTimes } from './file-system-flusher.ts'
import { findRepository, hasChangedSinceStart } from './find-repository.ts'

/** Milliseconds for which the settings of the node count as current. */
const MAX_AGE = 5000

/** Milliseconds for which a caller waits for a new result, if there is an earlier one. */
const EXAMINE_WAIT = 300

/** The datastore of `ipfs init`. It is assumed if Kubo refuses to report its configuration. */
const DEFAULT_DATASTORE: BlockDatastore = { flatfsPath: 'blocks', isSynced: false }

/** The embedded node syncs its blocks, and the peers of another cluster look after their own nodes. */
const OTHER_NODE: BlockDatastore = { flatfsPath: undefined, isSynced: true }

/** Milliseconds for `repo/stat` to report the path of the repository. */
const REPO_STAT_TIMEOUT = 30_000

/** The maximum number of pins whose failed flush is remembered. A restart forgets them too. */
const MAX_FAILED = 10_000

export interface KuboDiskComponents {
  log: Logger
  rpc: KuboRpc
  /** Returns the ID of the node; undefined unless it is Kubo. */
  identify: () => Promise<PeerId | undefined>
  putBlock: (block: Block) => Promise<unknown>
}

interface Settings extends BlockDatastore {
  /** Undefined unless the node is Kubo. */
  readonly id: PeerId | undefined
  /** On the clock of `performance.now`. */
  readonly readAt: number
}

/** The response of `diag/sys`, without unused members. */
interface SystemInfo {
  environment?: { IPFS_PATH?: string }
  diskinfo?: { fstype?: unknown }
}

/** The result of a search for the repository. */
interface Place {
  /** The settings and the environment of the node at the time of the search. */
  readonly key: string
  readonly repo: string | undefined
  readonly flusher: FileSystemFlusher | undefined
}

export class KuboDisk {
  readonly #components: KuboDiskComponents
  readonly #times: FlushTimes
  readonly #witness = rawBlock(randomBytes(16))
  /** The pins whose flush has failed, by CID text. They stay incomplete until a flush works. */
  readonly #failed = new LRUCache<string, true>({ maxSize: MAX_FAILED, sizeCalculation: () => 1 })
  #settings: Settings | undefined
  #reading: Promise<Settings> | undefined
  #place: Place | undefined
  /** The settings on which {@link #durability} is based. */
  #examined: Settings | undefined
  #examining: Promise<void> | undefined
  /** Undefined until the node has been examined. */
  #durability: Durability | undefined
  #isClosed = false

  constructor(components: KuboDiskComponents, times: FlushTimes = FLUSH_TIMES) {
    this.#components = components
    this.#times = times
  }

  close(): void {
    this.#isClosed = true
    this.#place?.flusher?.close()
  }

  /** True if the node stores each block in a file, which a power cut can have emptied. */
  async hasBlockFiles(options: AbortOptions): Promise<boolean> {
    return (this.#settings ?? (await abortable(this.#read(), options))).flatfsPath !== undefined
  }

  /** See `IpfsConnector.durability`. */
  async durability(options: AbortOptions): Promise<Durability> {
    const settings = await abortable(this.#read(), options)
    if (settings !== this.#examined)
      this.#examining ??= this.#examine(settings).finally(() => (this.#examining = undefined))
    const examined = Promise.resolve(this.#examining)
    // A disk that hangs must not delay the reports of this peer, so a slow result is left to the next call.
    if (this.#durability === undefined) await abortable(examined, options)
    else await withDeadline(EXAMINE_WAIT, options.signal, (signal) => abortable(examined, { signal })).catch(() => {})
    return this.#durability ?? 'unflushed'
  }

  /**
   * Resolves when the blocks that the node has stored so far are on disk, as far as this peer can achieve that.
   *
   * @param pin - the CID of the pin that waits for the flush
   * @param options - `onWait` is called before a flush
   * @throws ClusterError `ERR_IPFS` if the flush fails or hangs
   */
  async flush(pin: string | undefined, options: AbortOptions & { onWait?: (() => void) | undefined }): Promise<void> {
    if (this.#durability === undefined) await this.durability(options)
    const flusher = this.#place?.flusher
    const hasFailed = pin !== undefined && this.#durability === 'unflushed' && this.#failed.has(pin)
    if (flusher === undefined || (this.#durability !== 'flushed' && !hasFailed)) return
    options.onWait?.()
    try {
      await flusher.flush(options)
      if (pin !== undefined) this.#failed.delete(pin)
    } catch (cause) {
      options.signal?.throwIfAborted()
      if (pin !== undefined) this.#failed.set(pin, true)
      this.#become('unflushed', messageOf(cause))
      const problem = `cannot flush the blocks of the IPFS node to disk: ${messageOf(cause)}`
      const advice = 'Check that disk, and run "ipfs-cluster-ctl health checks"'
      throw new ClusterError('ERR_IPFS', `${problem}. ${advice}`, { cause })
    }
  }

  /** Returns the current settings. Concurrent callers share the calls. */
  async #read(): Promise<Settings> {
    if (this.#settings !== undefined && performance.now() - this.#settings.readAt < MAX_AGE) return this.#settings
    this.#reading ??= this.#readSettings().finally(() => (this.#reading = undefined))
    this.#settings = await this.#reading
    return this.#settings
  }

  async #readSettings(): Promise<Settings> {
    const { rpc, identify } = this.#components
    const id = await identify()
    const response = id && (await rpc.json<{ Value?: unknown }>('config?arg=Datastore.Spec').catch(ifRefused))
    const datastore = response ? blockDatastoreOf(response.Value) : DEFAULT_DATASTORE
    return { ...(id === undefined ? OTHER_NODE : datastore), id, readAt: performance.now() }
  }

  async #examine(settings: Settings): Promise<void> {
    const { id, flatfsPath, isSynced } = settings
    const known = this.#place?.repo
    try {
      if (id === undefined || (isSynced && (known === undefined || !(await hasChangedSinceStart(known))))) {
        this.#become('synced')
      } else {
        // Only Linux has a call that flushes one file system, and waits for the result.
        const mayFlush = flatfsPath !== undefined && process.platform === 'linux'
        const flusher = mayFlush ? (await this.#locate(id, flatfsPath)).flusher : undefined
        if (flusher === undefined) throw new Error('its repository is out of reach')
        if (this.#durability !== 'flushed') await flusher.flush()
        this.#become('flushed')
      }
    } catch (err) {
      if (isNodeUnreachable(err) || (err instanceof ClusterError && err.code === 'ERR_IPFS_TIMEOUT')) throw err
      this.#become('unflushed', messageOf(err))
    }
    this.#examined = settings
  }

  /** Searches for the repository, unless the node and its disk are the same as in the last search. */
  async #locate(id: PeerId, flatfsPath: string): Promise<Place> {
    const { rpc, putBlock } = this.#components
    const { environment, diskinfo } = (await rpc.json<SystemInfo>('diag/sys').catch(ifRefused)) ?? {}
    const ipfsPath = environment?.IPFS_PATH ?? ''
    const key = JSON.stringify([id, flatfsPath, ipfsPath, diskinfo?.fstype])
    if (this.#place?.key === key) return this.#place
    const readRepoPath = (): Promise<string | undefined> =>
      withDeadline(REPO_STAT_TIMEOUT, undefined, (signal) =>
        rpc.json<{ RepoPath?: string }>('repo/stat', { signal })
      ).then(
        ({ RepoPath }) => RepoPath,
        (err: unknown) => (isTimeout(err) ? undefined : ifRefused(err))
      )
    const putWitness = (): Promise<CID> => putBlock(this.#witness).then(() => this.#witness.cid)
    const repo = await findRepository({ id, ipfsPath, flatfsPath, readRepoPath, putWitness })
    const flusher = repo === undefined ? undefined : new FileSystemFlusher(resolve(repo, flatfsPath), this.#times)
    this.#place?.flusher?.close()
    this.#place = { key, repo, flusher }
    if (this.#isClosed) flusher?.close()
    return this.#place
  }

  #become(durability: Durability, reason = ''): void {
    if (durability === this.#durability) return
    this.#durability = durability
    const { log } = this.#components
    const subject = 'Kubo does not sync its blocks (Datastore.Spec)'
    if (durability === 'flushed') log.info(`${subject}, so this peer flushes their file system after each pin`)
    if (durability === 'unflushed' && !this.#isClosed)
      log.warn(`${subject}, and this peer cannot flush them, so a power cut can lose new pins: ${reason}`)
  }
}
