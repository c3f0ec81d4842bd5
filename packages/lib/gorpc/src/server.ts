import { quote } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { limitedLogger, messageOf, peerWarnings, Quota } from '@ipfs-cluster/runtime'
import type { ComponentLogger, Logger, Startable, Tracer } from '@ipfs-cluster/runtime'
import type { ByteStream } from '@ipfs-cluster/p2p'
import type { RpcServerInit } from './defaults.ts'
import { SERVER_DEFAULTS } from './defaults.ts'
import type { ServedService } from './handlers.ts'
import { Endpoints } from './handlers.ts'
import type { RpcNetwork } from './interface.ts'
import type { RpcMethod } from './service.ts'
import type { ServerCallComponents } from './server-call.ts'
import { ServerCall } from './server-call.ts'

/** Components that the server uses. */
export interface RpcServerComponents {
  logger: ComponentLogger
  network: RpcNetwork
  services: Iterable<ServedService>
  /** True if that peer may call methods for trusted peers. */
  isTrusted(peer: PeerId): boolean
  /** If absent, calls are not traced. */
  tracer?: Tracer | undefined
}

/** Serves the calls of other peers. */
export class RpcServer implements Startable {
  readonly #components: RpcServerComponents
  readonly #settings: Required<RpcServerInit>
  readonly #call: ServerCallComponents
  readonly #running = new Map<ServerCall, Promise<void>>()
  readonly #callsOf = new Map<PeerId, number>()
  readonly #untrusted: Quota
  readonly #warnings: Logger
  readonly #warnOnce: ReturnType<typeof peerWarnings>
  #removeHandler: (() => Promise<void>) | undefined

  constructor(components: RpcServerComponents, init: RpcServerInit) {
    this.#components = components
    this.#settings = { ...SERVER_DEFAULTS, ...init }
    this.#call = {
      log: components.logger.forComponent('rpc'),
      endpoints: new Endpoints(components.services),
      settings: this.#settings,
      tracer: components.tracer,
      isAllowed: (method, caller) => this.#isAllowed(method, caller),
      checkCluster: (named, caller) => this.#checkCluster(named, caller)
    }
    this.#warnings = limitedLogger(this.#call.log, 1, () => performance.now())
    this.#warnOnce = peerWarnings(this.#call.log)
    this.#untrusted = new Quota({
      name: 'concurrent calls',
      perPeer: this.#settings.maxCallsPerUntrustedPeer,
      total: this.#settings.maxUntrustedCalls,
      isTrusted: (peer) => components.isTrusted(peer),
      log: this.#call.log
    })
  }

  async start(): Promise<void> {
    this.#removeHandler ??= await this.#components.network.handle(this.#settings.protocol, (stream, peer) =>
      this.#accept(stream, peer)
    )
  }

  async beforeStop(): Promise<void> {
    await this.#removeHandler?.()
    this.#removeHandler = undefined
  }

  async stop(): Promise<void> {
    await this.beforeStop()
    const reason = new Error('the peer is shutting down')
    for (const call of this.#running.keys()) call.abort(reason)
    await Promise.all(this.#running.values())
  }

  #isAllowed(method: RpcMethod, caller: PeerId): boolean {
    if (this.#settings.closed.some((each) => each.service === method.service && each.method === method.method))
      return false
    return method.policy === 'open' || (method.policy === 'trusted' && this.#components.isTrusted(caller))
  }

  #checkCluster(named: string | undefined, caller: PeerId): string | undefined {
    const { cluster } = this.#settings
    if (named === undefined || cluster === '' || named === cluster) return undefined
    const problem = `the caller belongs to the cluster ${quote(named)}, but this peer to ${quote(cluster)}`
    const advice = 'Give both peers the same consensus.crdt.cluster_name, or give each cluster its own secret'
    this.#warnOnce(caller, `refusing the calls of ${caller}: ${problem}. ${advice}`)
    return problem
  }

  #accept(stream: ByteStream, peer: PeerId): void {
    const { maxCalls, maxCallsPerPeer } = this.#settings
    const ofPeer = this.#callsOf.get(peer) ?? 0
    if (this.#running.size >= maxCalls || ofPeer >= maxCallsPerPeer) {
      this.#warnings.warn(`too many concurrent calls: reset a call from ${peer}`)
      stream.abort(new Error('too many concurrent calls'))
      return
    }
    const lease = this.#untrusted.lease(peer, (reason) => stream.abort(reason))
    if (!lease.resize(1)) return
    const call = new ServerCall(this.#call, stream, peer)
    this.#callsOf.set(peer, ofPeer + 1)
    this.#running.set(call, this.#run(call, peer, lease))
  }

  async #run(call: ServerCall, peer: PeerId, lease: Disposable): Promise<void> {
    using _lease = lease
    try {
      await call.run()
    } catch (err) {
      this.#call.log.error(`a call from ${peer} failed: ${messageOf(err)}`)
    }
    this.#running.delete(call)
    const left = (this.#callsOf.get(peer) ?? 1) - 1
    if (left === 0) this.#callsOf.delete(peer)
    else this.#callsOf.set(peer, left)
  }
}
