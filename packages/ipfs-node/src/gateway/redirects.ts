import { unescape } from 'node:querystring'
import type { RedirectRule } from '@ipfs-cluster/dag/read'
import { GatewayError } from './errors.ts'
import { encodePath } from './request.ts'

/** Maximum number of characters that placeholders add to a target, which can repeat them. */
const MAX_EXPANSION = 8192
/** Placeholder for the origin of the site while a path is parsed as a URL. */
const SITE = 'http://site.invalid'

/** Result of a rule. */
export interface Target {
  status: number
  /** Value of `Location` for a redirect; otherwise the percent-encoded path of the file to send. */
  to: string
}

export function isRedirect(status: number): boolean {
  return status >= 300 && status < 400
}

/**
 * Applies the first rule of a `_redirects` file that matches a path.
 *
 * @param query - parameters of the request, which a redirect keeps; they override the parameters of the rule
 * @throws GatewayError if that rule cannot be applied
 */
export function applyRules(
  rules: readonly RedirectRule[],
  segments: readonly string[],
  query: URLSearchParams
): Target | undefined {
  for (const rule of rules) {
    const values = match(rule.from, segments)
    if (values !== undefined) return targetOf(rule, expand(rule.to, values), query)
  }
  return undefined
}

/** @returns the percent-encoded values by placeholder; undefined if the path does not match */
function match(from: string, segments: readonly string[]): Map<string, string> | undefined {
  const patterns = from.split('/').filter(Boolean)
  const hasSplat = patterns.at(-1) === '*'
  if (hasSplat) patterns.pop()
  // As in Kubo, `/blog/*` does not match `/blog`.
  if (hasSplat ? segments.length <= patterns.length : segments.length !== patterns.length) return undefined
  if (!patterns.every((each, index) => isPlaceholder(each) || unescape(each) === segments[index])) return undefined
  const values = new Map([[':splat', encodePath(segments.slice(patterns.length)).slice(1)]])
  for (const [index, pattern] of patterns.entries()) {
    if (isPlaceholder(pattern)) values.set(pattern, encodeURIComponent(segments[index] ?? ''))
  }
  return values
}

function isPlaceholder(pattern: string): boolean {
  return pattern.length > 1 && pattern.startsWith(':')
}

function expand(to: string, values: ReadonlyMap<string, string>): string {
  // No delimiter ends a placeholder name, as in `:slug.html`, so the longest matching name applies.
  const names = [...values.keys()].sort((a, b) => b.length - a.length)
  let added = 0
  return to.replace(/:[^:]*/g, (text) => {
    const name = names.find((each) => text.startsWith(each)) ?? ''
    const value = values.get(name) ?? ''
    added += value.length
    if (added > MAX_EXPANSION) throw new GatewayError(414, 'the path is too long for its rule in _redirects')
    return value + text.slice(name.length)
  })
}

function targetOf({ from, to: template, status }: RedirectRule, to: string, query: URLSearchParams): Target {
  const unusable = (reason: string): GatewayError =>
    new GatewayError(500, `cannot apply the rule for ${from} in _redirects: ${reason}`)
  // The template decides whether the target is local, so that no placeholder can select another host. Even an empty one
  // can leave two leading slashes.
  const isLocal = /^\/(?!\/)/.test(template)
  const url = isLocal ? URL.parse(SITE + to) : URL.parse(to, SITE)
  if (url === null) throw unusable('its target is not a valid URL')
  const path = url.pathname.replace(/^\/+/, '/')
  if (!isRedirect(status)) {
    if (!isLocal) throw unusable('the gateway is not a proxy. Use a path of this site, or a redirect')
    return { status, to: path }
  }
  if (query.size > 0) {
    const overridden = new Set(query.keys())
    const kept = [...url.searchParams].filter(([name]) => !overridden.has(name))
    url.search = new URLSearchParams([...kept, ...query]).toString()
  }
  if (isLocal) return { status, to: path + url.search + url.hash }
  return { status, to: to.startsWith('//') ? url.href.slice(url.protocol.length) : url.href }
}
