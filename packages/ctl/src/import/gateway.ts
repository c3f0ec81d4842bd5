import { cidToText, ClusterError, escapeControls } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { TransportResponse } from '@ipfs-cluster/client'
import { parseCar } from '@ipfs-cluster/dag'
import type { Remote } from './remote.ts'
import type { SourcePin } from './sources/interface.ts'
import { verifiedCar } from './verified-car.ts'

const CAR_TYPE = 'application/vnd.ipld.car'

/** Maximum number of consecutive requests that can fail for a reason that is independent of the CID. */
const MAX_OUTAGES = 16
const OUTAGE_CODES: readonly string[] = ['ERR_UNREACHABLE', 'ERR_TLS', 'ERR_RATE_LIMIT']

/** A [trustless gateway](https://specs.ipfs.tech/http-gateways/trustless-gateway/). */
export class Gateway {
  readonly #remote: Remote
  #outages = 0

  constructor(remote: Remote) {
    this.#remote = remote
  }

  /**
   * Streams the content of a pin to `consume` as a verified CAR. The stream throws if the content is incomplete.
   *
   * @throws ExitError if the gateway seems to be down; Error if only this pin has failed
   */
  async fetch<T>(pin: SourcePin, consume: (car: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T> {
    const done = new AbortController()
    try {
      return await consume(this.#read(await this.#request(pin, done.signal), pin))
    } finally {
      done.abort()
    }
  }

  async #request({ cid, mode }: SourcePin, signal: AbortSignal): Promise<TransportResponse> {
    const path = `/ipfs/${cidToText(cid)}?format=car&dag-scope=${mode === 'direct' ? 'block' : 'all'}`
    const headers = { accept: `${CAR_TYPE}; version=1; order=dfs; dups=n` }
    try {
      const response = await this.#remote.request({ method: 'GET', path, headers, signal })
      this.#outages = 0
      return response
    } catch (cause) {
      const reason = this.#remote.describe(cause)
      const isOutage = cause instanceof ClusterError && [...OUTAGE_CODES, 'ERR_UNAUTHORIZED'].includes(cause.code)
      this.#outages = isOutage ? this.#outages + 1 : 0
      if (this.#outages < MAX_OUTAGES) throw new Error(`gateway: ${reason}`, { cause })
      throw new ExitError(`error : the gateway is unavailable: ${escapeControls(reason)}`, 1, {
        hints: ['Check --gateway, then run the command again to resume.']
      })
    }
  }

  async *#read(response: TransportResponse, { cid, mode }: SourcePin): AsyncGenerator<Uint8Array> {
    try {
      const car = await parseCar(response.body).catch((cause: unknown) => {
        const type = response.header('content-type') ?? 'of an unknown type'
        if (type.startsWith(CAR_TYPE)) throw cause
        throw new Error(`the response is ${type} instead of a CAR. Use a trustless gateway`, { cause })
      })
      yield* verifiedCar(car, cid, mode)
    } catch (cause) {
      throw new Error(`gateway: ${this.#remote.describe(cause)}`, { cause })
    }
  }
}
