/**
 * The times by which an operator has to act: the expiry of certificates and of tokens in use, and the next run of a
 * job.
 */
import { quote, Time } from '@ipfs-cluster/api'
import type { Alias, Deadline, PeerOverview } from '@ipfs-cluster/api'
import { plainLine } from '@ipfs-cluster/runtime'
import type { UsedToken } from '../access/token-use.ts'
import type { PeerCheck } from './interface.ts'
import { counted, nameOf } from './names.ts'

const DAY = 86_400_000

/** Maximum milliseconds between the warning and the expiry. */
const MAX_NOTICE = 14 * DAY

/** Maximum number of deadlines in the report of a peer. */
export const MAX_DEADLINES = 10

/** The TLS certificate that an API serves. Times are in Unix milliseconds. */
export interface ServedCertificate {
  /** Validity of the certificate of the chain that expires first. */
  readonly notBefore: number
  readonly notAfter: number
  /** Why the files of the certificate cannot be reloaded. @default no error */
  readonly error?: string | undefined
}

export interface DeadlinesComponents {
  tokens: { recentlyUsed(): Promise<UsedToken[]> }
  aliases: { describe(): Promise<Alias[]> }
}

/** The deadlines that this peer has to watch. */
export class Deadlines {
  readonly #components: DeadlinesComponents
  readonly #certificates = new Map<string, ServedCertificate>()

  constructor(components: DeadlinesComponents) {
    this.#components = components
  }

  /** @param api - the section of the API in `service.json` */
  setCertificate(api: string, certificate: ServedCertificate): void {
    this.#certificates.set(api, certificate)
  }

