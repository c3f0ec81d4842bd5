import { randomBytes } from 'node:crypto'
import { LRUCache } from 'lru-cache'

/** Milliseconds in which a browser must redeem a ticket. That is enough to copy a link from an SSH session. */
const TICKET_LIFETIME = 5 * 60_000

/** Milliseconds until a session expires. */
export const SESSION_LIFETIME: number = 12 * 3_600_000

/** Start of the token of a session of the peer's own account. */
export const OWNER_SESSION_PREFIX = 'ico_'

/** The maximum number of tickets, and of sessions. Beyond it, the oldest end. */
const MAX_ENTRIES = 1000

/**
 * Hands a login from a command to a browser. The listeners of one REST API share an instance.
 *
 * The peer's own account has no user and no password, so its sessions exist only in memory. A replicated token would
 * need a user, and would also open the other peers.
 */
export class ConsoleLogins {
  readonly #tickets = new LRUCache<string, string>({ max: MAX_ENTRIES, ttl: TICKET_LIFETIME })
  readonly #ownerSessions = new LRUCache<string, true>({ max: MAX_ENTRIES, ttl: SESSION_LIFETIME })

  /** Returns a ticket that can be exchanged for the token once. Unlike a token, it can stay in a browser's history. */
  issueTicket(token: string): string {
    const ticket = randomSecret()
    this.#tickets.set(ticket, token)
    return ticket
  }

  /** @returns undefined if the ticket is unknown, used or expired */
  redeem(ticket: string): string | undefined {
    const token = this.#tickets.get(ticket)
    this.#tickets.delete(ticket)
    return token
  }

  /** Returns the token of a new session with the permissions of the local socket. */
  startOwnerSession(): string {
    const token = OWNER_SESSION_PREFIX + randomSecret()
    this.#ownerSessions.set(token, true)
    return token
  }

  isOwnerSession(token: string): boolean {
    return this.#ownerSessions.has(token)
  }

  /** @returns false if the token belongs to no such session */
  endOwnerSession(token: string): boolean {
    return this.#ownerSessions.delete(token)
  }
}

function randomSecret(): string {
  return randomBytes(24).toString('hex')
}
