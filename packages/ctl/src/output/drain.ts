import { cidToText, DrainProgressInfo } from '@ipfs-cluster/api'
import { wordFor } from '../peer-names.ts'
import type { NameOf } from '../peer-names.ts'
import type { Printer } from './printer.ts'
import { countOf } from './text/humanize.ts'
import { sizeSummary } from './text/size-total.ts'

/** Prints the progress of a drain, the reasons for delays, and the next step. */
export function drainPrinter(nameOf: NameOf): Printer<DrainProgressInfo> {
  return {
    json: DrainProgressInfo.toJSON,
    view: (progress) => [
      drainText(progress, nameOf),
      ...sizeSummary('Left to move', progress.size),
      { details: delays(progress).map((delay) => [['-'], delay]) },
      nextStep(progress, nameOf)
    ]
  }
}

/** Progress of a drain on one line. */
export function drainText(progress: DrainProgressInfo, nameOf: NameOf): string {
  const { peer, left, everywhere } = progress
  const total = totalOf(progress)
  const rest = everywhere === 0 ? '' : ` (excluding ${countOf(everywhere)} replicated to every peer)`
  return `${nameOf(peer)}: ${total - left} of ${countOf(total)} moved${rest}`
}

/**
 * Returns the number of pins to move. `left` can exceed `total`, because peers allocate pins to the draining peer until
 * they learn of the drain.
 */
function totalOf({ total, left }: DrainProgressInfo): number {
  return Math.max(total, left)
}

function delays({ moving, reasons, blocking, neverHeld, left }: DrainProgressInfo): string[] {
  const waiting = moving === 0 ? [] : [`waiting for other peers to fetch ${countOf(moving)}`]
  const named = blocking
    .filter(({ cid }) => !reasons.some((reason) => reason.startsWith(cidToText(cid))))
    .map(({ cid, reason }) => `${cidToText(cid)}: ${reason}`)
  const more = blocking.length > 0 && left > blocking.length ? [`and ${left - blocking.length} more`] : []
  const empty = neverHeld.map((cid) => `${cidToText(cid)}: reallocated, but no peer has the content`)
  return [...waiting, ...reasons, ...named, ...more, ...empty]
}

/** Returns the sentences that end the report of a drain. */
export function nextStep({ peer, left, isInactive, reasons, blocking }: DrainProgressInfo, nameOf: NameOf): string {
  const peerWord = wordFor({ id: peer, peername: nameOf(peer) })
  if (isInactive) return `${peerWord} is not being drained. To start, run "ipfs-cluster-ctl peers drain ${peerWord}".`
  const wait = `To wait for the drain, run "ipfs-cluster-ctl peers drain --status --wait ${peerWord}".`
  if ([...reasons, ...blocking.map(({ reason }) => reason)].some((reason) => reason.includes('--to-minimum'))) {
    return `If too few peers remain, run "ipfs-cluster-ctl peers drain --to-minimum ${peerWord}". ${wait}`
  }
  if (left > 0) return wait
  return `The drain is complete. You can now stop ${peerWord}. Then run "ipfs-cluster-ctl peers rm ${peerWord}".`
}
