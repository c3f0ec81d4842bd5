import { failure } from '../common/failure.ts'
import type { Reply } from '../common/reply.ts'
import type { HttpRequest } from '../common/request.ts'
import { proxyErrorBody } from './failure.ts'
import { credentialsOf } from './proxied-node.ts'
import type { ProxiedNode } from './proxied-node.ts'

/**
 * Applies the access rules of the node (Kubo's `API.Authorizations`) to commands that the cluster serves. Results are
 * not cached, so a revoked token stops working at once.
 */
export class NodeAccess {
  readonly #node: ProxiedNode
  #requiresAuth: boolean

  constructor(node: ProxiedNode, requiresAuth: boolean) {
    this.#node = node
    this.#requiresAuth = requiresAuth
  }

  /** @returns the response for a request that is denied; otherwise undefined */
  async check({ raw, url }: HttpRequest): Promise<Reply | undefined> {
    const [path = ''] = url.split('?', 1)
    let response
    try {
      response = await this.#node.probe(path, credentialsOf(raw))
    } catch (err) {
      return this.#unverified(this.#node.reasonOf(err))
    }
    const { status, headers, text } = response
    if (status < 300) return undefined
    if (status !== 401 && status !== 403) return this.#unverified(`status ${status}`)
    this.#requiresAuth = true
    const challenge = [headers['www-authenticate'] ?? []].flat().flatMap((value) => ['WWW-Authenticate', value])
    return { kind: 'document', status, contentType: 'text/plain; charset=utf-8', headers: challenge, body: text }
  }

  /** Without access rules, the pinset stays available while the node is down, as in the Go release. */
  #unverified(reason: string): Reply | undefined {
    if (!this.#requiresAuth) return undefined
    const message = `cannot verify credentials with the IPFS node: ${reason}; retry when the node is up`
    return failure(proxyErrorBody, 502, message)
  }
}
