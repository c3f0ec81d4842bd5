import { withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@libp2p/interface'
import { KuboError } from '../errors.ts'
import { resolveDnslink } from './dnslink.ts'
import type { ResolveTxt } from './dnslink.ts'

export interface NamesComponents {
  resolveTxt: ResolveTxt
  /** Reads the value of the newest record of an IPNS name, a content path. */
  readRecord: (name: string, options: AbortOptions) => Promise<string>
}

/** Maximum number of names that refer to other names. */
const MAX_DEPTH = 32
/** Milliseconds to resolve a path, like Kubo's `dht-timeout`. */
const TIMEOUT = 60_000

/** Resolves `/ipns/` paths, of domains with a DNSLink and of IPNS names. */
export class Names {
  readonly #components: NamesComponents

  constructor(components: NamesComponents) {
    this.#components = components
  }

  /**
   * Resolves a path under `/ipns/` to one under `/ipfs/`. Other paths are returned as they are.
   *
   * @throws KuboError
   */
  async resolve(path: string, options: AbortOptions = {}): Promise<string> {
    return withDeadline(TIMEOUT, options.signal, (signal) => this.#resolve(path, { signal })).catch(
      (cause: unknown) => {
        options.signal?.throwIfAborted()
        const isTimeout = cause instanceof DOMException && cause.name === 'TimeoutError'
        throw isTimeout
          ? new KuboError(`could not resolve name: no response within ${TIMEOUT / 1000} s`, { cause })
          : cause
      }
    )
  }

  async #resolve(path: string, options: AbortOptions): Promise<string> {
    let current = path
    for (let depth = 0; depth < MAX_DEPTH; depth++) {
      const [, name, rest = ''] = /^\/ipns\/([^/]+)(\/.*)?$/.exec(current) ?? []
      if (name === undefined) return current
      options.signal?.throwIfAborted()
      current = (await this.#valueOf(name, options)).replace(/\/+$/, '') + rest
    }
    throw new KuboError('could not resolve name (recursion limit exceeded)')
  }

  #valueOf(name: string, options: AbortOptions): Promise<string> {
    return name.includes('.')
      ? resolveDnslink(name, this.#components.resolveTxt, options)
      : this.#components.readRecord(name, options)
  }
}
