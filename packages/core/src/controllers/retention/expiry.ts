/**
 * Removes pins in the second in which they expire.
 *
 * States: a pin with `expireAt` waits in the queue, and is expired afterwards. Its owner then removes it. The other peers
 * check it until its removal, in case they become the owner. They never take over otherwise, so that a peer with a wrong
 * clock affects only its own share.
 *
 * Invariant: a pin whose expiry was extended meanwhile stays, and so does one with pin requests.
 *
 * Restart: the first scan finds the times again.
 */
import { cidToText, Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { BurstLog } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { MAX_PARALLEL_CHANGES } from '../../operations/pin/defaults.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { isChildPin, isExpired, neverExpires } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Controller } from '../runtime/index.ts'
import type { Removals } from './removals.ts'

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
    backoff: { initial: 1000, max: 15_000 },
    pins: { filter: () => (view) => view.expires, select: timeLeft },
    async reconcile(key, { signal, owns }) {
      const pin = await state.get(pinKeyToCid(key), { signal })
      const after = pin !== undefined && timeLeft(pin)
      if (pin === undefined || after === false) return
      if (!isExpired(pin, Time.now())) return { after }
      const result = owns(pin.cid) ? await removals.expire(pin, { signal }) : 'deferred'
      if (result === 'removed')
        pinLog.info('expired', `Unpinning ${cidToText(pin.cid)}: pin expired at ${pin.expireAt.toString()}`)
      return result === 'deferred' ? 'wait' : undefined
    }
  }
}

/** Milliseconds until a pin expires; false if it never does. Child pins go with their sharded pin instead. */
function timeLeft(pin: Pin): number | false {
  return !neverExpires(pin) && !isChildPin(pin) && pin.expireAt.toMilliseconds() + 1 - Date.now()
}
