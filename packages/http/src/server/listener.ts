import { once } from 'node:events'
import { createServer } from 'node:net'
import type { ListenOptions, Server, Socket } from 'node:net'
import { ClusterError, parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { bindOptions, httpAddress } from '@ipfs-cluster/p2p/multiaddr'

/** Address to listen at. */
interface ListenTarget {
  /** Go's name of the network, for messages. */
  readonly network: 'tcp4' | 'tcp6' | 'tcp' | 'unix'
  /** Address in the form that Go prints. */
  readonly text: string
  options(): Promise<ListenOptions>
}

const NETWORKS = { 0: 'tcp', 4: 'tcp4', 6: 'tcp6' } as const

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'bind: address already in use',
  EACCES: 'bind: permission denied',
  EADDRNOTAVAIL: 'bind: cannot assign requested address',
  ENOENT: 'bind: no such file or directory'
}

/** Accepts connections at an address. */
export interface ConnectionListener {
  /** Addresses with the ports that the system chose. */
  readonly addresses: Multiaddr[]
  /** Resets all open connections. */
  dropConnections(): void
  /** Accepts no more connections. Resolves when all open ones are closed. */
  close(): Promise<void>
}

/** Accepts connections on a TCP or Unix socket. */
export class SocketListener implements ConnectionListener {
  readonly #server: Server
  readonly #address: Multiaddr
  readonly #sockets: Set<Socket>

  private constructor(server: Server, address: Multiaddr, sockets: Set<Socket>) {
    this.#server = server
    this.#address = address
    this.#sockets = sockets
  }

  /** @throws ClusterError `ERR_BAD_MULTIADDR` if the address cannot be listened at, `ERR_LISTEN` if listening fails */
  static async open(address: Multiaddr, onConnection: (socket: Socket) => void): Promise<SocketListener> {
    const target = readTarget(address)
    const sockets = new Set<Socket>()
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      sockets.add(socket)
      socket.once('close', () => sockets.delete(socket))
      onConnection(socket)
    })
    try {
      await once(server.listen(await target.options()), 'listening')
    } catch (err) {
      throw listenError(target, err as NodeJS.ErrnoException)
    }
    return new SocketListener(server, address, sockets)
  }

  get addresses(): Multiaddr[] {
    const bound = this.#server.address()
    const hasPort = bound !== null && typeof bound !== 'string'
    return [hasPort ? this.#address.replace(/\/tcp\/\d+(?:\/http)?\/?$/, `/tcp/${bound.port}`) : this.#address]
  }

  dropConnections(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  async close(): Promise<void> {
    if (!this.#server.listening) return
    await new Promise<void>((resolve) => this.#server.close(() => resolve()))
  }
}

function readTarget(address: Multiaddr): ListenTarget {
  const [first] = parseMultiaddr(address)
  if (first?.protocol === 'unix')
    return { network: 'unix', text: first.value, options: async () => ({ path: first.value }) }
  const tcp = httpAddress(address)
  if (tcp === undefined) {
    throw new ClusterError(
      'ERR_BAD_MULTIADDR',
      `cannot listen on ${address}: use an /ip4, /ip6 or /dns4 address with /tcp, or a /unix path`
    )
  }
  const text = `${tcp.host.includes(':') ? `[${tcp.host}]` : tcp.host}:${tcp.port}`
  return { network: NETWORKS[tcp.family], text, options: () => bindOptions(tcp) }
}

function listenError({ network, text }: ListenTarget, cause: NodeJS.ErrnoException): ClusterError {
  const reason = REASONS[cause.code ?? ''] ?? cause.message
  return new ClusterError('ERR_LISTEN', `listen ${network} ${text}: ${reason}`, { cause })
}
