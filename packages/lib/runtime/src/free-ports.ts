import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { Multiaddr } from '@ipfs-cluster/api'

/**
 * Range of chosen ports. Below the ephemeral ports of the system (from 32768 on Linux, higher elsewhere), which may be
 * taken by a connection before the program listens. Above 10080, the last port that `fetch` refuses to connect to.
 */
export const PROGRAM_PORTS = { first: 11_000, last: 21_999 } as const

/** Attempts before the search for a free port fails. */
const MAX_TRIES = 1000

export interface FreePortsInit {
  /** Returns the next port to try. @default a random one of `PROGRAM_PORTS` */
  next?: () => number
}

/** Finds free ports. Occupies them until it is disposed of, so that each port is returned once. */
export class FreePorts implements AsyncDisposable {
  readonly #next: () => number
  readonly #held: (() => Promise<void>)[] = []

  constructor({ next = anyPort }: FreePortsInit = {}) {
    this.#next = next
  }

  async replaceAll(addresses: readonly Multiaddr[]): Promise<Multiaddr[]> {
    const replaced: Multiaddr[] = []
    for (const address of addresses) replaced.push(await this.replace(address))
    return replaced
  }

  /** Replaces the port of an address with a free one. Addresses without a port stay as they are. */
  async replace(address: Multiaddr): Promise<Multiaddr> {
    const [, host, protocol] = /^\/(?:ip4|ip6|dns4|dns6|dns)\/([^/]+)\/(tcp|udp)\/\d+/.exec(address) ?? []
    if (host === undefined) return address
    const port = protocol === 'tcp' ? await this.tcp(host) : await this.#udp(host)
    return address.replace(/\/(tcp|udp)\/\d+/, `/$1/${port}`)
  }

  /** Replaces the TCP port of each address whose port is in use. */
  async replaceBusy(addresses: readonly Multiaddr[]): Promise<Multiaddr[]> {
    const replaced: Multiaddr[] = []
    for (const address of addresses) {
      const isBusy = await this.#isBusy(address)
      replaced.push(isBusy ? await this.replace(address) : address)
    }
    return replaced
  }

  /** Returns a free TCP port. */
  async tcp(host?: string): Promise<number> {
    return await this.#search((port) => this.reserve(port, host))
  }

  /**
   * Occupies a given TCP port.
   *
   * @throws the error of the system (`EADDRINUSE`) if it is not free
   */
  async reserve(port: number, host = '127.0.0.1'): Promise<number> {
    const server = createServer().listen({ port, host, ipv6Only: host.includes(':') })
    await once(server, 'listening')
    this.#held.push(() => new Promise((resolve) => server.close(() => resolve())))
    return port
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#held.splice(0).map((release) => release()))
  }

  /** True if the TCP port of the address is in use. Occupies the port otherwise. */
  async #isBusy(address: Multiaddr): Promise<boolean> {
    const [, host, port] = /^\/(?:ip4|ip6|dns4|dns6|dns)\/([^/]+)\/tcp\/(\d+)/.exec(address) ?? []
    if (host === undefined) return false
    return await this.reserve(Number(port), host).then(() => false, isTaken)
  }

  async #udp(host: string): Promise<number> {
    return await this.#search(async (port) => {
      const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4').bind(port, host)
      await once(socket, 'listening')
      this.#held.push(() => new Promise((resolve) => socket.close(() => resolve())))
      return port
    })
  }

  async #search(reserve: (port: number) => Promise<number>): Promise<number> {
    for (let tries = 1; ; tries++) {
      const port = this.#next()
      try {
        return await reserve(port)
      } catch (err) {
        // On a machine without IPv6, no program can use a port of that family.
        if ((err as NodeJS.ErrnoException).code === 'EAFNOSUPPORT') return port
        if (!isTaken(err) || tries === MAX_TRIES) throw err
      }
    }
  }
}

function anyPort(): number {
  return randomInt(PROGRAM_PORTS.first, PROGRAM_PORTS.last + 1)
}

/** Some systems reserve ports, and report `EACCES` for them. */
function isTaken(err: unknown): boolean {
  const { code } = err as NodeJS.ErrnoException
  return code === 'EADDRINUSE' || code === 'EACCES'
}
