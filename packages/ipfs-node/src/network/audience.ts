import type { Connection, IdentifyResult, Libp2p } from '@libp2p/interface'
import { AGENT_NAME } from '../defaults.ts'

/**
 * The nodes that get no blocks: the embedded nodes with the profile `online`, or also every other implementation,
 * whose network is unknown.
 */
export const REFUSED_NODES = ['public', 'unverified'] as const
export type RefusedNodes = (typeof REFUSED_NODES)[number]

/** Only the profile `online` accepts relayed connections, so this protocol reveals it, also in earlier versions. */
const RELAY_STOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/stop'

/** Milliseconds after which a connection without identify is closed. libp2p does not retry identify. */
const IDENTIFY_TIMEOUT = 35_000

/**
 * Decides which connected nodes may fetch blocks. The evidence is the identify message of each connection, because a
 * node keeps its ID when it restarts with another profile. Refused nodes stay connected, and can still send blocks.
 */
export class Audience {
  readonly #refused: RefusedNodes
  /** The verdict on each open connection, by the ID of its node. */
  readonly #verdicts = new Map<string, Map<Connection, PromiseWithResolvers<boolean>>>()

  constructor(libp2p: Pick<Libp2p, 'addEventListener'>, refused: RefusedNodes) {
    this.#refused = refused
    libp2p.addEventListener('connection:open', ({ detail }) => this.#onOpen(detail))
    libp2p.addEventListener('connection:close', ({ detail }) => this.#onClose(detail))
    libp2p.addEventListener('peer:identify', ({ detail }) =>
      this.#verdicts.get(detail.peerId.toString())?.get(detail.connection)?.resolve(this.#judge(detail))
    )
  }

  /** True if a node may fetch blocks. Waits until each of its connections is identified. */
  async includes(id: string): Promise<boolean> {
    const verdicts = this.#verdicts.get(id)
    for (const { promise } of verdicts?.values() ?? []) if (!(await promise)) return false
    return verdicts !== undefined
  }

  #judge({ agentVersion = '', protocols }: IdentifyResult): boolean {
    const isEmbedded = agentVersion.startsWith(`${AGENT_NAME}/`)
    return isEmbedded ? !protocols.includes(RELAY_STOP_PROTOCOL) : this.#refused === 'public'
  }

  #onOpen(connection: Connection): void {
    const id = connection.remotePeer.toString()
    const verdict = Promise.withResolvers<boolean>()
    this.#verdicts.set(id, new Map(this.#verdicts.get(id)).set(connection, verdict))
    const timeout = setTimeout(() => connection.abort(new Error('identify timed out')), IDENTIFY_TIMEOUT).unref()
    void verdict.promise.then(() => clearTimeout(timeout))
  }

  #onClose(connection: Connection): void {
    const id = connection.remotePeer.toString()
    const verdicts = this.#verdicts.get(id)
    verdicts?.get(connection)?.resolve(false)
    verdicts?.delete(connection)
    if (verdicts?.size === 0) this.#verdicts.delete(id)
  }
}
