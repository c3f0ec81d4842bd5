import type { GlobalPinInfo, PinInfo } from '@ipfs-cluster/api'
import type { CidKey } from '../../state/cid-key.ts'
import { keyOfCid } from '../../state/cid-key.ts'
import { addPinInfo, globalPinInfoOf } from './global-pin-info.ts'

const MAX_MERGED_PINS = 50_000

/**
 * Merges unsorted streams of statuses by CID, in batches of at most `limit` pins. The streams pause while a batch waits
 * for the consumer. A CID can occur in several batches, each time with other peers.
 */
export async function* mergeUnsorted(
  sources: readonly AsyncIterable<PinInfo>[],
  limit: number = MAX_MERGED_PINS
): AsyncGenerator<GlobalPinInfo[], void, undefined> {
  const { readable, writable } = new TransformStream<PinInfo, PinInfo>()
  const writer = writable.getWriter()
  const copy = async (source: AsyncIterable<PinInfo>): Promise<void> => {
    for await (const info of source) await writer.write(info)
  }
  void Promise.all(sources.map(copy))
    .then(() => writer.close())
    .catch((err: unknown) => writer.abort(err))
    // The abort fails only if the consumer has left, so its error is ignored.
    .catch(() => {})
  const found = new Map<CidKey, GlobalPinInfo>()
  for await (const info of readable) {
    const key = keyOfCid(info.cid)
    const global = found.get(key)
    if (global !== undefined) {
      addPinInfo(global, info)
      continue
    }
    if (found.size >= limit) {
      yield [...found.values()]
      found.clear()
    }
    found.set(key, globalPinInfoOf(info))
  }
  yield [...found.values()]
}
