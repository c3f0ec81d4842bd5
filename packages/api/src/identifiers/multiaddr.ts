import { ClusterError } from '../errors.ts'
import { goQuote } from '../go-values.ts'
import { isPeerId } from './peer-id.ts'
import type { Multiaddr } from './peer.ts'

/** Limit of RFC 1035, plus a trailing dot. */
const MAX_HOST_NAME = 254

type ValueCheck = (value: string) => boolean

const any: ValueCheck = (value) => value !== ''
const port: ValueCheck = (value) => /^\d{1,5}$/.test(value) && Number(value) < 65536

/** Maps each protocol to the validator of its value, or to null if the protocol takes no value. */
const PROTOCOLS: Readonly<Record<string, ValueCheck | null>> = {
  ip4: isIp4,
  ip6: isIp6,
  ip6zone: any,
  ipcidr: (value) => /^\d{1,3}$/.test(value) && Number(value) <= 128,
  dns: isHostName,
  dns4: isHostName,
  dns6: isHostName,
  dnsaddr: isHostName,
  tcp: port,
  udp: port,
  dccp: port,
  sctp: port,
  udt: null,
  utp: null,
  unix: any,
  p2p: isPeerId,
  ipfs: isPeerId,
  'p2p-circuit': null,
  http: null,
  'http-path': any,
  https: null,
  tls: null,
  sni: isHostName,
  noise: null,
  plaintextv2: null,
  quic: null,
  'quic-v1': null,
  webtransport: null,
  certhash: any,
  'webrtc-direct': null,
  webrtc: null,
  ws: null,
  wss: null,
  onion: any,
  onion3: any,
  garlic64: any,
  garlic32: any,
  memory: (value) => /^\d+$/.test(value)
}

/** One component of a multiaddress: `/tcp/9094` is `{ protocol: 'tcp', value: '9094' }`. */
export interface MultiaddrPart {
  readonly protocol: string
  /** Empty if the protocol has no value. */
  readonly value: string
}

/**
 * Parses a multiaddress by the rules of Go. `@multiformats/multiaddr` rejects Go's form of a socket path,
 * `/unix/run/api.sock`, and accepts any text as a peer ID or a host name.
 *
 * @throws ClusterError `ERR_BAD_MULTIADDR` if the address is malformed, with the message of the Go release
 */
export function parseMultiaddr(text: Multiaddr): MultiaddrPart[] {
  if (!text.startsWith('/')) throw refused(text, 'must begin with /')
  const words = text.replace(/\/+$/, '').split('/').slice(1)
  if (words.length === 0) throw refused(text, 'empty multiaddr')
  const parts: MultiaddrPart[] = []
  while (words.length > 0) parts.push(takePart(text, words))
  return parts
}

/** The value of the first component of a protocol; undefined if there is none. */
export function multiaddrValue(parts: readonly MultiaddrPart[], protocol: string): string | undefined {
  return parts.find((part) => part.protocol === protocol)?.value
}

/** True if a host name or an IP address always means this machine. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^(::ffff:)?127(\.\d{1,3}){3}$/.test(host)
}

/**
 * True if only this machine can connect to a listen address: a loopback address or a Unix socket.
 *
 * @throws ClusterError `ERR_BAD_MULTIADDR` if the address is malformed
 */
export function isLocalAddress(address: Multiaddr): boolean {
  const [first] = parseMultiaddr(address)
  return first?.protocol === 'unix' || isLoopback(first?.value ?? '')
}

function takePart(text: string, words: string[]): MultiaddrPart {
  const protocol = words.shift() ?? ''
  const check = Object.hasOwn(PROTOCOLS, protocol) ? PROTOCOLS[protocol] : undefined
  if (check === undefined) throw refused(text, `unknown protocol ${protocol}`)
  if (check === null) return { protocol, value: '' }
  if (words.length === 0) throw refused(text, 'unexpected end of multiaddr')
  // The path of a socket contains slashes, so it takes the rest of the address.
  const value = protocol === 'unix' ? `/${words.splice(0).join('/')}` : (words.shift() ?? '')
  if (!check(value)) throw refused(text, `invalid value ${goQuote(value)} for protocol ${protocol}`)
  return { protocol, value }
}

function refused(text: string, reason: string): ClusterError {
  return new ClusterError('ERR_BAD_MULTIADDR', `failed to parse multiaddr ${goQuote(text)}: ${reason}`)
}

/**
 * True if a text can be a host name. Allows letters of all scripts, and the underscore of names like
 * `_dnsaddr.example.org`. Rejects characters that are special in a terminal, a log or a path.
 */
export function isHostName(value: string): boolean {
  return value.length <= MAX_HOST_NAME && /^[\p{L}\p{M}\p{N}_-]+(\.[\p{L}\p{M}\p{N}_-]+)*\.?$/u.test(value)
}

function isIp4(value: string): boolean {
  return /^\d{1,3}(\.\d{1,3}){3}$/.test(value) && value.split('.').every((byte) => Number(byte) < 256)
}

function isIp6(value: string): boolean {
  return /^[0-9a-fA-F:.]+$/.test(value) && URL.canParse(`http://[${value}]/`)
}
