import { nodeAgent } from '@ipfs-cluster/runtime/node-agent'
import { ProxyError, proxyFor } from '@ipfs-cluster/runtime/proxy'
import type { HttpProxy } from '@ipfs-cluster/runtime/proxy'
import { NodeHttpHandler } from '@smithy/node-http-handler'
import type { NodeHttpHandlerOptions } from '@smithy/node-http-handler'
import { codeOf } from '../errors.ts'

/** Codes of a failure to connect. With a proxy, they concern the proxy and not the service. */
const NO_CONNECTION = /^(?:ECONNREFUSED|E(?:HOST|NET)UNREACH|ENOTFOUND|EAI_AGAIN|ERR_PROXY_TUNNEL)$/

/**
 * Sends the requests of the AWS SDK, which ignores the proxy variables. Chooses the proxy for each request, because
 * requests for credentials go to other hosts than those for objects.
 */
export class ProxyAwareHandler extends NodeHttpHandler {
  /** Handlers by the name of the environment variable that configures their proxy. */
  readonly #proxied = new Map<string, NodeHttpHandler>()

  constructor() {
    super(agentsFor(undefined))
  }

  /** @throws ProxyError if the proxy is unsupported or the connection through it fails */
  override async handle(...args: Parameters<NodeHttpHandler['handle']>): ReturnType<NodeHttpHandler['handle']> {
    const [{ protocol, hostname, port }] = args
    const origin = `${protocol}//${hostname}:${port ?? ''}`
    const proxy = proxyFor(origin)
    if (proxy === undefined) return super.handle(...args)
    const handler = this.#proxied.get(proxy.variable) ?? new NodeHttpHandler(agentsFor(proxy))
    this.#proxied.set(proxy.variable, handler)
    try {
      return await handler.handle(...args)
    } catch (err) {
      const code = codeOf(err) ?? ''
      if (!NO_CONNECTION.test(code)) throw err
      const advice = `Check the proxy ${proxy.url.host} in ${proxy.variable}, or add ${hostname} to NO_PROXY`
      // The SDK uses the error code to decide whether to retry.
      throw Object.assign(new ProxyError(advice), { code })
    }
  }

  override destroy(): void {
    for (const handler of this.#proxied.values()) handler.destroy()
    super.destroy()
  }
}

/** Passes agents instead of their options, which the SDK would drop for a large upload (`Expect: 100-continue`). */
function agentsFor(proxy: HttpProxy | undefined): NodeHttpHandlerOptions {
  // `keepAlive` and `maxSockets` repeat the defaults of the SDK.
  const options = { keepAlive: true, maxSockets: 50 }
  return { httpAgent: nodeAgent('http:', proxy, options), httpsAgent: nodeAgent('https:', proxy, options) }
}
