import { agentOptionsFor } from '@ipfs-cluster/runtime/proxy'
import { NodeHttpHandler } from '@smithy/node-http-handler'

/**
 * Sends the requests of the AWS SDK, which ignores the proxy variables. Chooses the proxy for each request, because
 * requests for credentials go to other hosts than those for objects.
 */
export class ProxyAwareHandler extends NodeHttpHandler {
  /** By the URL of the proxy, of which there are at most two. */
  readonly #proxied = new Map<string, NodeHttpHandler>()

  override async handle(...args: Parameters<NodeHttpHandler['handle']>): ReturnType<NodeHttpHandler['handle']> {
    const [{ protocol, hostname, port }] = args
    const agent = agentOptionsFor(`${protocol}//${hostname}:${port ?? ''}`)
    const key = agent.proxyEnv?.['HTTP_PROXY']
    if (key === undefined) return super.handle(...args)
    const handler = this.#proxied.get(key) ?? new NodeHttpHandler({ httpAgent: agent, httpsAgent: agent })
    this.#proxied.set(key, handler)
    return handler.handle(...args)
  }

  override destroy(): void {
    for (const handler of this.#proxied.values()) handler.destroy()
    super.destroy()
  }
}
