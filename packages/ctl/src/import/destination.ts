import { setTimeout as sleep } from 'node:timers/promises'
import { pickLabels, withPinChanges } from '@ipfs-cluster/api'
import type {
  AddParams,
  BatchResult,
  CountedPinInfo,
  GlobalPinInfo,
  PeerId,
  Pin,
  PinChanges,
  PinResult,
  Policy
} from '@ipfs-cluster/api'
import { hasCode, TransportError } from '@ipfs-cluster/client'
import type { AbortOptions, ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { StallTimer } from './stall.ts'

/** Milliseconds between two readiness probes. */
const READY_INTERVAL = 250

/** The cluster that receives the pins. Every request fails if it stalls. */
export class Destination {
  /** False for a Go peer, which supports neither batches nor partial changes. */
  readonly isExtended: boolean
  /** False for the role `user`, which can neither choose peers nor upload without pinning. */
  readonly isOperator: boolean
  readonly #client: ClusterClient
  readonly #timeout: number

  private constructor(client: ClusterClient, timeout: number, extended: boolean, isOperator: boolean) {
    this.#client = client
    this.#timeout = timeout
    this.isExtended = extended
    this.isOperator = isOperator
  }

  /** @param timeout - milliseconds without progress after which a request fails */
  static async open(client: ClusterClient, timeout: number): Promise<Destination> {
    const abilities = Promise.all([client.isExtended(), client.access.can('cluster:read')])
    const [extended, isOperator] = await new StallTimer('the peer', timeout).wait(abilities)
    const destination = new Destination(client, timeout, extended, isOperator)
    if (destination.isExtended) await destination.#untilReady()
    return destination
  }

  pins(): AsyncIterable<Pin> {
    return this.#stream((options) => this.#client.allocations(['all'], options))
  }

  statuses(): AsyncIterable<GlobalPinInfo> {
    return this.#stream((options) => this.#client.statusAll(0, options))
  }

  async status(cid: CID): Promise<CountedPinInfo> {
    return this.#call((options) => this.#client.status(cid, { ...options, counted: this.isExtended }))
  }

  async peerRoles(): Promise<CountedPinInfo['peerRoles']> {
    return this.isExtended ? this.#call((options) => this.#client.peerRoles(options)) : undefined
  }

  /** The number of peers that would store a pin for every peer. The status of any CID lists them, for every role. */
  async countPeers(cid: CID): Promise<number> {
    return Object.keys((await this.status(cid)).peerMap).length
  }

  /** Returns a policy, followed by those that its pins transition to, as far as the caller may read them. */
  async stagesOf(name: string): Promise<Policy[]> {
    const stages: Policy[] = []
    let next: string | undefined = name
    while (next !== undefined && !stages.some((stage) => stage.name === next)) {
      const wanted: string = next
      try {
        stages.push((await this.#call((options) => this.#client.policies.get(wanted, options))).policy)
      } catch (error) {
        if (stages.length > 0 && (hasCode(error, 'ERR_FORBIDDEN') || hasCode(error, 'ERR_UNKNOWN_POLICY'))) break
        throw error
      }
      next = stages.at(-1)?.after?.policy
    }
    return stages
  }

  async get(cid: CID): Promise<Pin | undefined> {
    try {
      return await this.#call((options) => this.#client.allocation(cid, options))
    } catch (error) {
      if (hasCode(error, 'ERR_NOT_PINNED')) return undefined
      throw error
    }
  }

  /** Creates the pins that do not exist. Returns each pin with its result. Requires {@link isExtended}. */
  async createAll(pins: readonly Pin[]): Promise<[Pin, BatchResult][]> {
    const changes = pins.map((pin) => ({ ...pin, op: 'create' as const }))
    const results = await Array.fromAsync(this.#stream((options) => this.#client.pinBatch(changes, options)))
    return pins.map((pin, index) => {
      const result = results[index]
      if (result !== undefined) return [pin, result]
      throw new TransportError('ERR_BAD_RESPONSE', 'the peer ended the batch early', { answered: true })
    })
  }

  /** Creates or overwrites a pin. */
  async put(pin: Pin): Promise<Pin> {
    return this.#call((options) => this.#client.pin(pin.cid, pin, options))
  }

  async change(pin: Pin, changes: PinChanges): Promise<PinResult> {
    if (!this.isExtended) return this.put(withPinChanges(pin, changes))
    return this.#call((options) => this.#client.pinSet(pin.cid, changes, options))
  }

  /** Retries a failed pin. */
  async recover(pin: Pin): Promise<void> {
    await this.#call((options) => this.#client.recover(pin.cid, options))
  }

  /** Uploads a CAR, and returns the peers that have received it. Nothing is pinned if the CAR throws. */
  async upload(content: AsyncIterable<Uint8Array>, params: Partial<AddParams>): Promise<PeerId[]> {
    // The timeout is longer than the timeout of the gateway, so that a stall is attributed to the right side.
    const timer = new StallTimer('the peer', 2 * this.#timeout)
    const outputs = this.#client.add(
      [{ type: 'file', name: 'import.car', content }],
      { ...params, mode: 'recursive', format: 'car' },
      { signal: timer.signal, onProgress: () => timer.refresh() }
    )
    return (await Array.fromAsync(timer.each(outputs))).at(-1)?.allocations ?? []
  }

  /** Uploads the content of an existing pin to its peers, and keeps its options. */
  async supply(content: AsyncIterable<Uint8Array>, pin: Pin): Promise<void> {
    const { replicationFactorMin, replicationFactorMax, allocations: userAllocations } = pin
    const placement = { replicationFactorMin, replicationFactorMax, userAllocations, noPin: true }
    // The role `user` can set only the labels.
    await this.upload(content, this.isOperator ? placement : pickLabels(pin))
  }

  /**
   * Waits until the peer is ready. While catching up, it would report existing pins as absent, and the import would
   * overwrite them.
   */
  async #untilReady(): Promise<void> {
    const deadline = performance.now() + this.#timeout
    for (;;) {
      try {
        return await this.#call((options) => this.#client.healthReady(options))
      } catch (error) {
        if (!hasCode(error, 'ERR_NOT_READY') || performance.now() > deadline) throw error
      }
      await sleep(READY_INTERVAL)
    }
  }

  #call<T>(request: (options: AbortOptions) => Promise<T>): Promise<T> {
    const timer = new StallTimer('the peer', this.#timeout)
    return timer.wait(request({ signal: timer.signal }))
  }

  #stream<T>(request: (options: AbortOptions) => AsyncIterable<T>): AsyncIterable<T> {
    const timer = new StallTimer('the peer', this.#timeout)
    return timer.each(request({ signal: timer.signal }))
  }
}
