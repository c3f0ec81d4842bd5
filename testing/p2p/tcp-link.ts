import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'

const SLOW_CHUNK = 8192

/** A TCP proxy on loopback that can lose or delay what it forwards. */
export class TcpLink implements Disposable {
  readonly #sockets: Socket[] = []
  readonly #server = createServer((socket) => this.#forward(socket))
  readonly #target: string
  /** Milliseconds between two chunks of 8 KiB in each direction. */
  pause = 0
  #isCut = false

  private constructor(target: string) {
    this.#target = target
  }

  /** @param target - multiaddress of a TCP port of 127.0.0.1 */
  static async to(target: string): Promise<TcpLink> {
    const link = new TcpLink(target)
    await once(link.#server.listen(0, '127.0.0.1'), 'listening')
    return link
  }

  /** Multiaddress that reaches the target through this link. */
  get address(): string {
    return this.#target.replace(/\/tcp\/\d+/, `/tcp/${(this.#server.address() as AddressInfo).port}`)
  }

  /** Drops all data from now on. Neither side learns when the other closes its connection. */
  cut(): void {
    this.#isCut = true
  }

  [Symbol.dispose](): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  #forward(client: Socket): void {
    const server = connect(Number(/\/tcp\/(\d+)/.exec(this.#target)?.[1]), '127.0.0.1')
    this.#pipe(client, server)
    this.#pipe(server, client)
  }

  #pipe(from: Socket, to: Socket): void {
    this.#sockets.push(from.setNoDelay())
    from.on('error', () => {})
    from.on('close', () => this.#isCut || to.destroy())
    from.on('data', (chunk: Buffer) => {
      if (this.#isCut) return
      const size = this.pause === 0 ? chunk.length : SLOW_CHUNK
      to.write(chunk.subarray(0, size))
      if (this.pause === 0) return
      from.pause().unshift(chunk.subarray(size))
      setTimeout(() => from.resume(), this.pause).unref()
    })
  }
}
