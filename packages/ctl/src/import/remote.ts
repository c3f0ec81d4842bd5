import { setTimeout as sleep } from 'node:timers/promises'
import { authorizationOf, explainSystemError, plainReason } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { ApiError, endpointOf } from '@ipfs-cluster/client'
import type { Transport, TransportRequest, TransportResponse } from '@ipfs-cluster/client'
import { backoff, messageOf, readUserText } from '@ipfs-cluster/runtime'
import { openTransport } from '../connection/proxy.ts'
import { trustedAuthorities } from '../connection/session.ts'
import { StallTimer } from './stall.ts'

const RETRIED_STATUSES = new Set([429, 502, 503])
const MAX_ATTEMPTS = 6
const MAX_ERROR_BYTES = 64 * 1024
const MAX_MESSAGE = 400

/** Shorter texts are not redacted, because they would match unrelated words. */
const MIN_SECRET = 4

export interface RemoteInit {
  readonly env: Io['env']
  /** Environment variable with the credentials. */
  readonly authVariable: string
  /** File with the credentials, which overrides the variable. Empty if there is none. */
  readonly authFile: string
  /** Milliseconds without progress after which a request fails. */
  readonly stallTimeout: number
}

/** A source or a gateway. Adds its credentials and base path to requests, retries them, and detects stalls. */
export class Remote implements Transport {
  readonly url: URL
  readonly #transport: Transport
  readonly #authorization: string | undefined
  readonly #init: RemoteInit

  private constructor(url: URL, transport: Transport, authorization: string | undefined, init: RemoteInit) {
    this.url = url
    this.#transport = transport
    this.#authorization = authorization
    this.#init = init
  }

  /**
   * @param suffix - a path that requests add themselves, and that the URL can therefore include or omit
   * @throws ExitError for an invalid URL or invalid credentials, without quoting either
   */
  static async open(text: string, suffix: string, init: RemoteInit): Promise<Remote> {
    const url = URL.parse(text)
    if (url?.protocol !== 'http:' && url?.protocol !== 'https:')
      throw new ExitError('error : invalid URL. Use the form http://HOST:PORT or https://HOST/PATH.')
    if (text.includes('@') || url.search + url.hash !== '')
      throw new ExitError(`error : the URL must not contain credentials or a query. Set ${init.authVariable} instead.`)
    url.pathname = url.pathname.replace(new RegExp(`(${suffix})?/*$`), '')
    const endpoint = endpointOf(url)
    const tls = await trustedAuthorities([endpoint], init)
    return new Remote(url, openTransport(endpoint, init.env, { tls, isPeer: false }), await readAuth(init), init)
  }

  get origin(): string {
    return this.url.origin
  }

  get basePath(): string {
    return this.url.pathname.replace(/\/$/, '')
  }

  /** @throws ApiError for an error status; TransportError if the server is unreachable or stalls */
  async request(request: TransportRequest): Promise<TransportResponse> {
    const { stallTimeout } = this.#init
    for (let attempt = 1; ; attempt++) {
      const response = await this.#send(request)
      if (response.status === 200 || response.status === 204) return response
      const error = await this.#errorOf(response)
      const delay = retryAfter(response) ?? backoff(attempt, { initial: 2000, max: stallTimeout }, Math.random())
      if (!RETRIED_STATUSES.has(response.status) || attempt === MAX_ATTEMPTS || delay > stallTimeout) throw error
      await sleep(delay)
    }
  }

  /** Requests a JSON object of at most `limit` bytes. */
  async json(method: 'GET' | 'POST', path: string, limit: number): Promise<Record<string, unknown>> {
    const response = await this.request({ method, path, headers: { accept: 'application/json' } })
    const text = await readText(response, limit)
    try {
      return fieldsOf(JSON.parse(text))
    } catch {
      // The error of the parser quotes a fragment of the response, which could be a fragment of the credentials.
      throw new Error(`the response is ${isHtml(response) ? 'an HTML page' : 'not valid JSON'}. Check the URL`)
    }
  }

  /** The message of an error, shortened and without the credentials, which a server can echo. */
  describe(error: unknown): string {
    const [, type, secret = ''] = /^(\w+) (.*)$/.exec(this.#authorization ?? '') ?? []
    const password =
      type === 'Basic'
        ? Buffer.from(secret, 'base64')
            .toString()
            .replace(/^[^:]*:/, '')
        : ''
    return [secret, password]
      .filter(({ length }) => length >= MIN_SECRET)
      .reduce((text, each) => text.replaceAll(each, 'REDACTED'), plainReason(messageOf(error)))
      .slice(0, MAX_MESSAGE)
  }

  async close(): Promise<void> {
    await this.#transport.close()
  }

  async #send({ method, path, headers, signal }: TransportRequest): Promise<TransportResponse> {
    const timer = new StallTimer(this.url.host, this.#init.stallTimeout)
    const authorization = this.#authorization
    const response = await timer.wait(
      this.#transport.request({
        method,
        path: this.basePath + path,
        headers: { ...headers, ...(authorization && { authorization }) },
        signal: signal === undefined ? timer.signal : AbortSignal.any([signal, timer.signal])
      })
    )
    return { ...response, body: timer.each(response.body) }
  }

  async #errorOf(response: TransportResponse): Promise<ApiError> {
    const { status } = response
    const text = await readText(response, MAX_ERROR_BYTES).catch(() => '')
    const advice = status === 401 || status === 403 ? ` (check the credentials in ${this.#init.authVariable})` : ''
    const details = isHtml(response) ? 'an HTML page' : text.trim()
    return new ApiError(status, `${this.url.host} returned status ${status}${advice}${details && `: ${details}`}`)
  }
}

/** Returns the members of a JSON object, or an empty object for any other value. */
export function fieldsOf(value: unknown): Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Record<string, unknown>) : {}
}

function isHtml(response: TransportResponse): boolean {
  return response.header('content-type')?.startsWith('text/html') === true
}

async function readText({ body }: TransportResponse, limit: number): Promise<string> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of body) {
    size += chunk.length
    if (size > limit) throw new Error(`the response is longer than ${limit} bytes`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}

/** Milliseconds from the header `Retry-After`, which contains seconds or a date. */
function retryAfter(response: TransportResponse): number | undefined {
  const text = response.header('retry-after') ?? ''
  const delay = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - Date.now()
  return Number.isNaN(delay) ? undefined : Math.max(0, delay)
}

async function readAuth({ env, authVariable, authFile }: RemoteInit): Promise<string | undefined> {
  let secret = env[authVariable] ?? ''
  if (authFile === '' && env[authVariable] === undefined) return undefined
  if (authFile !== '') {
    secret = await readUserText(authFile).catch((error: unknown) => {
      throw ExitError.during('', explainSystemError(error, 'open', authFile))
    })
  }
  if (secret.trim() === '')
    throw new ExitError(`error : ${authFile || authVariable} is empty. Give it credentials, or do not use it`)
  const authorization = authorizationOf(secret.trim())
  if (authorization !== undefined) return authorization
  throw new ExitError(
    `error : invalid credentials in ${authFile || authVariable}. Use TOKEN, bearer:TOKEN or basic:USER:PASSWORD.`
  )
}
