import { setTimeout as sleep } from 'node:timers/promises'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'

/** Milliseconds for which a slow link buffers bytes. */
const BURST = 50

/** A TCP relay between a client and a port on loopback, which counts bytes, and can be slow or stall. */
export class Link implements Disposable {
  readonly bytes = { up: 0, down: 0 }
  /** Can change the bytes of the client in place. */
  onRequest: (chunk: Buffer) => void = () => {}
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer((client) => this.#relay(client))
  readonly #target: number
  readonly #rate: number
  /** When each direction has passed its bytes so far, on the clock `performance.now()`. */
  readonly #busyUntil = { up: 0, down: 0 }
  #stall:
    | { direction: 'up' | 'down'; after: number; resume: Promise<unknown> | undefined; action: () => unknown }
    | undefined

  private constructor(target: number, rate: number) {
    this.#rate = rate
    this.#target = target
  }

  /** @param rate - bytes per second in each direction */
  static async open(target: number, rate = Infinity): Promise<Link> {
    const link = new Link(target, rate)
    await once(link.#server.listen(0, '127.0.0.1'), 'listening')
    return link
  }

  get host(): string {
    return `/ip4/127.0.0.1/tcp/${(this.#server.address() as AddressInfo).port}`
  }

  /** Runs an action once some further bytes have passed, and forwards nothing in that direction meanwhile. */
  after(direction: 'up' | 'down', bytes: number, action: () => unknown): void {
    this.#stall = { direction, after: this.bytes[direction] + bytes, resume: undefined, action }
  }

  /** The bytes that pass during an action. */
  async count(action: () => Promise<unknown>): Promise<{ up: number; down: number }> {
    const { up, down } = this.bytes
    await action()
    return { up: this.bytes.up - up, down: this.bytes.down - down }
  }

  /** Drops all connections, with the bytes in their buffers. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  [Symbol.dispose](): void {
    this.cut()
    this.#server.close()
  }

  #relay(client: Socket): void {
    const server = connect(this.#target, '127.0.0.1')
    void this.#forward(client, server, 'up')
    void this.#forward(server, client, 'down')
  }

  async #forward(from: Socket, to: Socket, direction: 'up' | 'down'): Promise<void> {
    this.#sockets.add(from.setNoDelay())
    from.on('error', () => {}).on('close', () => this.#sockets.delete(from))
    try {
      for await (const chunk of from.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        const stall = this.#stall
        if (stall?.direction === direction && this.bytes[direction] >= stall.after)
          await (stall.resume ??= Promise.resolve(stall.action()))
        if (direction === 'up') this.onRequest(chunk)
        this.bytes[direction] += chunk.length
        const now = performance.now()
        const end = Math.max(this.#busyUntil[direction], now) + (1000 * chunk.length) / this.#rate
        this.#busyUntil[direction] = end
        if (end > now + BURST) await sleep(end - now - BURST)
        await new Promise((resolve) => to.write(chunk, resolve))
      }
      to.end()
    } catch {
      to.destroy()
    }
  }
}
