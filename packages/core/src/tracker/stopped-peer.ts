import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { cidOfKey } from '../state/cid-key.ts'
import type { PinState } from '../state/interface.ts'
import { operationFor } from './placement.ts'
import { decodeOperation, RETRY_PREFIX } from './queue/retry-store.ts'

/** Components of a peer that is not running. */
export interface StoppedPeerComponents {
  peerId: PeerId
  state: Pick<PinState, 'get'>
  datastore: Pick<Datastore, 'entries' | 'batch'>
}

/** Deletes all records of operations except pending unpins. */
export async function keepUnpins(
  { peerId, state, datastore }: StoppedPeerComponents,
  options: AbortOptions = {}
): Promise<void> {
  for await (const entries of datastore.entries({ prefix: RETRY_PREFIX }, options)) {
    for (const entry of entries) {
      const stored = decodeOperation(entry)
      const pin = stored && (await state.get(cidOfKey(stored.key), options))
      const isPending = stored?.kind === 'unpin' && operationFor(pin, peerId) !== 'pin'
      if (!isPending) await datastore.batch([{ type: 'del', key: entry.key }], options)
    }
  }
}
