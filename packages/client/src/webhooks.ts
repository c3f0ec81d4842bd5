import { Webhook, WebhookAttempt, WebhookInfo, WebhookSettings } from '@ipfs-cluster/api'
import type { AbortOptions } from './abort-options.ts'
import { listOf, nothing } from './decoders.ts'
import type { Requester } from './requester.ts'

/** Manages webhooks. Requires the role `admin`. Go peers respond to these requests with status 404. */
export class WebhookClient {
  readonly #requester: Requester

  /** Use `ClusterClient.webhooks` instead of this constructor. */
  constructor(requester: Requester) {
    this.#requester = requester
  }

  /** Lists the webhooks with the state of their deliveries, oldest first. */
  async list(options: AbortOptions = {}): Promise<WebhookInfo[]> {
    return this.#requester.document('GET', '/webhooks', listOf(WebhookInfo), options)
  }

  /**
   * Adds a webhook. Save the `secret` of the result, because listings omit it.
   *
   * @throws ApiError with status 400 if a setting is invalid, the name is in use, or there are too many webhooks
   */
  async add(settings: WebhookSettings, options: AbortOptions = {}): Promise<Webhook> {
    return this.#requester.document('POST', '/webhooks', Webhook, {
      ...options,
      content: WebhookSettings.toJSON(settings)
    })
  }

  /**
   * Removes a webhook, by ID or name, and discards its pending events.
   *
   * @throws ApiError with status 404 if the webhook does not exist
   */
  async remove(webhook: string, options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('DELETE', pathOf(webhook), nothing, options)
  }

  /**
   * Makes the contacted peer send one `webhook:test` event. A failed delivery is a result, not an error.
   *
   * @throws ApiError with status 404 if the webhook does not exist
   */
  async test(webhook: string, options: AbortOptions = {}): Promise<WebhookAttempt> {
    return this.#requester.document('POST', `${pathOf(webhook)}/test`, WebhookAttempt, options)
  }
}

function pathOf(webhook: string): string {
  return `/webhooks/${encodeURIComponent(webhook)}`
}
