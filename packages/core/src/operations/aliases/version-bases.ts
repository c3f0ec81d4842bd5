/**
 * Lets a holder that lacks the history of an alias walk each shared block about once. It fetches one version in full,
 * and each further one as the difference from the nearest version that it stores. Kubo gets no base, because it cannot
 * report whether a pin has lost blocks.
 */
import type { Pin } from '@ipfs-cluster/api'
import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { SIZES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { IpfsConnector, IpfsPinOptions } from '../../ipfs/interface.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { AliasTable } from './alias-table.ts'
import { isLive, isReady } from './version.ts'

/** The maximum number of versions whose pin status is read from the IPFS node. */
const MAX_CANDIDATES = 100

/** Milliseconds without progress after which a full fetch no longer delays the other versions. */
const STALL_TIME = 3000

export interface VersionBasesComponents {
  table: Pick<AliasTable, 'history' | 'aliasWith'>
  records: Pick<Records, 'has'>
  ipfs: Pick<IpfsConnector, 'pinStatus' | 'isEmbedded'>
}

type Fetch = (options: IpfsPinOptions) => Promise<void>

/** The fetch of a version without a base. */
interface FullFetch {
  /** Resolves when the fetch ends. Never rejects. */
  readonly ended: Promise<void>
  /** The callbacks that receive the progress of the fetch. */
  readonly waiters: Set<(blocks: number) => void>
}

export class VersionBases {
  readonly #components: VersionBasesComponents
  /** The running fetches, by the name of the alias. */
  readonly #fullFetches = new Map<string, FullFetch>()

  constructor(components: VersionBasesComponents) {
    this.#components = components
  }

  /** Calls `fetch` once, with a `base` if the pin is a version and the IPFS node pins another version. */
  async pin(pin: Pin, options: IpfsPinOptions, fetch: Fetch): Promise<void> {
    const name = await this.#aliasOf(pin)
    if (name === undefined || (await this.#components.ipfs.isEmbedded?.(options)) !== true) return fetch(options)
    for (;;) {
      const before = this.#fullFetches.get(name)
      const base = await this.#findBase(name, pin.cid, options)
      if (base !== undefined) return fetch({ ...options, base })
      // A fetch that has ended during the search may have pinned a base, so it also leads to another search.
      const running = this.#fullFetches.get(name) ?? before
      if (running === undefined) return this.#fetchInFull(name, options, fetch)
      await this.#waitFor(name, running, options)
    }
  }

  /**
   * Returns the alias of a pin that may use a base. A base hides the bytes of a pin, so a fetch that must still be
   * measured or checked against a quota gets none.
   */
  async #aliasOf({ cid, type, maxDepth, pinUpdate }: Pin): Promise<string | undefined> {
    const { table, records } = this.#components
    const name = type === 'pin' && maxDepth < 0 && pinUpdate === null ? table.aliasWith(cid) : undefined
    if (name === undefined) return undefined
    const wasAccepted = table.history(name).versions.some((version) => version.cid.equals(cid) && isReady(version))
    return wasAccepted && (await records.has(SIZES, pinKey(cid))) ? name : undefined
  }

  async #findBase(name: string, root: CID, { signal }: AbortOptions): Promise<CID | undefined> {
    const { table, ipfs } = this.#components
    const { versions } = table.history(name)
    const roots = versions.filter(isLive).map(({ cid }) => cid)
    const own = roots.findIndex((cid) => cid.equals(root))
    const candidates = roots
      .map((cid, position) => ({ cid, distance: Math.abs(position - own) }))
      .filter(({ cid }) => !cid.equals(root))
      .sort((a, b) => a.distance - b.distance)
    for (const { cid } of candidates.slice(0, MAX_CANDIDATES))
      if ((await ipfs.pinStatus({ cid, maxDepth: -1 }, { signal })) === 'recursive') return cid
    return undefined
  }

  async #fetchInFull(name: string, options: IpfsPinOptions, fetch: Fetch): Promise<void> {
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    const running: FullFetch = { ended, waiters: new Set() }
    const onProgress = (blocks: number): void => {
      options.onProgress?.(blocks)
      for (const waiter of running.waiters) waiter(blocks)
    }
    this.#fullFetches.set(name, running)
    try {
      await fetch({ ...options, onProgress })
    } finally {
      this.#forget(name, running)
      resolve()
    }
  }

  /**
   * Waits for a full fetch, and reports its progress as the progress of the waiting pin, which needs most of those
   * blocks too.
   */
  async #waitFor(name: string, running: FullFetch, options: IpfsPinOptions): Promise<void> {
    const wait = async (signal: AbortSignal, renew: () => void): Promise<void> => {
      const waiter = (blocks: number): void => {
        renew()
        options.onProgress?.(blocks)
      }
      running.waiters.add(waiter)
      await abortable(running.ended, { signal }).finally(() => running.waiters.delete(waiter))
    }
    try {
      await withDeadline(STALL_TIME, options.signal, wait)
    } catch {
      options.signal?.throwIfAborted()
      this.#forget(name, running)
    }
  }

  #forget(name: string, running: FullFetch): void {
    if (this.#fullFetches.get(name) === running) this.#fullFetches.delete(name)
  }
}
