import { cidToText, ClusterError } from '@ipfs-cluster/api'
import { plainLine } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { isDagSize } from './dag-size.ts'
import type { Walked } from './disk/pin-check.ts'
import type { IpfsPinOptions } from './interface.ts'
import { invalidResponse, parseResponseCid } from './kubo-error.ts'
import { MAX_DELAY } from './rpc/call-timeout.ts'
import type { KuboRpc } from './rpc/kubo-rpc.ts'
import type { WantlistWatch } from './wantlist-watch.ts'

interface PinAddObject {
  Pins?: string[] | null
  Progress?: number
  Bytes?: unknown
  /** The reason why no block arrives. Only the embedded node sends it. */
  Waiting?: unknown
  /** True if no block was stored before. Only the embedded node sends it. */
  FetchedAll?: unknown
  /**
   * The number of omitted blocks whose loss is accepted, and the first few of these blocks. Only the embedded node
   * sends them.
   */
  Lost?: number
  LostBlocks?: string[]
}

/** Checks within `pin_timeout` whether a stalled pin waits behind other blocks. */
const CHECKS_PER_TIMEOUT = 4

/** Calls that pin content. A new pin may take days, so its timeout restarts with every block that it waits for or behind. */
export class Pinner {
  readonly #rpc: KuboRpc
  readonly #wantlist: WantlistWatch

  constructor(rpc: KuboRpc, wantlist: WantlistWatch) {
    this.#wantlist = wantlist
    this.#rpc = rpc
  }

  /** @param options - `onProgress` receives the number of blocks, up to twice a second */
  async add(cid: string, maxDepth: number, options: IpfsPinOptions): Promise<Walked> {
    const depth = maxDepth > 0 ? `max-depth=${maxDepth}&` : ''
    const name = options.name === undefined ? '' : `&name=${encodeURIComponent(options.name)}`
    const base = options.base === undefined ? '' : `&base=${cidToText(options.base)}`
    const loss = options.acceptsLoss === true ? '&accept-loss=true' : ''
    const path = `pin/add?arg=${cid}&${depth}recursive=${maxDepth !== 0}&progress=true${name}${base}${loss}` as const
    const timeout = this.#rpc.startTimeout(path, options)
    const interval = Math.min(this.#rpc.timeouts.pin_timeout / CHECKS_PER_TIMEOUT, MAX_DELAY)
    using watch = interval > 0 ? this.#wantlist.watch(interval, () => timeout.restart()) : undefined
    let progress = 0
    let bytes = 0
    let isPinned = false
    let stall: string | undefined
    const onObject = ({
      Pins,
      Progress = 0,
      Bytes,
      Waiting,
      FetchedAll,
      Lost = 0,
      LostBlocks = []
    }: PinAddObject): void => {
      stall = typeof Waiting === 'string' ? plainLine(Waiting) : undefined
      if (stall !== undefined) options.onStall?.(stall)
      isPinned ||= Boolean(Pins)
      if (FetchedAll === true) options.onFetchedAll?.()
      if (Lost > 0) options.onLoss?.({ count: Lost, blocks: LostBlocks.map((text) => parseResponseCid(path, text)) })
      if (isDagSize(Bytes)) {
        bytes = Bytes
        options.onBytes?.(Bytes)
      }
      if (Progress <= progress) return
      progress = Progress
      timeout.restart()
      watch?.restart()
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
    return { blocks: progress, bytes }
  }

  /** Pins a CID, and fetches only blocks that an existing pin does not include. The existing pin stays. */
  async update(from: CID, to: CID, { signal }: AbortOptions): Promise<void> {
    await this.#rpc.bytes(`pin/update?arg=${cidToText(from)}&arg=${cidToText(to)}&unpin=false`, { signal })
  }
}
