/** The virtual IP network, and TCP connections over it. Times are in milliseconds. */
import type { Random } from '../platform/random.ts'
import type { Process, Scheduler } from '../platform/scheduler.ts'

/** Retransmission timeouts of Linux, which gives up after 15 attempts (`tcp_retries2`). */
const RETRANSMISSION = { initial: 200, max: 120_000, attempts: 15 }

/** Bytes up to which simultaneous writes share a packet. */
const MAX_PACKET = 16 * 1024

/** The delay of a packet varies by this fraction in both directions. */
const JITTER = 0.25

export interface FabricInit {
  /** Mean one-way delay between two hosts. */
  latency: number
  /** Bytes per second of a connection, in each direction. */
  bandwidth: number
}

/** Returns true if packets in this direction are dropped. */
export type Cut = (from: Host, to: Host) => boolean

/** Connects all hosts. */
export class Fabric {
  readonly scheduler: Scheduler
  readonly bandwidth: number
  /** The hosts by IP address. */
  readonly hosts = new Map<string, Host>()
  readonly cuts = new Set<Cut>()
  /** TCP payload that all hosts have sent. */
  bytes = 0
  readonly #latency: number
  readonly #random: Random

  constructor(scheduler: Scheduler, { latency, bandwidth }: FabricInit) {
    this.scheduler = scheduler
    this.bandwidth = bandwidth
    this.#latency = latency
    this.#random = scheduler.random('fabric')
  }

  addHost(): Host {
    const { size } = this.hosts
    const host = new Host(this, `10.0.${size >> 7}.${(size & 127) + 1}`)
    this.hosts.set(host.ip, host)
    return host
  }

  /** True if a packet in this direction would arrive. */
  delivers(from: Host, to: Host): boolean {
    for (const cut of this.cuts) if (cut(from, to)) return false
    return from.hasPower && to.hasPower
  }

  /** True if packets arrive in both directions. */
  connects(a: Host, b: Host): boolean {
    return this.delivers(a, b) && this.delivers(b, a)
  }

  /** Returns a random delay for one packet. */
  delay(from: Host, to: Host): number {
    return (this.#latency + from.extraDelay + to.extraDelay) * this.#random.uniform(1 - JITTER, 1 + JITTER)
  }
}

/** Receives the events of a connection, in the process that owns it. */
export interface Receiver<T> {
  onConnect?(): void
  onData(data: T): void
  /** @param code - such as `ECONNRESET`; absent if the other side closed the connection gracefully */
  onClose(code?: string): void
}

/** The network stack of a machine. */
export class Host {
  readonly fabric: Fabric
  readonly ip: string
  /** The listeners by port. */
  readonly listeners = new Map<number, { process: Process; accept: (endpoint: Endpoint<unknown>) => void }>()
  readonly endpoints = new Set<Endpoint<unknown>>()
  hasPower = true
  /** Number of power losses so far. */
  boot = 0
  /** Milliseconds that are added to the delay of all packets from and to this host. */
  extraDelay = 0

  constructor(fabric: Fabric, ip: string) {
    this.fabric = fabric
    this.ip = ip
  }

  /** Accepts connections in the current process. Both sides must agree on the type of the data. */
  listen<T>(port: number, accept: (endpoint: Endpoint<T>) => void): void {
    this.listeners.set(port, { process: this.fabric.scheduler.current, accept: (each) => accept(each as Endpoint<T>) })
  }

  /** Resets all connections, as the kernel does when their process exits. */
  closeAll(): void {
    this.listeners.clear()
    for (const endpoint of this.endpoints) endpoint.reset()
  }

  /** @param isSilent - after the reboot, packets of old connections are dropped instead of causing a reset */
  losePower(isSilent: boolean): void {
    this.hasPower = false
    this.boot++
    this.listeners.clear()
    for (const endpoint of this.endpoints) endpoint.forget(isSilent)
  }
}

/**
 * One end of a TCP connection. Data arrives in order or not at all. While the link is cut, packets wait for a
 * retransmission, so packet loss appears only as delay. Acknowledgments are not simulated: during a one-way cut, data
 * keeps flowing in the other direction, whereas real TCP would stall.
 */
export class Endpoint<T> {
  readonly host: Host
  readonly remoteHost: Host
  receiver: Receiver<T> | undefined
  readonly #fabric: Fabric
  readonly #process: Process
  readonly #boot: number
  #remote: Endpoint<T> | undefined
  /** The states `resetting` and `silent` follow a power loss or a timeout. */
  #state: 'open' | 'closed' | 'resetting' | 'silent' = 'open'
  #unsent: { size: number; deliver: () => void }[] = []
  #lastPacket: { sentAt: number; size: number; data: T[] } | undefined
  #lastArrival = 0

