import { TrackerStatusBits } from '@ipfs-cluster/api'
import type { Pin, StatusFilter } from '@ipfs-cluster/api'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { peerMapOf } from '../../tracker/index.ts'
import type { ListPinsOptions, StatusEntry } from '../../tracker/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Confirmations, ConfirmOptions } from './confirmations.ts'

/** Reports which pins have their minimum number of replicas. Each call queries the peers. */
export interface ConfirmedPins {
  /**
   * @returns the reason why the replicas are not confirmed, or undefined if they are
   * @throws ClusterError `ERR_NOT_PINNED` if the pin request of a user has failed or was removed
   */
  check(pin: Pin, options?: ConfirmOptions): Promise<string | undefined>
  /** Lists the pins that pass {@link check}, sorted by key. */
  list(options?: Pick<ListPinsOptions, 'keys' | 'signal'>): AsyncIterable<Pin>
}

export interface ConfirmedPinsComponents {
  state: Pick<PinState, 'get'>
  confirmations: Confirmations
  statuses: { list(filter: StatusFilter, options: ListPinsOptions): AsyncIterable<readonly StatusEntry[]> }
}

export function confirmedPins({ state, confirmations, statuses }: ConfirmedPinsComponents): ConfirmedPins {
  return {
    check: async (pin, options) => (await confirmations.confirm(pin, { ...options, proof: 'none' }))?.reason,
    async *list(options = {}) {
      const { signal } = options
      for await (const entries of statuses.list(TrackerStatusBits.pinned | TrackerStatusBits.sharded, options)) {
        for (const entry of entries) {
          if (entry.pin?.isDamaged === true) continue
          const pin = entry.pin?.decode() ?? (await state.get(pinKeyToCid(entry.key), { signal }))
          if (pin === undefined) continue
          const isConfirmed =
            pin.type === 'meta-pin'
              ? (await confirmations.confirm(pin, { proof: 'none', signal })) === undefined
              : confirmations.judge(pin, peerMapOf(entry)).state === 'stored'
          if (isConfirmed) yield pin
        }
      }
    }
  }
}
