/**
 * Applies the accepted losses to this peer, and ends the acceptances that are no longer needed.
 *
 * States: the records list the accepted blocks. The `apply` key passes them to the IPFS node and to the record of
 * damage. The `returned` key searches the node for them. The `unused` key ends an acceptance whose last pin has left
 * the trash, or was requested again.
 *
 * Invariant: an acceptance ends only after a peer has read the right bytes, or after every peer has reported that it
 * needs the acceptance no longer.
 *
 * Restart: all keys run at each resync.
 */
import { cidToText, MAX_LISTED_BLOCKS } from '@ipfs-cluster/api'
import type { AbortOptions, EventSource, Logger, WorkResult } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { ACCEPTED_LOSSES, blockId } from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'
import type { ClusterHoldings } from '../content/replicas/index.ts'
import { isIntact } from '../content/shards/stored-blocks.ts'
import type { AcceptedLosses, DamageRecord } from '../content/verify/index.ts'
import { KuboError } from '../ipfs/index.ts'
import type { IpfsConnector } from '../ipfs/index.ts'
import type { Coordination } from '../members/coordination.ts'
import type { ClusterEvents } from '../members/events.ts'
import type { PeerTable } from '../members/peer-table.ts'
import type { PinTracker } from '../tracker/index.ts'
import type { Attempt, Controller } from './runtime/index.ts'

const APPLY = 'apply'
const RETURNED = 'returned'
const UNUSED = 'unused'

/** Milliseconds from a change until its key runs, because one acceptance or upload causes many changes. */
const DELAY = { apply: 100, returned: 2000 }

/**
 * Milliseconds between two checks for unused acceptances. Two consecutive checks must agree, because the peers report
 * at different times, and a pin can move between two reports.
 */
const UNUSED_INTERVAL = 20_000

export interface AcceptedLossComponents {
  log: Logger
  events: EventSource<Pick<ClusterEvents, 'pin:put'>>
  records: Pick<Records, 'change'>
  losses: Pick<AcceptedLosses, 'events' | 'size' | 'list' | 'times' | 'timeOf'>
  holdings: Pick<ClusterHoldings, 'latest'>
  peerTable: Pick<PeerTable, 'members'>
  coordination: Pick<Coordination, 'isCoordinator'>
  damaged: Pick<DamageRecord, 'events' | 'applyLosses' | 'heal'>
  ipfs: Pick<IpfsConnector, 'setAcceptedLosses' | 'stored' | 'getBlock'>
  tracker: Pick<PinTracker, 'recoverAll'>
}

export function acceptedLossController(components: AcceptedLossComponents): Controller {
  const { log, events, records, losses, damaged, ipfs, tracker, holdings, peerTable, coordination } = components
  /** The number of blocks that were last passed to the IPFS node; undefined before the first call. */
  let applied: number | undefined

  async function apply(options: AbortOptions): Promise<void> {
    const blocks = losses.list()
    if (blocks.length === 0 && applied === 0) return
    await ipfs.setAcceptedLosses?.(blocks, options)
    await damaged.applyLosses()
    // Pins may have failed for lack of the newly accepted blocks, so the failed pins are retried.
    if (blocks.length > (applied ?? 0)) for await (const _ of tracker.recoverAll(options));
    applied = blocks.length
  }

  async function hasReturned(cid: CID, options: AbortOptions): Promise<boolean> {
    try {
      return isIntact({ cid, data: await ipfs.getBlock(cid, { ...options, isLocal: true, isUncached: true }) })
    } catch (err) {
      if (err instanceof KuboError) return false
      throw err
    }
  }

  async function endReturned(options: AbortOptions): Promise<void> {
    const blocks = losses.list()
    const isListed = blocks.length === 0 ? [] : await ipfs.stored?.has(blocks, options).catch(() => undefined)
    for (const [i, block] of blocks.entries()) {
      if (isListed?.[i] === false || !(await hasReturned(block, options))) continue
      await damaged.heal(block)
      await records.change([ACCEPTED_LOSSES.delete(blockId(block))])
      log.info(`block ${cidToText(block)} has returned, so its loss is no longer accepted`)
    }
  }

  /** True if every peer that can have accepted damage reports that it does not need an acceptance. */
  function isUnused(time: number): boolean {
    const { peers } = holdings.latest()
    const members = peerTable.members().filter(({ liveness, role }) => liveness !== 'gone' && role !== 'go')
    return members
      .filter(({ id, trust }) => trust === 'trusted' || peers.has(id))
      .every(({ id }) => {
        const report = peers.get(id)
        return report?.node === 'up' && report.unusedLosses?.has(time) === true
      })
  }

  async function endUnused({ age }: Attempt): Promise<WorkResult> {
    const [first] = losses.list()
    if (first === undefined) return undefined
    const unused = coordination.isCoordinator(first) ? losses.times.filter(isUnused) : []
    if (age(unused.join()) >= UNUSED_INTERVAL && unused.length > 0) {
      const blocks = losses.list().filter((block) => unused.includes(losses.timeOf(block) ?? NaN))
      const removals = blocks.map((block) => ACCEPTED_LOSSES.delete(blockId(block)))
      while (removals.length > 0) await records.change(removals.splice(0, MAX_LISTED_BLOCKS))
      log.info(`no pin needs the accepted loss of ${blocks.length} blocks any longer, so it has ended`)
    }
    return { after: UNUSED_INTERVAL }
  }

  return {
    name: 'accepted-losses',
    concurrency: 1,
    isLocal: true,
    watch(queue) {
      // A long list takes longer to search, so the delay grows with the number of losses.
      const search = (): void => void (losses.size > 0 && queue.add(RETURNED, DELAY.returned + losses.size))
      const subscriptions = [
        losses.events.on('change', () => queue.add(APPLY, DELAY.apply)),
        losses.events.on('change', () => queue.add(UNUSED, UNUSED_INTERVAL)),
        // This peer may have been offline when the loss was accepted.
        losses.events.on('change', search),
        damaged.events.on('returned', search),
        events.on('pin:put', search)
      ]
      return () => subscriptions.forEach((unsubscribe) => unsubscribe())
    },
    keys: () => [APPLY, RETURNED, UNUSED],
    reconcile(key, attempt) {
      const { signal } = attempt
      if (key === UNUSED) return endUnused(attempt)
      return key === APPLY ? apply({ signal }) : endReturned({ signal })
    }
  }
}
