import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'

type Side = 'client' | 'server'

/** A TCP relay to a port on loopback, with a delay and without a rate limit, which counts bytes and round trips. */
export class DistantLink implements Disposable {
  /** Bytes that have passed in both directions. */
  bytes = 0
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer((client) => this.#relay(client))
  readonly #target: number
  readonly #roundTrip: number
  /** The longest chain of messages that each side has received, in which each was sent after the previous one arrived. */
  readonly #chain: Record<Side, number> = { client: 0, server: 0 }

  private constructor(target: number, roundTrip: number) {
    this.#target = target
    this.#roundTrip = roundTrip
  }

  /** @param roundTrip - in milliseconds */
  static async open(target: number, roundTrip: number): Promise<DistantLink> {
    const link = new DistantLink(target, roundTrip)
    await once(link.#server.listen(0, '127.0.0.1'), 'listening')
    return link
  }

  get host(): string {
    return `/ip4/127.0.0.1/tcp/${(this.#server.address() as AddressInfo).port}`
  }

  /**
   * The round trips that follow each other during an action, on all connections. Concurrent requests count once, and
   * the time that a side spends between two messages does not count.
   */
  async countRoundTrips(action: () => Promise<unknown>): Promise<number> {
    const length = (): number => Math.max(this.#chain.client, this.#chain.server)
    const before = length()
    await action()
    return Math.ceil((length() - before) / 2)
  }

  [Symbol.dispose](): void {
    for (const socket of this.#sockets) socket.destroy()
    this.#server.close()
  }

  #relay(client: Socket): void {
    const server = connect(this.#target, '127.0.0.1')
    this.#forward(client, server, ['client', 'server'])
    this.#forward(server, client, ['server', 'client'])
  }

  #forward(from: Socket, to: Socket, [sender, receiver]: readonly [Side, Side]): void {
    // Timers with the same delay keep their order.
    const later = (deliver: () => void): void => void setTimeout(deliver, this.#roundTrip / 2)
    this.#sockets.add(from.setNoDelay())
    from.on('data', (bytes) => {
      const length = this.#chain[sender] + 1
      this.bytes += bytes.length
      later(() => {
        this.#chain[receiver] = Math.max(this.#chain[receiver], length)
        to.write(bytes)
      })
    })
    from.on('error', () => {})
    from.on('close', () => {
      this.#sockets.delete(from)
      later(() => to.destroySoon())
    })
  }
}
