import { tryParseCid } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { CIDS_PER_CALL } from './defaults.ts'
import type { KuboRpc } from './rpc/kubo-rpc.ts'

/** Milliseconds for which calls share one response of the node. */
const SHARING = 500

export interface WantlistWatchComponents {
  rpc: Pick<KuboRpc, 'json'>
  /** Returns whether the node stores each block. */
  has(cids: readonly CID[], options: AbortOptions): Promise<boolean[]>
  /** Aborts all requests. */
  signal: AbortSignal
}

/** The watch for one call. */
export interface CallWatch extends Disposable {
  /** Call it after progress of the call itself, whose next blocks wait behind other ones. */
  restart(): void
}

/** The wantlist of the node at one time. */
interface Snapshot {
  /** On the clock `performance.now()`. Infinity until the response arrives, so that requests to a slow node do not pile up. */
  requestedAt: number
  /** Undefined if the node has not returned it. */
  readonly wanted: Promise<ReadonlySet<string> | undefined>
  /** Results of `#isAnyStored`, by the list of CIDs. The calls of a read-ahead wait behind the same blocks. */
  readonly stored: Map<string, Promise<boolean>>
}

/**
 * Detects that a call waits behind blocks that the IPFS node fetches for others, such as pins and gateway clients. Only
 * the blocks count that the node wanted when the call became slow, so a call for a block that no node has still ends.
 */
export class WantlistWatch {
  readonly #components: WantlistWatchComponents
  #snapshot: Snapshot | undefined

  constructor(components: WantlistWatchComponents) {
    this.#components = components
  }

  /**
   * @param interval - milliseconds until the first check, and between checks. A faster call causes no request.
   * @param onProgress - called after each check that finds one of those blocks stored
   */
  watch(interval: number, onProgress: () => void): CallWatch {
    let state: { ahead?: readonly string[] } | undefined = {}
    const check = async (): Promise<void> => {
      const checked = state
      const snapshot = this.#recentSnapshot()
      const wanted = await snapshot.wanted
      if (checked === undefined || wanted === undefined) return
      const ended = checked.ahead?.filter((cid) => !wanted.has(cid)) ?? []
      checked.ahead = checked.ahead?.filter((cid) => wanted.has(cid)) ?? [...wanted]
      // A want also ends when its reader gives up.
      if (ended.length > 0 && (await this.#isAnyStored(ended, snapshot)) && checked === state) onProgress()
    }
    const timer = setInterval(() => void check(), interval).unref()
    return {
      restart() {
        state = {}
        timer.refresh()
      },
      [Symbol.dispose]() {
        state = undefined
        clearInterval(timer)
      }
    }
  }

  #recentSnapshot(): Snapshot {
    const now = performance.now()
    if (this.#snapshot !== undefined && now - this.#snapshot.requestedAt < SHARING) return this.#snapshot
    const snapshot: Snapshot = { requestedAt: Infinity, wanted: this.#readWantlist(), stored: new Map() }
    void snapshot.wanted.then(() => (snapshot.requestedAt = now))
    this.#snapshot = snapshot
    return snapshot
  }

  async #readWantlist(): Promise<ReadonlySet<string> | undefined> {
    const { rpc, signal } = this.#components
    try {
      const { Wantlist } = await rpc.json<{ Wantlist?: { '/': string }[] | null }>('bitswap/stat', { signal })
      return new Set(Wantlist?.map((link) => link['/']))
    } catch {
      // An offline node has no wantlist. The call then times out as usual.
      return undefined
    }
  }

  #isAnyStored(texts: readonly string[], { stored }: Snapshot): Promise<boolean> {
    const sample = texts.slice(0, CIDS_PER_CALL)
    return stored.getOrInsertComputed(sample.join(), async () => {
      const cids = sample.flatMap((text) => tryParseCid(text) ?? [])
      const found = await this.#components.has(cids, { signal: this.#components.signal }).catch(() => [false])
      return found.includes(true)
    })
  }
}
