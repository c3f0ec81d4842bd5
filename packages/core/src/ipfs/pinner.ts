import { cidToText, ClusterError } from '@ipfs-cluster/api'
import { plainLine } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { isDagSize } from './dag-size.ts'
import { ALIVE_CHECK_INTERVAL } from './defaults.ts'
import type { IpfsPinOptions } from './interface.ts'
import { invalidResponse } from './kubo-error.ts'
import type { KuboRpc } from './kubo-rpc.ts'

export interface PinnerInit {
  /** Milliseconds without progress after which a pin fails; 0 disables the timeout. */
  pinTimeout: number
  /** Rejects if the node does not respond. */
  checkAlive(): Promise<void>
}

interface PinAddObject {
  Pins?: string[] | null
  Progress?: number
  Bytes?: unknown
  /** Why no block arrives. Only the embedded node sends it. */
  Waiting?: unknown
  /** True if no block was stored before. Only the embedded node sends it. */
  FetchedAll?: unknown
}

/** Calls that pin content. They may take days, so their timeout restarts with every block. */
export class Pinner {
  readonly #rpc: KuboRpc
  readonly #init: PinnerInit

  constructor(rpc: KuboRpc, init: PinnerInit) {
    this.#rpc = rpc
    this.#init = init
  }

  /** @param options - `onProgress` receives the number of blocks, up to twice a second */
  async add(cid: string, maxDepth: number, options: IpfsPinOptions): Promise<void> {
    const depth = maxDepth > 0 ? `max-depth=${maxDepth}&` : ''
    const name = options.name === undefined ? '' : `&name=${encodeURIComponent(options.name)}`
    const path = `pin/add?arg=${cid}&${depth}recursive=${maxDepth !== 0}&progress=true${name}`
    const timeout = this.#rpc.startTimeout(path, {
      signal: options.signal,
      milliseconds: this.#init.pinTimeout,
      setting: 'pin_timeout: time without progress'
    })
    let progress = 0
    let isPinned = false
    let stall: string | undefined
    const onObject = ({ Pins, Progress = 0, Bytes, Waiting, FetchedAll }: PinAddObject): void => {
      stall = typeof Waiting === 'string' ? plainLine(Waiting) : undefined
      if (stall !== undefined) options.onStall?.(stall)
      isPinned ||= Boolean(Pins)
      if (FetchedAll === true) options.onFetchedAll?.()
      if (isDagSize(Bytes)) options.onBytes?.(Bytes)
      if (Progress <= progress) return
      progress = Progress
      timeout.restart()
      options.onProgress?.(progress)
    }
    try {
      await this.#rpc.forEachObject<PinAddObject>(path, onObject, { timeout })
    } catch (err) {
      if (stall === undefined || !(err instanceof ClusterError) || err.code !== 'ERR_IPFS_TIMEOUT') throw err
      throw new ClusterError(err.code, `${err.message}: ${stall}`, { cause: err })
    } finally {
      timeout.dispose()
    }
    if (!isPinned) throw invalidResponse(path, 'the response does not confirm the pin')
  }

  /**
   * Pins a CID, fetching only blocks that an existing pin does not have. The existing pin stays. There is no progress,
   * so instead of a timeout, the node is checked at intervals.
   */
  async update(from: CID, to: CID, options: AbortOptions): Promise<void> {
    const path = `pin/update?arg=${cidToText(from)}&arg=${cidToText(to)}&unpin=false`
    const timeout = this.#rpc.startTimeout(path, { ...options, milliseconds: 0 })
    const check = (): void => void this.#init.checkAlive().catch((err: unknown) => timeout.abort(err))
    const timer = setInterval(check, this.#init.pinTimeout || ALIVE_CHECK_INTERVAL)
    try {
      await this.#rpc.bytes(path, { timeout })
    } finally {
      clearInterval(timer)
      timeout.dispose()
    }
  }
}
