import type { PeerId } from '@ipfs-cluster/api'
import type { Connection, Libp2p } from '@libp2p/interface'
import type { Logger } from '@ipfs-cluster/runtime'
import type { Watermarks } from './watermarks.ts'
import { connectionsToTrim } from './watermarks.ts'

/** Options of a {@link Trimmer}. */
export interface TrimmerInit {
  marks: Watermarks
  log?: Logger
  isProtected(peer: PeerId): boolean
  /** False if the marks apply only to the connections of other peers than the protected ones. @default true */
  countsProtected?: boolean
}

/** Closes connections above the high water mark. */
export class Trimmer {
  readonly #init: TrimmerInit

  constructor(init: TrimmerInit) {
    this.#init = init
  }

  /** Trims at every new connection of a host. */
  watch(libp2p: Libp2p): void {
    libp2p.addEventListener('connection:open', () => this.trim(libp2p))
  }

  /**
   * Closes surplus connections. Call it periodically as well: connections become eligible when their grace period ends.
   */
  trim(libp2p: Libp2p): void {
    const { marks, log, countsProtected = true } = this.#init
    const open = libp2p.getConnections().map((connection) => ({
      connection,
      peer: connection.remotePeer.toString(),
      openedAt: connection.timeline.open,
      streams: connection.streams.length
    }))
    const counted = countsProtected ? open : open.filter(({ peer }) => !this.#init.isProtected(peer))
    const surplus = connectionsToTrim(counted, marks, Date.now(), (peer) => this.#init.isProtected(peer))
    if (surplus.length > 0) log?.info(`closing ${surplus.length} of ${open.length} connections: more than high_water`)
    for (const { connection } of surplus) closeQuietly(connection)
  }
}

function closeQuietly(connection: Connection): void {
  connection.close().catch((err: unknown) => {
    connection.abort(err instanceof Error ? err : new Error('could not close the connection'))
  })
}
