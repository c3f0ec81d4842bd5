import type {
  PeerId,
  Webhook,
  WebhookAttempt,
  WebhookDeliveries,
  WebhookInfo,
  WebhookSettings
} from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** The webhooks of a cluster. All methods throw ClusterError `ERR_FORBIDDEN` unless the caller is an administrator. */
export interface ClusterWebhooks {
  /** All webhooks without their secrets, oldest first. Queries the other peers for their deliveries. */
  list(options?: AbortOptions): Promise<WebhookInfo[]>
  /**
   * Adds a webhook. No other method returns its secret.
   *
   * @throws ClusterError `ERR_BAD_WEBHOOK` if the settings are invalid, the name is in use, or there are too many
   *   webhooks, `ERR_FOLLOWER_MODE` if this peer is a follower
   */
  add(settings: WebhookSettings, options?: AbortOptions): Promise<Webhook>
  /**
   * Removes a webhook, by ID or name, and discards its pending events.
   *
   * @throws ClusterError `ERR_UNKNOWN_WEBHOOK` if the webhook does not exist or its name is ambiguous
   */
  remove(webhook: string, options?: AbortOptions): Promise<void>
  /**
   * Sends one `webhook:test` event from this peer, without retries.
   *
   * @throws ClusterError `ERR_UNKNOWN_WEBHOOK` if the webhook does not exist or its name is ambiguous
   */
  test(webhook: string, options?: AbortOptions): Promise<WebhookAttempt>
}

/** The state of a message on one peer. A `settled` message was delivered, or has expired. */
export type MessageState = 'unknown' | 'pending' | 'settled'

/** The outboxes of one peer. `webhook` is an ID. */
export interface WebhookPeer {
  /** The {@link MessageState} of each message ID, in the same order. */
  lookUp(webhook: string, ids: string[], options: AbortOptions): Promise<string[]>
  deliveries(webhook: string, options: AbortOptions): Promise<WebhookDeliveries>
}

/** The peers that can send webhooks. Go peers and followers are not among them. */
export interface Senders {
  /** The other peers that are connected. */
  connected(): PeerId[]
  /** The peers with a valid ping, including this peer, in the same order on all peers. */
  live(): PeerId[]
  remote(peer: PeerId): WebhookPeer
}
