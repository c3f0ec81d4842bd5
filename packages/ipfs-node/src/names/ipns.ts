import { parseCid } from '@ipfs-cluster/dag/read'
import type { AbortOptions, PeerId } from '@libp2p/interface'
import { peerIdFromCID, peerIdFromString } from '@libp2p/peer-id'
import { KuboError, messageOf } from '../errors.ts'

/** Reads a record from the DHT. */
export type GetRecord = (key: Uint8Array, options: AbortOptions) => Promise<Uint8Array>

/**
 * Reads the value of an [IPNS](https://specs.ipfs.tech/ipns/ipns-record/) name.
 *
 * @param name - peer ID in any encoding, such as `k51...`
 * @throws KuboError if there is no record, its signature is invalid, or it has expired
 */
export async function readIpnsRecord(name: string, get: GetRecord, options: AbortOptions = {}): Promise<string> {
  const [{ multihashToIPNSRoutingKey, unmarshalIPNSRecord }, { ipnsValidator }] = await Promise.all([
    import('ipns'),
    import('ipns/validator')
  ])
  const key = multihashToIPNSRoutingKey(readName(name).toMultihash())
  try {
    const record = await get(key, options)
    await ipnsValidator(key, record)
    return unmarshalIPNSRecord(record).value
  } catch (err) {
    options.signal?.throwIfAborted()
    const reason = err instanceof AggregateError ? `the DHT has no record for ${name}` : messageOf(err)
    throw new KuboError(`could not resolve name: ${reason}`, { cause: err })
  }
}

function readName(name: string): PeerId {
  try {
    return /^(12D3|Qm|16Uiu|1)/.test(name) ? peerIdFromString(name) : peerIdFromCID(parseCid(name))
  } catch (err) {
    throw new KuboError(`invalid path ${JSON.stringify(`/ipns/${name}`)}: ${messageOf(err)}`, { cause: err })
  }
}
