import type { DrainProgressInfo, Overview } from '@ipfs-cluster/api'

/** What a drain of a peer will do. */
export interface DrainForecast {
  /** Number of pins that have to move. */
  readonly pins: number
  /** Number of peers that can take them. */
  readonly receivers: number
  /** Free bytes of these peers. */
  readonly free: number
  /** Used bytes of the drained peer. */
  readonly used: number
  /** Number of pins that cannot move, since they have a replica on each of the other peers. */
  readonly stuck: number
}

/** @param progress - of a drain that has not begun: it counts the pins */
export function forecastDrain({ peers, pins }: Overview, { peer, left }: DrainProgressInfo): DrainForecast {
  const receivers = peers.filter(
    ({ id, state, trust, schedulingState }) =>
      id !== peer && trust === 'trusted' && state === 'up' && schedulingState === ''
  )
  const stuck = Object.entries(pins.byReplicas)
    .filter(([replicas]) => Number(replicas) > receivers.length)
    .reduce((sum, [, count]) => sum + count, 0)
  return {
    pins: left,
    receivers: receivers.length,
    free: receivers.reduce((sum, { storageMax = 0n, repoSize = 0n }) => sum + Number(storageMax - repoSize), 0),
    used: Number(peers.find(({ id }) => id === peer)?.repoSize ?? 0),
    stuck: Math.min(stuck, left)
  }
}
