import { Id, KnownPeerInfo, SCHEDULING_LABELS, Time } from '@ipfs-cluster/api'
import { oneLine } from './text/sanitize.ts'
import { humanSize, humanTime } from './text/humanize.ts'
import { connectionsOf, idPrinter } from './id.ts'
import type { Printer } from './printer.ts'

/** Peer of the cluster, with data from several requests. */
export interface Member {
  /** Data of the peer itself; undefined if it is down. */
  readonly id?: Id
  /** Data of the contacted peer about it; undefined if that runs the Go release. */
  readonly known?: KnownPeerInfo | undefined
  /** Free space of its IPFS node in bytes; undefined if unknown. */
  readonly free?: bigint | undefined
}

/** Prints a peer as a row, with times relative to `now`. */
export function memberPrinter(now: Time = Time.now()): Printer<Member> {
  return {
    text: ({ id, known }, paint) => {
      if (id !== undefined) return idPrinter.text(id, paint)
      return known === undefined ? '' : `${known.id} | ${oneLine(known.peername)} | ${downText(known)}\n`
    },
    json: ({ id, known }) => {
      if (id !== undefined) return Id.toJSON(id)
      return known === undefined ? null : KnownPeerInfo.toJSON(known)
    },
    table: {
      head: ['NAME', 'STATE', 'PINS', 'FREE', 'VERSION', 'ID', 'SEES', 'ADDRESSES', 'IPFS'],
      wideOnly: ['SEES', 'ADDRESSES', 'IPFS'],
      ids: ['ID'],
      rows: (member) => [memberRow(member, now)]
    }
  }
}

function memberRow({ id, known, free }: Member, now: Time): string[] {
  return [
    id?.peername || known?.peername || '',
    stateOf({ id, known }, now),
    known === undefined ? '' : String(known.pins),
    free === undefined ? '' : humanSize(free),
    id?.version ?? '',
    id?.id ?? known?.id ?? '',
    ...(id === undefined ? ['', '', ''] : connectionsOf(id))
  ]
}

function stateOf({ id, known }: { id: Id | undefined; known: KnownPeerInfo | undefined }, now: Time): string {
  const schedulingState = SCHEDULING_LABELS[known?.schedulingState ?? '']
  return [presenceOf(id, known, now), ...(schedulingState === undefined ? [] : [schedulingState])].join(', ')
}

function presenceOf(id: Id | undefined, known: KnownPeerInfo | undefined, now: Time): string {
  if (id === undefined) {
    const seen = known === undefined ? '' : humanTime(known.lastSeen.toUnixNanoseconds(), now.toUnixNanoseconds())
    return `down ${seen.replace(/ ago$/, '')}`
  }
  if (id.error !== '') return 'does not respond'
  return id.ipfs.error === '' ? 'up' : 'up, IPFS down'
}

function downText({ lastSeen, schedulingState, pins }: KnownPeerInfo): string {
  const word = SCHEDULING_LABELS[schedulingState]
  return `Gone, last seen: ${lastSeen.toString()} | Pins: ${pins}${word === undefined ? '' : ` | ${word}`}`
}
