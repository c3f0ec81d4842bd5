import type { GlobalPinInfo, PolicyCompliance } from '@ipfs-cluster/api'
import type { AllocationExplanation } from '../../allocation/allocator/index.ts'

/** Status and allocation of a CID, with the reasons for both. */
export interface PinExplanation {
  /** `detail` is set for every peer. */
  readonly info: GlobalPinInfo
  /** Current result of the allocator. Absent for pins on every peer, and if the allocator does not support it. */
  readonly allocation?: AllocationExplanation
  /** Absent if the pin has no placement policy. */
  readonly policy?: PolicyCompliance
  /** Set if no peer has ever stored the content: the cause, and the next step. */
  readonly neverStored?: string | undefined
}
