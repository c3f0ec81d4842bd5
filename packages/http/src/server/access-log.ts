import { createWriteStream } from 'node:fs'
import type { WriteStream } from 'node:fs'
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { redactTokens } from '@ipfs-cluster/api'
import { BurstLog, messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { readBasic } from '../auth/auth.ts'
import type { HttpRequest } from '../routing/request.ts'

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']

/** Characters that could end the line or a quoted field. */
const UNSAFE = /[^ !#-[\]-~]/

/** Paths that return stored content or credentials. */
const DOWNLOAD = /^\/(?:content|backup)\b/

/** Maximum number of characters that are buffered for a slow disk. Further lines are dropped. */
const MAX_WAITING = 1024 * 1024

/**
 * Writes a line for each request in the Common Log Format, to a file or to the log of the peer. As in the Go release,
 * the access log is on by default, and `--loglevel info,restapilog:warn` turns it off. Anyone can cause refused
 * requests, so the log of the peer gets only a few of them per minute, plus their count. Polling by the console is
 * logged at the debug level. A file gets all requests.
 */
export class AccessLog {
  readonly #logger: Logger
  readonly #refusals: BurstLog
  readonly #file: WriteStream | undefined

  #second = 0
  #clockText = ''

  /** @param path - path of the log file. If empty or undefined, lines go to the logger */
  constructor(path: string | undefined, logger: Logger) {
    this.#logger = logger
    this.#refusals = new BurstLog({ log: logger })
    if (path === undefined || path === '') return
    this.#file = createWriteStream(path, { flags: 'a' })
    this.#file.on('error', (err) => logger.error(`cannot write the access log ${path}: ${messageOf(err)}`))
  }

  /** @param target - target of the request line as the client sent it */
  write({ raw: request, url, tokenUser }: HttpRequest, target: string, response: ServerResponse, size: number): void {
    const { method = '-', httpVersion, socket, headers } = request
    const user = tokenUser ?? redactTokens(readBasic(headers.authorization ?? '')?.user || '-')
    const client = `${socket.remoteAddress ?? '-'} - ${escape(user)}`
    const line = `${client} [${this.#clock()}] "${method} ${escape(redactTarget(target))} HTTP/${httpVersion}" ${response.statusCode} ${size}`
    if (this.#file !== undefined) {
      if (this.#file.writableLength < MAX_WAITING) this.#file.write(`${line}\n`)
    } else if (isRefused(request, response)) this.#refusals.info('refused requests', line)
    else if (method === 'OPTIONS') this.#refusals.info('preflight requests', line)
    else if (isPoll(request, url, response)) this.#logger.debug(line)
    else this.#logger.info(line)
  }

  /** Current time, formatted once a second. */
  #clock(): string {
    const now = Date.now()
    const second = Math.floor(now / 1000)
    if (second !== this.#second) {
      this.#second = second
      this.#clockText = formatClock(new Date(now))
    }
    return this.#clockText
  }

  async close(): Promise<void> {
    this.#refusals.flush()
    if (this.#file === undefined || this.#file.destroyed) return
    this.#file.end()
    await once(this.#file, 'close')
  }
}

/**
 * True for a successful poll by the console. Any client can send the poll header, so downloads never count as polls.
 */
function isPoll({ method, headers }: IncomingMessage, url: string, { statusCode }: ServerResponse): boolean {
  return method === 'GET' && statusCode < 400 && 'x-cluster-poll' in headers && !DOWNLOAD.test(url)
}

/** True for the responses that a client can get without credentials. */
function isRefused({ headers }: IncomingMessage, { statusCode }: ServerResponse): boolean {
  return [401, 403, 429].includes(statusCode) || (statusCode === 400 && headers.host === undefined)
}

/**
 * Hides the credentials in a request target. `ipfs --api-auth` sends them in the query as well as in a header, OAuth
 * clients may send `access_token`, and a target in absolute form may have a password.
 */
export function redactTarget(target: string): string {
  return redactTokens(target)
    .replace(/([?&](?:api-auth|access_token|token)=)[^&]*/gi, '$1REDACTED')
    .replace(/^(\w+:\/\/)[^/?]*@/, '$1REDACTED@')
}

function escape(text: string): string {
  return UNSAFE.test(text) ? JSON.stringify(text).slice(1, -1) : text
}

/** `21/Nov/2026:09:36:38 +0000` in the local zone. */
function formatClock(date: Date): string {
  const two = (n: number): string => String(Math.floor(n)).padStart(2, '0')
  const offset = -date.getTimezoneOffset()
  const zone = `${offset < 0 ? '-' : '+'}${two(Math.abs(offset) / 60)}${two(Math.abs(offset) % 60)}`
  const day = `${two(date.getDate())}/${MONTHS[date.getMonth()]}/${date.getFullYear()}`
  return `${day}:${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())} ${zone}`
}
