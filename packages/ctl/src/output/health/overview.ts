import {
  countIdleFollowers,
  countPeers,
  forecastTexts,
  Overview,
  pinsOfPeer,
  schedulingLabelOf,
  storageLimitOf
} from '@ipfs-cluster/api'
import type { PeerOverview, Time } from '@ipfs-cluster/api'
import type { Block, Cell, Columns, Printer } from '../printer.ts'
import { erasureSummary, pinsSummary } from './replicas.ts'
import { countOf, humanSize, sizeOf } from '../text/humanize.ts'
import type { Tone } from '../text/paint.ts'
import { sizeSummary } from '../text/size-total.ts'

const COLUMNS: Columns = {
  NAME: 'text',
  STATE: 'fixed',
  IPFS: 'optional',
  PINS: 'fixed',
  FREE: 'text',
  VERSION: 'optional',
  ID: 'wide',
  NOTES: 'note'
}

const GROUP_COLUMNS: Columns = { GROUP: 'text', UP: 'fixed', PINS: 'fixed' }

/** Characters of an ID that replace a missing name. */
const SHORT_ID = 16

/** Names of IPFS nodes by the start of their agent version. */
const IPFS_NODES: Readonly<Record<string, string>> = { kubo: 'kubo', 'ipfs-cluster-node': 'embedded' }

/** Prints the peers as rows, with the pins above and the next steps below. */
export function overviewPrinter(now: number): Printer<Overview> {
  return { json: Overview.toJSON, view: (overview) => overviewView(overview, now) }
}

function overviewView(overview: Overview, now: number): Block[] {
  const { cluster, peers, pins, erasure, quorum, repinning, next } = overview
  const counts = countPeers(peers)
  const followers = counts.followers === 0 ? '' : `, ${countOf(counts.followers, 'follower')}`
  const up = `${counts.up} of ${countOf(counts.members, 'peer')} up${followers}`
  return [
    `Cluster${cluster && ` ${cluster}`}: ${up}${quorum === undefined ? '' : `, quorum is ${quorum}`}${workOf(overview)}`,
    ...pinsSummary(pins),
    ...erasureSummary(erasure),
    ...sizeSummary('Pinned (before deduplication)', overview.size),
    ...forecastTexts(overview, sizeOf).map(([label, text]) => `${label}: ${text}`),
    ...volunteersSummary(overview),
    ...(repinning ? [] : ['Repair is off (cluster.disable_repinning): lost replicas are not replaced']),
    ...(overview.isTrashOff === true ? ['Trash is off (cluster.trash_retention): removals cannot be undone'] : []),
    '',
    ...peerTables(overview, now),
    ...(overview.otherTrusted ?? []).map((id) => `Also trusted, although not a writing member: ${id}`),
    ...(next.length === 0 ? [] : ['', 'Needs attention:']),
    { details: next.map(({ text }) => [['-'], text]) }
  ]
}

function peerTables(overview: Overview, now: number): Block[] {
  const { peers, groups } = overview
  if (groups === undefined) return [{ columns: COLUMNS, rows: peers.map((peer) => rowOf(peer, overview, now)) }]
  const totals: Cell[][] = []
  const rows: Cell[][] = []
  for (const { value, up, peers: ids } of groups) {
    const members = peers.filter(({ id }) => ids.includes(id))
    const pins = members.reduce((sum, peer) => sum + (pinsOfPeer(peer, overview) ?? 0), 0)
    totals.push([value, { text: `${up} of ${ids.length}`, tone: up < ids.length ? 'bad' : 'good' }, pins])
    rows.push(...members.map((peer) => [value, ...rowOf(peer, overview, now)]))
  }
  return [{ columns: GROUP_COLUMNS, rows: totals }, '', { columns: { GROUP: 'text', ...COLUMNS }, rows }]
}

function volunteersSummary(overview: Overview): string[] {
  const { volunteers } = overview
  const idle = countIdleFollowers(overview)
  if (idle > 0)
    return [
      `Nothing to store for ${countOf(idle, 'follower')}: they take only pins for every peer. To offer one, run "pin set --replication -1 CID"`
    ]
  if (volunteers === undefined) return []
  const { count, coverage, replicas } = volunteers
  return [
    `${countOf(count, 'volunteer')}: ${percent(coverage)} expected coverage of the pins for every peer, ${replicas.toFixed(2)} replicas each (unverified)`
  ]
}

