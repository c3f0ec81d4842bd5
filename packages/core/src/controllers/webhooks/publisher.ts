import { unknownRestrictionsOf } from '@ipfs-cluster/api'
import type { AliasEvent, HealthCheck, Webhook, WebhookEventType } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { EventBus, Startable } from '@ipfs-cluster/runtime'
import pLimit from 'p-limit'
import { WEBHOOKS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { ClusterEvents } from '../../members/events.ts'
import type { AliasTable } from '../../operations/aliases/index.ts'
import { ledgerPrefix } from '../../state/index.ts'
import { aliasChange, checkChange } from './changes.ts'
import { MAX_AGE } from './defaults.ts'
import { Dispatcher } from './dispatcher.ts'
import type { DispatcherComponents } from './dispatcher.ts'
import { LastStates } from './last-states.ts'
import type { Message } from './message.ts'
import { Outbox } from './outbox.ts'
import { PinWatch } from './pin-watch.ts'
import type { PinWatchComponents } from './pin-watch.ts'

const OUTBOXES = ledgerPrefix('webhooks')

/** Milliseconds between attempts to catch up after an error. */
const CATCH_UP_INTERVAL = 5000

export interface PublisherComponents extends DispatcherComponents, Pick<PinWatchComponents, 'state' | 'confirmations'> {
  datastore: Datastore
  records: Records
  events: EventBus<ClusterEvents>
  aliases: Pick<AliasTable, 'describe' | 'history'>
}

/** Runs a {@link Dispatcher} for each webhook in the records, and passes the events of this peer to them. */
export class Publisher implements Startable {
  /** The watch of new pins. It starts separately, before the consensus. */
  readonly pins: PinWatch
  readonly #components: PublisherComponents
  readonly #dispatchers = new Map<string, Dispatcher>()
  readonly #aliases: LastStates
  readonly #checks: LastStates
  readonly #catchUp: RepeatingTask
  /** Keeps messages out of an outbox that is being removed. */
  readonly #inOrder = pLimit(1)
  #phase: 'stopped' | 'storing' | 'sending' = 'stopped'
  #isBehind = false

  constructor(components: PublisherComponents) {
    const { log, datastore, records, events } = components
    this.#components = components
    const publish = (messages: readonly Message[]): Promise<void> => this.#publish(messages)
    this.#aliases = new LastStates({ datastore, publish }, 'aliases')
    this.#checks = new LastStates({ datastore, publish }, 'checks')
    this.pins = new PinWatch({
      ...components,
      publish: (messages) => this.#inOrder(publish, messages)
    })
    this.#catchUp = new RepeatingTask({
      name: 'webhook-catch-up',
      interval: CATCH_UP_INTERVAL,
      delay: CATCH_UP_INTERVAL,
      run: async () => (this.#isBehind ? this.refresh() : undefined),
      onError: (err) => log.error(`cannot store webhook events: ${messageOf(err)}`)
    })
    records.events.on('change', ({ key }) => {
      if (WEBHOOKS.idOf(key) !== undefined) this.#enqueue(() => this.#refresh())
    })
    events.on('alias:changed', (event) => this.#enqueue(() => this.#publishAliases([event], 0)))
  }

  /** The dispatchers, keyed by webhook ID. */
  get dispatchers(): ReadonlyMap<string, Dispatcher> {
    return this.#dispatchers
  }

  async start(): Promise<void> {
    await Promise.all([this.#aliases.load(), this.#checks.load()])
    this.#phase = 'storing'
    await this.refresh()
  }

  /** Sends nothing before the records are current, because a webhook may have been removed while this peer was down. */
  afterStart(): void {
    void this.#components.records.caughtUp().then(() => {
      if (this.#phase === 'storing') this.#phase = 'sending'
      this.#enqueue(() => this.#refresh())
    })
  }

  async stop(): Promise<void> {
    this.#phase = 'stopped'
    await this.#catchUp.stop()
    await this.#inOrder(() => Promise.all(Array.from(this.#dispatchers.values(), (each) => each.stop())))
  }

  /** Applies the records. Afterwards, no event for their webhooks is missed. */
  refresh(): Promise<void> {
    return this.#inOrder(() => this.#refresh())
  }

  /**
   * Receives each round of the periodic health checks.
   *
   * @param isShared - true for a check that all peers evaluate alike, so that only one peer reports it
   */
  onChecks(checks: readonly HealthCheck[], isShared: (name: string) => boolean): void {
    const { peerId: peer, senders } = this.#components
    if (this.#since('check:changed') === Infinity) return
    const isFirst = senders.live()[0] === peer
    this.#enqueue(() =>
      this.#checks.commit(
        checks.flatMap((check) => {
          const previous = this.#checks.byName.get(check.name) ?? 'ok'
          return checkChange({ ...check, peer, previous }, isFirst || !isShared(check.name))
        })
      )
    )
  }

  async #refresh(): Promise<void> {
    const { records, aliases } = this.#components
    const webhooks = (await Array.fromAsync(records.list(WEBHOOKS))).flat()
    await this.#replaceDispatchers(new Map(webhooks.filter(([, each]) => unknownRestrictionsOf(each).length === 0)))
    await this.pins.watchSince(this.#since('pin:complete', 'pin:failed'))
    if (!records.isComplete || (await records.hasLoss())) return this.#catchUpLater()

    if (this.#phase === 'sending') await this.#deleteUnusedOutboxes()
    if (this.#since('check:changed') === Infinity) await this.#checks.clear()
    const since = this.#since('alias:changed')
    if (since === Infinity) await this.#aliases.clear()
    else {
      const all = new Map<string, AliasEvent>(Array.from(this.#aliases.byName.keys(), (name) => [name, { name }]))
      for (const alias of await aliases.describe()) all.set(alias.name, alias)
      await this.#publishAliases([...all.values()], since)
    }
    this.#isBehind = false
  }

  async #replaceDispatchers(webhooks: ReadonlyMap<string, Webhook>): Promise<void> {
    for (const [id, dispatcher] of this.#dispatchers) {
      if (webhooks.has(id)) continue
      this.#dispatchers.delete(id)
      await dispatcher.stop()
    }
    for (const [id, webhook] of webhooks) {
      if (this.#dispatchers.has(id)) continue
      const outbox = new Outbox(this.#components, `${OUTBOXES}${id}/`)
      await outbox.load()
      this.#dispatchers.set(id, new Dispatcher(this.#components, webhook, outbox))
    }
    if (this.#phase === 'sending') for (const dispatcher of this.#dispatchers.values()) dispatcher.start()
  }

  /** Deletes the outboxes of removed webhooks. Reads only one key of each outbox. */
  async #deleteUnusedOutboxes(): Promise<void> {
    const { datastore } = this.#components
    let gt = OUTBOXES
    for (;;) {
      const [key] = (await Array.fromAsync(datastore.keys({ prefix: OUTBOXES, gt, limit: 1 }))).flat()
      if (key === undefined) return
      const [id = ''] = key.slice(OUTBOXES.length).split('/')
      if (!this.#dispatchers.has(id)) await datastore.deleteRange({ prefix: `${OUTBOXES}${id}/` })
      gt = `${OUTBOXES}${id}/~`
    }
  }

  /**
   * @param since - Unix milliseconds. The first version that this peer sees of an alias causes no event if it is older.
   */
  async #publishAliases(events: readonly AliasEvent[], since: number): Promise<void> {
    if (this.#since('alias:changed') === Infinity) return
    await this.#aliases.commit(
      events.flatMap((event) => {
        const previous = this.#aliases.byName.get(event.name)
        const readyAt =
          this.#components.aliases.history(event.name).current?.alias.readyAt.toMilliseconds() ?? Date.now()
        return aliasChange(event, previous, previous === undefined && (readyAt < since || !isRecent(readyAt)))
      })
    )
  }

  async #publish(messages: readonly Message[]): Promise<void> {
    await Promise.all(Array.from(this.#dispatchers.values(), (each) => each.add(messages)))
  }

  /** Creation time of the oldest webhook for one of the types, in Unix milliseconds. Infinity if there is none. */
  #since(...types: WebhookEventType[]): number {
    const webhooks = Array.from(this.#dispatchers.values(), ({ webhook }) => webhook)
    const subscribed = webhooks.filter(({ events }) => types.some((type) => events.includes(type)))
    return Math.min(...subscribed.map(({ created }) => created.toMilliseconds()))
  }

  #enqueue(task: () => Promise<void>): void {
    if (this.#phase === 'stopped') return
    this.#inOrder(task).catch((err: unknown) => {
      if (!this.#isBehind) this.#components.log.error(`cannot store webhook events: ${messageOf(err)}`)
      this.#catchUpLater()
    })
  }

  #catchUpLater(): void {
    this.#isBehind = true
    if (this.#phase !== 'stopped') this.#catchUp.start()
  }
}

function isRecent(time: number): boolean {
  return Date.now() - time < MAX_AGE
}
