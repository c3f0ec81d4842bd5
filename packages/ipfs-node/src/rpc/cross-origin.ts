import type { IncomingMessage } from 'node:http'

/**
 * True if a request may come from a web page of another origin, which must not control the node. As in Kubo, pages on
 * this machine with the port of the RPC API are allowed, and browsers that send neither `Origin` nor `Referer` are not.
 */
export function isCrossOrigin(request: IncomingMessage, allowedOrigins: ReadonlySet<string>): boolean {
  const { origin, referer, 'user-agent': agent = '' } = request.headers
  if (origin !== undefined && !allowedOrigins.has(origin)) return true
  if (referer !== undefined && !allowedOrigins.has(originOf(referer))) return true
  return origin === undefined && referer === undefined && agent.startsWith('Mozilla')
}

/** Origins of web pages on this machine with a port. */
export function localOrigins(port: number): Set<string> {
  const hosts = ['127.0.0.1', '[::1]', 'localhost']
  return new Set(hosts.flatMap((host) => [`http://${host}:${port}`, `https://${host}:${port}`]))
}

function originOf(url: string): string {
  return URL.canParse(url) ? new URL(url).origin : ''
}
