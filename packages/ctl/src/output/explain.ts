import { cidToText, compareText, ExplainedPinInfo, plainReason } from '@ipfs-cluster/api'
import type { PeerId, PinInfoShort, TrackerStatus } from '@ipfs-cluster/api'
import { oneLine } from './text/sanitize.ts'
import { PLAIN } from './text/paint.ts'
import type { Paint } from './text/paint.ts'
import type { Printer } from './printer.ts'
import { statusPrinter } from './status.ts'

/** Prints the status of an item with its reasons, and the explanation of the allocation. */
export const explainPrinter: Printer<ExplainedPinInfo> = {
  text: (info, paint = PLAIN) =>
    statusPrinter.text(plainly(info), paint) + detailLines(info) + allocationLines(info, paint),
  json: ExplainedPinInfo.toJSON,
  table: { head: ['CID', 'PEER', 'STATUS', 'WHY'], ids: ['CID'], rows: explainRows }
}

/** Replaces the error messages of the Go release by plain ones. Lists keep the original messages. */
function plainly(info: ExplainedPinInfo): ExplainedPinInfo {
  const entries = Object.entries(info.peerMap)
  const peerMap = entries.map(([peer, entry]) => [peer, { ...entry, error: plainReason(entry.error) }] as const)
  return { ...info, peerMap: Object.fromEntries(peerMap) }
}

/** Statuses with a pending operation. */
const UNSETTLED: readonly TrackerStatus[] = [
  'pin_queued',
  'pinning',
  'pin_error',
  'unpin_queued',
  'unpinning',
  'unpin_error'
]

function explainRows(info: ExplainedPinInfo): string[][] {
  const verdicts = new Map(info.allocation?.peers.map(({ peer, text }) => [peer, text]))
  return peersOf(info).map(([peer, entry]) => {
    const why = [...reasonsOf(entry), verdicts.get(peer) ?? '']
    return [
      cidToText(info.cid),
      entry.peername || peer,
      entry.status.toUpperCase(),
      why.filter((part) => part !== '').join('\n')
    ]
  })
}

function detailLines(info: ExplainedPinInfo): string {
  const lines = peersOf(info).flatMap(([peer, entry]) => {
    const reasons = reasonsOf(entry).map((reason) => `    - ${reason}\n`)
    if (reasons.length === 0) return []
    return [`  > ${nameOf(info, peer)}${UNSETTLED.includes(entry.status) ? ' waits' : ''}:\n`, ...reasons]
  })
  return lines.join('')
}

/** Reasons for a status. The last error is left out if the status has it already. */
function reasonsOf({ detail, error }: PinInfoShort): string[] {
  if (detail === undefined) return []
  const { reason, lastError } = detail
  return lastError === '' || lastError === error ? [reason] : [reason, `failed before: ${plainReason(lastError)}`]
}

const OUTCOMES: Readonly<Record<string, string>> = {
  kept: 'a new allocation would choose the same peers',
  reduced: 'a new allocation would remove replicas',
  extended: 'a new allocation would add peers',
  short: 'there are not enough peers'
}

function allocationLines(info: ExplainedPinInfo, paint: Paint): string {
  if (info.allocation === undefined) return ''
  const { outcome, error, peers } = info.allocation
  const failure = error === '' ? '' : `: ${paint.bad(error)}`
  const verdicts = peers.map(({ peer, text, chosen }) => {
    const name = nameOf(info, peer)
    return `    - ${chosen ? paint.good(name) : name} ${chosen ? 'chosen' : 'not chosen'}: ${text}\n`
  })
  return `  > Allocation: ${OUTCOMES[outcome] ?? outcome}${failure}\n${verdicts.join('')}`
}

function nameOf({ peerMap }: ExplainedPinInfo, peer: PeerId): string {
  return oneLine(peerMap[peer]?.peername ?? '') || peer
}

function peersOf(info: ExplainedPinInfo): [peer: string, entry: PinInfoShort][] {
  return Object.entries(info.peerMap).sort(([a], [b]) => compareText(a, b))
}
