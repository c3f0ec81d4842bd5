import { createHmac, hash, randomBytes } from 'node:crypto'
import type { JsonValue, WebhookEventType } from '@ipfs-cluster/api'

const SECRET_PREFIX = 'whsec_'

/** An event in the format of Standard Webhooks (https://www.standardwebhooks.com). */
export interface Message {
  readonly id: string
  readonly type: WebhookEventType | 'webhook:test'
  /** The JSON payload. */
  readonly body: string
}

/** @param identity - distinguishes the event from others of its type, and is equal on all peers that observe it */
export function createMessage(type: Message['type'], identity: readonly (string | number)[], data: JsonValue): Message {
  return {
    id: `msg_${hash('sha256', JSON.stringify([type, ...identity])).slice(0, 32)}`,
    type,
    body: JSON.stringify({ type, timestamp: new Date().toISOString(), data })
  }
}

export function createSecret(): string {
  return SECRET_PREFIX + randomBytes(32).toString('base64')
}

/** Signs one attempt. Receivers reject old timestamps, so each retry needs a new signature. */
export function signatureHeaders(secret: string, { id, body }: Message): Record<string, string> {
  const timestamp = String(Math.floor(Date.now() / 1000))
  const key = Buffer.from(secret.slice(SECRET_PREFIX.length), 'base64')
  const signature = createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64')
  return { 'webhook-id': id, 'webhook-timestamp': timestamp, 'webhook-signature': `v1,${signature}` }
}
