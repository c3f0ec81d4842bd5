/**
 * Finishes `pin update --unpin`.
 *
 * States: a pin with `replacedBy` waits until its successor has its minimum of replicas, and is then removed, or handed
 * over to its pin requests. Its own predecessors are first redirected to its successor. Pinning it again, also
 * concurrently, or unpinning the successor cancels the replacement. Moves, edits and transitions do not, unless they
 * look like a re-pin (see `isRepinned`).
 *
 * Invariant: a pin is removed only while the successor is confirmed. Replacements that lead into a cycle remove
 * nothing.
 *
 * Restart: the intent is in the pinset, so any peer continues. All peers check it, so that each can report the
 * obstacle.
 */
import { cidToText, controlKey, controlOf } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ClusterEvents } from '../../members/events.ts'
import type { Confirmations } from '../../operations/pin/confirmations.ts'
import { MAX_REPLACEMENTS } from '../../operations/pin/replacements.ts'
import type { PendingReplacement, Replacements } from '../../operations/pin/replacements.ts'
import type { Removals } from '../../operations/removal/removals.ts'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Attempt, Controller } from '../runtime/index.ts'

const KEY = controlKey('replacedBy')

/** Maximum number of successors that are followed in search of a cycle. A longer chain shrinks from its end. */
const MAX_CHAIN = 100

const DEFERRED = 'waiting for the latest changes of the other peers. Run "ipfs-cluster-ctl health checks"'

export interface ReplacementComponents {
  log: Logger
  state: Pick<PinState, 'get' | 'has'>
  events: EventSource<ClusterEvents>
  replacements: Replacements
  confirmations: Pick<Confirmations, 'confirm'>
  removals: Pick<Removals, 'retire'>
}

export function replacementController(components: ReplacementComponents): Controller {
  const { log, state, events, replacements, confirmations, removals } = components
  /** Until the first scan has ended, a pin can have predecessors that this peer has not seen. */
  let isIndexed = false

  async function findObstacle(successor: CID, options: AbortOptions): Promise<string | undefined> {
    const next = await state.get(successor, options)
    if (next === undefined) return 'the new pin is absent or unreadable'
    let further = controlOf(next).replacedBy
    for (let length = 0; further !== undefined; length++) {
      if (length === MAX_CHAIN)
        throw new Error('the replacements form a cycle. Pin the CID that you want to keep again')
      further = controlOf(await state.get(further.cid, options)).replacedBy
    }
    return (await confirmations.confirm(next, { ...options, needsDurable: true }))?.reason
  }

  async function whyCanceled(pin: Pin, { to, hasLostSuccessor }: PendingReplacement): Promise<string | undefined> {
    if (hasLostSuccessor === true || !(await state.has(to))) return `${cidToText(to)} was unpinned`
    return (await replacements.isRepinned(pin)) ? 'it was pinned again' : undefined
  }

  async function advance(pin: Pin, pending: PendingReplacement, { signal, coordinates }: Attempt): Promise<void> {
    // Only this peer may have seen that the successor was absent for a moment, so it then acts like the coordinator.
    const isActing = coordinates(pin.cid) || pending.hasLostSuccessor === true
    const cancellation = isActing ? await whyCanceled(pin, pending) : undefined
    if (cancellation !== undefined) return replacements.cancel(pending, cancellation, { signal })
    const obstacle = await findObstacle(pending.to, { signal })
    pending.reason = obstacle ?? ''
    // The successor can be unpinned while its peers are queried, so the cancellation is checked again.
    if (!isActing || obstacle !== undefined || !isIndexed || (await whyCanceled(pin, pending))) return
    for (const earlier of replacements.predecessorsOf(pin.cid))
      await replacements.redirect(earlier, pending.to, { signal })
    // The sync before the removal can reveal further predecessors, which would mistake the removal for an unpin. The
    // pin is therefore removed only if there are still none.
    const isStillDue = async (): Promise<boolean> =>
      !(await replacements.mayHavePredecessors(pin.cid)) && !(await whyCanceled(pin, pending))
    const result = await removals.retire(pin, { signal, isStillDue })
    if (result === 'deferred') {
      pending.reason = DEFERRED
      return
    }
    const subject = `${cidToText(pin.cid)}, which ${cidToText(pending.to)} has replaced`
    log.info(result === 'kept' ? `kept ${subject}, because users have requested it` : `unpinned ${subject}`)
  }

  return {
    name: 'replacements',
    needs: ['pinset'],
    capacity: MAX_REPLACEMENTS,
    takeoverAfter: 3000,
    backoff: { initial: 100, max: 30_000 },
    pins: {
      filter: () => (view) => view.metadata.includes(KEY),
      select: (pin) => replacements.index(pin.cid, pin) !== undefined
    },
    keys() {
      isIndexed = true
      return []
    },
    watch: (queue) =>
      events.on('pin:delete', ({ cid }) => {
        for (const { from } of replacements.predecessorsOf(cid)) queue.add(pinKey(from))
      }),
    async reconcile(key, attempt) {
      const cid = pinKeyToCid(key)
      const pin = await state.get(cid)
      const pending = replacements.index(cid, pin)
      if (pin === undefined || pending === undefined) return
      await advance(pin, pending, attempt).catch((err: unknown) => {
        pending.reason = messageOf(err)
        throw err
      })
      // The key is retried even after the replacement has ended, because the next attempt removes it from the list.
      return 'wait'
    }
  }
}
