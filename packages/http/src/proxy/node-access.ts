import type { Logger } from '@ipfs-cluster/runtime'
import { failure } from '../reply/failure.ts'
import { LoginThrottle, TOO_MANY_LOGINS } from '../auth/login-throttle.ts'
import type { Reply } from '../reply/reply.ts'
import type { HttpRequest } from '../routing/request.ts'
import { proxyErrorBody } from './failure.ts'
import type { ProxiedNode } from './proxied-node.ts'

const THROTTLED = failure(proxyErrorBody, TOO_MANY_LOGINS)

/** Kubo allows this command with any valid credentials. */
const ANY_USER = '/api/v0/version'

/**
 * Applies the access rules of the node (Kubo's `API.Authorizations`) to commands that the cluster serves. Results are
 * not cached, so a revoked token stops working at once.
 */
export class NodeAccess {
  readonly #node: ProxiedNode
  readonly #throttle: LoginThrottle
  #requiresAuth: boolean

  constructor(node: ProxiedNode, requiresAuth: boolean, log: Logger) {
    this.#throttle = new LoginThrottle({ log })
    this.#node = node
    this.#requiresAuth = requiresAuth
  }

  /**
   * Throttles the guessing of credentials, for relayed commands too.
   *
   * @returns the response if the request is refused. Undefined otherwise, and the caller must then pass the final
   *   status to {@link record}
   */
  async throttle({ raw, signal }: HttpRequest): Promise<Reply | undefined> {
    if (!this.#throttle.mustWait(raw)) return undefined
    if (!(await this.#throttle.turn(raw, signal))) return THROTTLED
    // A failed probe is ignored: if the node is down, the relayed request reports that.
    const response = await this.#node.probe(ANY_USER, this.#node.credentialsFor(raw)).catch(() => undefined)
    if (response === undefined || !isDenial(response.status)) return undefined
    this.#throttle.fail(raw)
    return THROTTLED
  }

  /** Counts the outcome of a request with credentials. */
  record({ raw, url }: HttpRequest, status: number): void {
    if (raw.headers.authorization === undefined) return
    if (isDenial(status)) this.#throttle.fail(raw)
    // Kubo serves other paths without checking credentials, so only a response of its RPC API counts as a success.
    else if (status === 200 && url.startsWith('/api/v0/')) this.#throttle.succeed(raw)
  }

  /** @returns the response for a request that is denied; otherwise undefined */
  async check({ raw, url }: HttpRequest): Promise<Reply | undefined> {
    const [path = ''] = url.split('?', 1)
    let response
    try {
      response = await this.#node.probe(path, this.#node.credentialsFor(raw))
    } catch (err) {
      return this.#unverified(this.#node.reasonOf(err))
    }
    const { status, headers, text } = response
    if (status < 300) return undefined
    if (!isDenial(status)) return this.#unverified(`status ${status}`)
    this.#requiresAuth = true
    const challenge = [headers['www-authenticate'] ?? []].flat().flatMap((value) => ['WWW-Authenticate', value])
    return { kind: 'document', status, contentType: 'text/plain; charset=utf-8', headers: challenge, body: text }
  }

  /** Without access rules, the pinset stays available while the node is down, as in the Go release. */
  #unverified(reason: string): Reply | undefined {
    if (!this.#requiresAuth) return undefined
    const message = `cannot verify credentials with the IPFS node: ${reason}; retry when the node is up`
    return failure(proxyErrorBody, { status: 502, code: 'ERR_IPFS_UNAVAILABLE', message })
  }
}

function isDenial(status: number): boolean {
  return status === 401 || status === 403
}
