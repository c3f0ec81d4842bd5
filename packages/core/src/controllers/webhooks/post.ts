import { unescape } from 'node:querystring'
import { redactUrlIn, USER_AGENT } from '@ipfs-cluster/api'
import type { Webhook, WebhookAttempt } from '@ipfs-cluster/api'
import { abortable, isTimeout, messageOf, plainLine, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { request } from 'undici'
import { RECEIVER_TIMEOUT } from './defaults.ts'
import { signatureHeaders } from './message.ts'
import type { Message } from './message.ts'

/** A response body is read only to reuse the connection, and only within these limits of bytes and milliseconds. */
const DRAIN = { limit: 16 * 1024, timeout: 250 }

export interface Attempt extends WebhookAttempt {
  /** Milliseconds from the header `Retry-After`. */
  readonly retryAfter?: number
}

/** Sends a message once. Follows no redirect, and discards the response body. Rejects only when aborted. */
export async function post(
  { url, secret }: Pick<Webhook, 'url' | 'secret'>,
  message: Message,
  options: AbortOptions = {}
): Promise<Attempt> {
  const headers = {
    'content-type': 'application/json',
    'user-agent': USER_AGENT,
    ...basicAuth(new URL(url)),
    ...signatureHeaders(secret, message)
  }
  try {
    // undici does not abort a request while it connects, so `abortable` enforces the deadline.
    const response = await withDeadline(RECEIVER_TIMEOUT, options.signal, (signal) =>
      abortable(request(url, { method: 'POST', headers, body: message.body, signal }), { signal })
    )
    const { statusCode: status, body } = response
    await withDeadline(DRAIN.timeout, undefined, (signal) => body.dump({ limit: DRAIN.limit, signal })).catch(() => {})
    if (status >= 200 && status < 300) return { delivered: true, status, error: '' }
    const advice = status >= 300 && status < 400 ? '. Redirects are not followed, so use the final URL' : ''
    const error = `the receiver responded with status ${status}${advice}`
    return { delivered: false, status, error, retryAfter: parseRetryAfter(String(response.headers['retry-after'])) }
  } catch (err) {
    options.signal?.throwIfAborted()
    const error = isTimeout(err)
      ? `the receiver did not respond within ${RECEIVER_TIMEOUT / 1000} seconds`
      : plainLine(redactUrlIn(messageOf(err), url))
    return { delivered: false, status: 0, error }
  }
}

function basicAuth({ username, password }: URL): Record<string, string> {
  if (username === '' && password === '') return {}
  return { authorization: `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString('base64')}` }
}

function parseRetryAfter(value: string): number {
  return /^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value) - Date.now() || 0
}
