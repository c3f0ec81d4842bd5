import { cidBytesToText, compareText, peerIdFromBytes, quote } from '@ipfs-cluster/api'
import { multiaddrFromBytes } from '@ipfs-cluster/p2p/multiaddr'
import type { CID } from 'multiformats/cid'
import type { LineBuffer } from './line-buffer.ts'
import { cachedFragment, jsonFragment } from './line-buffer.ts'
import { cidTextOfKey } from './pin-key.ts'
import { timeOfSeconds, readPinSpans } from './pin-spans.ts'
import type { MetadataSpans, PinSpans } from './pin-spans.ts'

// JSON fragments between the individual values of a pin.
const pinFragment = {
  start: cachedFragment((min: number, max: number) => {
    return `{"replication_factor_min":${min},"replication_factor_max":${max},"name":`
  }),
  mode: cachedFragment((isDirect: boolean, shardSize: number) => {
    return `,"mode":"${isDirect ? 'direct' : 'recursive'}","shard_size":${shardSize},"user_allocations":null`
  }),
  expiry: cachedFragment((expireAt: number, hasMetadata: boolean) => {
    return `,"expire_at":"${timeOfSeconds(expireAt).toString()}","metadata":${hasMetadata ? '' : 'null'}`
  }),
  links: cachedFragment(
    (pinUpdate: string, origins: string) => `,"pin_update":${pinUpdate},"origins":[${origins}],"cid":"`
  )
} as const

const punctuation = {
  open: jsonFragment('{'),
  colon: jsonFragment(':'),
  comma: jsonFragment(','),
  close: jsonFragment('}')
} as const

/**
 * Appends a stored pin as a line of JSON, with its line feed: the same text as `Pin.toLine(decodePin(value, cid))`,
 * without building the pin. Listings of the whole pinset spend their time here.
 *
 * @param key - key of the pin in the pinset, which encodes its CID
 * @throws ClusterError if the bytes are malformed; the line is incomplete then
 */
export function putStoredPin(line: LineBuffer, key: string, value: Uint8Array): void {
  const pin = readPinSpans(value)
  const { name, maxDepth, metadata } = pin
  line.put(pinFragment.start(pin.replicationFactorMin, pin.replicationFactorMax))
  line.quoted(value, name.start, name.end)
  line.put(pinFragment.mode(maxDepth === 0, pin.shardSize))
  line.put(pinFragment.expiry(pin.expireAt.seconds, metadata.length > 0))
  putMetadata(line, value, metadata)
  line.put(pinFragment.links(quotedCid(pin.pinUpdate), quotedOrigins(pin)))
  // The remaining values differ from pin to pin, so they are not cached.
  line.latin1(
    `${cidTextOfKey(key)}","type":"${pin.type}","allocations":[${quotedAllocations(pin)}],"max_depth":${maxDepth},` +
      `"reference":${quotedCid(pin.reference)},"timestamp":"${pin.timestamp.toString()}"}\n`
  )
}

function quotedCid(cid: CID | null): string {
  return cid === null ? 'null' : `"${cidBytesToText(cid.bytes)}"`
}

function quotedAllocations({ allocations }: PinSpans): string {
  let list = ''
  for (const peer of allocations) list += `${list === '' ? '' : ','}"${peerIdFromBytes(peer)}"`
  return list
}

function quotedOrigins({ origins }: PinSpans): string {
  return origins === undefined ? '' : origins.map((origin) => quote(multiaddrFromBytes(origin))).join()
}

/** Appends the metadata as a JSON object. Appends nothing if there is no metadata. */
function putMetadata(line: LineBuffer, source: Uint8Array, metadata: readonly MetadataSpans[]): void {
  if (metadata.length === 0) return
  line.put(punctuation.open)
  let isFirst = true
  for (const { key, value } of metadata.length === 1 ? metadata : sortedMetadata(source, metadata)) {
    if (!isFirst) line.put(punctuation.comma)
    isFirst = false
    line.quoted(source, key.start, key.end)
    line.put(punctuation.colon)
    line.quoted(source, value.start, value.end)
  }
  line.put(punctuation.close)
}

/** Removes duplicate keys, of which the last counts, and sorts as the Go release does. */
function sortedMetadata(source: Uint8Array, metadata: readonly MetadataSpans[]): MetadataSpans[] {
  const bytes = Buffer.from(source.buffer, source.byteOffset, source.byteLength)
  const byKey = new Map(metadata.map((entry) => [bytes.toString('utf8', entry.key.start, entry.key.end), entry]))
  return [...byKey].sort(([a], [b]) => compareText(a, b)).map(([, entry]) => entry)
}
