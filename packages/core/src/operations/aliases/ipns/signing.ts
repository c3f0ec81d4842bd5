/**
 * IPNS keys and records. Import this file when it is needed: most peers never load its libraries. Errors never quote a
 * key.
 */
import { createPrivateKey } from 'node:crypto'
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { IpnsKey, SignedName } from '@ipfs-cluster/api'
import {
  generateKeyPair,
  generateKeyPairFromSeed,
  privateKeyFromProtobuf,
  privateKeyToProtobuf
} from '@libp2p/crypto/keys'
import type { PrivateKey } from '@libp2p/interface'
import { createIPNSRecordWithExpiration, marshalIPNSRecord, unmarshalIPNSRecord } from 'ipns'
import { validate } from 'ipns/validator'
import { base36 } from 'multiformats/bases/base36'

/** Bytes at the start of an Ed25519 key of libp2p. The public key follows them. */
const SEED_LENGTH = 32

/**
 * Nanoseconds for which resolvers may cache a record, and so can miss a deployment. `ipns` 10.1.6 corrupts a record if
 * this or the sequence number is between 2^31 and 2^32. Unix milliseconds are above that range.
 */
const TTL = 60_000_000_000n

/** The fields of a valid record from the network. `expires` is in Unix milliseconds. */
export interface FoundRecord {
  readonly bytes: Uint8Array
  readonly path: string
  readonly sequence: bigint
  readonly expires: number
}

export async function generateKey(): Promise<IpnsKey> {
  return toIpnsKey(await generateKeyPair('Ed25519'))
}

/**
 * @param file - either format of `ipfs key export`, in Base64
 * @throws ClusterError `ERR_BAD_REQUEST` if the file is not a valid Ed25519 key
 */
export async function importKey(file: string): Promise<IpnsKey> {
  const { type, seed, publicKey } = parseKey(Buffer.from(file, 'base64'))
  if (type.toLowerCase() !== 'ed25519') throw badKey(`its type is ${type}, which is not supported`)
  const key = await generateKeyPairFromSeed('Ed25519', seed)
  // The file states its public key, so anyone could claim the name of another.
  if (publicKey?.equals(key.publicKey) === false) throw badKey('its public key does not belong to its private key')
  return toIpnsKey(key)
}

/** @returns the record in Base64 */
export async function signRecord(
  { key }: IpnsKey,
  signed: Pick<SignedName, 'cid' | 'sequence' | 'expires'>
): Promise<string> {
  const expires = new Date(signed.expires.toMilliseconds()).toISOString()
  const options = { v1Compatible: true, ttlNs: TTL }
  const record = await createIPNSRecordWithExpiration(decode(key), pathOf(signed), signed.sequence, expires, options)
  return Buffer.from(marshalIPNSRecord(record)).toString('base64')
}

/** @returns undefined if the record is malformed, has expired, or is not signed with the key */
export async function verifyRecord({ key }: IpnsKey, bytes: Uint8Array): Promise<FoundRecord | undefined> {
  try {
    await validate(decode(key).publicKey, bytes)
    const { value, sequence, validity } = unmarshalIPNSRecord(bytes)
    return { bytes, path: value, sequence, expires: Date.parse(validity) }
  } catch {
    return undefined
  }
}

/** The value of a record. */
export function pathOf({ cid }: Pick<SignedName, 'cid'>): string {
  return `/ipfs/${cidToText(cid)}`
}

function parseKey(file: Buffer): { type: string; seed: Uint8Array; publicKey?: PrivateKey['publicKey'] } {
  try {
    if (file.includes('-----BEGIN')) {
      const key = createPrivateKey(file)
      const seed = Buffer.from(key.export({ format: 'jwk' }).d ?? '', 'base64url')
      return { type: key.asymmetricKeyType ?? 'unknown', seed }
    }
    const { type, raw, publicKey } = privateKeyFromProtobuf(file)
    return { type, seed: raw.subarray(0, SEED_LENGTH), publicKey }
  } catch {
    throw badKey('it is malformed, encrypted or of an unknown type')
  }
}

function decode(key: string): PrivateKey {
  return privateKeyFromProtobuf(Buffer.from(key, 'base64'))
}

function toIpnsKey(key: PrivateKey): IpnsKey {
  const file = Buffer.from(privateKeyToProtobuf(key))
  return { name: key.publicKey.toCID().toString(base36), key: file.toString('base64') }
}

function badKey(problem: string): ClusterError {
  return new ClusterError(
    'ERR_BAD_REQUEST',
    `cannot import the IPNS key: ${problem}. Use an Ed25519 key from "ipfs key export", or omit the key to get a new name`
  )
}