  async list(now: number = Date.now()): Promise<Deadline[]> {
    const [used, aliases] = await Promise.all([
      this.#components.tokens.recentlyUsed(),
      this.#components.aliases.describe()
    ])
    return [
      ...Array.from(this.#certificates, ([api, certificate]) => certificateDeadline(api, certificate, now)),
      ...tokenDeadlines(used, now),
      ...aliases.flatMap((alias) => aliasDeadline(alias) ?? [])
    ]
  }

  /** The deadlines that need attention, the most urgent first. */
  async due(now: number = Date.now()): Promise<Deadline[]> {
    const due = (await this.list(now)).filter(({ warnAt }) => warnAt.toMilliseconds() <= now)
    return due.sort((a, b) => byUrgency(a, b, now)).slice(0, MAX_DEADLINES)
  }
}

export const deadlinesCheck: PeerCheck = {
  name: 'deadlines',
  severity: (peers) => (dueOn(peers).some(({ deadline }) => locksOut(deadline, Date.now())) ? 'critical' : 'warning'),
  ok: 'no TLS certificate or token in use is about to expire, and no alias exceeds its maximum age',
  isFailing: ({ deadlines = [] }) => deadlines.length > 0,
  text(names, peers) {
    const [first, ...others] = dueOn(peers)
    if (first === undefined) return `a certificate, a token or an alias on ${names} needs attention`
    return explain(first).text + (others.length === 0 ? '' : ` (and ${counted(others.length, 'other deadline')})`)
  },
  advice(names, peers) {
    const [first] = dueOn(peers)
    return first === undefined ? `run "ipfs-cluster-ctl health checks" on ${names}` : explain(first).advice
  }
}

/**
 * Returns how long before an expiry the warning starts. ACME clients renew a certificate when a third of its lifetime
 * is left, so a quarter means that a renewal is late.
 */
function noticeFor(lifetime: number): number {
  return Math.min(lifetime / 4, MAX_NOTICE)
}

/**
 * Milliseconds after its last use for which a token counts as in use. A token that lasts days may serve a nightly job.
 */
function idleLimitFor(lifetime: number): number {
  return lifetime < DAY ? noticeFor(lifetime) : MAX_NOTICE
}

function certificateDeadline(api: string, { notBefore, notAfter, error }: ServedCertificate, now: number): Deadline {
  // Clients reject a certificate that is not valid yet like an expired certificate.
  if (now < notBefore)
    return deadline('certificate', api, now, now, `it is not valid before ${timeOf(notBefore).toString()}`)
  const warnAt = notAfter - noticeFor(notAfter - notBefore)
  return deadline('certificate', api, notAfter, error === undefined ? warnAt : Math.min(warnAt, now), error)
}

/**
 * Returns the deadlines of the tokens in use. Skips a replaced token: a token that has not been used since its user
 * created another token that is in use.
 */
function tokenDeadlines(used: readonly UsedToken[], now: number): Deadline[] {
  const newest = new Map<string, number>()
  for (const { token } of used)
    newest.set(token.user, Math.max(newest.get(token.user) ?? 0, token.created.toMilliseconds()))
  return used.flatMap(({ token: { id, user, created, expires }, usedAt }) => {
    const lifetime = expires.toMilliseconds() - created.toMilliseconds()
    const isReplaced = (newest.get(user) ?? 0) > Math.max(usedAt, created.toMilliseconds())
    if (expires.isZero || isReplaced || now - usedAt > idleLimitFor(lifetime)) return []
    return deadline('token', `${user}/${id}`, expires.toMilliseconds(), expires.toMilliseconds() - noticeFor(lifetime))
  })
}

function aliasDeadline({ name, maxAge, lastSuccess, versions }: Alias): Deadline | undefined {
  const since = lastSuccess.isZero ? versions.at(-1)?.created : lastSuccess
  if (maxAge === 0 || since === undefined) return undefined
  const isIncomplete = versions.some((version) => version.isIncomplete)
  // Without a success, the age counts from the oldest version. Incomplete runs prune that one, so they get no grace.
  const at = since.toMilliseconds() + (lastSuccess.isZero && isIncomplete ? 0 : 1000 * maxAge)
  return deadline('alias', name, at, at, versions[0]?.isIncomplete ? 'its newest version is incomplete' : '')
}

function deadline(kind: string, name: string, at: number, warnAt: number, error = ''): Deadline {
  return { kind, name, at: timeOf(at), warnAt: timeOf(warnAt), error }
}

function timeOf(milliseconds: number): Time {
  return Time.fromDate(new Date(milliseconds)).truncate()
}

/**
 * True if a deadline has locked out all clients. A token concerns only one client, and any user could present an
 * expired token.
 */
function locksOut({ kind, at }: Deadline, now: number): boolean {
  return kind === 'certificate' && at.toMilliseconds() <= now
}

function byUrgency(a: Deadline, b: Deadline, now: number): number {
  return Number(locksOut(b, now)) - Number(locksOut(a, now)) || a.at.toMilliseconds() - b.at.toMilliseconds()
}

interface ReportedDeadline {
  readonly deadline: Deadline
  readonly peer: PeerOverview
}

/**
 * Returns the deadlines of the peers, the most urgent first. Several peers can report the same token or alias, which is
 * listed once.
 */
function dueOn(peers: readonly PeerOverview[]): ReportedDeadline[] {
  const all = peers.flatMap((peer) => (peer.deadlines ?? []).map((each) => ({ deadline: each, peer })))
  const keyOf = ({ deadline: { kind, name }, peer }: ReportedDeadline): string =>
    `${kind} ${name} ${kind === 'certificate' ? peer.id : ''}`
  const distinct = new Map(all.map((each) => [keyOf(each), each]))
  return [...distinct.values()].sort((a, b) => byUrgency(a.deadline, b.deadline, Date.now()))
}

function explain({ deadline: { kind, name, at, error }, peer }: ReportedDeadline): { text: string; advice: string } {
  const hasPassed = at.toMilliseconds() <= Date.now()
  const expiry = `${hasPassed ? 'expired' : 'expires'} at ${at.toString()}`
  if (kind === 'alias')
    return {
      text: `the alias ${quote(name)} expected a successful run by ${at.toString()}${error && `, and ${plainLine(error)}`}`,
      advice: `check the job that updates it, or turn the rule off with "ipfs-cluster-ctl alias set ${plainLine(name)} --max-age 0"`
    }
  if (kind === 'token') {
    const [user = '', id = ''] = plainLine(name).split('/')
    return {
      text: `the token ${id} of the user ${quote(user)} is in use, and ${expiry}`,
      advice: `give its client a new token from "ipfs-cluster-ctl token add --user ${user}", then run "ipfs-cluster-ctl token rm ${id}"`
    }
  }
  const subject = `the TLS certificate of ${plainLine(name)} on ${nameOf(peer)}`
  const advice = `replace the files ssl_cert_file and ssl_key_file on ${nameOf(peer)} with a valid pair. The peer loads them without a restart`
  if (error === '') return { text: `${subject} ${expiry}${hasPassed ? ', so clients cannot connect' : ''}`, advice }
  const effect = hasPassed ? 'Clients cannot connect' : `The previous one is still served, and ${expiry}`
  return { text: `${subject} cannot be used: ${plainLine(error)}. ${effect}`, advice }
}
