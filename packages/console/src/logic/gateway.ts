/**
 * Returns the URL at which a browser reaches the gateway of a peer. The URL is never a loopback address: a page cannot
 * detect whether it came through a tunnel, and the link would then send the CID to another program on the user's
 * computer.
 *
 * @param pageHost - host name in the URL of the console
 * @param address - multiaddress on which the gateway listens
 */
export function gatewayUrlOf(pageHost: string, address = ''): string | undefined {
  const [, ip, port] = /\/(?:ip|dns)[46]?\/([^/]+)\/tcp\/(\d+)/.exec(address) ?? []
  if (ip === undefined) return undefined
  const listenHost = ip.includes(':') ? `[${ip}]` : ip
  const host = ip === '0.0.0.0' || ip === '::' ? pageHost : listenHost
  return /^(127(\.\d+){3}|\[::1\]|localhost)$/.test(host) ? undefined : `http://${host}:${port}`
}
