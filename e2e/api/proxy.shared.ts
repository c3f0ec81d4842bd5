import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

export function proxyPort(peer: Peer): number {
  return Number(peer.env['CLUSTER_IPFSPROXY_LISTENMULTIADDRESS']?.split('/').at(-1))
}

/** Resolves when the peers that have the pin, or would have it, report these states of it. */
export async function hasStatus(peer: Peer, cid: string, wanted: readonly string[]): Promise<void> {
  await until(async () => {
    const info = (await (await fetch(`${peer.rest}/pins/${cid}`)).json()) as {
      peer_map: Record<string, { status: string }>
    }
    return (
      Object.values(info.peer_map)
        .map(({ status }) => status)
        .join() === wanted.join()
    )
  })
}

export async function hasPin(peer: Peer, cid: string): Promise<boolean> {
  return (await fetch(`${peer.rest}/allocations/${cid}`)).status === 200
}
