import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import type { AddressInfo, Server, Socket } from 'node:net'
import { connect, createServer, isIPv6 } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { temporaryDirectory } from './directory.ts'
import { Program } from './process.ts'

/** Below the ephemeral ports of the system, so that no connection in the namespace uses one of these. */
const FIRST_PORT = 20_000

/**
 * A network namespace, initially with a loopback interface only, so that its programs are isolated from all others. The
 * system removes it when it is disposed and its programs have exited.
 */
export class Namespace implements AsyncDisposable {
  readonly #directory = temporaryDirectory()
  readonly #socket = join(this.#directory.path, 'forwarder')
  readonly #forwarder: Program
  readonly #servers: Server[] = []
  #nextPort = FIRST_PORT

  private constructor() {
    const program = join(import.meta.dirname, 'programs/port-forwarder.ts')
    this.#forwarder = new Program('unshare', ['--net', process.execPath, program, this.#socket])
  }

  static async open(): Promise<Namespace> {
    const namespace = new Namespace()
    await namespace.#forwarder.waitFor(/open/)
    return namespace
  }

  /** Command prefix that runs a program in this namespace, without an additional process. */
  get prefix(): readonly string[] {
    return ['nsenter', `--net=/proc/${this.#forwarder.pid}/ns/net`]
  }

  /** ID of a process in this namespace, by which `ip link` names it. */
  get pid(): number {
    return this.#forwarder.pid
  }

  /** Returns free ports of this namespace. */
  ports(count: number): number[] {
    return Array.from({ length: count }, () => this.#nextPort++)
  }

  /** Forwards a port of this namespace. Returns the local port for the tests. */
  async reach(port: number): Promise<number> {
    const server = createServer({ allowHalfOpen: true }, (socket) => this.#relay(socket, port))
    this.#servers.push(server)
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    return (server.address() as AddressInfo).port
  }

  /** Runs a command in this namespace. Returns its output. */
  run(command: string, ...args: string[]): string {
    const [program = '', ...words] = [...this.prefix, command, ...args]
    return execFileSync(program, words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
  }

  /** Connects two namespaces by a virtual cable: an interface named `cable` in each, with these addresses. */
  connect(other: Namespace, address: string, otherAddress: string): void {
    const peer = ['peer', 'name', 'cable', 'netns', String(other.#forwarder.pid)]
    this.run('ip', 'link', 'add', 'cable', 'type', 'veth', ...peer)
    this.#plugIn(address)
    other.#plugIn(otherAddress)
  }

  /** Connects this namespace to a switch, and so to all others on that switch. */
  connectToSwitch(hub: Namespace, address: string): void {
    const port = `port${hub.ports(1)[0]}`
    hub.run('ip', 'link', 'add', port, 'type', 'veth', 'peer', 'name', 'cable', 'netns', String(this.#forwarder.pid))
    hub.run('ip', 'link', 'set', port, 'master', 'switch', 'up')
    this.#plugIn(address)
  }

  /** Makes this namespace a switch for others. */
  becomeSwitch(): void {
    this.run('ip', 'link', 'add', 'switch', 'type', 'bridge')
    this.run('ip', 'link', 'set', 'switch', 'up')
  }

  /** Disconnects or reconnects the cable. */
  setCable(state: 'up' | 'down'): void {
    this.run('ip', 'link', 'set', 'cable', state)
  }

  /** Resets all TCP connections to an address, like a failing router. */
  breakConnections(address: string): void {
    this.run('ss', '--kill', 'dst', address)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers) server.close()
    await this.#forwarder.stop('SIGKILL')
    this.#directory[Symbol.dispose]()
  }

  #plugIn(address: string): void {
    this.run(
      'ip',
      'address',
      'add',
      ...(isIPv6(address) ? [`${address}/64`, 'nodad'] : [`${address}/24`]),
      'dev',
      'cable'
    )
    this.setCable('up')
  }

  #relay(socket: Socket, port: number): void {
    const forwarder = connect({ path: this.#socket, allowHalfOpen: true })
    forwarder.write(`${port}\n`)
    pipeline(socket, forwarder, socket, () => {
      socket.destroy()
      forwarder.destroy()
    })
  }
}
