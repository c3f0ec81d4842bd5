import { withDeadline } from '@ipfs-cluster/runtime'
import type { SingleKadDHT } from '@libp2p/kad-dht'
import { multihashToIPNSRoutingKey } from 'ipns'
import { ipnsSelector } from 'ipns/selector'
import { ipnsValidator } from 'ipns/validator'
import { KuboError, messageOf } from '../errors.ts'
import { parseKey } from '../names/ipns.ts'
import { IPNS_TIMEOUT, MAX_IPNS_RECORD } from './defaults.ts'

const RECORD_TYPE = 'application/vnd.ipfs.ipns-record'

export interface IpnsRecordsComponents {
  dht: Pick<SingleKadDHT, 'get' | 'put'>
  /** False while no DHT server is connected. A query would wait for one. */
  isConnected(): boolean
  log(message: string): void
}

/** Exchanges the IPNS records that the cluster signs with the DHT and the delegated routers. Names are in base36. */
export class IpnsRecords {
  readonly #components: IpnsRecordsComponents
  readonly #routers: readonly string[]
  /** The routers whose last failure was logged. */
  readonly #failing = new Set<string>()

  /** @param routers - URLs without `/routing/v1` */
  constructor(components: IpnsRecordsComponents, routers: readonly string[]) {
    this.#components = components
    this.#routers = routers
  }

  /** The best valid record that any source returns in time. */
  async get(name: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { dht } = this.#components
    const key = routingKey(name)
    const found = [] as Uint8Array[]
    const add = async (record: Uint8Array): Promise<void> => {
      const isValid = await ipnsValidator(key, record).then(
        () => true,
        () => false
      )
      if (isValid) found.push(record)
    }
    await Promise.allSettled([
      this.#query(signal, async (limited) => {
        // Each response is collected, because the final result of the query would be lost at the timeout.
        for await (const event of dht.get(key, { signal: limited }))
          if (event.name === 'PEER_RESPONSE' && event.record !== undefined) await add(event.record.value)
      }),
      ...this.#routers.map(async (url) => add(await send(url, name, { headers: { accept: RECORD_TYPE } }, signal)))
    ])
    signal.throwIfAborted()
    return found.length === 0 ? undefined : found[ipnsSelector(key, found)]
  }

  /**
   * Stores a record in the DHT and at the routers. The failure of a router is only logged, because many accept no
   * records.
   *
   * @throws KuboError if no DHT server has stored the record, and Error if the record is invalid
   */
  async put(name: string, record: Uint8Array, signal: AbortSignal): Promise<void> {
    const { dht } = this.#components
    const key = routingKey(name)
    await ipnsValidator(key, record)
    let stored = 0
    const [result] = await Promise.allSettled([
      this.#query(signal, async (limited) => {
        for await (const event of dht.put(key, record, { signal: limited }))
          if (event.name === 'PEER_RESPONSE' && event.messageName === 'PUT_VALUE') stored++
      }),
      ...this.#routers.map((url) => this.#putToRouter(url, name, record, signal))
    ])
    if (stored > 0) return
    const reason = result.status === 'rejected' ? messageOf(result.reason) : 'all have refused it or are unreachable'
    throw new KuboError(`no DHT server has stored the IPNS record: ${reason}`)
  }

  async #query(signal: AbortSignal, run: (signal: AbortSignal) => Promise<void>): Promise<void> {
    if (!this.#components.isConnected()) throw new Error('the node is not connected to any')
    await withDeadline(IPNS_TIMEOUT.dht, signal, run)
  }

  async #putToRouter(url: string, name: string, record: Uint8Array, signal: AbortSignal): Promise<void> {
    try {
      await send(
        url,
        name,
        { method: 'PUT', headers: { 'content-type': RECORD_TYPE }, body: Buffer.from(record) },
        signal
      )
      this.#failing.delete(url)
    } catch (err) {
      if (!this.#failing.has(url)) this.#components.log(`the router ${url} stores no IPNS record: ${messageOf(err)}`)
      this.#failing.add(url)
    }
  }
}

function routingKey(name: string): Uint8Array {
  return multihashToIPNSRoutingKey(parseKey(name).toMultihash())
}

/**
 * Sends a request to a [delegated router](https://specs.ipfs.tech/routing/http-routing-v1/#ipns-api).
 *
 * @returns the body
 */
function send(url: string, name: string, init: RequestInit, signal: AbortSignal): Promise<Uint8Array> {
  return withDeadline(IPNS_TIMEOUT.router, signal, async (limited) => {
    const response = await fetch(`${url.replace(/\/$/, '')}/routing/v1/ipns/${name}`, { ...init, signal: limited })
    let body = Buffer.alloc(0)
    for await (const chunk of response.body ?? []) {
      body = Buffer.concat([body, chunk])
      if (body.length > MAX_IPNS_RECORD) break
    }
    if (!response.ok) throw new Error(`HTTP status ${response.status}`)
    return body
  })
}
