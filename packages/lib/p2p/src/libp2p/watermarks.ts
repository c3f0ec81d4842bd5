/** Limits for the number of connections. */
export interface Watermarks {
  /** Number of connections above which some are closed. */
  highWater: number
  /** Number of connections that remain. */
  lowWater: number
  /** Milliseconds for which a new connection is exempt. */
  gracePeriod: number
}

/** Properties of a connection that decide whether it is closed. */
export interface OpenConnection {
  /** Peer ID. */
  peer: string
  /** Time at which the connection opened, in milliseconds on the same clock as `now`. */
  openedAt: number
  /** Number of open streams: connections in use are closed last. */
  streams: number
}

/**
 * Selects connections to close, down to the low water mark. Protected peers and connections in their grace period are
 * exempt, even if more remain. Idle connections come first, among them the oldest.
 *
 * js-libp2p has only a maximum; this follows Go's connection manager, as far as other peers can observe it.
 */
export function connectionsToTrim<C extends OpenConnection>(
  connections: readonly C[],
  marks: Watermarks,
  now: number,
  isProtected: (peer: string) => boolean
): C[] {
  if (connections.length <= marks.highWater) return []
  const candidates = connections.filter(
    ({ peer, openedAt }) => now - openedAt >= marks.gracePeriod && !isProtected(peer)
  )
  candidates.sort((a, b) => a.streams - b.streams || a.openedAt - b.openedAt)
  return candidates.slice(0, connections.length - marks.lowWater)
}
