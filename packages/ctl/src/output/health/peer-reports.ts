import {
  Alert,
  BandwidthByProtocol,
  cidToText,
  compareText,
  escapeControls,
  Metric,
  RepoGc,
  Time
} from '@ipfs-cluster/api'
import type { Bandwidth, IpfsRepoGc } from '@ipfs-cluster/api'
import { byId } from '../../peer-names.ts'
import type { NameOf } from '../../peer-names.ts'
import { padEnd, padStart } from '../text/columns.ts'
import { fixed, humanSize, humanTime, sizeOf } from '../text/humanize.ts'
import type { Columns, FullPrinter } from '../printer.ts'

const METRIC_COLUMNS: Columns = { PEER: 'text', METRIC: 'optional', VALUE: 'text', EXPIRES: 'fixed' }
const NAME_COLUMNS: Columns = { METRIC: 'fixed' }
const ALERT_COLUMNS: Columns = { PEER: 'text', METRIC: 'text', EXPIRED: 'fixed', TRIGGERED: 'optional' }
const BANDWIDTH_COLUMNS: Columns = {
  PROTOCOL: 'text',
  IN: 'fixed',
  OUT: 'fixed',
  'RATE IN': 'optional',
  'RATE OUT': 'optional'
}
const GC_COLUMNS: Columns = { REMOVED: 'id', PEER: 'text', ERROR: 'note' }

/**
 * Prints a metric with the time until it expires.
 *
 * @param nameOf - name of a peer in tables
 */
export function metricPrinter(now: Time = Time.now(), nameOf: NameOf = byId): FullPrinter<Metric> {
  const expiry = ({ expire }: Metric): string => humanTime(expire, now.toUnixNanoseconds())
  return {
    text: (metric) =>
      `${metric.peer} | ${escapeControls(`${metric.name}: ${metricValue(metric)}`)} | Expires in: ${expiry(metric)}\n`,
    json: Metric.toJSON,
    view: (metric) => [
      { columns: METRIC_COLUMNS, rows: [[nameOf(metric.peer), metric.name, metricValue(metric), expiry(metric)]] }
    ]
  }
}

function metricValue({ name, value, weight }: Metric): string {
  return name === 'freespace' && weight > 0n ? humanSize(weight) : value
}

export const metricNamePrinter: FullPrinter<string> = {
  text: (name) => `${escapeControls(name)}\n`,
  json: (name) => name,
  view: (name) => [{ columns: NAME_COLUMNS, rows: [[name]] }]
}

/**
 * Prints an alert with the time since the metric expired.
 *
 * @param nameOf - name of a peer in tables
 */
export function alertPrinter(now: Time = Time.now(), nameOf: NameOf = byId): FullPrinter<Alert> {
  const since = (time: bigint): string => humanTime(time, now.toUnixNanoseconds())
  return {
    text: ({ peer, name, expire, triggeredAt }) => {
      const triggered = since(triggeredAt.toUnixNanoseconds())
      return `${peer}: ${escapeControls(name)}. Expired at: ${since(expire)}. Triggered at: ${triggered}\n`
    },
    json: Alert.toJSON,
    view: ({ peer, name, expire, triggeredAt }) => [
      { columns: ALERT_COLUMNS, rows: [[nameOf(peer), name, since(expire), since(triggeredAt.toUnixNanoseconds())]] }
    ]
  }
}

export const bandwidthPrinter: FullPrinter<Record<string, Bandwidth>> = {
  text: (protocols) =>
    byKey(protocols)
      .map(([protocol, traffic]) => bandwidthLine(protocol, traffic))
      .join(''),
  json: BandwidthByProtocol.toJSON,
  view: (protocols) => {
    const rows = byKey(protocols).map(([protocol, { totalIn, totalOut, rateIn, rateOut }]) => {
      return [protocol, humanSize(totalIn), humanSize(totalOut), `${sizeOf(rateIn)}/s`, `${sizeOf(rateOut)}/s`]
    })
    return [{ columns: BANDWIDTH_COLUMNS, rows }]
  }
}

function byKey<T>(map: Readonly<Record<string, T>>): [key: string, value: T][] {
  return Object.entries(map).sort(([a], [b]) => compareText(a, b))
}

function bandwidthLine(protocol: string, { totalIn, totalOut, rateIn, rateOut }: Bandwidth): string {
  const total = `In: ${padStart(humanSize(totalIn), 7)}. Out: ${padStart(humanSize(totalOut), 7)}`
  return `${padStart(escapeControls(protocol), 25)}: ${total}. RateIn: ${fixed(rateIn, 2)}B/s. RateOut: ${fixed(rateOut, 2)}B/s\n`
}

/** A part of the removed blocks of one peer. */
type RepoGcPart = RepoGc & { isContinued?: boolean }

/** Prints removed blocks. */
export const repoGcPrinter: FullPrinter<RepoGcPart> = {
  text: repoGcText,
  json: RepoGc.toJSON,
  view: (part) => [{ columns: GC_COLUMNS, rows: repoGcRows(part.peername || part.peer, part) }]
}

function repoGcRows(name: string, { error, keys }: RepoGc): string[][] {
  const removed = keys.map(({ key, error: failure }) => [key === null ? '' : cidToText(key), name, failure])
  return error === '' && keys.length > 0 ? removed : [['', name, error], ...removed]
}

function repoGcText({ peer, peername, error, keys, isContinued = false }: RepoGcPart): string {
  const name = padEnd(escapeControls(peername || peer), 15)
  const failure = error === '' ? '' : ` | ERROR: ${escapeControls(error)}`
  return `${isContinued && error === '' ? '' : `${name}${failure}\n  > CIDs:\n`}${keys.map(removedLine).join('')}`
}

function removedLine({ key, error }: IpfsRepoGc): string {
  if (error !== '') return `    - ERROR: ${escapeControls(error)}\n`
  return `    - ${key === null ? '' : cidToText(key)}\n`
}
