const HOST = /^(?:(https?):\/\/)?(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d+))?\/?$/i

/**
 * Converts a host in a common form to a multiaddress: `localhost:9094`, `http://10.0.0.1:9094`,
 * `https://cluster.example.org`. Returns other texts unchanged.
 */
export function hostAddress(text: string): string {
  // A multiaddress.
  if (text.startsWith('/')) return text
  const [, scheme = '', ip6, name = '', port] = HOST.exec(text) ?? []
  // A single word is more likely a mistake than a host name.
  if (scheme === '' && port === undefined) return text
  const host = ip6 !== undefined ? `/ip6/${ip6}` : `/${/^[\d.]+$/.test(name) ? 'ip4' : 'dns'}/${name}`
  return `${host}${port === undefined ? '' : `/tcp/${port}`}${scheme.toLowerCase() === 'https' ? '/https' : ''}`
}
