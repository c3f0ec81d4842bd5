import { cidToText, CodedItemInfo, CodedStatusInfo, ShardCheckInfo, ShardRepairInfo } from '@ipfs-cluster/api'
import type { CodedShardInfo, PeerId, ShardHolderInfo } from '@ipfs-cluster/api'
import { padEnd, padStart } from './text/columns.ts'
import { oneLine } from './text/sanitize.ts'
import { humanSize } from './text/humanize.ts'
import { PLAIN } from './text/paint.ts'
import type { Paint } from './text/paint.ts'
import type { Printer } from './printer.ts'

const TONES: Readonly<Record<string, keyof Paint>> = {
  healthy: 'good',
  pinned: 'good',
  repairing: 'busy',
  crowded: 'busy',
  suspect: 'busy',
  reduced: 'busy'
}

export const codedItemPrinter: Printer<CodedItemInfo> = {
  text: (item, paint = PLAIN) =>
    paint[toneOf(item.state)](`${cidToText(item.cid)} | ${oneLine(item.name)} | ${summaryOf(item)}`) + '\n',
  json: CodedItemInfo.toJSON,
  table: {
    head: ['CID', 'NAME', 'CODE', 'SIZE', 'SPARE', 'STATE'],
    ids: ['CID'],
    rows: (item) => [
      [cidToText(item.cid), item.name, codeOf(item), sizeOf(item.size), String(Math.max(0, item.margin)), item.state]
    ]
  }
}

/** Prints all shards of an item with their peers, and the next step. */
export const codedStatusPrinter: Printer<CodedStatusInfo> = {
  text: (status, paint = PLAIN) => {
    const groups = new Set(status.shards.map(({ group }) => group)).size
    // With a single failure domain, its name has no information.
    const shards = status.toleratedDomains === undefined ? status.shards.map(withoutDomains) : status.shards
    return [
      `${cidToText(status.cid)} | ${oneLine(status.name)}`,
      paint[toneOf(status.state)](summaryOf(status)),
      toleranceOf(status),
      ...shards.map((shard) => shardLine(shard, groups, paint)),
      ...nextStep(status),
      ''
    ].join('\n')
  },
  json: CodedStatusInfo.toJSON,
  table: {
    head: ['GROUP', 'SHARD', 'SIZE', 'STATE', 'PEERS', 'CID'],
    wideOnly: ['CID'],
    rows: ({ shards }) =>
      shards.map((shard) => [
        String(shard.group),
        `${shard.index} ${shard.kind}`,
        sizeOf(shard.size),
        shard.state,
        shard.holders.map(holderText).join(', '),
        cidToText(shard.shard)
      ])
  }
}

/** Prints the damage of a shard on a peer; in text nothing for an intact one. */
export const shardCheckPrinter: Printer<ShardCheckInfo> = {
  text: (check, paint = PLAIN) => {
    const where = `${placeOf(check)} on ${nameOf(check)}`
    if (check.error !== '') return `${paint.busy(`not checked: ${where}: ${oneLine(check.error)}`)}\n`
    return check.damaged.map(({ cid, state }) => `${paint.bad(`${state}: ${cidToText(cid)} in ${where}`)}\n`).join('')
  },
  json: ShardCheckInfo.toJSON,
  table: {
    head: ['CID', 'GROUP', 'SHARD', 'PEER', 'BLOCKS', 'SIZE', 'DAMAGED', 'ERROR'],
    ids: ['CID'],
    rows: (check) => [
      [
        cidToText(check.cid),
        String(check.group),
        String(check.index),
        nameOf(check),
        String(check.blocks),
        sizeOf(check.size),
        String(check.damaged.length),
        check.error
      ]
    ]
  }
}

/** Prints the repair of a shard. */
export const shardRepairPrinter: Printer<ShardRepairInfo> = {
  text: (repair, paint = PLAIN) => `${paint[repair.state === 'failed' ? 'bad' : 'busy'](repairText(repair))}\n`,
  json: ShardRepairInfo.toJSON,
  table: {
    head: ['CID', 'GROUP', 'SHARD', 'REASON', 'PEER', 'READ', 'WRITTEN', 'STATE', 'ERROR'],
    ids: ['CID'],
    rows: (repair) => [
      [
        cidToText(repair.cid),
        String(repair.group),
        String(repair.index),
        repair.reason,
        nameOf(repair),
        sizeOf(repair.read),
        sizeOf(repair.written),
        repair.state,
        repair.error
      ]
    ]
  }
}

/** `2 shards: 1.0 GB read, 256 MB written`. */
export function repairTotals(repairs: { count: number; read: number; written: number }): string {
  const { count, read, written } = repairs
  return `${count === 1 ? '1 shard' : `${count} shards`}: ${sizeOf(read)} read, ${sizeOf(written)} written`
}

