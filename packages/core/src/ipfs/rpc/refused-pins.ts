import { abortable } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import pLimit from 'p-limit'
import type { IpfsPinStatus } from '../interface.ts'
import { invalidResponse } from '../kubo-error.ts'
import { parsePinList } from '../pin-status.ts'
import type { KuboRpc } from './kubo-rpc.ts'
import { canLookUp } from './refusals.ts'

/** Number of refused CIDs that share a listing. */
const MAX_REFUSED = 10_000

/** Milliseconds for which a listing is reused. Each retry of a refused pin would otherwise list all pins. */
const MAX_AGE = 10 * 60_000

/**
 * Finds the status of the CIDs that a node refuses as arguments, by listing all its pins. The result stays valid for a
 * while, because the node also refuses to change these pins.
 */
export class RefusedPins {
  readonly #rpc: KuboRpc
  readonly #known = new LRUCache<string, { status?: IpfsPinStatus; listedAt: number }>({
    maxSize: MAX_REFUSED,
    sizeCalculation: () => 1
  })
  readonly #serially = pLimit(1)

  constructor(rpc: KuboRpc) {
    this.#rpc = rpc
  }

  /** @returns the status of each CID, in their order */
  statusesOf(cids: readonly string[], { signal }: AbortOptions): Promise<IpfsPinStatus[]> {
    for (const cid of cids) if (!this.#known.has(cid)) this.#known.set(cid, { listedAt: -Infinity })
    const read = async (): Promise<IpfsPinStatus[]> => {
      const since = performance.now() - MAX_AGE
      const cached = cids.map((cid) => this.#known.get(cid))
      const statuses = cached.flatMap((each) => (each?.status && each.listedAt > since ? each.status : []))
      if (statuses.length === cids.length) return statuses
      const listed = await this.#list([...cids, ...this.#known.keys()], { signal })
      return cids.map((cid) => listed.get(cid) ?? 'unpinned')
    }
    return abortable(this.#serially(read), { signal })
  }

  /** Call it when the node has accepted a CID, whose pin can then change. */
  forget(cid: string): void {
    this.#known.delete(cid)
  }

  async #list(cids: readonly string[], options: AbortOptions): Promise<Map<string, IpfsPinStatus>> {
    const listedAt = performance.now()
    const statuses = new Map<string, IpfsPinStatus>(cids.map((cid) => [cid, 'unpinned']))
    for (const type of ['direct', 'recursive'] as const) {
      const path = `pin/ls?stream=true&type=${type}` as const
      for await (const pins of parsePinList(path, this.#rpc.stream(path, options)))
        for (const { cid } of pins) if (statuses.has(cid)) statuses.set(cid, type)
    }
    // Kubo can end a listing early without an error when it shuts down. It then fails all further lookups.
    if (!(await canLookUp(this.#rpc, options))) throw invalidResponse('pin/ls', 'the list may be incomplete')
    for (const [cid, status] of statuses) if (this.#known.has(cid)) this.#known.set(cid, { status, listedAt })
    return statuses
  }
}
