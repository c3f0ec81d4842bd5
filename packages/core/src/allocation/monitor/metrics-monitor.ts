import { Time } from '@ipfs-cluster/api'
import type { Alert, Metric, PeerId } from '@ipfs-cluster/api'
import {
  EventBus,
  limitedLogger,
  messageOf,
  peerWarnings,
  RepeatingTask,
  startAll,
  stopAll
} from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { Reading } from '../informer/interface.ts'
import { trustsAll } from '../../network/index.ts'
import type { PubsubMessage, Topic } from '../../network/index.ts'
import { ClockCheck } from './clock-check.ts'
import {
  DEFAULT_CHECK_INTERVAL,
  FORWARD_DELAY,
  MAX_ALERT_LINES,
  MAX_ALERTS,
  MAX_REPUBLISH_INTERVAL,
  MAX_TRUSTED_TTL,
  PUBLISH_DELAY,
  REPUBLISH_DELAY,
  REPUBLISH_INTERVAL_PER_MEMBER,
  SPREAD_PER_MEMBER,
  TTL_TOLERANCE,
  pingTtl
} from './defaults.ts'
import { FailureDetector } from './failure-detector.ts'
import type { Monitor, MonitorComponents, MonitorEvents, MonitorInit, ReceivedMetric } from './interface.ts'
import { decodeMetric, encodeMetric, METRICS_TOPIC } from './metric-message.ts'
import { isUsable, MetricStore } from './metric-store.ts'
import { metricPublisher } from './metric-publisher.ts'

const PING = 'ping'

/** Implements {@link Monitor} over pubsub. */
export class MetricsMonitor implements Monitor {
  readonly #components: MonitorComponents
  readonly #init: MonitorInit
  readonly #log: Logger
  /** The log for alerts. It is rate-limited, because other peers can send any number of metrics that expire. */
  readonly #alertLog: Logger
  readonly #events: EventBus<MonitorEvents>
  readonly #topic: Topic | undefined
  readonly #warnOnce: ReturnType<typeof peerWarnings>
  readonly #warnOfClock: ReturnType<typeof peerWarnings>
  readonly #store = new MetricStore((peer) => this.#isTrusted(peer))
  readonly #failures = new FailureDetector()
  readonly #clocks: ClockCheck
  readonly #informers: readonly RepeatingTask[]
  readonly #tasks: readonly Startable[]
  /** The position of this peer in the period over which the peers spread their measurements, from 0 to 1. */
  readonly #place = Math.random()
  /** The alerts, oldest first. */
  readonly #alerts: Alert[] = []
  /** The time since which each peer with usable metrics has been silent and disconnected, from `performance.now()`. */
  #silentSince = new Map<PeerId, number>()
  #unsubscribe: (() => void)[] = []
  /** The metrics of this peer that have not been sent. */
  #unsent: Metric[] = []
  /** The subscribers that wait for the next republication. */
  readonly #newcomers = new Set<PeerId>()
  #publishTimer: NodeJS.Timeout | undefined
  #republishTimer: NodeJS.Timeout | undefined
  #republishedAt = -Infinity

  constructor(components: MonitorComponents, init: MonitorInit) {
    this.#components = components
    this.#init = init
    this.#log = components.logger.forComponent('monitor')
    this.#alertLog = limitedLogger(this.#log, MAX_ALERT_LINES, () => performance.now())
    this.#events = new EventBus((err) => this.#log.error(messageOf(err)))
    this.#warnOnce = peerWarnings(this.#log)
    this.#warnOfClock = peerWarnings(this.#log)
    this.#clocks = new ClockCheck(this.#pingTtl, (peer) => this.#isTrusted(peer))
    const shortestTtl = Math.min(this.#pingTtl, ...components.informers.map(({ ttl }) => ttl))
    this.#topic = components.pubsub?.topic(METRICS_TOPIC, {
      forwardDelay: FORWARD_DELAY * shortestTtl,
      reachesTrusted: (peer) => this.#sendsOnlyPing(peer)
    })
    const ping = { name: PING, ttl: this.#pingTtl, read: (options?: AbortOptions) => this.#ping(options) }
    const publisher = {
      log: this.#log,
      offset: () => this.#place * this.latest(PING).length * SPREAD_PER_MEMBER,
      publish: (reading: Reading, ttl: number) => this.#publish(reading, ttl)
    }
    this.#informers = [ping, ...components.informers].map((informer) => metricPublisher(informer, publisher))
    this.#tasks = [this.#checker(), ...this.#informers]
  }

