import { cidToText, CodedPinInfo, CodedStatusInfo, ShardRepairInfo } from '@ipfs-cluster/api'
import type { PeerId, ShardHolderInfo } from '@ipfs-cluster/api'
import type { Cell, Columns, Printer } from './printer.ts'
import { countOf, sizeOf } from './text/humanize.ts'
import type { Tone } from './text/paint.ts'

const TONES: Readonly<Record<string, Tone>> = { healthy: 'good', endangered: 'bad', lost: 'bad', failed: 'bad' }

const PIN_COLUMNS: Columns = {
  CID: 'id',
  STATE: 'fixed',
  SPARE: 'fixed',
  CODE: 'optional',
  SIZE: 'optional',
  NAME: 'optional-text',
  NOTES: 'note'
}
const SHARD_COLUMNS: Columns = {
  SHARD: 'fixed',
  KIND: 'fixed',
  SIZE: 'optional',
  STATE: 'fixed',
  PEERS: 'text',
  CID: 'wide',
  NOTES: 'note'
}
const REPAIR_COLUMNS: Columns = {
  CID: 'id',
  SHARD: 'fixed',
  STATE: 'fixed',
  PEER: 'text',
  REASON: 'optional',
  READ: 'optional',
  WRITE: 'optional',
  NOTES: 'note'
}

/** Prints an erasure-coded pin as a row. */
export const codedPinPrinter: Printer<CodedPinInfo> = {
  json: CodedPinInfo.toJSON,
  view: (pin) => {
    const { cid, state, size, name } = pin
    const row = [cidToText(cid), stateCell(state), spareOf(pin), codeOf(pin), sizeOf(size), name, noteOf(pin)]
    return [{ columns: PIN_COLUMNS, rows: [row] }]
  }
}

/** Prints an erasure-coded pin, its shards with their peers, and the next step. */
export const codedStatusPrinter: Printer<CodedStatusInfo> = {
  json: CodedStatusInfo.toJSON,
  view: (status) => {
    // With a single failure domain, its name adds no information.
    const placeOf = (holder: ShardHolderInfo): string =>
      nameOf(holder) + (status.toleratedDomains === undefined || holder.domain === '' ? '' : ` (${holder.domain})`)
    const rows = status.shards.map(({ group, index, kind, size, state, holders, shard }) => [
      `${group}.${index}`,
      kind,
      sizeOf(size),
      stateCell(state),
      holders.map(placeOf).join(', '),
      cidToText(shard),
      holders.flatMap(problemsOf).join('; ')
    ])
    const next = nextStep(status)
    return [
      {
        details: [
          [['CID:'], cidToText(status.cid)],
          [['Name:'], status.name],
          [['State:'], status.state, noteOf(status)],
          [['Size:'], sizeOf(status.size)],
          [['Code:'], codeOf(status)],
          [['Spare shards:'], spareOf(status)],
          [['Can lose:'], toleranceOf(status)]
        ]
      },
      '',
      { columns: SHARD_COLUMNS, rows },
      ...(next === '' ? [] : ['', next])
    ]
  }
}

/** Prints the repair of a shard as a row. */
export const shardRepairPrinter: Printer<ShardRepairInfo> = {
  json: ShardRepairInfo.toJSON,
  view: (repair) => {
    const { cid, group, index, state, reason, read, written, error } = repair
    const note = state === 'waiting' ? `${nameOf(repair)} is under maintenance` : error
    const shard = [cidToText(cid), `${group}.${index}`, stateCell(state), nameOf(repair)]
    return [{ columns: REPAIR_COLUMNS, rows: [[...shard, reason, sizeOf(read), sizeOf(written), note]] }]
  }
}

/** Formats the totals of a repair: `2 shards to rebuild: 1.0 GB to read, 256 MB to write`. */
export function repairTotals({ count, read, written }: { count: number; read: number; written: number }): string {
  return `${countOf(count, 'shard')} to rebuild: ${sizeOf(read)} to read, ${sizeOf(written)} to write`
}

function noteOf({ data, state, margin, toleratedPeers, promisedPeers }: CodedPinInfo): string {
  if (data === 0) return 'the shard list cannot be read'
  if (state === 'unknown') return 'some peers do not report their shards'
  if (state === 'crowded') return `tolerates the loss of ${countOf(toleratedPeers, 'peer')} instead of ${promisedPeers}`
  return margin < 0 ? 'the content cannot be read' : ''
}

function toleranceOf({ toleratedPeers, toleratedDomains: domains }: CodedStatusInfo): string {
  if (toleratedPeers === 0) return 'no peers'
  const peers = `any ${countOf(toleratedPeers, 'peer')}`
  if (domains === undefined) return peers
  return `${peers}, ${domains === 0 ? 'but not an entire failure domain' : `or any ${countOf(domains, 'failure domain')}`}`
}

function problemsOf(holder: ShardHolderInfo): string[] {
  const { status, detail, damaged } = holder
  const problems = [
    ...(status === 'pinned' ? [] : [status, detail]),
    damaged === 0 ? '' : countOf(damaged, 'damaged block')
  ]
  return problems.some(Boolean) ? [`${nameOf(holder)}: ${problems.filter(Boolean).join(', ')}`] : []
}

function nextStep({ cid, state, shards }: CodedStatusInfo): string {
  const holders = shards.flatMap((shard) => shard.holders)
  // A revoked peer cannot return, and its replacement may reuse its name, so the advice omits it.
  const canReturn = holders.filter(({ status, detail }) => status === 'down' && detail !== 'revoked')
  const down = [...new Set(canReturn.map(nameOf))].join(', ')
  if (state === 'lost')
    return `Too few shards are available to rebuild the content. ${down === '' ? 'Add it again from its source' : `Restart ${down}`}.`
  if (state === 'crowded') return 'The shards are on too few peers. Add a peer, and the cluster redistributes them.'
  if (state !== 'endangered' && holders.every(({ damaged }) => damaged === 0)) return ''
  const action = down === '' ? 'Run' : `Restart ${down}, or run`
  return `Some shards are missing or damaged. ${action} "ipfs-cluster-ctl ec repair ${cidToText(cid)}".`
}

function nameOf({ peer, peername }: { peer: PeerId; peername: string }): string {
  return peername || peer
}

function codeOf({ data, parity }: CodedPinInfo): string {
  return data === 0 ? '' : `${data}+${parity}`
}

function spareOf({ state, margin }: CodedPinInfo): string {
  return state === 'unknown' || margin < 0 ? '' : String(margin)
}

function stateCell(state: string): Cell {
  return { text: state, tone: TONES[state] ?? 'busy' }
}
