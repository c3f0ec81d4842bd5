import { escapeControls, Webhook, WEBHOOK_EVENTS, WebhookAttempt, WebhookInfo } from '@ipfs-cluster/api'
import type { Columns, Printer } from './printer.ts'
import { shortTime } from './text/humanize.ts'

const COLUMNS: Columns = {
  ID: 'id',
  NAME: 'text',
  STATE: 'fixed',
  PENDING: 'fixed',
  DELIVERED: 'optional',
  DROPPED: 'optional',
  EVENTS: 'optional-text',
  CREATED: 'wide',
  URL: 'text',
  ERROR: 'note'
}

export const webhookPrinter: Printer<WebhookInfo> = {
  json: WebhookInfo.toJSON,
  view({ id, name, state, events, created, url, deliveries }) {
    // Each peer stores the same events, but only one delivers them.
    const max = (key: 'pending' | 'dropped'): number => Math.max(0, ...deliveries.map((each) => each[key]))
    const delivered = deliveries.reduce((sum, each) => sum + each.delivered, 0)
    const types = events.length === WEBHOOK_EVENTS.length ? 'all' : events.join()
    const error = deliveries.find((each) => each.error !== '')?.error ?? ''
    const row = [id, name, state, max('pending'), delivered, max('dropped'), types, shortTime(created), url, error]
    return [{ columns: COLUMNS, rows: [row] }]
  }
}

/** Prints only the secret, so that a shell can capture it. */
export const addedWebhookPrinter: Printer<Webhook> = {
  json: Webhook.toJSON,
  text: ({ secret }) => `${escapeControls(secret)}\n`
}

export const attemptPrinter: Printer<WebhookAttempt> = {
  json: WebhookAttempt.toJSON,
  text: ({ delivered, status, error }) =>
    delivered
      ? `Delivered: the receiver responded with status ${status}.\n`
      : `Not delivered: ${escapeControls(error)}.\n`
}
