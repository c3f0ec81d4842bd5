import { FAULTS, sweepRestores, TARGETS } from './failed-restores.shared.ts'
import type { Cell } from './failed-restores.shared.ts'

sweepRestores(
  Object.keys(TARGETS).flatMap((target) =>
    Object.keys(FAULTS).flatMap((fault) => ['alias', 'CID'].map((by) => [target, fault, by] as Cell))
  )
)
