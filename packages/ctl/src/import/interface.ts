import type { PinOptions } from '@ipfs-cluster/api'
import type { FingerprintSet } from '@ipfs-cluster/dag'
import type { FactorHint } from '../factor-hint.ts'
import type { Destination } from './destination.ts'
import type { Gateway } from './gateway.ts'
import type { Inventory } from './inventory.ts'
import type { Placement } from './placement.ts'
import type { Report } from './report.ts'
import type { Source } from './sources/interface.ts'

/** The source, destination and options of an import. */
export interface ImportInit {
  readonly source: Source
  readonly destination: Destination
  /** The gateway to download from. Without one, the peers fetch the content over IPFS. */
  readonly gateway: Gateway | undefined
  readonly report: Report
  /** Options of new pins. */
  readonly options: Partial<PinOptions>
  /** Gives new pins the replication factors that they have at the source. */
  readonly keepsFactors: boolean
  readonly placement: Placement
  readonly factorHint: FactorHint
  /** Number of parallel requests. */
  readonly concurrency: number
  readonly isDryRun: boolean
  /** `after` is in milliseconds. Undefined if pruning is off. */
  readonly prune: { readonly after: number; readonly isForced: boolean } | undefined
  /** `timeout` is in milliseconds, or 0 for none. Undefined if the import does not wait for replicas. */
  readonly wait: { readonly timeout: number } | undefined
}

/** The state that the steps of an import share. */
export interface ImportRun extends ImportInit {
  readonly inventory: Inventory
  /** The CIDs of the source. */
  readonly listed: FingerprintSet
  /** The CIDs that could not be imported, and whose errors are reported. */
  readonly failed: FingerprintSet
}
