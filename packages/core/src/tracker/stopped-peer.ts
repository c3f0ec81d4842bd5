import { cidBytesToText, decodeBase32, peerIdToBytes } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { FingerprintSet } from '@ipfs-cluster/dag'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { isPinKey } from '../state/codec/index.ts'
import type { PinState, StoredPin } from '../state/interface.ts'
import { cidOfKey } from '../state/cid-key.ts'
import { isAllocated, operationFor } from './placement.ts'
import { decodeOperation, RETRY_PREFIX, unpinRecord } from './queue/retry-store.ts'

/** Components of a peer that is not running. */
export interface StoppedPeerComponents {
  peerId: PeerId
  state: Pick<PinState, 'count' | 'get' | 'listStored'>
  datastore: Pick<Datastore, 'entries' | 'batch'>
}

/**
 * Passes through the pins that are about to replace the whole pinset, and records an unpin for each pin that this peer
 * loses. The consumer must not change the pinset before it has read all of them, since the old pinset is compared at
 * the end. If the replacement fails, the next start drops the records.
 */
export async function* recordUnpins(
  pins: AsyncIterable<readonly StoredPin[]>,
  { peerId, state, datastore }: StoppedPeerComponents
): AsyncGenerator<readonly StoredPin[], void, undefined> {
  if ((await state.count()) === 0) {
    yield* pins
    return
  }
  const peer = peerIdToBytes(peerId)
  const held = new FingerprintSet()
  for await (const batch of pins) {
    for (const { key, value } of batch) if (isAllocated(value, peer) !== false) held.add(textOf(key), 1)
    yield batch
  }
  const isLeftOut = ({ key, value }: StoredPin): boolean => {
    return isAllocated(value, peer) !== false && isPinKey(key) && held.get(textOf(key)) === 0
  }
  for await (const batch of state.listStored()) {
    await datastore.batch(batch.filter(isLeftOut).map(({ key }) => unpinRecord(key)))
  }
}

function textOf(key: string): string {
  return cidBytesToText(decodeBase32(key))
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
