import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { backoff } from '@ipfs-cluster/runtime'
import { CONFIRM_BACKOFF } from './defaults.ts'
import type { ProxiedCluster } from './route.ts'

/** A progress line of `pin/add`. */
export interface PinProgress {
  /** Blocks that the peers have fetched, summed over the replicas. A parent peer times out unless it grows. */
  readonly Progress: number
  /** Reason why the pin is not confirmed. Kubo does not send this field. A parent peer shows it in `status --why`. */
  readonly Waiting: string
}

export type AwaitedPin = Pick<Pin, 'cid' | 'mode'>

/**
 * Yields progress until each pin has reached its minimum number of replicas. A failure on a peer does not end the wait,
 * because the peer retries.
 *
 * @throws ClusterError `ERR_NOT_PINNED` if a pin is removed, or the pin request of a user fails
 */
export async function* untilConfirmed(
  { state, confirmed }: Pick<ProxiedCluster, 'state' | 'confirmed'>,
  pins: readonly AwaitedPin[],
  signal: AbortSignal
): AsyncGenerator<PinProgress, void, undefined> {
  let total = 0
  for (const { cid, mode } of pins) {
    const fetched = new Map<PeerId, number>()
    const onProgress = (peer: PeerId, blocks: number): void => {
      // A retry counts from zero again, which is not progress.
      const before = fetched.get(peer) ?? 0
      if (blocks <= before) return
      total += blocks - before
      fetched.set(peer, blocks)
    }
    // With CRDT batching, the pinset changes some time after the pin was accepted, so a missing pin counts as removed
    // only after it has been seen.
    let isCommitted = false
    for (let attempt = 1; ; attempt++) {
      const pin = await state.get(cid, { signal })
      let reason: string | undefined = 'the pin is not in the pinset'
      if (pin?.mode === mode) {
        isCommitted = true
        reason = await confirmed.check(pin, { signal, onProgress })
      } else if (isCommitted) {
        throw new ClusterError(
          'ERR_NOT_PINNED',
          `the pin of ${cidToText(cid)} was removed or replaced before its replicas were confirmed. Pin it again`
        )
      }
      if (reason === undefined) break
      yield { Progress: total, Waiting: `waiting for replicas in the cluster behind the IPFS proxy: ${reason}` }
      await sleep(backoff(attempt, CONFIRM_BACKOFF, Math.random()), undefined, { signal }).catch(() => {})
      signal.throwIfAborted()
    }
  }
}
