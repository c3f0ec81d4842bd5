import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { cborBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { badNode, checkVersion, decodeMap, isCode, isLink, isMap } from './checks.ts'
import { ERASURE_FORMAT, MAX_ID_BYTES } from './defaults.ts'
import type { ErasureCode } from './interface.ts'

/** The shards of an erasure-coded pin. */
export interface Manifest {
  readonly code: ErasureCode
  /** Shards of each group: data, parity, and last the index shard. Each of them is pinned. */
  readonly groups: readonly (readonly CID[])[]
}

/**
 * Encodes a manifest: a cluster DAG (docs/dev/spec/wire.md#33-pin-types-and-sharding) with the additional entry
 * `erasure`. Peers without support for erasure codes use it to unpin all parts of a pin, as for other sharded pins.
 */
export function encodeManifest({ code: { data, parity }, groups }: Manifest): Block {
  const shards = Object.fromEntries(groups.flat().map((cid, i) => [String(i), cid]))
  return cborBlock({ ...shards, erasure: { version: ERASURE_FORMAT, data, parity } })
}

/**
 * Decodes a manifest.
 *
 * @returns undefined for the cluster DAG of a pin without an erasure code
 * @throws ClusterError `ERR_BAD_ENCODING` for a malformed manifest, `ERR_ERASURE_FORMAT` for a newer version
 */
export function decodeManifest(bytes: Uint8Array): Manifest | undefined {
  const { erasure, ...links } = decodeMap(bytes)
  if (erasure === undefined) return undefined
  const code = parseCode(erasure)
  const shards = Object.keys(links).map((_, i) => shardAt(links, i))
  const width = code.data + code.parity + 1
  if (shards.length === 0 || shards.length % width !== 0)
    throw badNode(`${shards.length} shards cannot be divided into groups`)
  if (new Set(shards.map(String)).size < shards.length) throw badNode('a shard is listed twice')
  const groups = Array.from({ length: shards.length / width }, (_, i) => shards.slice(i * width, (i + 1) * width))
  return { code, groups }
}

function parseCode(value: unknown): ErasureCode {
  const { version, data, parity } = isMap(value) ? value : {}
  checkVersion(version)
  const code = { data, parity }
  if (!isCode(code)) throw badNode('the numbers of data and parity shards are invalid')
  return code
}

function shardAt(links: Record<string, unknown>, index: number): CID {
  const cid = links[String(index)]
  if (!isLink(cid, dagCbor.code) || cid.bytes.length > MAX_ID_BYTES) throw badNode(`shard ${index} is missing`)
  // A view would keep the whole block in memory, so the bytes are copied.
  return CID.decode(Uint8Array.from(cid.bytes))
}
