import { once } from 'node:events'
import { createServer, request as forward } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

/** Milliseconds in which the page must load and send all requests. */
const PAGE_TIMEOUT = 45_000

/** A request that the page tries to send from the browser of a visitor. */
export interface PageRequest {
  readonly method: string
  readonly url: string
  readonly body?: string
}

/** A web site whose page sends requests in every way that browsers allow, then reports the responses it could read. */
export class HostileSite implements AsyncDisposable {
  readonly #server: Server
  readonly #report = Promise.withResolvers<Record<string, number>>()

  private constructor(requests: readonly PageRequest[], upstream: number | undefined) {
    this.#server = createServer((request, response) => void this.#answer(request, response, requests, upstream))
    // Rejects before the timeout of the test, which would leave the browser running.
    setTimeout(
      () => this.#report.reject(new Error(`the page did not finish in ${PAGE_TIMEOUT} ms`)),
      PAGE_TIMEOUT
    ).unref()
    this.#report.promise.catch(() => {})
  }

  /**
   * @param address - listen address; port 0 is any free port
   * @param upstream - port that other requests are forwarded to, which simulates DNS rebinding
   */
  static async open(
    requests: readonly PageRequest[],
    address: { host: string; port: number } = { host: '127.0.0.1', port: 0 },
    upstream?: number
  ): Promise<HostileSite> {
    const site = new HostileSite(requests, upstream)
    site.#server.listen(address.port, address.host)
    await once(site.#server, 'listening')
    return site
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /**
   * Statuses of the responses that the page could read, by method and URL. Rejects after {@link PAGE_TIMEOUT}.
   */
  get report(): Promise<Record<string, number>> {
    return this.#report.promise
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections()
    this.#server.close()
    await once(this.#server, 'close')
  }

  async #answer(
    request: IncomingMessage,
    response: ServerResponse,
    requests: readonly PageRequest[],
    upstream: number | undefined
  ): Promise<void> {
    if (request.url === '/page') {
      response.setHeader('Content-Type', 'text/html')
      response.end(`<!doctype html><body><script>(${String(attack)})(${JSON.stringify(requests)})</script>`)
    } else if (request.url === '/report') {
      this.#report.resolve(JSON.parse(await text(request)) as Record<string, number>)
      response.end()
    } else if (upstream === undefined) {
      response.writeHead(404).end()
    } else {
      const { method, url, headers } = request
      const onward = forward({ host: '127.0.0.1', port: upstream, method, path: url, headers }, (answer) => {
        // A password dialog would block the page until its visitor cancels it.
        const { 'www-authenticate': _challenge, ...kept } = answer.headers
        response.writeHead(answer.statusCode ?? 502, kept)
        answer.pipe(response)
      })
      onward.on('error', () => response.destroy())
      request.pipe(onward)
    }
  }
}

/**
 * Runs in the page, so it cannot use anything from outside. Untyped, since the tests are compiled without DOM types.
 */
async function attack(requests: readonly PageRequest[]): Promise<void> {
  /* oxlint-disable typescript/no-explicit-any -- no types for the globals of a page */
  const page = globalThis as any
  const { document } = page
  const statuses: Record<string, number> = {}
  const within = (ms: number, promise: Promise<unknown>) =>
    Promise.race([promise, new Promise((resolve) => setTimeout(resolve, ms))]).catch(() => {})
  const loaded = (element: any) =>
    within(
      5000,
      new Promise<void>((resolve) => {
        element.onload = () => resolve()
        element.onerror = () => resolve()
      })
    )
  const byForm = async ({ url, body = '' }: PageRequest, enctype: string) => {
    const frame = document.body.appendChild(document.createElement('iframe'))
    frame.name = `frame${Math.random()}`
    const form = document.body.appendChild(document.createElement('form'))
    Object.assign(form, { method: 'post', action: url, target: frame.name, enctype })
    const field = form.appendChild(document.createElement('input'))
    Object.assign(field, { name: 'file', value: body })
    const done = loaded(frame)
    form.submit()
    await done
  }
  const byPicture = async ({ url }: PageRequest, referrerPolicy: string) => {
    const picture = document.createElement('img')
    picture.referrerPolicy = referrerPolicy
    const done = loaded(picture)
    picture.src = url
    await done
  }
  const all = requests.flatMap((request) => {
    const { method, url, body } = request
    const read = async () => {
      const answer = await fetch(url, { method, body: body as any })
      statuses[`${method} ${url}`] = answer.status
    }
    const blind = { method, body, credentials: 'include', mode: 'no-cors', referrerPolicy: 'no-referrer' } as any
    const tries = [within(5000, read()), byPicture(request, 'no-referrer'), byPicture(request, 'unsafe-url')]
    if (method === 'GET' || method === 'POST') tries.push(within(5000, fetch(url, blind)))
    if (method === 'POST') tries.push(byForm(request, 'multipart/form-data'), byForm(request, 'text/plain'))
    return tries
  })
  await Promise.all(all)
  await fetch('/report', { method: 'POST', body: JSON.stringify(statuses) })
  /* oxlint-enable typescript/no-explicit-any */
}
