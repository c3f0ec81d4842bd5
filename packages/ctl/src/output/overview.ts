import { Overview } from '@ipfs-cluster/api'
import type { PeerOverview, Time } from '@ipfs-cluster/api'
import { truncate, padEnd, padStart, textWidth, TERMINAL_WIDTH, wrap } from './text/columns.ts'
import { codedItemsText, countOf, pinsText } from './replicas.ts'
import { oneLine } from './text/sanitize.ts'
import { humanSize } from './text/humanize.ts'
import { PLAIN } from './text/paint.ts'
import type { Paint } from './text/paint.ts'
import type { Printer } from './printer.ts'

const GAP = '  '
/** Indentation of notes about a peer, and of further lines after `Next: `. */
const NOTE = '    '
const MARGIN = '      '

const HEAD = ['NAME', 'STATE', 'IPFS', 'PINS', 'FREE', 'VERSION'] as const
const PINS = HEAD.indexOf('PINS')

/** Characters of an ID that replace a missing name. */
const SHORT_ID = 16

/** Kubo reports a larger storage limit if it has none. */
const UNLIMITED = 2n ** 60n

/** Names of IPFS nodes by the start of their agent version. */
const IPFS_NODES: Readonly<Record<string, string>> = { kubo: 'kubo', 'ipfs-cluster-node': 'built in' }

/** Prints the peers as rows, with the pins above and the next steps below. */
export function overviewPrinter(now: number): Printer<Overview> {
  return {
    text: (overview, paint) => overviewText(overview, now, paint),
    json: Overview.toJSON,
    table: { head: HEAD, rows: (overview) => overview.peers.map((peer) => rowOf(peer, overview, now)) }
  }
}

function overviewText(overview: Overview, now: number, paint: Paint = PLAIN): string {
  const { cluster, peers, pins, erasure, quorum, repinning, next } = overview
  const up = peers.filter(({ state }) => state === 'up').length
  const majority = quorum === undefined ? '' : `, changes need ${quorum}`
  const name = cluster === '' ? '' : ` ${oneLine(cluster)}`
  const title = `Cluster${name}: ${up} of ${peers.length} peers up${majority}${workOf(peers)}`
  const rows = [[...HEAD], ...peers.map((peer) => rowOf(peer, overview, now))]
  const [head = '', ...lines] = layOut(rows)
  return [
    wrap(title),
    pinsText(pins),
    codedItemsText(erasure),
    repinning ? '' : wrap('Repair is off (cluster.disable_repinning): lost replicas are not replaced'),
    `${paint.strong(head)}\n`,
    ...peers.map((peer, i) => `${paint[toneOf(peer)](lines[i] ?? '')}\n${notesOf(peer, peers).join('')}`),
    ...next.map(({ text }, i) => wrap(oneLine(text), i === 0 ? 'Next: ' : MARGIN, MARGIN))
  ].join('')
}

function workOf(peers: readonly PeerOverview[]): string {
  const sum = (key: 'inProgress' | 'failed'): number => peers.reduce((total, peer) => total + (peer[key] ?? 0), 0)
  const [inProgress, failed] = [sum('inProgress'), sum('failed')]
  return `${inProgress > 0 ? `, ${countOf(inProgress)} under way` : ''}${failed > 0 ? `, ${failed} failed` : ''}`
}

function rowOf(peer: PeerOverview, { pins }: Overview, now: number): string[] {
  const name = oneLine(peer.peername) || peer.id.slice(0, SHORT_ID)
  if (peer.state === 'down') return [name, `down${ageOf(peer.lastSeen, now)}`, '-', String(peer.allocated), '-', '-']
  return [
    name,
    peer.state,
    ipfsOf(peer),
    String(peer.allocated + pins.allocatedEverywhere),
    freeOf(peer),
    oneLine(peer.version) || '-'
  ]
}

function ipfsOf({ ipfsAgent, ipfsError, state }: PeerOverview): string {
  if (state !== 'up') return '-'
  if (ipfsError !== '') return 'down'
  const program = ipfsAgent.split('/', 1)[0] ?? ''
  return IPFS_NODES[program] ?? (oneLine(program) || 'up')
}

function freeOf({ repoSize, storageMax }: PeerOverview): string {
  if (repoSize === undefined || storageMax === undefined) return '-'
  if (storageMax > UNLIMITED) return 'no limit'
  const free = storageMax > repoSize ? storageMax - repoSize : 0n
  return `${humanSize(free)} ${storageMax === 0n ? 0 : Number((free * 100n) / storageMax)}%`
}

const SECOND = [1000, 's'] as const
const UNITS = [[86_400_000, 'd'], [3_600_000, 'h'], [60_000, 'min'], SECOND] as const

/** Time since a point in its largest unit. */
function ageOf(time: Time, now: number): string {
  if (time.isZero) return ''
  const age = Math.max(1000, now - time.toMilliseconds())
  const [length, unit] = UNITS.find(([milliseconds]) => age >= milliseconds) ?? SECOND
  return ` ${Math.floor(age / length)} ${unit}`
}

/** Problems and marks of a peer. */
function notesOf(
  { id, schedulingState, distrusts, error, ipfsError, retained = 0 }: PeerOverview,
  peers: readonly PeerOverview[]
): string[] {
  const nameOf = (other: string): string =>
    oneLine(peers.find((peer) => peer.id === other)?.peername ?? '') || other.slice(0, SHORT_ID)
  return [
    schedulingState === '' ? '' : `marked: ${schedulingState}`,
    retained === 0 ? '' : `retains ${countOf(retained)}`,
    distrusts.length === 0 ? '' : `does not take the pins of ${distrusts.map(nameOf).join(', ')}`,
    oneLine(error).replaceAll(id, nameOf(id)),
    ipfsError === '' ? '' : `IPFS: ${oneLine(ipfsError)}`
  ].flatMap((note) => (note === '' ? [] : wrap(note, NOTE)))
}

function toneOf({ state, ipfsError, distrusts, problems }: PeerOverview): keyof Paint {
  if (state !== 'up' || ipfsError !== '' || Object.hasOwn(problems, 'capacity')) return 'bad'
  return distrusts.length > 0 ? 'busy' : 'good'
}

/** Aligns rows in columns. Names are truncated if a row is too long. */
function layOut(rows: readonly (readonly string[])[]): string[] {
  const widths = HEAD.map((_, i) => Math.max(...rows.map((row) => textWidth(row[i] ?? ''))))
  const others = widths.slice(1).reduce((sum, width) => sum + width + GAP.length, 0)
  widths[0] = Math.min(widths[0] ?? 0, Math.max(HEAD[0].length, TERMINAL_WIDTH - others))
  return rows.map((row) =>
    row
      .map((cell, i) =>
        i === PINS ? padStart(cell, widths[i] ?? 0) : padEnd(truncate(cell, widths[i] ?? 0), widths[i] ?? 0)
      )
      .join(GAP)
      .trimEnd()
  )
}
