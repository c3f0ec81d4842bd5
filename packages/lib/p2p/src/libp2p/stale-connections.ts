import { setTimeout as delay } from 'node:timers/promises'
import type { Connection, Libp2pEvents, MessageStream, PeerId, TypedEventTarget } from '@libp2p/interface'

/** Components of libp2p that this service uses. */
export interface StaleConnectionsComponents {
  connectionManager: { getConnections(peer: PeerId): Connection[] }
  events: TypedEventTarget<Libp2pEvents>
}

/** Options of {@link staleConnections}. */
export interface StaleConnectionsInit {
  /**
   * Milliseconds without a response or any other traffic after which a probed connection is aborted.
   *
   * @default 5000
   */
  timeout?: number
}

/** The service has no methods: it only reacts to new connections. */
export interface StaleConnections {
  readonly [Symbol.toStringTag]: string
}

/** No host serves this protocol. The refusal is the response, so every libp2p implementation answers the probe. */
const PROBE_PROTOCOL = '/ipfscluster-ts/probe/1.0.0'

/** The timeout is counted in steps, so that a stall of the local event loop does not look like silence. */
const STEPS = 5

/**
 * Probes the older connections to a peer whenever another one opens, and aborts the ones that do not respond. A peer
 * that vanishes without closing its connections (power cut, new address) and returns at once leaves a dead connection
 * behind, which libp2p prefers to the new one. Connections that respond stay open, including connections to another
 * process with the same identity.
 */
export function staleConnections({ timeout = 5000 }: StaleConnectionsInit = {}): (
  components: StaleConnectionsComponents
) => StaleConnections {
  return ({ connectionManager, events }) => {
    /** Connections that are being probed; true if another connection has opened since the probe began. */
    const probed = new WeakMap<Connection, boolean>()
    const check = async (connection: Connection): Promise<void> => {
      do {
        probed.set(connection, false)
        // The delay allows at most one probe per timeout, however many connections the peer opens.
        await Promise.all([abortIfSilent(connection, timeout), delay(timeout, undefined, { ref: false })])
      } while (probed.get(connection) === true)
      probed.delete(connection)
    }
    events.addEventListener('connection:open', ({ detail: newest }) => {
      for (const connection of connectionManager.getConnections(newest.remotePeer)) {
        if (connection === newest) continue
        if (probed.has(connection)) probed.set(connection, true)
        else void check(connection)
      }
    })
    return { [Symbol.toStringTag]: '@ipfs-cluster/stale-connections' }
  }
}

async function abortIfSilent(connection: Connection, timeout: number): Promise<void> {
  const ended = new AbortController()
  let silentSteps = 0
  const timer = setInterval(() => {
    if (++silentSteps < STEPS) return
    connection.abort(new Error('the peer has reconnected, and does not respond on this connection'))
    ended.abort()
  }, timeout / STEPS).unref()
  // Any traffic resets the count, because on a slow link the response may queue behind megabytes.
  const onTraffic = (): void => {
    silentSteps = 0
  }
  const transport = transportOf(connection)
  transport?.addEventListener('message', onTraffic)
  transport?.addEventListener('drain', onTraffic)
  try {
    const stream = await connection.newStream(PROBE_PROTOCOL, { signal: ended.signal, runOnLimitedConnection: true })
    stream.abort(new Error('the probe has ended'))
  } catch {
    // The peer has refused the protocol as expected, or the connection has closed.
  } finally {
    clearInterval(timer)
    transport?.removeEventListener('message', onTraffic)
    transport?.removeEventListener('drain', onTraffic)
  }
}

/** The stream below the muxer. libp2p has no public way to observe its traffic (docs/upstream/README.md). */
function transportOf(connection: Connection): MessageStream | undefined {
  return (connection as { maConn?: MessageStream }).maConn
}
