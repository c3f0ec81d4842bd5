import { cidToText, isCanonicalCid } from '@ipfs-cluster/api'
import { JsonObjects } from './json-objects.ts'
import { invalidResponse, parseResponseCid } from './kubo-error.ts'
import { endObjects, parseObjects } from './rpc/kubo-rpc.ts'
import type { IpfsPin, IpfsPinStatus } from './interface.ts'

/** An object in the response of `pin/ls`: a pin, or a member of the map returned by older nodes. */
export type PinLsObject = Readonly<Record<string, string | { Type?: string } | undefined>>

/**
 * Parses an object in the response of `pin/ls`.
 *
 * @returns undefined if it contains no pin
 * @throws ClusterError `ERR_IPFS` if the CID is invalid
 */
export function parsePin(path: string, object: PinLsObject): IpfsPin | undefined {
  if (typeof object.Cid === 'string') {
    const cid = isCanonicalCid(object.Cid) ? object.Cid : cidToText(parseResponseCid(path, object.Cid))
    return { cid, status: toStatus(object.Type) }
  }
  for (const [cid, value] of Object.entries(object)) {
    if (typeof value === 'object') return { cid: cidToText(parseResponseCid(path, cid)), status: toStatus(value.Type) }
  }
  return undefined
}

/**
 * Returns the status of the first pin in the response of `pin/ls`.
 *
 * @throws ClusterError `ERR_IPFS` if there is none
 */
export function firstPinStatus(path: string, body: Uint8Array): IpfsPinStatus {
  for (const object of parseObjects<PinLsObject>(path, new JsonObjects(), body)) {
    const pin = parsePin(path, object)
    if (pin !== undefined) return pin.status
  }
  throw invalidResponse(path, 'no pin')
}

/** True if a CID with this status is pinned to the given depth. */
export function isPinnedAs(status: IpfsPinStatus, maxDepth: number): boolean {
  return status === (maxDepth === 0 ? 'direct' : 'recursive')
}

/** Kubo's type of an indirect pin is `indirect through <cid>`. */
function toStatus(type: unknown): IpfsPinStatus {
  if (typeof type !== 'string') return 'bug'
  if (type.startsWith('indirect')) return 'indirect'
  if (type.startsWith('recursive')) return 'recursive'
  return type === 'direct' ? 'direct' : 'bug'
}

/**
 * Parses the response of `pin/ls` as it arrives, and yields the pins of each chunk.
 *
 * @param path - path of the call, for error messages
 * @throws ClusterError `ERR_IPFS` if the response is incomplete, or not a list of pins
 */
export async function* parsePinList(
  path: string,
  body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>
): AsyncGenerator<IpfsPin[], void, undefined> {
  const objects = new JsonObjects()
  for await (const chunk of body) {
    const pins = Array.from(parseObjects<PinLsObject>(path, objects, chunk), (object) => parsePin(path, object))
    yield pins.filter((pin) => pin !== undefined)
  }
  endObjects(path, objects)
}
