import { cidToText, SCHEDULING_LABELS, Time } from '@ipfs-cluster/api'
import type { AliasEvent, CodedPinEvent, HealthCheck, PeerId, PeerOverview, TimelineEntry } from '@ipfs-cluster/api'
import { nameOf } from './names.ts'

export const MAX_TIMELINE_ENTRIES = 200
const MAX_TEXT_LENGTH = 500
const MAX_PEERS = 10

type Member = Pick<PeerOverview, 'id' | 'peername' | 'state' | 'schedulingState'>

/**
 * Keeps the latest changes that matter to an operator in memory. Omits pins, which would displace all other entries.
 */
export class Timeline {
  readonly #entries: TimelineEntry[] = []
  #members: ReadonlyMap<PeerId, Member> | undefined

  /** Returns the entries, newest first. */
  list(): TimelineEntry[] {
    return this.#entries.toReversed()
  }

  onCheck({ name, state, text, peers }: HealthCheck): void {
    // The `peers` check is skipped, because each of its peers gets an entry of its own.
    if (name !== 'peers') this.#add('check', state, text, peers)
  }

  onAlias({ name, version }: AliasEvent): void {
    const change = version === undefined ? 'has no current version' : `switched to version ${version}`
    this.#add('alias', 'info', `the alias ${name} ${change}`)
  }

  onCodedPin({ cid, state, margin }: CodedPinEvent): void {
    const pin = `the erasure-coded pin ${cidToText(cid)}`
    if (state === 'healthy') this.#add('erasure', 'ok', `${pin} has all of its shards again`)
    else this.#add('erasure', 'critical', `${pin} ${margin < 0 ? 'cannot be read' : 'has no redundancy left'}`)
  }

  /** Records the differences from the previous call. */
  onMembers(members: readonly Member[]): void {
    const before = this.#members
    const now = new Map(members.map((member) => [member.id, member]))
    this.#members = now
    if (before === undefined) return
    for (const member of members) this.#compare(before.get(member.id), member)
    for (const member of before.values()) if (!now.has(member.id)) this.#addPeer(member, 'info', 'has left the cluster')
  }

  #compare(before: Member | undefined, member: Member): void {
    const isUp = member.state === 'up'
    if (before === undefined) {
      if (isUp) this.#addPeer(member, 'info', 'has joined the cluster')
      return
    }
    if (isUp !== (before.state === 'up'))
      this.#addPeer(member, isUp ? 'ok' : 'warning', isUp ? 'is up again' : 'is down')
    if (member.schedulingState === before.schedulingState) return
    const label = SCHEDULING_LABELS[member.schedulingState]
    this.#addPeer(member, 'info', `is ${label ?? 'back in service'}`)
  }

  #addPeer(member: Member, severity: string, change: string): void {
    this.#add('peer', severity, `${nameOf(member)} ${change}`, [member.id])
  }

  #add(kind: string, severity: string, text: string, peers: readonly PeerId[] = []): void {
    // The text is copied, because a substring keeps the whole text in memory.
    const clipped = Buffer.from(text.slice(0, MAX_TEXT_LENGTH)).toString()
    this.#entries.push({ time: Time.now().truncate(), kind, severity, text: clipped, peers: peers.slice(0, MAX_PEERS) })
    if (this.#entries.length > MAX_TIMELINE_ENTRIES) this.#entries.shift()
  }
}
