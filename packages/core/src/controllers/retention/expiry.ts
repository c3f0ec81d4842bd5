/**
 * Removes pins in the second in which they expire.
 *
 * States: a pin with `expireAt` or `claimedUntil` waits in the queue, and is expired afterwards. Its coordinator
 * then removes it. The other peers take over if the pin stays, because the coordinator may be down or have clock skew.
 *
 * Invariant: see `Removals`.
 *
 * Restart: the first scan finds the times again.
 */
import { cidToText, controlKey } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { BurstLog } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { MAX_PARALLEL_CHANGES } from '../../operations/pin/defaults.ts'
import type { Removals } from '../../operations/removal/removals.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import type { PinState } from '../../state/index.ts'
import { deadlineOf } from '../../state/retention.ts'
import type { Controller } from '../runtime/index.ts'

const CLAIM_KEY = controlKey('claimedUntil')

export interface ExpiryComponents {
  log: Logger
  state: Pick<PinState, 'get'>
  removals: Pick<Removals, 'expire'>
}

export function expiryController({ log, state, removals }: ExpiryComponents): Controller {
  const pinLog = new BurstLog({ log })
  return {
    name: 'expiry',
    concurrency: MAX_PARALLEL_CHANGES,
    backoff: { initial: 1000, max: 5000 },
    takeoverAfter: 3000,
    pins: { filter: () => (view) => view.expires || view.metadata.includes(CLAIM_KEY), select: timeLeft },
    async reconcile(key, { signal, age, coordinates }) {
      const pin = await state.get(pinKeyToCid(key), { signal })
      const after = pin !== undefined && timeLeft(pin)
      if (pin === undefined || after === false) return
      age(String(after > 0))
      if (after > 0) return { after }
      const result = coordinates(pin.cid) ? await removals.expire(pin, { signal }) : 'deferred'
      if (result === 'removed')
        pinLog.info('expired', `Unpinning ${cidToText(pin.cid)}: pin expired at ${pin.expireAt.toString()}`)
      return result === 'deferred' ? 'wait' : undefined
    }
  }
}

/** Milliseconds until a pin expires; false if it never does. Child pins are removed with their sharded pin instead. */
function timeLeft(pin: Pin): number | false {
  const deadline = deadlineOf(pin)
  return deadline < Infinity && deadline + 1 - Date.now()
}