/** Rounds down, so that incomplete coverage is not printed as 100%. The addend absorbs floating-point error. */
function percent(fraction: number): string {
  return `${Math.floor(fraction * 1000 + 1e-9) / 10}%`
}

function workOf({ peers, failedPins: failed = 0 }: Overview): string {
  const inProgress = peers.reduce((total, peer) => total + (peer.inProgress ?? 0), 0)
  return `${inProgress > 0 ? `, ${countOf(inProgress)} in progress` : ''}${failed > 0 ? `, ${countOf(failed, 'failed pin')}` : ''}`
}

function rowOf(peer: PeerOverview, overview: Overview, now: number): Cell[] {
  const isDown = peer.state === 'down'
  return [
    peer.peername || peer.id.slice(0, SHORT_ID),
    { text: peer.state + (isDown ? ageOf(peer.lastSeen, now) : ''), tone: toneOf(peer) },
    ipfsOf(peer),
    pinsOfPeer(peer, overview) ?? '-',
    freeOf(peer),
    peer.version,
    peer.id,
    notesOf(peer, overview.peers).join('; ')
  ]
}

function ipfsOf({ ipfsAgent, ipfsError, state, problems }: PeerOverview): string {
  if (state !== 'up') return '-'
  if (ipfsError !== '') return 'down'
  if (Object.hasOwn(problems, 'pinning')) return 'failing'
  const program = ipfsAgent.split('/', 1)[0] ?? ''
  return IPFS_NODES[program] ?? (program || 'up')
}

function freeOf({ repoSize, storageMax }: PeerOverview): string {
  if (repoSize === undefined || storageMax === undefined) return '-'
  if (storageLimitOf({ storageMax }) === undefined) return 'no limit'
  const free = storageMax > repoSize ? storageMax - repoSize : 0n
  return `${humanSize(free)} ${storageMax === 0n ? 0 : Number((free * 100n) / storageMax)}%`
}

const SECOND = [1000, 's'] as const
const UNITS = [[86_400_000, 'd'], [3_600_000, 'h'], [60_000, 'min'], SECOND] as const

/** Formats the time elapsed since `time`, in its largest unit. */
function ageOf(time: Time, now: number): string {
  if (time.isZero) return ''
  const age = Math.max(1000, now - time.toMilliseconds())
  const [length, unit] = UNITS.find(([milliseconds]) => age >= milliseconds) ?? SECOND
  return ` ${Math.floor(age / length)} ${unit}`
}

/** Scheduling state and problems of a peer. */
function notesOf(peer: PeerOverview, peers: readonly PeerOverview[]): string[] {
  const { id, trust, distrusts, error, ipfsError, share, retained = 0 } = peer
  const nameOf = (other: string): string =>
    (peers.find((each) => each.id === other)?.peername ?? '') || other.slice(0, SHORT_ID)
  return [
    trust === 'trusted' || share !== undefined ? '' : trust,
    peer.invitedBy !== undefined && (peer.state !== 'up' || trust === 'follower') ? `invited by ${peer.invitedBy}` : '',
    schedulingLabelOf(peer),
    share === undefined ? '' : `volunteer, stores about ${percent(share)}`,
    peer.isFull === true ? 'full' : '',
    retained === 0 ? '' : `retains ${countOf(retained)}`,
    distrusts.length === 0 ? '' : `does not trust ${distrusts.map(nameOf).join(', ')}`,
    error.replaceAll(id, nameOf(id)),
    ipfsError === '' ? '' : `IPFS: ${ipfsError}`
  ].filter((note) => note !== '')
}

function toneOf({ state, ipfsError, distrusts, problems, isFull = false }: PeerOverview): Tone {
  if (state === 'unknown') return 'busy'
  const isBlocked = isFull || Object.hasOwn(problems, 'pinning')
  if (state !== 'up' || ipfsError !== '' || isBlocked) return 'bad'
  return distrusts.length > 0 ? 'busy' : 'good'
}
