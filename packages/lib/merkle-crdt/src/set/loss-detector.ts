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
}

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
  /** The newest change of the mark, if the store lacked it at the start. */
  #cutOff: BlockId | undefined

  constructor(init: LossDetectorInit) {
    this.#init = init
  }

  /** The recorded state. Read it before the replica is opened, which records its state again. */
  read(): RecordedState | undefined {
    const text = this.#init.mark?.read()
    if (text === undefined) return undefined
    const [size, id] = text.split(' ')
    this.#id = id
    return { size: Number(size), ...(id && { id }) }
  }

  /**
   * Records the current state.
   *
   * @param isSynced - true if the last commit was synced to disk
   */
  record(isSynced = true): void {
    const { replica, mark } = this.#init
    // The heads of a base are heads before they are merged.
    if (isSynced) this.#id = replica.heads.ids().find((id) => !replica.missing.has(id) && !replica.skipped.has(id))
    mark?.write([replica.size, ...(this.#id === undefined ? [] : [this.#id])].join(' '))
    if (this.#hasReportedLoss && replica.size >= this.#sizeBefore) this.#reportRecovery()
  }

  /** Compares the open replica with its earlier state, and requests a full repair if changes are lost. */
  async detect({ id, size }: RecordedState): Promise<void> {
    const { replica, texts, log } = this.#init
    const isCutOff = id !== undefined && (await replica.filterMerged([id])).size === 0
    this.#cutOff = isCutOff ? id : undefined
    if (isCutOff) await replica.setDirty(true)
    if (!replica.mustRepair) return
    this.#sizeBefore = size
    const left = replica.size
    if (left >= size && !isCutOff) return
    log.error(
      `the datastore has lost changes: ${left} of ${size} ${texts.entries} are left. Fetching the rest from other peers`
    )
  }

  /** True until another replica has supplied the lost changes, or until {@link accept}. */
  async hasLoss(): Promise<boolean> {
    return this.#cutOff !== undefined && (await this.#init.replica.filterMerged([this.#cutOff])).size === 0
  }

  accept(): void {
    this.#cutOff = undefined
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
