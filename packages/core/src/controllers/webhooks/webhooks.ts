import { randomBytes, randomUUID } from 'node:crypto'
import { ClusterError, quote, redactUrl, Time, WEBHOOK_EVENTS } from '@ipfs-cluster/api'
import type {
  Creator,
  Webhook,
  WebhookAttempt,
  WebhookDeliveries,
  WebhookInfo,
  WebhookSettings
} from '@ipfs-cluster/api'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import pLimit from 'p-limit'
import { findWebhookError, WEBHOOKS } from '../../consensus/records/index.ts'
import { MAX_WEBHOOKS, PEER_TIMEOUT } from './defaults.ts'
import { rankSenders } from './dispatcher.ts'
import type { Dispatcher } from './dispatcher.ts'
import type { ClusterWebhooks, WebhookPeer } from './interface.ts'
import { createMessage, createSecret } from './message.ts'
import { hasDropped, isFailing } from './outbox.ts'
import { post } from './post.ts'
import { Publisher } from './publisher.ts'
import type { PublisherComponents } from './publisher.ts'

/** Milliseconds of failures before the health check warns, so that restarting a receiver does not trigger it. */
const WARN_AFTER = 30_000

/** Manages the webhooks, and reports their deliveries. Does not check permissions. */
export class Webhooks implements Omit<ClusterWebhooks, 'add'>, WebhookPeer {
  readonly publisher: Publisher
  readonly #components: PublisherComponents
  readonly #inOrder = pLimit(1)

  constructor(components: PublisherComponents) {
    this.#components = components
    this.publisher = new Publisher(components)
  }

  /** The deliveries of this peer, by webhook ID. */
  get local(): [id: string, deliveries: WebhookDeliveries][] {
    return this.#all().map(({ webhook, outbox }) => [webhook.id, outbox.deliveries])
  }

  /** True if deliveries of this peer keep failing, or if it has recently dropped events. */
  get hasProblems(): boolean {
    return this.local.some(([, deliveries]) => isFailing(deliveries, WARN_AFTER) || hasDropped(deliveries))
  }

  async list(options: AbortOptions = {}): Promise<WebhookInfo[]> {
    const described = await Promise.all(this.#all().map(({ webhook }) => this.#describe(webhook, options)))
    return described.sort((a, b) => a.created.toMilliseconds() - b.created.toMilliseconds())
  }

  add({ url, name = '', events = [...WEBHOOK_EVENTS] }: WebhookSettings, creator: Creator = {}): Promise<Webhook> {
    return this.#inOrder(async () => {
      const id = randomBytes(8).toString('hex')
      const webhook = {
        id,
        name,
        url,
        events: [...new Set(events)],
        created: Time.now(),
        ...creator,
        secret: createSecret()
      }
      const error = findWebhookError(webhook) ?? this.#findConflict(name)
      if (error !== undefined) throw new ClusterError('ERR_BAD_WEBHOOK', `cannot add the webhook: ${error}`)
      await this.#components.records.change([WEBHOOKS.put(id, webhook)])
      await this.publisher.refresh()
      return webhook
    })
  }

  async remove(webhook: string): Promise<void> {
    const { records } = this.#components
    // A webhook that a newer version has written is not listed here, so its ID is looked up in the records.
    const id = (await records.has(WEBHOOKS, webhook)) ? webhook : this.#get(webhook).webhook.id
    await records.change([WEBHOOKS.delete(id)])
    await this.publisher.refresh()
  }

  async test(idOrName: string, options?: AbortOptions): Promise<WebhookAttempt> {
    const { webhook } = this.#get(idOrName)
    const data = { webhook: webhook.id, peer: this.#components.peerId }
    return post(webhook, createMessage('webhook:test', [randomUUID()], data), options)
  }

  async lookUp(webhook: string, ids: string[]): Promise<string[]> {
    return this.#get(webhook).lookUp(ids)
  }

  async deliveries(webhook: string): Promise<WebhookDeliveries> {
    return this.#get(webhook).outbox.deliveries
  }

  async #describe({ secret: _secret, ...webhook }: Webhook, options: AbortOptions): Promise<WebhookInfo> {
    const { peerId, senders } = this.#components
    const { id, url } = webhook
    const responses = await Promise.allSettled(
      rankSenders(id, [peerId, ...senders.connected()]).map((peer) =>
        peer === peerId
          ? this.deliveries(id)
          : withDeadline(PEER_TIMEOUT, options.signal, (signal) => senders.remote(peer).deliveries(id, { signal }))
      )
    )
    const deliveries = responses.flatMap((response) => (response.status === 'fulfilled' ? [response.value] : []))
    return { ...webhook, url: redactUrl(url), state: stateOf(deliveries, responses.length), deliveries }
  }

  #all(): Dispatcher[] {
    return [...this.publisher.dispatchers.values()]
  }

  #named(idOrName: string): Dispatcher[] {
    return this.#all().filter(({ webhook: { id, name } }) => idOrName !== '' && (id === idOrName || name === idOrName))
  }

  #get(idOrName: string): Dispatcher {
    const [found, other] = this.#named(idOrName)
    if (found !== undefined && other === undefined) return found
    // Two peers can add the same name concurrently, so a name can be ambiguous.
    const problem = found === undefined ? 'does not exist' : 'is ambiguous'
    throw new ClusterError(
      'ERR_UNKNOWN_WEBHOOK',
      `the webhook ${quote(idOrName)} ${problem}. Use an ID from "ipfs-cluster-ctl webhook ls"`
    )
  }

  #findConflict(name: string): string | undefined {
    if (this.#named(name).length > 0) return `the name ${quote(name)} is in use. Choose another name`
    return this.#all().length < MAX_WEBHOOKS
      ? undefined
      : `the cluster has the maximum of ${MAX_WEBHOOKS}. Remove one first`
  }
}

function stateOf(deliveries: readonly WebhookDeliveries[], peers: number): string {
  if (deliveries.some((each) => isFailing(each))) return 'failing'
  if (deliveries.some(hasDropped)) return 'dropped'
  return deliveries.length < peers ? 'unknown' : 'ok'
}
