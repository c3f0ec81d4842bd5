import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr as ParsedMultiaddr } from '@multiformats/multiaddr'
import { BoundedCache, ClusterError, goQuote, isHostName } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { limitMultiaddrValues } from './value-limit.ts'

export { limitMultiaddrValues }
export { bindOptions, httpAddress, tcpAddress } from './tcp-address.ts'
export type { TcpAddress } from './tcp-address.ts'

/** Cache entries, enough for the addresses of peers and their IPFS nodes, and for origins that many pins share. */
const CACHE_SIZE = 2048

/** Protocols whose value is a host name. */
const HOST_PROTOCOLS: ReadonlySet<string> = new Set(['dns', 'dns4', 'dns6', 'dnsaddr', 'sni'])

const bytesByText = new BoundedCache<Multiaddr, Uint8Array>(CACHE_SIZE)
const textByBytes = new BoundedCache<string, Multiaddr>(CACHE_SIZE)

/**
 * Encodes a multiaddress. The result is shared and must not be changed.
 *
 * @throws ClusterError `ERR_BAD_MULTIADDR` if the address is empty or malformed
 */
export function multiaddrToBytes(text: Multiaddr): Uint8Array {
  const known = bytesByText.get(text)
  if (known !== undefined) return known
  const bytes = attempt(() => parse(text).bytes)
  if (bytes.length === 0) throw new ClusterError('ERR_BAD_MULTIADDR', 'empty multiaddr')
  bytesByText.set(text, bytes)
  return bytes
}

/**
 * Decodes a binary multiaddress.
 *
 * @throws ClusterError `ERR_BAD_MULTIADDR` if the bytes are empty or malformed
 */
export function multiaddrFromBytes(bytes: Uint8Array): Multiaddr {
  if (bytes.length === 0) throw new ClusterError('ERR_BAD_MULTIADDR', 'empty multiaddr')
  const key = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
  const known = textByBytes.get(key)
  if (known !== undefined) return known
  const text = attempt(() => parse(new Uint8Array(bytes)).toString())
  textByBytes.set(key, text)
  return text
}

/** Validates host names, which the library does not: addresses come from other peers, and end up in logs and files. */
function parse(address: Multiaddr | Uint8Array): ParsedMultiaddr {
  limitMultiaddrValues()
  const parsed = multiaddr(address)
  for (const { name, value = '' } of parsed.getComponents()) {
    if (HOST_PROTOCOLS.has(name) && !isHostName(value)) throw new Error(`${goQuote(value)} is not a host name`)
  }
  return parsed
}

function attempt<T>(convert: () => T): T {
  try {
    return convert()
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : 'malformed'
    throw new ClusterError('ERR_BAD_MULTIADDR', `not a multiaddress: ${reason}`, { cause })
  }
}
