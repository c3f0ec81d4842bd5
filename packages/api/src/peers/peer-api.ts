import { record, text } from '../json/codec.ts'
import { peerId } from '../json/kinds.ts'
import { field, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Path of the Unix socket in the peer directory at which the REST API needs no credentials. */
export const LOCAL_SOCKET = 'run/api.sock'

/** Longest path of a Unix socket on Linux, in bytes. */
export const MAX_SOCKET_PATH = 107

/** The REST API that a peer advertises to clients. */
export interface PeerApi extends Infer<typeof PeerApi> {}
export const PeerApi = struct('PeerApi', {
  /** ID of the peer. */
  id: field('id', peerId),
  /** URL from `api.restapi.advertise_url`, such as `https://node1.example.org:9094`. */
  url: field('url', text),
  /** Map from the name of each tag of the peer to its value. */
  tags: field('tags', record(text))
})

/** Maximum length of a URL, which is enough for the longest DNS name with a scheme and a port. */
const MAX_URL = 300

/** True if a peer may advertise this URL: HTTP or HTTPS, without credentials, a path, a query or a fragment. */
export function isApiUrl(url: string): boolean {
  if (url.length > MAX_URL || !URL.canParse(url)) return false
  const { protocol, origin, href } = new URL(url)
  return ['http:', 'https:'].includes(protocol) && href === `${origin}/`
}