/** `300 shards read, 75 GB: 2 damaged blocks`. */
export function checkTotals(checks: { count: number; size: number; damaged: number; unread: number }): string {
  const { count, size, damaged, unread } = checks
  const found = damaged === 0 ? 'no damage' : damaged === 1 ? '1 damaged block' : `${damaged} damaged blocks`
  const rest = unread === 0 ? '' : `, ${unread} shards could not be checked`
  return `${count} shards read, ${sizeOf(size)}: ${found}${rest}`
}

function summaryOf(item: CodedItemInfo): string {
  if (item.data === 0) return 'unknown: the list of its shards cannot be read'
  const start = `${codeOf(item)} | ${sizeOf(item.size)} | ${item.state}`
  if (item.state === 'unknown') return `${start}: some of its peers do not report their shards`
  if (item.state === 'crowded') return `${start}, tolerates ${item.toleratedPeers} of ${item.promisedPeers} lost peers`
  const spare = item.margin < 0 ? 'cannot be read' : `${item.margin} to spare`
  return `${start}, ${spare}`
}

function toleranceOf({ toleratedPeers: peers, toleratedDomains: domains }: CodedStatusInfo): string {
  if (peers === 0) return 'No peer may be lost'
  const lost = peers === 1 ? 'Any one peer may be lost' : `Any ${peers} peers may be lost`
  if (domains === undefined) return lost
  if (domains === 0) return `${lost}, but no failure domain as a whole`
  return `${lost}, or any ${domains === 1 ? 'failure domain' : `${domains} failure domains`}`
}

function shardLine(shard: CodedShardInfo, groups: number, paint: Paint): string {
  const group = groups > 1 ? `${shard.group}.` : ''
  const name = padEnd(`${group}${shard.index} ${shard.kind}`, 10 + group.length)
  const start = `  ${name} ${padStart(sizeOf(shard.size), 7)}  ${padEnd(shard.state, 9)}`
  return `${paint[toneOf(shard.state)](start)}  ${shard.holders.map(holderText).join(', ') || 'on no peer'}`
}

function holderText(holder: ShardHolderInfo): string {
  const domain = holder.domain === '' ? '' : ` (${oneLine(holder.domain)})`
  const detail = holder.detail === '' ? '' : `, ${oneLine(holder.detail)}`
  const status = holder.status === 'pinned' ? '' : `: ${holder.status}${detail}`
  const damaged = holder.damaged === 0 ? '' : `: ${holder.damaged} damaged blocks`
  return `${nameOf(holder)}${domain}${status}${damaged}`
}

function withoutDomains(shard: CodedShardInfo): CodedShardInfo {
  return { ...shard, holders: shard.holders.map((holder) => ({ ...holder, domain: '' })) }
}

function nextStep({ cid, state, shards }: CodedStatusInfo): string[] {
  const holders = shards.flatMap((shard) => shard.holders)
  const down = [...new Set(holders.filter(({ status }) => status === 'down').map(nameOf))]
  const start = down.length === 0 ? '' : `start ${down.join(', ')} again`
  if (state === 'lost') return start === '' ? [] : [`Next: ${start}: too many shards are lost to rebuild the others`]
  if (state === 'crowded') return ['Next: add a peer; the shards are then spread again']
  if (state !== 'endangered' && holders.every(({ damaged }) => damaged === 0)) return []
  return [`Next: ${start === '' ? '' : `${start}, or `}ipfs-cluster-ctl ec repair ${cidToText(cid)}`]
}

function repairText(repair: ShardRepairInfo): string {
  const { reason, state, error, read, written } = repair
  const costs = `${sizeOf(read)} read, ${sizeOf(written)} written`
  const start = `${state}: ${placeOf(repair)}, ${reason}`
  if (state === 'failed') return `${start}: ${oneLine(error)}`
  if (state === 'waiting') return `${start}: ${nameOf(repair)} is under maintenance`
  return `${start}: on ${nameOf(repair)}, ${costs}`
}

function placeOf({ cid, group, index }: Pick<ShardCheckInfo, 'cid' | 'group' | 'index'>): string {
  return `shard ${group}.${index} of ${cidToText(cid)}`
}

function nameOf({ peer, peername }: { peer: PeerId; peername: string }): string {
  return oneLine(peername) || peer
}

function codeOf({ data, parity }: CodedItemInfo): string {
  return data === 0 ? '-' : `${data}+${parity}`
}

function sizeOf(bytes: number): string {
  return humanSize(BigInt(bytes))
}

function toneOf(state: string): keyof Paint {
  return TONES[state] ?? 'bad'
}
