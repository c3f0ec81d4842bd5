import type { IpfsPin } from './interface.ts'
import { JsonObjects } from './json-objects.ts'
import { endObjects, parseObjects } from './kubo-rpc.ts'
import type { PinLsObject } from './pin-status.ts'
import { parsePin } from './pin-status.ts'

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
