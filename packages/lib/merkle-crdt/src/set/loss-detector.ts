import type { HighWaterMark } from '@ipfs-cluster/datastore'
import type { Logger } from '@ipfs-cluster/runtime'
import type { BlockId } from '../blocks/block-id.ts'
import type { LogTexts } from '../log-texts.ts'
import type { Replica } from './replica.ts'

/** State of a replica when it last wrote the mark. */
export interface RecordedState {
  readonly size: number
  /** Newest change that was synced to disk: only damage can remove it. */
  readonly id?: BlockId
  /** Newest change, including changes of other replicas, which are merged without a sync. */
  readonly head?: BlockId
}

/** Lost changes that no other replica has supplied yet. */
interface Loss {
  /** The newest change before the damage. Older ones are known by the links to them. */
  readonly cutOff?: BlockId | undefined
}

/** Word in the mark after which a {@link Loss} follows. */
const LOST = 'lost'

/** Options of a {@link LossDetector}. */
export interface LossDetectorInit {
  replica: Pick<Replica, 'size' | 'heads' | 'missing' | 'skipped' | 'mustRepair' | 'filterMerged' | 'setDirty'>
  /** Absent for a store that cannot be damaged. */
  mark?: HighWaterMark | undefined
  texts: LogTexts
  log: Logger
}

/**
 * Detects a store that has lost its newest changes, for example by a truncated log: the state of the replica is recorded
 * outside of the store as well.
 */
export class LossDetector {
  readonly #init: LossDetectorInit
  /** See {@link RecordedState.id}. */
  #id: BlockId | undefined
  /** Size of the set before the loss; 0 if nothing is missing. */
  #sizeBefore = 0
  #hasReportedLoss = false
  #loss: Loss | undefined

  constructor(init: LossDetectorInit) {
    this.#init = init
  }

  /** The recorded state. Read it before the replica is opened, which records its state again. */
  read(): RecordedState | undefined {
    const text = this.#init.mark?.read()
    if (text === undefined) return undefined
    const [size, id, head, flag, cutOff] = text.split(' ')
    this.#id = id || undefined
    this.#loss = flag === LOST ? { cutOff: cutOff || undefined } : undefined
    return { size: Number(size), ...(id && { id }), ...(head && { head }) }
  }

  /**
   * Records the current state.
   *
   * @param isSynced - true if the last commit was synced to disk
   */
  record(isSynced = true): void {
    const { replica, mark } = this.#init
    // The heads of a base are heads before they are merged, so missing and skipped heads are not recorded.
    const head = replica.heads.ids().find((id) => !replica.missing.has(id) && !replica.skipped.has(id))
    if (isSynced) this.#id = head
    const loss = this.#loss === undefined ? [] : [LOST, this.#loss.cutOff]
    mark?.write([replica.size, this.#id, head, ...loss].join(' ').trimEnd())
    if (this.#hasReportedLoss && replica.size >= this.#sizeBefore) this.#reportRecovery()
  }

  /** Compares the open replica with its earlier state, and requests a full repair if changes are lost. */
  async detect({ id, head, size }: RecordedState): Promise<void> {
    const { replica, texts, log } = this.#init
    const isCutOff = id !== undefined && (await replica.filterMerged([id])).size === 0
    if (isCutOff) await replica.setDirty(true)
    if (!replica.mustRepair) return
    this.#sizeBefore = size
    const left = replica.size
    if (left >= size && !isCutOff) return
    this.#loss = { cutOff: this.#loss?.cutOff ?? (isCutOff ? id : head) }
    this.record(false)
    log.error(
      `the datastore has lost changes: ${left} of ${size} ${texts.entries} are left. Fetching the rest from other peers`
    )
  }

  /** True until another replica has supplied the lost changes, or until {@link accept}, even across restarts. */
  async hasLoss(): Promise<boolean> {
    const { replica } = this.#init
    if (this.#loss === undefined) return false
    const { cutOff } = this.#loss
    if (cutOff !== undefined && (await replica.filterMerged([cutOff])).size === 0) return true
    if (replica.missing.size > 0) return true
    // A repair can still find missing changes, so the loss is accepted only if no repair is due.
    if (!replica.mustRepair) this.accept()
    return false
  }

  accept(): void {
    if (this.#loss === undefined) return
    this.#loss = undefined
    this.record(false)
  }

  /** Logs how much is still missing after a repair. */
  report(): void {
    const { replica, texts, log } = this.#init
    const lost = this.#sizeBefore - replica.size
    if (lost <= 0) {
      this.#sizeBefore = 0
      return
    }
    this.#hasReportedLoss = true
    log.error(
      `${lost} ${texts.entries} were lost when the datastore was damaged, and no ` +
        `connected peer has them. Add them again, or ${texts.restore}`
    )
  }

  /** A slow or late peer can supply entries that were reported as lost. The log must not end with that report. */
  #reportRecovery(): void {
    const { replica, texts, log } = this.#init
    log.info(
      `the number of ${texts.entries} has recovered: ${replica.size} now, ` +
        `and ${this.#sizeBefore} before the datastore was damaged`
    )
    this.#hasReportedLoss = false
    this.#sizeBefore = 0
  }
}
