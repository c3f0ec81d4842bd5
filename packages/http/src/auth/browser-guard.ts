import type { IncomingMessage } from 'node:http'
import { checkBrowserHost, isCrossOrigin } from '@ipfs-cluster/runtime'
import type { Auth } from './auth.ts'
import type { Cors } from './cors.ts'
import type { RouteDoc } from '../routing/route.ts'

export interface BrowserGuardInit {
  /** Section of `service.json` that refusals refer to. */
  readonly section: string
  readonly cors: Pick<Cors, 'allowsChange' | 'lists'>
  readonly auth: Pick<Auth, 'isOpen'>
  /** Host names that browsers may use while there is no authentication. */
  readonly allowedHosts: readonly string[]
}

const SAFE_METHODS: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS'])

/**
 * Stops web pages of other origins from using the API through the browser of someone who can reach it. Requests without
 * browser headers always pass.
 *
 * - Changes must come from a page of the same origin, or of one that `cors_allowed_origins` and `cors_allowed_methods`
 *   allow. These are the rules of `http.CrossOriginProtection` in Go's standard library.
 * - Reads are subject only to CORS, except on routes that the Go release lacks. Those routes need an origin that is
 *   listed by name.
 * - Without authentication the `Host` header must be `localhost`, an address or an allowed name, which rules out DNS
 *   rebinding.
 */
export class BrowserGuard {
  readonly #init: BrowserGuardInit

  constructor(init: BrowserGuardInit) {
    this.#init = init
  }

  /**
   * @param request - request that passed authentication
   * @param route - undefined if no route matches, so that nothing can be read or changed
   * @returns the reason for the refusal with a suggested fix, or undefined if the request may pass
   */
  check(request: IncomingMessage, route: Pick<RouteDoc, 'isExtension' | 'name'> | undefined): string | undefined {
    const { section, auth, allowedHosts } = this.#init
    // The liveness probe is exempt, because uptime monitors often send a Mozilla user agent, and it reveals nothing.
    const host = auth.isOpen && route?.name !== 'health' ? checkBrowserHost(request, section, allowedHosts) : undefined
    return host ?? (route && this.#checkOrigin(request, route.isExtension === true))
  }

  #checkOrigin(request: IncomingMessage, isExtension: boolean): string | undefined {
    const { section, auth, cors } = this.#init
    const { method = '' } = request
    const isChange = !SAFE_METHODS.has(method)
    if ((!isChange && !isExtension) || !isCrossOrigin(request)) return undefined
    // Browsers send stored passwords automatically, but never tokens, so a request with a token is not forged.
    if (!auth.isOpen && /^bearer /i.test(request.headers.authorization ?? '')) return undefined
    // Following a link is allowed, because the page with the link cannot read the response.
    if (!isChange && request.headers['sec-fetch-dest'] === 'document') return undefined
    const { origin = '' } = request.headers
    if ((!isChange || cors.allowsChange(method, origin)) && (!isExtension || cors.lists(origin))) return undefined
    const methods = isChange ? `, and ${method} to ${section}.cors_allowed_methods,` : ''
    const page = origin === '' ? 'another origin' : origin
    return (
      `rejected a cross-origin request from ${page}: add the origin to ${section}.cors_allowed_origins${methods} ` +
      'to allow it'
    )
  }
}
