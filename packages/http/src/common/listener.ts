import { createServer } from 'node:net'
import type { ListenOptions, Server, Socket } from 'node:net'
import { ClusterError, parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'

/** Address to listen at. */
interface ListenTarget {
  /** Go's name of the network, for messages. */
  readonly network: 'tcp4' | 'tcp6' | 'tcp' | 'unix'
  /** Address in the form that Go prints. */
  readonly text: string
  readonly options: ListenOptions
}

const NETWORKS: Readonly<Record<string, ListenTarget['network']>> = {
  ip4: 'tcp4',
  ip6: 'tcp6',
  dns4: 'tcp4',
  dns6: 'tcp6',
  dns: 'tcp'
}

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
    await new Promise<void>((resolve, reject) => {
      server.once('error', (err: NodeJS.ErrnoException) => reject(listenError(target, err)))
      server.listen(target.options, resolve)
    })
    server.removeAllListeners('error')
    return new SocketListener(server, address, sockets)
  }

  get addresses(): Multiaddr[] {
    const bound = this.#server.address()
    const hasPort = bound !== null && typeof bound !== 'string'
    return [hasPort ? this.#address.replace(/\d+$/, String(bound.port)) : this.#address]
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
  const [first, second, more] = parseMultiaddr(address)
  if (first?.protocol === 'unix') return { network: 'unix', text: first.value, options: { path: first.value } }
  const network = NETWORKS[first?.protocol ?? '']
  if (first === undefined || network === undefined || second?.protocol !== 'tcp' || more !== undefined) {
    throw new ClusterError(
      'ERR_BAD_MULTIADDR',
      `cannot listen at ${address}: give /ip4, /ip6 or /dns4 with /tcp, or /unix`
    )
  }
  const host = first.value
  const text = `${network === 'tcp6' ? `[${host}]` : host}:${second.value}`
  return { network, text, options: { host, port: Number(second.value), ipv6Only: network === 'tcp6' } }
}

function listenError({ network, text }: ListenTarget, cause: NodeJS.ErrnoException): ClusterError {
  const reason = REASONS[cause.code ?? ''] ?? cause.message
  return new ClusterError('ERR_LISTEN', `listen ${network} ${text}: ${reason}`, { cause })
}