  on: Monitor['on'] = (name, listener) => this.#events.on(name, listener)

  start(): void {
    const topic = this.#topic
    if (topic === undefined || this.#unsubscribe.length > 0) return
    this.#unsubscribe = [
      topic.subscribe((message) => this.#receive(message)),
      topic.onSubscriber((peer) => this.#scheduleRepublish(peer))
    ]
  }

  /** Starts measuring and checking, which needs a running network. */
  async afterStart(): Promise<void> {
    await startAll(this.#tasks)
  }

  async stop(): Promise<void> {
    for (const end of this.#unsubscribe.splice(0)) end()
    await stopAll(this.#tasks)
    clearTimeout(this.#publishTimer)
    clearTimeout(this.#republishTimer)
    this.#publishTimer = undefined
    this.#republishTimer = undefined
    this.#unsent = []
  }

  latest(name: string): ReceivedMetric[] {
    const peerset = this.#components.peerset?.()
    const pings = name === PING ? [] : this.latestOfAll(PING)
    const foreign = new Set(pings.filter((ping) => this.#components.isForeign?.(ping)).map(({ peer }) => peer))
    return this.latestOfAll(name).filter(
      ({ peer }) =>
        peerset?.includes(peer) !== false && this.#components.isRevoked?.(peer) !== true && !foreign.has(peer)
    )
  }

  latestOfAll(name: string): Metric[] {
    return this.#store.latest(name, now())
  }

  names(): string[] {
    return this.#store.names()
  }

  history(name: string, peer: PeerId): Metric[] {
    return this.#store.history(name, peer)
  }

  subscribers(): PeerId[] {
    return this.#topic?.subscribers() ?? []
  }

  alerts(): Alert[] {
    return [...this.#alerts].reverse()
  }

  clockWarnings(): ReadonlyMap<PeerId, string> {
    return this.#clocks.warnings(now())
  }

  clockSuspects(): PeerId[] {
    return this.#clocks.suspects(now())
  }

  raiseAlert(peer: PeerId, name: string, value: string): void {
    this.#addAlert(this.#metric(peer, { name, value }, 0))
  }

  assumeAlive(peer: PeerId): void {
    // The last value is kept, because alerts need the peer name in it.
    const { value = '' } = this.history(PING, peer)[0] ?? {}
    const hasPing = this.latest(PING).some((each) => each.peer === peer && each.isAssumed !== true)
    this.#addMetric({ ...this.#metric(peer, { name: PING, value }, this.#pingTtl), isAssumed: !hasPing })
  }

  measureNow(): void {
    for (const informer of this.#informers) informer.runNow()
  }

  get #pingTtl(): number {
    return pingTtl(this.#init.pingInterval)
  }

  get #longestTtl(): number {
    return Math.max(this.#pingTtl, ...this.#components.informers.map(({ ttl }) => ttl))
  }

  async #ping(options: AbortOptions = {}): Promise<Reading[]> {
    return [{ name: PING, value: await this.#components.ping(options) }]
  }

  #metric(peer: PeerId, { name, value, weight = 0n, partitionable = false }: Reading, ttl: number): Metric {
    const receivedAt = now()
    return { name, peer, value, expire: after(ttl, receivedAt), valid: true, weight, partitionable, receivedAt }
  }

  /** Stores the metric before publishing it, so that a peer without connections still sees its own metrics. */
  #publish(reading: Reading, ttl: number): void {
    const metric = this.#metric(this.#components.peerId, reading, ttl)
    this.#addMetric(metric)
    this.#unsent.push(metric)
    this.#publishTimer ??= setTimeout(() => {
      this.#publishTimer = undefined
      void this.#send(this.#unsent.splice(0))
    }, PUBLISH_DELAY).unref()
  }

  /**
   * Sends metrics in one turn of the event loop, and so in one packet.
   *
   * @param newcomers - the only subscribers that lack them
   */
  async #send(metrics: readonly Metric[], newcomers?: readonly PeerId[]): Promise<void> {
    const publish = async (metric: Metric): Promise<void> =>
      this.#topic?.publish(encodeMetric(metric), { to: this.#audienceOf(metric, newcomers) })
    try {
      await Promise.all(metrics.map(publish))
    } catch (err) {
      this.#log.warn(`could not publish metrics: ${messageOf(err)}`)
    }
  }

  /**
   * Selects the subscribers that get a metric (docs/dev/decisions/0080-crowds-of-followers.md). Only trusted peers
   * allocate, so the neighbors of a follower get just its ping, by which their IPFS nodes connect.
   *
   * @returns undefined for all peers of the cluster
   */
  #audienceOf({ name }: Metric, newcomers: readonly PeerId[] | undefined): readonly PeerId[] | undefined {
    const isTrusted = (peer: PeerId): boolean => this.#isTrusted(peer)
    if (trustsAll(isTrusted)) return undefined
    const subscribers = this.#topic?.subscribers() ?? []
    if (this.#init.followerMode !== true || !subscribers.some(isTrusted)) return newcomers
    return (newcomers ?? subscribers).filter((peer) => name === PING || isTrusted(peer))
  }

  /** A follower withholds its other metrics from a neighbor only if it sends them to a trusted peer. */
  #sendsOnlyPing(peer: PeerId): boolean {
    const time = now()
    return this.names().every((name) => name === PING || !this.history(name, peer).some((each) => isUsable(each, time)))
  }

  #addMetric(metric: ReceivedMetric): void {
    if (!this.#store.add(metric, now())) {
      this.#warnOnce(
        metric.peer,
        `ignoring metrics from ${metric.peer}: too many metrics are stored, either for that peer or in total`
      )
    } else if (isUsable(metric, now())) {
      this.#failures.reset(metric.name, metric.peer)
    }
  }

  /** Accepts only metrics of the sender itself: a forged one could make another peer look offline. */
  #receive({ from, data }: PubsubMessage): void {
    try {
      const metric = decodeMetric(data)
      if (from === this.#components.peerId) return
      if (metric.peer !== from) throw new Error(`the metric describes another peer, ${metric.peer}`)
      this.#addMetric({ ...metric, expire: this.#cappedExpiry(metric), receivedAt: now() })
      this.#silentSince.delete(from)
      if (metric.name === PING) this.#checkClock(metric)
    } catch (err) {
      this.#log.debug(`ignored an invalid metric from ${from}: ${messageOf(err)}`)
    }
  }

  /**
   * Limits the expiry of a metric. The sender chooses it, so one message could make the sender a member forever. An
   * untrusted peer normally uses our configuration, so a lifetime far beyond ours is hostile or caused by clock skew.
   * Such a lifetime is replaced by the lifetime of our ping.
   */
  #cappedExpiry({ peer, expire }: Metric): bigint {
    const isTrusted = this.#isTrusted(peer)
    const limit = after(this.#longestTtl + (isTrusted ? MAX_TRUSTED_TTL : TTL_TOLERANCE))
    if (expire <= limit) return expire
    this.#warnOnce(
      peer,
      `metrics from ${peer} expire too far in the future and will be discarded earlier. ` +
        'Check the clock and the metric_ttl setting of that peer'
    )
    return isTrusted ? limit : after(this.#pingTtl)
  }

  #checkClock(ping: Metric): void {
    const warning = this.#clocks.check(ping, now())
    if (warning === undefined) return
    // Untrusted peers can cause any number of warnings, so each is logged once.
    if (this.#isTrusted(ping.peer)) this.#log.warn(warning)
    else this.#warnOfClock(ping.peer, warning)
  }

  #isTrusted(peer: PeerId): boolean {
    return peer === this.#components.peerId || (this.#components.isTrusted?.(peer) ?? true)
  }

  /** Republishes our metrics for a new peer, which would otherwise have to wait for the next regular ones. */
  #scheduleRepublish(peer: PeerId): void {
    this.#newcomers.add(peer)
    if (this.#republishTimer !== undefined) return
    const interval = Math.min(MAX_REPUBLISH_INTERVAL, this.latest(PING).length * REPUBLISH_INTERVAL_PER_MEMBER)
    const wait = Math.max(REPUBLISH_DELAY, this.#republishedAt + interval - performance.now())
    this.#republishTimer = setTimeout(() => {
      this.#republishTimer = undefined
      this.#republishedAt = performance.now()
      const own = [...this.#store.newest()].filter(({ peer }) => peer === this.#components.peerId)
      void this.#send(
        own.filter((metric) => isUsable(metric, now())),
        [...this.#newcomers]
      )
      this.#newcomers.clear()
    }, wait)
    this.#republishTimer.unref()
  }

  #checker(): RepeatingTask {
    const interval = this.#init.checkInterval ?? DEFAULT_CHECK_INTERVAL
    return new RepeatingTask({
      name: 'metric-alerts',
      interval,
      delay: interval,
      run: async () => this.#check(),
      onError: (err) => this.#log.error(`could not check for expired metrics: ${messageOf(err)}`)
    })
  }

  /**
   * Expires the metrics of peers that have been silent and disconnected for too long. A clock that is ahead looks like
   * a long metric lifetime, and would delay repair by hours. Such a lifetime is therefore honored only for a connected
   * peer.
   */
  #expireUnreachable(): void {
    const connected = new Set([this.#components.peerId, ...(this.#topic?.subscribers() ?? [])])
    const time = now()
    const timeout = this.#longestTtl + TTL_TOLERANCE
    const before = this.#silentSince
    this.#silentSince = new Map()
    for (const metric of [...this.#store.newest()]) {
      if (connected.has(metric.peer) || !isUsable(metric, time)) continue
      const since = before.get(metric.peer) ?? performance.now()
      if (performance.now() - since > timeout) this.#addMetric({ ...metric, expire: time })
      else this.#silentSince.set(metric.peer, since)
    }
  }

  #check(): void {
    this.#expireUnreachable()
    const peerset = this.#components.peerset?.()
    const failed = this.#failures.check(this.#store.newest(), now())
    const online = new Set(failed.length === 0 ? [] : this.latest(PING).map(({ peer }) => peer))
    // This peer has logged why it could not measure.
    online.delete(this.#components.peerId)
    for (const metric of failed) {
      if (this.#init.followerMode === true || peerset?.includes(metric.peer) === false) continue
      if (this.#components.isRevoked?.(metric.peer) === true) continue
      // All metrics of an offline peer expire, so only its ping is logged. Followers come and go, so alerts about
      // untrusted peers are logged at the debug level.
      if (metric.name === PING || online.has(metric.peer))
        this.#alertLog[this.#isTrusted(metric.peer) ? 'warn' : 'debug'](
          `metric alert for ${metric.name}: Peer: ${metric.peer}.`
        )
      this.#addAlert(metric)
    }
  }

  #addAlert(metric: Metric): void {
    const alert = { ...metric, triggeredAt: Time.fromDate(new Date()) }
    this.#alerts.push(alert)
    if (this.#alerts.length > MAX_ALERTS) {
      const untrusted = this.#alerts.findIndex(({ peer }) => !this.#isTrusted(peer))
      this.#alerts.splice(Math.max(0, untrusted), 1)
    }
    this.#events.emit('alert', alert)
  }
}

/** Wall clock in nanoseconds, which other peers share; {@link performance} stops while the machine sleeps. */
function now(): bigint {
  return BigInt(Date.now()) * 1_000_000n
}

/** Returns the time in Unix nanoseconds that is `milliseconds` after `start`. */
function after(milliseconds: number, start = now()): bigint {
  return start + BigInt(Math.round(milliseconds * 1e6))
}
