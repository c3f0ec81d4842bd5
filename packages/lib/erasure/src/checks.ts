import { ClusterError, describeNewerFormat } from '@ipfs-cluster/api'
import { decodeBlock, verifyBlock } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import type { Block } from '@ipfs-cluster/dag'
import { ERASURE_FORMAT, MAX_BLOCK_BYTES, MAX_SHARDS } from './defaults.ts'
import type { ErasureCode } from './interface.ts'

/**
 * Decodes a dag-cbor node that has to be a map.
 *
 * @throws ClusterError `ERR_BAD_ENCODING` if the node is too large, malformed or not a map
 */
export function decodeMap(data: Uint8Array): Record<string, unknown> {
  if (data.length > MAX_BLOCK_BYTES) throw badNode(`it has ${data.length} bytes`)
  let node: unknown
  try {
    node = decodeBlock(dagCbor, data).value
  } catch (cause) {
    throw badNode(messageOf(cause), { cause })
  }
  if (!isMap(node)) throw badNode('it is not a map')
  return node
}

export function isMap(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype
}

/** True for a link to a block with the given codec. */
export function isLink(value: unknown, codec: number): value is CID {
  return value instanceof CID && value.code === codec
}

/** True for an integer within inclusive limits. */
export function isCount(value: unknown, min: number, max: number): value is number {
  return Number.isInteger(value) && Number(value) >= min && Number(value) <= max
}

/** True for a valid number of data and parity shards. */
export function isCode(code: Record<keyof ErasureCode, unknown>): code is ErasureCode {
  return isCount(code.data, 1, MAX_SHARDS) && isCount(code.parity, 1, MAX_SHARDS - code.data)
}

/** @throws ClusterError `ERR_ERASURE_FORMAT` for a newer version, `ERR_BAD_ENCODING` for an invalid one */
export function checkVersion(version: unknown): void {
  if (!isCount(version, 1, Number.MAX_SAFE_INTEGER)) throw badNode('its version is invalid')
  if (version <= ERASURE_FORMAT) return
  const problem = describeNewerFormat('the erasure-coded content', version, ERASURE_FORMAT)
  // Callers that wrap the error keep only its message, so the message includes the fix.
  throw new ClusterError('ERR_ERASURE_FORMAT', `${problem}: upgrade this peer`)
}

/** @throws ClusterError `ERR_ADD_OPTION` for an invalid number of data or parity shards */
export function checkCode(code: ErasureCode): void {
  if (isCode(code)) return
  const { data, parity } = code as ErasureCode
  throw new ClusterError(
    'ERR_ADD_OPTION',
    `invalid erasure code with ${data} data and ${parity} parity shards: use at ` +
      `least one of each, and at most ${MAX_SHARDS} in total`
  )
}

/** @throws ClusterError `ERR_BAD_ENCODING` if a block does not match its CID */
export function checkBlock(block: Block): void {
  try {
    verifyBlock(block)
  } catch (cause) {
    throw badNode(messageOf(cause), { cause })
  }
}

export function badNode(reason: string, options?: ErrorOptions): ClusterError {
  return new ClusterError('ERR_BAD_ENCODING', `unreadable node in erasure-coded content: ${reason}`, options)
}
