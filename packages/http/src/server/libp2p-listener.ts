import type { Multiaddr } from '@ipfs-cluster/api'
import type { Libp2pHost } from './interface.ts'
import type { ConnectionListener } from './listener.ts'
import { StreamSocket } from './stream-socket.ts'

/**
 * Protocol of go-libp2p-http: HTTP/1.1 with a stream for each connection
 * (docs/dev/spec/rest.md#7-authentication-cors-tls-libp2p).
 */
export const LIBP2P_HTTP = '/libp2p-http'

/** Accepts streams of a libp2p host as connections. */
export class Libp2pListener implements ConnectionListener {
  readonly #host: Libp2pHost
  readonly #afterClose: () => Promise<void>
  readonly #sockets = new Set<StreamSocket>()
  #unhandle = async (): Promise<void> => {}
  #onEmpty = (): void => {}

  private constructor(host: Libp2pHost, afterClose: () => Promise<void>) {
    this.#host = host
    this.#afterClose = afterClose
  }

  /** @param afterClose - stops the host, if it is dedicated to the API */
  static async open(
    host: Libp2pHost,
    onConnection: (socket: StreamSocket) => void,
    afterClose: () => Promise<void> = async () => {}
  ): Promise<Libp2pListener> {
    const listener = new Libp2pListener(host, afterClose)
    listener.#unhandle = await host.handle(LIBP2P_HTTP, (stream, peer) => {
      const socket = new StreamSocket(stream, peer)
      listener.#track(socket)
      onConnection(socket)
    })
    return listener
  }

  get addresses(): Multiaddr[] {
    return this.#host.addresses()
  }

  dropConnections(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  async close(): Promise<void> {
    await this.#unhandle()
    if (this.#sockets.size > 0) await new Promise<void>((resolve) => (this.#onEmpty = resolve))
    await this.#afterClose()
  }

  #track(socket: StreamSocket): void {
    this.#sockets.add(socket)
    socket.once('close', () => {
      this.#sockets.delete(socket)
      if (this.#sockets.size === 0) this.#onEmpty()
    })
  }
}
