import type { AcceptedLoss } from '@ipfs-cluster/api'
import { blockKey } from '@ipfs-cluster/dag'
import { EventBus } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { ACCEPTED_LOSSES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { ContentSource } from '../../ipfs/index.ts'

/** Milliseconds for which a reader waits for a block whose loss is accepted, in case it is available again. */
const READ_TIMEOUT = 2000

/** The blocks whose loss is accepted, cached from the records (docs/dev/decisions/0068-verify.md). */
export class AcceptedLosses implements Startable {
  readonly events = new EventBus<{ change: undefined }>()
  /** Number of acceptances that have ended since the start. */
  ended = 0
  readonly #records: Pick<Records, 'events' | 'list'>
  /** The lost blocks by `blockKey`, each with the Unix seconds of its acceptance. */
  readonly #blocks = new Map<string, { cid: CID; time: number }>()
  /** Caches {@link times}. */
  #times: number[] | undefined
  #unsubscribe: (() => void) | undefined

  constructor(records: Pick<Records, 'events' | 'list'>) {
    this.#records = records
  }

  async start(): Promise<void> {
    // The listing is a snapshot, so the changes during it take precedence.
    let changed: Set<string> | undefined = new Set()
    this.#unsubscribe = this.#records.events.on('change', ({ key, after }) => {
      const id = ACCEPTED_LOSSES.idOf(key)
      if (id === undefined) return
      changed?.add(id)
      this.#apply(id, ACCEPTED_LOSSES.decode(key, after))
      this.events.emit('change', undefined)
    })
    for await (const batch of this.#records.list(ACCEPTED_LOSSES))
      for (const [id, loss] of batch) if (!changed.has(id)) this.#apply(id, loss)
    changed = undefined
  }

  stop(): void {
    this.#unsubscribe?.()
  }

  get size(): number {
    return this.#blocks.size
  }

  /** The distinct Unix seconds of the acceptances, in ascending order. A time identifies its acceptance. */
  get times(): readonly number[] {
    this.#times ??= [...new Set(this.#blocks.values().map(({ time }) => time))].sort((a, b) => a - b)
    return this.#times
  }

  /** The Unix seconds at which the loss of a block was accepted; undefined if it is not accepted. */
  timeOf(block: CID): number | undefined {
    return this.#blocks.size === 0 ? undefined : this.#blocks.get(blockKey(block))?.time
  }

  /** True if the loss of a block is accepted for any pin. */
  has(block: CID): boolean {
    return this.timeOf(block) !== undefined
  }

  list(): CID[] {
    return Array.from(this.#blocks.values(), ({ cid }) => cid)
  }

  /**
   * Returns a source with a short timeout for blocks whose loss is accepted, so that a restore continues with the other
   * files.
   */
  guard(source: ContentSource): ContentSource {
    if (this.size === 0) return source
    return {
      getBlock: (cid, options) => source.getBlock(cid, this.has(cid) ? { ...options, timeout: READ_TIMEOUT } : options),
      readAhead: (root, signal) => source.readAhead?.(root, signal)
    }
  }

  #apply(id: string, loss: AcceptedLoss | undefined): void {
    const key = Buffer.from(id, 'hex').toString('latin1')
    this.#times = undefined
    if (loss !== undefined)
      this.#blocks.set(key, { cid: CID.decode(loss.cid.bytes.slice()), time: loss.created.seconds })
    else if (this.#blocks.delete(key)) this.ended++
  }
}
