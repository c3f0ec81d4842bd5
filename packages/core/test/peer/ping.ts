import type { Metric, PeerId } from '@ipfs-cluster/api'

/** A valid ping, by default without a value. */
export function pingFrom(peer: PeerId, value = ''): Metric {
  const common = { value, weight: 0n, partitionable: false, valid: true, receivedAt: 0n }
  return { ...common, name: 'ping', peer, expire: 0n }
}
