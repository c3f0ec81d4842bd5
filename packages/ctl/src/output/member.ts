import { escapeControls, Id, KnownPeerInfo, plainReason, schedulingLabelOf, Time } from '@ipfs-cluster/api'
import type { JsonObject, PeerId, PeerOverview } from '@ipfs-cluster/api'
import { idDetails } from './id.ts'
import type { Columns, Printer, RichCell } from './printer.ts'
import { countOf, humanSize, humanTime } from './text/humanize.ts'

/** Peer of the cluster, with data from several requests. */
export interface Member {
  readonly peer: PeerId
  readonly name: string
  /** Response of the peer itself; undefined if it was not contacted because it is down. */
  readonly id: Id | undefined
  /** Record of the contacted peer; undefined if the contacted peer runs the Go release. */
  readonly known: KnownPeerInfo | undefined
  /** Free space of the peer's IPFS node in bytes; undefined if unknown. */
  readonly free: bigint | undefined
  /** Number of replicas that the peer keeps until their replacements are confirmed; undefined if unknown. */
  readonly retained?: number | undefined
}

const COLUMNS: Columns = {
  ID: 'id',
  NAME: 'text',
  STATE: 'fixed',
  FREE: 'optional',
  ALLOCATED: 'optional',
  VERSION: 'optional',
  IPFS: 'wide',
  ADDRESSES: 'wide',
  NOTES: 'note'
}

/** Prints a peer as a row. */
export const memberPrinter: Printer<Member> = {
  json: memberJson,
  view: (member) => {
    const { peer, name, id, known } = member
    const ipfsError = id?.ipfs.error && `IPFS: ${plainReason(id.ipfs.error)}`
    const notes = [
      lastSeenOf(known),
      schedulingOf(known, member.retained),
      known?.isDown !== true && id?.error,
      ipfsError
    ]
    const row = [
      peer,
      name,
      stateOf(member),
      freeOf(member),
      known?.pins,
      id?.version,
      id?.ipfs.id,
      id?.addresses?.join(',')
    ]
    return [{ columns: COLUMNS, rows: [[...row.map((cell) => cell ?? ''), notes.filter(Boolean).join('; ')]] }]
  }
}

/** Prints all details of a peer. Trust and tags are unknown if the contacted peer runs the Go release. */
export const memberDetailsPrinter: Printer<Member & Partial<Pick<PeerOverview, 'trust' | 'tags'>>> = {
  json: (member) => ({ ...memberJson(member), trust: member.trust ?? null, tags: member.tags ?? null }),
  view: (member) => [
    {
      details: [
        [['Name:'], member.name],
        [['ID:'], member.peer],
        [['State:'], [stateOf(member).text, lastSeenOf(member.known)].filter(Boolean).join(', ')],
        [['Trust:'], member.trust ?? 'unknown'],
        [
          ['Tags:'],
          Object.entries(member.tags ?? {})
            .map((tag) => tag.join('='))
            .join(' ')
        ],
        [['Scheduling:'], schedulingOf(member.known, member.retained)],
        [['Allocated pins:'], String(member.known?.pins ?? '')],
        [['Free space:'], freeOf(member)],
        ...(member.id === undefined ? [] : idDetails(member.id))
      ]
    }
  ]
}

/** Prints a peer that is down or unknown, in the style of the Go release. */
export const downPeerPrinter: Printer<KnownPeerInfo> = {
  text: (peer) => {
    const { id, peername, lastSeen, pins } = peer
    const scheduling = schedulingOf(peer)
    const state = `${peer.isUnknown ? 'Unknown' : 'Down'}, last seen: ${lastSeen.isZero ? 'never' : lastSeen.toString()} | Pins: ${pins}${scheduling && ` | ${scheduling}`}`
    return `${id} | ${escapeControls(peername)} | ${state}\n`
  },
  json: KnownPeerInfo.toJSON
}

function memberJson(member: Member): JsonObject {
  return {
    id: member.peer,
    peername: member.name,
    state: stateOf(member).text,
    free_space: member.free ?? null,
    membership: member.known === undefined ? null : KnownPeerInfo.toJSON(member.known),
    identity: member.id === undefined ? null : Id.toJSON(member.id)
  }
}

function stateOf({ id, known }: Member): RichCell {
  if (id?.error === '') return { text: 'up', tone: id.ipfs.error === '' ? 'good' : 'bad' }
  if (known?.isUnknown === true) return { text: 'unknown', tone: 'busy' }
  return { text: known?.isDown === true ? 'down' : 'unreachable', tone: 'bad' }
}

function freeOf({ free }: Member): string {
  return free === undefined ? '' : humanSize(free)
}

function schedulingOf(known: KnownPeerInfo | undefined, retained?: number): string {
  if (known === undefined) return ''
  const label = schedulingLabelOf({ ...known, allocated: known.pins, retained })
  return [label, retained ? `retains ${countOf(retained)}` : ''].filter(Boolean).join(', ')
}

function lastSeenOf(known: KnownPeerInfo | undefined): string {
  if (known === undefined || !(known.isDown || known.isUnknown) || known.lastSeen.isZero) return ''
  return `last seen ${humanTime(known.lastSeen.toUnixNanoseconds(), Time.now().toUnixNanoseconds())}`
}
