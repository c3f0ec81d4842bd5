/**
 * @packageDocumentation
 *
 * Detects when pins are complete or have failed, and delivers events to webhooks at least once
 * (docs/dev/decisions/0069-webhooks.md).
 */
export type { ClusterWebhooks } from './interface.ts'
export { remoteWebhookPeer, webhookService } from './rpc.ts'
export { Webhooks } from './webhooks.ts'
