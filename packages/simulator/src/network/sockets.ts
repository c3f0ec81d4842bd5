/** The part of `node:net` that `@libp2p/tcp` uses, on the virtual network. */
import { EventEmitter } from 'node:events'
import type { System } from '../platform/platform.ts'
import { systemError } from '../platform/system-error.ts'
import { Endpoint } from './fabric.ts'
import type { Host } from './fabric.ts'

const EPHEMERAL_PORTS = { first: 32_768, count: 28_000 }

/** Returns the replacements for `net.connect` and `net.createServer` on a host. */
export function socketsOf(host: Host): System['network'] {
  return {
    connect: ({ host: ip, port }: { host: string; port: number }) => {
      const remote = host.fabric.hosts.get(ip)
      if (remote === undefined) throw systemError('EHOSTUNREACH', ip)
      const endpoint = new Endpoint<Buffer>(host, remote)
      endpoint.connect(port)
      return new Socket(endpoint, port)
    },
    createServer: (_options?: unknown, accept?: (socket: Socket) => void) => new Server(host, accept)
  }
}

class Server extends EventEmitter {
  listening = false
  readonly #host: Host
  #port = 0
  #connections = 0

  constructor(host: Host, accept: ((socket: Socket) => void) | undefined) {
    super()
    this.#host = host
    if (accept !== undefined) this.on('connection', accept)
  }

  listen({ port }: { port: number }, onListening: () => void): void {
    this.#port = port
    this.listening = true
    this.#host.listen<Buffer>(port, (endpoint) => {
      const remotePort = EPHEMERAL_PORTS.first + (this.#connections++ % EPHEMERAL_PORTS.count)
      this.emit('connection', new Socket(endpoint, remotePort))
    })
    this.once('listening', onListening)
    setImmediate(() => this.emit('listening'))
  }

  address(): { address: string; port: number } | null {
    return this.listening ? { address: this.#host.ip, port: this.#port } : null
  }

  close(onClose?: () => void): void {
    this.listening = false
    this.#host.listeners.delete(this.#port)
    if (onClose !== undefined) this.once('close', onClose)
    setImmediate(() => this.emit('close'))
  }
}

class Socket extends EventEmitter {
  readonly remoteAddress: string
  readonly remotePort: number
  destroyed = false
  readonly #endpoint: Endpoint<Buffer>
  /** Received data that has not been emitted. `null` marks the end. */
  readonly #unread: (Buffer | null)[] = []
  #isPaused = false
  #activeAt = performance.now()
  #idleTimer: NodeJS.Timeout | undefined

  constructor(endpoint: Endpoint<Buffer>, remotePort: number) {
    super()
    this.remoteAddress = endpoint.remoteHost.ip
    this.remotePort = remotePort
    this.#endpoint = endpoint
    endpoint.receiver = {
      onConnect: () => this.emit('connect'),
      onData: (data) => this.#receive(data),
      onClose: (code) =>
        code === undefined ? this.#receive(null) : this.destroy(systemError(code, this.remoteAddress))
    }
  }

  get readable(): boolean {
    return !this.destroyed
  }

  get writable(): boolean {
    return !this.destroyed
  }

  /** Each write is sent at once, so there is nothing to hold back or to flush. */
  cork(): void {}

  uncork(): void {}

  /** The send buffer has no limit. The windows of the stream multiplexer provide the back-pressure. */
  write(data: Uint8Array): boolean {
    this.#activeAt = performance.now()
    this.#endpoint.host.fabric.scheduler.history.addData(data)
    this.#endpoint.send(ownCopy(data), data.length)
    return true
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    setImmediate(() => this.#emitUnread())
  }

  setTimeout(timeout: number): void {
    clearTimeout(this.#idleTimer)
    const remaining = this.#activeAt + timeout - performance.now()
    if (remaining > 0) this.#idleTimer = setTimeout(() => this.setTimeout(timeout), remaining)
    else this.emit('timeout')
  }

  destroy(error?: Error): void {
    if (this.destroyed) return
    this.destroyed = true
    clearTimeout(this.#idleTimer)
    this.#endpoint.close()
    if (error !== undefined) process.nextTick(() => this.emit('error', error))
    setImmediate(() => this.emit('close', error !== undefined))
  }

  destroySoon(): void {
    this.destroy()
  }

  resetAndDestroy(): void {
    this.#endpoint.reset()
    this.destroy()
  }

  #receive(data: Buffer | null): void {
    this.#activeAt = performance.now()
    this.#unread.push(data)
    this.#emitUnread()
  }

  #emitUnread(): void {
    while (!this.#isPaused && !this.destroyed && this.#unread.length > 0) {
      const data = this.#unread.shift()
      this.emit(data === null ? 'end' : 'data', data)
      if (data === null) this.destroy()
    }
  }
}

/** Like the data of a real socket, the copy is not a slice of the shared buffer pool. */
function ownCopy(data: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(data.length)
  copy.set(data)
  return copy
}
