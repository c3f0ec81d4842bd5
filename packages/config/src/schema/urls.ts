import { list, text } from './kinds.ts'
import type { Kind } from './kinds.ts'

const ALLOWED = 'an HTTP or HTTPS URL without credentials, a query or a fragment'

/**
 * The URL of a service, to which its client appends a path; or an empty string. The parsed value has no trailing slash.
 *
 * @param apiPath - the path that the client appends, which is removed. The documentation of services often includes it
 */
export function baseUrl(apiPath?: RegExp): Kind<string> {
  return { ...text, allowed: ALLOWED, read: (json) => (json === '' ? '' : parseBaseUrl(json as string, apiPath)) }
}

/** A list of URLs like {@link baseUrl}, without duplicates. */
export function baseUrls(apiPath: RegExp): Kind<string[]> {
  return {
    ...list,
    allowed: `a list in which each entry is ${ALLOWED}`,
    read: (json) => [...new Set((json as string[]).map((each) => parseBaseUrl(each.trim(), apiPath)))]
  }
}

/** Parses and normalizes a base URL. Errors do not quote the URL, which can contain a secret. */
function parseBaseUrl(given: string, apiPath: RegExp | undefined): string {
  if (!/^https?:\/\/[^/]/i.test(given)) throw new Error('the URL must start with http:// or https:// and a host')
  // A comma separates the URLs of a list in an environment variable.
  const url = /[\s,\\]/.test(given) ? null : URL.parse(given)
  if (url === null) throw new Error('the URL is malformed')
  if (url.username + url.password !== '') throw new Error('the URL must not contain a user or a password')
  if (/[?#]/.test(given)) throw new Error('the URL must not contain a query or a fragment')
  const path = url.pathname.replace(/\/+$/, '')
  return url.origin + (apiPath === undefined ? path : path.replace(apiPath, ''))
}
