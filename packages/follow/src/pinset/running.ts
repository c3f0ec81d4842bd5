import { cidToText } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { batchesOf, TransportError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { ListedPin } from './listed-pin.ts'

/** Milliseconds to wait for the next pin. The peer may have to list many pins of its IPFS node first. */
const IDLE_TIMEOUT = 60_000

/**
 * Yields the pinset of a running peer, in batches and in the peer's order. The time that the consumer takes does not
 * count toward the timeout.
 *
 * @param timeout - milliseconds to wait for the next pin
 * @throws ApiError if the peer returns an error, TransportError if the connection fails or times out
 */
export async function* runningPinset(
  client: Pick<ClusterClient, 'statusAll'>,
  timeout: number = IDLE_TIMEOUT
): AsyncGenerator<ListedPin[], void, undefined> {
  const controller = new AbortController()
  const abort = (): void => controller.abort(new TransportError('ERR_TIMEOUT', `no response for ${timeout / 1000} s`))
  let timer = setTimeout(abort, timeout)
  try {
    const statuses = client.statusAll(0, { local: true, lazyCids: true, signal: controller.signal })
    for await (const infos of batchesOf(statuses)) {
      clearTimeout(timer)
      yield infos.map(listedPin)
      timer = setTimeout(abort, timeout)
    }
  } finally {
    clearTimeout(timer)
  }
}

function listedPin({ cid, name, peerMap }: GlobalPinInfo): ListedPin {
  const [own] = Object.values(peerMap)
  return { cid: cidToText(cid), name, status: own?.status ?? 'undefined', error: own?.error ?? '' }
}
