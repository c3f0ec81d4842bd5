import { signal } from '@preact/signals'
import type { ReadonlySignal } from '@preact/signals'

/** A location in the console. It is the part of the URL after `#`, so that the console works below any path. */
export interface Route {
  /** First word of the path; empty for the overview. */
  readonly screen: string
  /** Rest of the path, such as a CID. */
  readonly item: string
  readonly query: URLSearchParams
}

const current = signal(parse(location.hash))

export const route: ReadonlySignal<Route> = current

addEventListener('hashchange', () => (current.value = parse(location.hash)))

/**
 * Returns the link to a route.
 *
 * @param query - the query parameters. Empty values are omitted.
 */
export function linkTo(screen: string, item = '', query: Readonly<Record<string, string>> = {}): string {
  const given = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== ''))
  const path = item === '' ? screen : `${screen}/${encodeURIComponent(item)}`
  return given.size === 0 ? `#/${path}` : `#/${path}?${given.toString()}`
}

export function goTo(...place: Parameters<typeof linkTo>): void {
  location.hash = linkTo(...place)
}

function parse(hash: string): Route {
  const [path = '', query = ''] = hash.replace(/^#\/?/, '').split('?', 2)
  const [screen = '', item = ''] = path.split('/')
  return { screen, item: decode(item), query: new URLSearchParams(query) }
}

/** Decodes a path segment, and tolerates malformed links from other sources. */
function decode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
