import { cidToText, DrainProgressInfo } from '@ipfs-cluster/api'
import { wordFor } from '../peer-names.ts'
import type { NameOf } from '../peer-names.ts'
import type { Printer } from './printer.ts'
import { oneLine } from './text/sanitize.ts'

/** Prints the progress of a drain, the reasons for delays, and the next step. */
export function drainPrinter(nameOf: NameOf): Printer<DrainProgressInfo> {
  return {
    text: (progress) => {
      const lines = [drainText(progress, nameOf), ...delays(progress), `Next: ${nextStep(progress, nameOf)}`]
      return `${lines.join('\n')}\n`
    },
    json: DrainProgressInfo.toJSON,
    table: {
      head: ['PEER', 'MOVED', 'LEFT', 'MOVING', 'EVERYWHERE'],
      rows: (progress) => {
        const { peer, left, moving, everywhere } = progress
        const counts = [totalOf(progress) - left, left, moving, everywhere]
        return [[nameOf(peer), ...counts.map(String)]]
      }
    }
  }
}

/** Progress of a drain on one line. */
export function drainText(progress: DrainProgressInfo, nameOf: NameOf): string {
  const { peer, left, everywhere } = progress
  const total = totalOf(progress)
  const rest = everywhere === 0 ? '' : `; ${everywhere} pins are on every peer and need no move`
  return `${nameOf(peer)}: ${total - left} of ${total} pins moved${rest}`
}

/** Peers that did not know of the drain yet may have allocated further pins. */
function totalOf({ total, left }: DrainProgressInfo): number {
  return Math.max(total, left)
}

function delays({ moving, reasons, blocking, neverHeld, left }: DrainProgressInfo): string[] {
  const waiting = moving === 0 ? [] : [`${moving} pins wait until another peer has their content`]
  const named = blocking.map(({ cid, reason }) => `${cidToText(cid)}: ${reason}`)
  const more = blocking.length > 0 && left > blocking.length ? [`and ${left - blocking.length} more`] : []
  const empty = neverHeld.map((cid) => `${cidToText(cid)}: moved without content, which no peer has`)
  return [...waiting, ...reasons, ...named, ...more, ...empty].map((reason) => `  > ${oneLine(reason)}`)
}

function nextStep({ peer, left }: DrainProgressInfo, nameOf: NameOf): string {
  const name = wordFor({ id: peer, peername: nameOf(peer) })
  if (left > 0) return `ipfs-cluster-ctl peers drain --wait ${name}`
  return `stop the daemon of ${name} if it still runs. The other peers forget it an hour later`
}