  /** Creates an endpoint that belongs to the current process. */
  constructor(host: Host, remoteHost: Host) {
    this.host = host
    this.remoteHost = remoteHost
    this.#fabric = host.fabric
    this.#process = host.fabric.scheduler.current
    this.#boot = host.boot
    host.endpoints.add(this)
  }

  /** True if a keep-alive ping would get a response. */
  get isResponsive(): boolean {
    const remote = this.#remote
    return remote !== undefined && remote.#state === 'open' && this.#fabric.connects(this.host, this.remoteHost)
  }

  /** Starts the handshake. Send data only after `onConnect`. */
  connect(port: number): void {
    const { scheduler } = this.#fabric
    this.#transmit(0, () => {
      const listener = this.remoteHost.listeners.get(port)
      scheduler.schedule(0, listener?.process ?? scheduler.kernel, () => {
        if (this.#state !== 'open' || !this.remoteHost.hasPower) return
        const remote = new Endpoint<T>(this.remoteHost, this.host)
        this.#remote = remote
        remote.#remote = this
        if (listener === undefined) return remote.#end('ECONNREFUSED')
        remote.#transmit(0, () => this.receiver?.onConnect?.())
        listener.accept(remote)
      })
    })
  }

  /** @param size - bytes that the data takes on the wire */
  send(data: T, size: number): void {
    if (this.#state !== 'open') return
    this.#fabric.bytes += size
    const { now } = this.#fabric.scheduler
    const last = this.#lastPacket
    if (last?.sentAt === now && last.size + size <= MAX_PACKET) {
      last.size += size
      last.data.push(data)
      this.#lastArrival += (1000 * size) / this.#fabric.bandwidth
      return
    }
    const packet = { sentAt: now, size, data: [data] }
    this.#lastPacket = packet
    this.#transmit(size, () => {
      for (const each of packet.data.splice(0)) this.#remote?.receiver?.onData(each)
    })
  }

  close(): void {
    this.#end(undefined)
  }

  reset(): void {
    this.#end('ECONNRESET')
  }

  /** Drops the connection without notifying the other side. */
  forget(isSilent: boolean): void {
    this.#detach()
    this.#state = isSilent ? 'silent' : 'resetting'
  }

  #end(code: string | undefined): void {
    if (this.#state !== 'open') return
    this.#detach()
    const remote = this.#remote
    if (remote !== undefined) this.#transmit(0, () => remote.#onClose(code))
  }

  #onClose(code: string | undefined): void {
    const { receiver } = this
    this.#detach()
    receiver?.onClose(code)
  }

  #detach(): void {
    this.#state = 'closed'
    this.receiver = undefined
    this.host.endpoints.delete(this)
  }

  #transmit(size: number, deliver: () => void): void {
    this.#unsent.push({ size, deliver })
    if (this.#unsent.length === 1) this.#flush(0)
  }

  #flush(attempt: number): void {
    // The kernel keeps retransmitting for a closed connection, but not across a reboot.
    if (this.#state === 'closed' && this.#boot !== this.host.boot) this.forget(false)
    if (this.#state === 'resetting' || this.#state === 'silent') return
    const { host, remoteHost } = this
    const fabric = this.#fabric
    const remote = this.#remote
    const { scheduler } = fabric
    const remoteState = remote === undefined ? 'open' : remote.#state
    if (remoteState === 'resetting' && fabric.connects(host, remoteHost)) {
      scheduler.schedule(2 * fabric.delay(host, remoteHost), this.#process, () => this.#onClose('ECONNRESET'))
    } else if (remoteState !== 'silent' && remoteState !== 'resetting' && fabric.delivers(host, remoteHost)) {
      for (const { size, deliver } of this.#unsent.splice(0)) {
        const earliest = Math.max(this.#lastArrival + 0.001, scheduler.now + fabric.delay(host, remoteHost) + 0.001)
        this.#lastArrival = earliest + (1000 * size) / fabric.bandwidth
        scheduler.schedule(this.#lastArrival - scheduler.now, remote ? remote.#process : scheduler.kernel, deliver)
      }
    } else if (attempt < RETRANSMISSION.attempts) {
      const timeout = Math.min(RETRANSMISSION.initial * 2 ** attempt, RETRANSMISSION.max)
      scheduler.schedule(timeout, scheduler.kernel, () => this.#flush(attempt + 1))
    } else {
      const { receiver } = this
      this.forget(false)
      scheduler.schedule(0, this.#process, () => receiver?.onClose('ETIMEDOUT'))
    }
  }
}
