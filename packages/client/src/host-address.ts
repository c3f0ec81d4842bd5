const HOST = /^(?:(https?):\/\/)?(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d+))?\/?$/i

/**
 * Converts a host in a common form to a multiaddress: `localhost:9094`, `http://10.0.0.1:9094`,
 * `https://cluster.example.org`. Returns other texts unchanged.
 */
export function hostAddress(text: string): string {
  // Text that starts with a slash is already a multiaddress.
  if (text.startsWith('/')) return text
  const [, scheme = '', ip6, name = '', port] = HOST.exec(text) ?? []
  // A single word is more likely a mistake than a host name, so it is not converted.
  if (scheme === '' && port === undefined) return text
  const protocol = /^[\d.]+$/.test(name) ? 'ip4' : 'dns'
  const host = ip6 === undefined ? `/${protocol}/${name}` : `/ip6/${ip6}`
  return `${host}${port === undefined ? '' : `/tcp/${port}`}${scheme.toLowerCase() === 'https' ? '/https' : ''}`
}
