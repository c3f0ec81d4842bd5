import type { AppendEntries } from './types.ts'

/** Maximum number of concurrent requests to one server, once the end of its log is known. */
const MAX_IN_FLIGHT = 4

/** State that a leader keeps about another server. Times are on the clock of the core. */
export class Follower {
  /** Index of the last entry that is known to be identical on the follower. */
  match = 0
  /** Next entry to send. */
  next: number
  /** Highest commit index sent; -1 to send it again in any case. */
  sentCommit = 0
  /** Time at which a higher commit index is sent, even without entries. */
  commitAt: number | undefined
  /** Time of the last response. */
  contactAt: number
  /** Time at which the follower last confirmed a log position. */
  matchedAt: number
  heartbeatAt: number
  /** Earliest time of the next request after a failure. */
  retryAt = 0
  isReceivingSnapshot = false
  /** Set when the server was removed: it receives entries up to this index, which include its removal. */
  leavesAt: number | undefined
  /** True while the server catches up before it becomes a member. */
  isJoining = false
  /** True until the follower accepts an append, at first and after each failure. A snapshot does not count. */
  isProbing = true
  #inFlight = 0
  #failures = 0

  constructor(next: number, now: number) {
    this.next = next
    this.contactAt = now
    this.matchedAt = now
    this.heartbeatAt = now
  }

  /** True if the follower has responded to all requests, the last time with success. */
  get isIdle(): boolean {
    return !this.isReceivingSnapshot && !this.isProbing && this.#inFlight === 0
  }

  canSend(now: number): boolean {
    return !this.isReceivingSnapshot && now >= this.retryAt && this.#inFlight < (this.isProbing ? 1 : MAX_IN_FLIGHT)
  }

  onSent({ previous, entries, commit }: AppendEntries): void {
    this.#inFlight++
    this.next = previous.index + entries.length + 1
    this.sentCommit = Math.max(this.sentCommit, commit)
    this.commitAt = undefined
  }

  onAccepted({ previous, entries }: AppendEntries): void {
    this.#onResponse()
    this.isProbing = false
    this.matches(previous.index + entries.length)
  }

  /** Records that the follower's log is identical up to this entry. */
  matches(index: number): void {
    this.#failures = 0
    this.match = Math.max(this.match, index)
    this.next = Math.max(this.next, this.match + 1)
  }

  /** @param last - index of the follower's last entry */
  onRejected({ previous }: AppendEntries, last: number): void {
    this.#onResponse()
    // Either the follower's disk was replaced or the response is late. Probing its log again handles both cases.
    if (last < this.match) this.match = 0
    // The response to a superseded request contains no new information.
    if (previous.index <= this.match) return
    this.isProbing = true
    this.sentCommit = 0
    this.next = Math.max(this.match + 1, Math.min(previous.index, last + 1))
  }

  /** @param retryAfter - milliseconds, doubled with each consecutive failure */
  onFailure(now: number, retryAfter: number, maxRetry: number): void {
    this.#onResponse()
    this.isProbing = true
    this.sentCommit = 0
    this.next = this.match + 1
    this.retryAt = now + Math.min(maxRetry, retryAfter * 2 ** this.#failures++)
  }

  #onResponse(): void {
    this.#inFlight = Math.max(0, this.#inFlight - 1)
  }
}
