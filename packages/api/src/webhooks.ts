import { CREATOR_FIELDS } from './access/users.ts'
import { absentable, boolean, emptyMeans, list, text, unsigned, word } from './json/codec.ts'
import { peerId, time } from './json/kinds.ts'
import { field, optional, storedStruct, struct } from './json/struct.ts'
import type { Infer } from './json/struct.ts'

/** Types of the events that a webhook can receive. */
export const WEBHOOK_EVENTS = ['pin:complete', 'pin:failed', 'alias:changed', 'check:changed'] as const
export type WebhookEventType = (typeof WEBHOOK_EVENTS)[number]

const events = list(word(...WEBHOOK_EVENTS))

/** Settings of a new webhook. */
export interface WebhookSettings extends Infer<typeof WebhookSettings> {}
export const WebhookSettings = struct('WebhookSettings', {
  /** HTTP or HTTPS URL of the receiver. A user name and a password in it are sent as Basic authentication. */
  url: field('url', text),
  /** Name to use instead of the ID: up to 63 lowercase letters, digits and characters of `._-`. */
  name: optional('name', absentable(emptyMeans(text, 'No name'))),
  /** Types of events to send. By default, all types are sent. */
  events: optional('events', absentable(events))
})

const identity = {
  /** Identifier of the webhook. */
  id: field('id', text),
  /** Name of the webhook, if it has one. */
  name: optional('name', text),
  /** URL of the receiver. Listings hide its credentials and query values. */
  url: field('url', text),
  /** Types of events that are sent. */
  events: field('events', events),
  /** Time when the webhook was added. */
  created: field('created', time),
  ...CREATOR_FIELDS
}

/** A webhook with its secret. */
export interface Webhook extends Infer<typeof Webhook> {}
export const Webhook = storedStruct('Webhook', {
  ...identity,
  /** Signing secret in the format of Standard Webhooks: `whsec_` and a key in base64. */
  secret: field('secret', text)
})

/** The deliveries of one peer to a webhook. */
export interface WebhookDeliveries extends Infer<typeof WebhookDeliveries> {}
export const WebhookDeliveries = struct('WebhookDeliveries', {
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** Number of events in the outbox, including the events that the peer keeps in case the sender fails. */
  pending: field('pending', unsigned),
  /** Size of the pending events in bytes. */
  pendingBytes: field('pending_bytes', unsigned),
  /** Number of events that the receiver accepted. */
  delivered: field('delivered', unsigned),
  /** Number of failed attempts. */
  failed: field('failed', unsigned),
  /** Number of events that were dropped because they expired or the outbox was full. */
  dropped: field('dropped', unsigned),
  /** Time of the last successful delivery. */
  deliveredAt: optional('delivered_at', time),
  /** Time when the last event was dropped. */
  droppedAt: optional('dropped_at', time),
  /** Time since which all attempts have failed. */
  failingSince: optional('failing_since', time),
  /** Error of the last attempt, while attempts are failing. */
  error: optional('error', text)
})

/** A webhook and the state of its deliveries. */
export interface WebhookInfo extends Infer<typeof WebhookInfo> {}
export const WebhookInfo = struct('WebhookInfo', {
  ...identity,
  /** `failing` if the last attempt failed, `dropped` for a day after a drop, `unknown` if a peer did not report. */
  state: field('state', word('ok', 'failing', 'dropped', 'unknown')),
  /** Deliveries by peer, for the connected peers that have reported. The first one is the preferred sender. */
  deliveries: field('deliveries', list(WebhookDeliveries))
})

/** The result of one attempt to deliver an event. */
export interface WebhookAttempt extends Infer<typeof WebhookAttempt> {}
export const WebhookAttempt = struct('WebhookAttempt', {
  /** True if the receiver responded with a 2xx status. */
  delivered: field('delivered', boolean),
  /** HTTP status of the response. Omitted if there was no response. */
  status: optional('status', unsigned),
  /** Reason why the attempt failed. */
  error: optional('error', text)
})
