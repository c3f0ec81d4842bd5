/** The default address of Kubo and of the embedded node. */
const DEFAULT_ADDRESS = '/ip4/127.0.0.1/tcp/8080'

/**
 * URL at which a browser reaches the gateway of a peer. Undefined if the gateway listens on loopback and the browser is
 * on another machine.
 *
 * @param pageHost - host name in the URL of the console
 * @param address - multiaddress on which the gateway listens
 */
export function gatewayUrlOf(pageHost: string, address: string = DEFAULT_ADDRESS): string | undefined {
  const [, ip, port] = /\/(?:ip|dns)[46]?\/([^/]+)\/tcp\/(\d+)/.exec(address) ?? []
  if (ip === undefined) return undefined
  if (ip === '0.0.0.0' || ip === '::') return `http://${pageHost}:${port}`
  const host = ip.includes(':') ? `[${ip}]` : ip
  return isLoopback(host) && !isLoopback(pageHost) ? undefined : `http://${host}:${port}`
}

function isLoopback(host: string): boolean {
  return /^(127(\.\d+){3}|\[::1\]|localhost)$/.test(host)
}
