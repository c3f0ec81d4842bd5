import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Server, Socket } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { createServer as createTlsServer } from 'node:tls'

/** The certificate of the servers behind the line, with its key. */
export const CERTIFICATE: string = join(import.meta.dirname, '../../packages/client/test/fixtures/tls.pem')

/** Milliseconds. */
const ROUND_TRIP = 40

/** Bytes per millisecond: 20 Mbit/s up, and 100 Mbit/s down. */
const RATES = { up: 2500, down: 12_500 }

/** The bytes that one direction of a connection holds before its sender has to wait. */
const WINDOW = 1 << 20

/** A model of a home line. A connection takes a round trip and a TLS handshake, but has no slow start and no loss. */
export class HomeLine implements Disposable {
  readonly #servers: Server[] = []
  /** When each direction has passed its bytes so far, on the clock `performance.now()`. */
  readonly #busyUntil = { up: 0, down: 0 }

  /** @returns the HTTPS URL at which the line reaches a plain HTTP port on loopback */
  async reach(port: number): Promise<string> {
    const pem = readFileSync(CERTIFICATE)
    const tlsPort = await this.#listen(
      createTlsServer({ cert: pem, key: pem, noDelay: true }, (socket) =>
        pipeline(socket, connect({ port, host: '127.0.0.1', noDelay: true }), socket, () => {})
      )
    )
    const relay = createServer({ noDelay: true }, (client) => {
      const server = connect({ port: tlsPort, host: '127.0.0.1', noDelay: true })
      this.#forward(client, server, 'up', performance.now() + ROUND_TRIP)
      this.#forward(server, client, 'down', 0)
    })
    return `https://127.0.0.1:${await this.#listen(relay)}`
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) server.close()
  }

  async #listen(server: Server): Promise<number> {
    this.#servers.push(server)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return (server.address() as AddressInfo).port
  }

  /** @param connectedAt - the time at which the handshake of TCP ends */
  #forward(from: Socket, to: Socket, direction: keyof typeof RATES, connectedAt: number): void {
    let delivered: Promise<unknown> = Promise.resolve()
    let held = 0
    // The promise chain keeps the order, which timers with different delays do not.
    const send = (size: number, deliver: () => void): void => {
      this.#busyUntil[direction] = Math.max(this.#busyUntil[direction], performance.now()) + size / RATES[direction]
      const delay = Math.max(this.#busyUntil[direction], connectedAt) + ROUND_TRIP / 2 - performance.now()
      delivered = Promise.all([delivered, new Promise((resolve) => setTimeout(resolve, delay))]).then(deliver)
    }
    from.on('data', (bytes: Buffer) => {
      held += bytes.length
      if (held > WINDOW) from.pause()
      send(bytes.length, () =>
        to.write(bytes, () => {
          held -= bytes.length
          if (held <= WINDOW) from.resume()
        })
      )
    })
    from.on('error', () => {}).on('close', () => send(0, () => to.destroySoon()))
  }
}
