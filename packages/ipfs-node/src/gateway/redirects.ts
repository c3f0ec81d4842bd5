import { unescape } from 'node:querystring'
import { GatewayError } from './errors.ts'
import { encodePath } from './request.ts'

/** Maximum size of a `_redirects` file, in bytes. */
export const MAX_REDIRECTS_SIZE = 64 * 1024
/** Maximum number of characters that placeholders add to a target, which can repeat them. */
const MAX_EXPANSION = 8192
const STATUSES = ['200', '301', '302', '303', '307', '308', '404', '410', '451']
/** Stands for the origin of the site while a path is parsed as a URL. */
const SITE = 'http://site.invalid'

/** Line of a [`_redirects` file](https://specs.ipfs.tech/http-gateways/web-redirects-file/). */
export interface Rule {
  /** Segments to match, without the final `*`. Placeholders start with a colon. */
  from: string[]
  hasSplat: boolean
  to: string
  status: number
}

/** Result of a rule. */
export interface Target {
  status: number
  /** Value of `Location` for a redirect; otherwise the percent-encoded path of the file to send. */
  to: string
}

export function isRedirect(status: number): boolean {
  return status >= 300 && status < 400
}

export function invalidRedirects(reason: string): GatewayError {
  return new GatewayError(500, `could not parse _redirects: ${reason}`)
}

/** @throws GatewayError with status 500 for the first invalid line */
export function parseRedirects(text: string): Rule[] {
  return text.split('\n').flatMap((line, index) => {
    const [from = '', to = '', status = '301', ...extra] = line.trim().split(/\s+/)
    if (from === '' || from.startsWith('#')) return []
    const problem = to === '' || extra.length > 0 ? 'expected FROM TO [STATUS]' : problemOf(from, to, status)
    if (problem !== undefined) throw invalidRedirects(`line ${index + 1}: ${problem}`)
    const segments = from.replace(/\*$/, '').split('/').filter(Boolean)
    return { from: segments.map((each) => unescape(each)), hasSplat: from.endsWith('*'), to, status: Number(status) }
  })
}

function problemOf(from: string, to: string, status: string): string | undefined {
  if (!STATUSES.includes(status)) return `the status must be one of ${STATUSES.join(', ')}`
  if (!from.startsWith('/')) return 'FROM must start with a slash'
  if (from.slice(0, -1).includes('*')) return 'FROM can have an asterisk only at its end'
  const placeholders = from.split('/').filter((segment) => segment.startsWith(':'))
  if (new Set(placeholders).size < placeholders.length) return 'FROM has the same placeholder twice'
  if (to.startsWith('/')) return undefined
  if (!isRedirect(Number(status))) return `TO must be a path of this site with status ${status}`
  return /^(https?|ip[fn]s):\/\//.test(to) && URL.canParse(to) ? undefined : 'TO must be a path or a URL'
}

/**
 * Applies the first rule that matches a path.
 *
 * @param query - parameters of the request, which a redirect keeps; they override those of the rule
 */
export function applyRules(
  rules: readonly Rule[],
  segments: readonly string[],
  query: URLSearchParams
): Target | undefined {
  const rule = rules.find((each) => matches(each, segments))
  if (rule === undefined) return undefined
  const { status } = rule
  const to = expand(rule, segments)
  const isLocal = to.startsWith('/')
  const url = new URL(isLocal ? SITE + to : to)
  // An empty splat can leave two slashes, after which a browser would expect another host.
  const path = url.pathname.replace(/^\/+/, '/')
  if (!isRedirect(status)) return { status, to: path }
  if (query.size > 0) {
    const overridden = new Set(query.keys())
    const kept = [...url.searchParams].filter(([name]) => !overridden.has(name))
    url.search = new URLSearchParams([...kept, ...query]).toString()
  }
  return { status, to: isLocal ? path + url.search + url.hash : url.href }
}

function matches({ from, hasSplat }: Rule, segments: readonly string[]): boolean {
  if (hasSplat ? segments.length < from.length : segments.length !== from.length) return false
  return from.every((segment, index) => segment.startsWith(':') || segment === segments[index])
}

function expand({ from, hasSplat, to }: Rule, segments: readonly string[]): string {
  const values = new Map(from.map((name, index) => [name, encodeURIComponent(segments[index] ?? '')]))
  if (hasSplat) values.set(':splat', encodePath(segments.slice(from.length)).slice(1))
  let added = 0
  return to.replace(/:\w+/g, (name) => {
    const value = values.get(name) ?? name
    added += value.length
    if (added > MAX_EXPANSION) throw new GatewayError(414, 'the path is too long for its rule in _redirects')
    return value
  })
}
