import { parseCid } from '@ipfs-cluster/dag/read'
import type { AbortOptions, PeerId } from '@libp2p/interface'
import { peerIdFromMultihash, peerIdFromString } from '@libp2p/peer-id'
import { base36 } from 'multiformats/bases/base36'
import { KuboError, messageOf } from '../errors.ts'
import { NameError } from './errors.ts'

/** Milliseconds to cache a value whose TTL is unknown. The DNS resolver of Node reports none for TXT records. */
export const DEFAULT_TTL = 60_000
/** Maximum length of a domain. It also limits keys, as decoding base58 takes quadratic time. */
const MAX_NAME_LENGTH = 254

/** Reads a record from the DHT. */
export type GetRecord = (key: Uint8Array, options: AbortOptions) => Promise<Uint8Array>

/** Value of a name. */
export interface NameValue {
  /** Content path, which may start with another name. */
  path: string
  /** Milliseconds for which the value may be cached. */
  ttl: number
  /** Signed record of an IPNS name. */
  record?: Uint8Array
}

/**
 * Reads the value of an [IPNS](https://specs.ipfs.tech/ipns/ipns-record/) name.
 *
 * @param name - peer ID in any encoding, such as `k51...`
 * @throws NameError if there is no record, its signature is invalid, or it has expired
 */
export async function readIpnsRecord(name: string, get: GetRecord, options: AbortOptions = {}): Promise<NameValue> {
  const [{ multihashToIPNSRoutingKey, unmarshalIPNSRecord }, { ipnsValidator, validFor }] = await Promise.all([
    import('ipns'),
    import('ipns/validator')
  ])
  const key = multihashToIPNSRoutingKey(parseKey(name).toMultihash())
  try {
    const record = await get(key, options)
    await ipnsValidator(key, record)
    const decoded = unmarshalIPNSRecord(record)
    const ttl = decoded.ttl === undefined ? DEFAULT_TTL : Number(decoded.ttl / 1_000_000n)
    return { path: decoded.value, ttl: Math.min(ttl, validFor(decoded)), record }
  } catch (err) {
    options.signal?.throwIfAborted()
    const reason = err instanceof AggregateError ? `the DHT has no record for ${name}` : messageOf(err)
    throw new NameError('failed', `could not resolve name: ${reason}`, { cause: err })
  }
}

/** True for a DNSLink domain, false for an IPNS name. */
export function isDomain(name: string): boolean {
  return name.includes('.')
}

/** True for an IPNS name that is a bare multihash in base58, as opposed to a CID. */
export function isBase58Name(name: string): boolean {
  return !isDomain(name) && /^(Qm|1)/.test(name)
}

/**
 * Normalizes a name: a domain to lower case without the final dot, a key to a CID in base36.
 *
 * @throws KuboError if the name is neither a domain nor a key
 */
export function canonicalName(name: string): string {
  if (name.length > MAX_NAME_LENGTH) throw invalidName(name, new Error('the name is too long'))
  if (!isDomain(name)) return parseKey(name).toCID().toString(base36)
  if (!/^[\w-]+(\.[\w-]+)+\.?$/.test(name)) throw invalidName(name, new Error('not a domain name in ASCII'))
  return name.toLowerCase().replace(/\.$/, '')
}

/** @throws KuboError if the name is not a valid key */
export function parseKey(name: string): PeerId {
  try {
    return isBase58Name(name) ? peerIdFromString(name) : peerIdFromMultihash(parseCid(name).multihash)
  } catch (err) {
    throw invalidName(name, err)
  }
}

function invalidName(name: string, cause: unknown): KuboError {
  return new KuboError(`invalid path ${JSON.stringify(`/ipns/${name}`)}: ${messageOf(cause)}`, { cause })
}
