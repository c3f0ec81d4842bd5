import { cidToText, ExplainedPinInfo, plainReason } from '@ipfs-cluster/api'
import type { PinInfoShort } from '@ipfs-cluster/api'
import { compareNames } from './peer-list.ts'
import type { Block, Printer } from './printer.ts'
import { toneOf } from './status.ts'

const OUTCOMES: Readonly<Record<string, string>> = {
  kept: 'a new allocation would choose the same peers',
  reduced: 'a new allocation would remove replicas',
  extended: 'a new allocation would add peers',
  short: 'there are not enough peers'
}

/** Prints the status of a pin on each peer with its reasons, and explains the allocation. */
export const explainPrinter: Printer<ExplainedPinInfo> = {
  json: ExplainedPinInfo.toJSON,
  view: (info) => [
    {
      details: [
        [['CID:'], cidToText(info.cid)],
        [['Name:'], info.name],
        [['Policy:'], ...policyLines(info)],
        [['Content:'], info.neverStored ?? '']
      ]
    },
    '',
    {
      head: ['PEER', 'STATUS', 'REASON'],
      details: Object.entries(info.peerMap)
        .map(([peer, entry]) => ({ ...entry, peername: entry.peername || peer }))
        .sort((a, b) => compareNames(a.peername, b.peername))
        .map((entry) => [[entry.peername, { text: entry.status, tone: toneOf(entry.status) }], ...reasonsOf(entry)])
    },
    ...allocationView(info)
  ]
}

function policyLines({ policy }: ExplainedPinInfo): string[] {
  if (policy === undefined) return []
  return [`${policy.name} (${policy.problems.length === 0 ? 'satisfied' : 'not satisfied'})`, ...policy.problems]
}

function reasonsOf({ detail, error, attemptCount }: PinInfoShort): string[] {
  const { reason = '', lastError = '' } = detail ?? {}
  const previous = lastError === '' || lastError === error ? '' : `previous error: ${plainReason(lastError)}`
  const reasons = [plainReason(error), reason, previous, attemptCount > 1 ? `${attemptCount} attempts` : '']
  return reasons.some(Boolean) ? [...new Set(reasons)] : ['-']
}

function allocationView({ allocation, peerMap }: ExplainedPinInfo): Block[] {
  if (allocation === undefined) return []
  const { outcome, error, peers } = allocation
  return [
    '',
    `Allocation: ${OUTCOMES[outcome] ?? outcome}${error && ` (${error})`}`,
    {
      head: ['PEER', 'CHOSEN', 'REASON'],
      details: peers.map(({ peer, chosen, text }) => [[peerMap[peer]?.peername || peer, chosen ? 'yes' : 'no'], text])
    }
  ]
}
