import { Alert, BandwidthByProtocol, cidToText, compareText, GlobalRepoGc, Metric, Time } from '@ipfs-cluster/api'
import type { Bandwidth, IpfsRepoGc, RepoGc } from '@ipfs-cluster/api'
import { byId } from '../peer-names.ts'
import type { NameOf } from '../peer-names.ts'
import { padEnd, padStart } from './text/columns.ts'
import { oneLine } from './text/sanitize.ts'
import { fixed, humanSize, humanTime } from './text/humanize.ts'
import type { Printer } from './printer.ts'

/**
 * Prints a metric with the time until it expires.
 *
 * @param nameOf - name of a peer in tables
 */
export function metricPrinter(now: Time = Time.now(), nameOf: NameOf = byId): Printer<Metric> {
  const expiry = ({ expire }: Metric): string => humanTime(expire, now.toUnixNanoseconds())
  return {
    text: (metric) =>
      `${metric.peer} | ${oneLine(`${metric.name}: ${metricValue(metric)}`)} | Expires in: ${expiry(metric)}\n`,
    json: Metric.toJSON,
    table: {
      head: ['PEER', 'METRIC', 'VALUE', 'EXPIRES'],
      rows: (metric) => [[nameOf(metric.peer), metric.name, metricValue(metric), expiry(metric)]]
    }
  }
}

function metricValue({ name, value, weight }: Metric): string {
  return name === 'freespace' && weight > 0n ? humanSize(weight) : value
}

export const metricNamePrinter: Printer<string> = {
  text: (name) => `${name}\n`,
  json: (name) => name,
  table: { head: ['METRIC'], rows: (name) => [[name]] }
}

/**
 * Prints an alert with the time since the metric expired.
 *
 * @param nameOf - name of a peer in tables
 */
export function alertPrinter(now: Time = Time.now(), nameOf: NameOf = byId): Printer<Alert> {
  const since = (time: bigint): string => humanTime(time, now.toUnixNanoseconds())
  return {
    text: ({ peer, name, expire, triggeredAt }) => {
      const triggered = since(triggeredAt.toUnixNanoseconds())
      return `${peer}: ${name}. Expired at: ${since(expire)}. Triggered at: ${triggered}\n`
    },
    json: Alert.toJSON,
    table: {
      head: ['PEER', 'METRIC', 'EXPIRED', 'TRIGGERED'],
      rows: ({ peer, name, expire, triggeredAt }) => [
        [nameOf(peer), name, since(expire), since(triggeredAt.toUnixNanoseconds())]
      ]
    }
  }
}

export const bandwidthPrinter: Printer<Record<string, Bandwidth>> = {
  text: (protocols) =>
    byKey(protocols)
      .map(([protocol, traffic]) => bandwidthLine(protocol, traffic))
      .join(''),
  json: BandwidthByProtocol.toJSON,
  table: {
    head: ['PROTOCOL', 'IN', 'OUT', 'RATE IN', 'RATE OUT'],
    rows: (protocols) =>
      byKey(protocols).map(([protocol, { totalIn, totalOut, rateIn, rateOut }]) => {
        return [protocol, humanSize(totalIn), humanSize(totalOut), `${fixed(rateIn, 2)}B/s`, `${fixed(rateOut, 2)}B/s`]
      })
  }
}

function byKey<T>(map: Readonly<Record<string, T>>): [key: string, value: T][] {
  return Object.entries(map).sort(([a], [b]) => compareText(a, b))
}

function bandwidthLine(protocol: string, { totalIn, totalOut, rateIn, rateOut }: Bandwidth): string {
  const total = `In: ${padStart(humanSize(totalIn), 7)}. Out: ${padStart(humanSize(totalOut), 7)}`
  return `${padStart(protocol, 25)}: ${total}. RateIn: ${fixed(rateIn, 2)}B/s. RateOut: ${fixed(rateOut, 2)}B/s\n`
}

/** Prints the removed blocks by peer. */
export const repoGcPrinter: Printer<GlobalRepoGc> = {
  text: ({ peerMap }) =>
    byKey(peerMap)
      .map(([peer, gc]) => repoGcText(peer, gc))
      .join(''),
  json: GlobalRepoGc.toJSON,
  table: {
    head: ['PEER', 'REMOVED', 'ERROR'],
    rows: ({ peerMap }) => byKey(peerMap).flatMap(([peer, gc]) => repoGcRows(gc.peername || peer, gc))
  }
}

function repoGcRows(name: string, { error, keys }: RepoGc): string[][] {
  const removed = keys.map(({ key, error: failure }) => [name, key === null ? '' : cidToText(key), failure])
  return error === '' ? removed : [[name, '', error], ...removed]
}

function repoGcText(peer: string, { peername, error, keys }: RepoGc): string {
  const name = padEnd(oneLine(peername) || peer, 15)
  const failure = error === '' ? '' : ` | ERROR: ${error}`
  return `${name}${failure}\n  > CIDs:\n${keys.map(removedLine).join('')}`
}

function removedLine({ key, error }: IpfsRepoGc): string {
  if (error !== '') return `    - ERROR: ${error}\n`
  return `    - ${key === null ? '' : cidToText(key)}\n`
}
