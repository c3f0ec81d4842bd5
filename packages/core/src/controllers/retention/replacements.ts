import { cidToText, ClusterError, parseCid } from '@ipfs-cluster/api'
import type { Pin, ReplacementInfo } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { backoff, messageOf, RepeatingTask, TaskLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { decodePin, encodePin, ProtobufReader, ProtobufWriter } from '../../state/codec/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { Confirmations } from '../../operations/pin/confirmations.ts'
import { MAX_STATE_LAG } from '../../operations/pin/defaults.ts'
import type { ClusterEvents } from '../../members/events.ts'

const KEY_PREFIX = `${OWN_PREFIX}/replacing/`
const RecordField = { TO: 1, OLD_PIN: 2, NEW_PIN: 3 } as const

/** Pending replacements of one peer, each with two pins in memory. */
const MAX_REPLACEMENTS = 50_000

/** Milliseconds between two checks of a replacement. */
const CHECK_BACKOFF = { initial: 100, max: 30_000 } as const

const CHECKS_AT_ONCE = 16

export interface ReplacementsComponents {
  log: Logger
  consensus: Pick<Consensus, 'state' | 'progress'>
  events: EventSource<ClusterEvents>
  confirmations: Pick<Confirmations, 'confirm'>
  /** Removes an old pin. Returns true if it stays instead, because users have requested it. */
  retire(cid: CID, options: AbortOptions): Promise<boolean>
  /** Absent: replacements do not survive a restart, and their old pins stay. */
  datastore?: Pick<Datastore, 'entries' | 'put' | 'delete'> | undefined
}

interface Replacement {
  to: CID
  /** The old pin as it was last seen. */
  old: Pin
  /** The new pin as it was last seen. */
  next?: Pin | undefined
  /** True after a restart, until the first check. An unpin of the new pin may have been missed. */
  isRestored?: boolean
  reason: string
  checks: number
  /** Times on the clock `performance.now()`. */
  readonly since: number
  dueAt: number
}

/**
 * Removes pins once the pins that replace them have their minimum of replicas. Each intent is stored on this peer. Pinning
 * the old CID again, or unpinning the new one, cancels it, on whichever peer that happens.
 */
export class Replacements implements Startable {
  readonly #components: ReplacementsComponents
  readonly #task: RepeatingTask
  /** By the text of the old CID. */
  readonly #pending = new Map<string, Replacement>()
  /** New pins that this peer is removing because they are replaced themselves, with their successors. */
  readonly #successors = new Map<string, CID>()
  #unsubscribe: (() => void)[] = []
  #writing: Promise<unknown> = Promise.resolve()
  #isChecking = false

  constructor(components: ReplacementsComponents) {
    this.#components = components
    const pending = this.#pending
    this.#task = new RepeatingTask({
      name: 'replacements',
      get interval() {
        return pending.size === 0 ? CHECK_BACKOFF.max : CHECK_BACKOFF.initial * (1 + pending.size / 1000)
      },
      run: (signal) => this.#checkAll({ signal }),
      onError: (err) => components.log.warn(`could not check replaced pins: ${messageOf(err)}`)
    })
  }

  /** Loads the stored replacements, and watches for changes that cancel them. */
  async start(): Promise<void> {
    const { datastore, events, log } = this.#components
    for await (const entries of datastore?.entries({ prefix: KEY_PREFIX }) ?? []) {
      for (const { key, value } of entries) {
        try {
          this.#pending.set(key.slice(KEY_PREFIX.length), decodeRecord(value))
        } catch (err) {
          log.warn(
            `ignored the damaged replacement record ${key}, so the pin that was being replaced ` +
              `will not be unpinned: ${messageOf(err)}`
          )
        }
      }
    }
    this.#unsubscribe = [
      events.on('pin:put', ({ pin }) => this.#onPut(pin)),
      events.on('pin:delete', ({ cid }) => this.#onDelete(cid))
    ]
  }

  /** Starts to remove old pins. Call it once this peer has merged the changes that it missed while it was down. */
  beginChecks(): void {
    this.#isChecking = true
    this.#task.start()
  }

  async stop(): Promise<void> {
    for (const unsubscribe of this.#unsubscribe.splice(0)) unsubscribe()
    this.#isChecking = false
    await this.#task.stop()
    await this.#writing
  }

  list(): ReplacementInfo[] {
    return Array.from(this.#pending.values(), ({ old, to, reason }) => ({ from: old.cid, to, reason }))
  }

  /** @throws ClusterError `ERR_BUSY` if too many replacements are pending */
  checkLimit(): void {
    if (this.#pending.size < MAX_REPLACEMENTS) return
    throw new ClusterError('ERR_BUSY', `too many pending replacements: the limit is ${MAX_REPLACEMENTS}`)
  }

  /** Resolves when the intent is on disk. It overrides an earlier one for the same old pin. */
  async add(old: Pin, to: CID): Promise<void> {
    const replacement = newReplacement(old, to)
    this.#pending.set(cidToText(old.cid), replacement)
    replacement.next = await this.#components.consensus.state.get(to)
    if (this.#pending.get(cidToText(old.cid)) === replacement) await this.#store(replacement)
    if (this.#isChecking) this.#task.runNow()
  }

  /** Keeps an old pin. Resolves when that is on disk. */
  async cancel(cid: CID, reason = 'it was pinned again'): Promise<void> {
    const text = this.#pending.size === 0 ? '' : cidToText(cid)
    if (!this.#pending.has(text)) return
    this.#components.log.info(`${text} is no longer being replaced: ${reason}`)
    await this.#forget(text)
  }

  #onPut(pin: Pin): void {
    const replacement = this.#pending.size === 0 ? undefined : this.#pending.get(cidToText(pin.cid))
    if (replacement === undefined) return
    // A pin in the same second has the same timestamp, but nothing else is stored again without a change.
    const isRepinned = isSame(replacement.old, pin) || isRepin(replacement.old, pin)
    replacement.old = pin
    this.#logFailure(isRepinned ? this.cancel(pin.cid) : this.#store(replacement))
  }

  #onDelete(cid: CID): void {
    if (this.#pending.size === 0) return
    const text = cidToText(cid)
    if (this.#pending.has(text)) this.#logFailure(this.#forget(text))
    const successor = this.#successors.get(text)
    for (const replacement of this.#pending.values()) {
      if (!replacement.to.equals(cid)) continue
      replacement.to = successor ?? cid
      this.#logFailure(successor ? this.#store(replacement) : this.cancel(replacement.old.cid, `${text} was unpinned`))
    }
  }

  async #checkAll(options: AbortOptions): Promise<void> {
    await using limiter = new TaskLimiter(CHECKS_AT_ONCE)
    for (const replacement of this.#pending.values()) {
      // A missing change may cancel it.
      if ((this.#components.consensus.progress?.missing ?? 0) > 0) break
      if (performance.now() < replacement.dueAt) continue
      const check = (): Promise<void> =>
        this.#check(replacement, options).catch((err: unknown) => void (replacement.reason = messageOf(err)))
      await limiter.add(check, options)
    }
    await limiter.idle()
  }

  async #check(replacement: Replacement, options: AbortOptions): Promise<void> {
    const { consensus, confirmations, log } = this.#components
    const { to } = replacement
    const { cid } = replacement.old
    const text = cidToText(cid)
    replacement.dueAt = performance.now() + backoff(++replacement.checks, CHECK_BACKOFF, Math.random())
    const [old, next] = await Promise.all([consensus.state.get(cid, options), consensus.state.get(to, options)])
    if (this.#pending.get(text) !== replacement) return
    if (old === undefined) return this.#forget(text)
    if (isRepin(replacement.old, old)) return this.cancel(cid)
    if (next === undefined) {
      // With a leader, a new pin is visible shortly after its commit.
      if (performance.now() - replacement.since > MAX_STATE_LAG) await this.cancel(cid, `${cidToText(to)} was unpinned`)
      return
    }
    const seen = replacement.next?.cid.equals(to) === true ? replacement.next : undefined
    if (replacement.isRestored === true && seen !== undefined && isRepin(seen, next)) {
      return this.cancel(cid, `${cidToText(to)} may have been unpinned and pinned again while this peer was down`)
    }
    replacement.next = next
    replacement.isRestored = false
    if (seen === undefined || !isSame(seen, next)) await this.#store(replacement)
    const unconfirmed = await confirmations.confirm(next, options)
    replacement.reason = unconfirmed?.reason ?? ''
    if (unconfirmed !== undefined || this.#pending.get(text) !== replacement) return
    this.#successors.set(text, to)
    try {
      const isKept = await this.#components.retire(cid, options)
      this.#onDelete(cid)
      const subject = `${text}, which ${cidToText(to)} has replaced`
      log.info(isKept ? `kept ${subject}, because users have requested it` : `unpinned ${subject}`)
    } finally {
      this.#successors.delete(text)
    }
  }

  async #forget(text: string): Promise<void> {
    this.#pending.delete(text)
    await this.#write((store) => store.delete(KEY_PREFIX + text, { sync: true }))
  }

  #store({ old, to, next }: Replacement): Promise<void> {
    const record = new ProtobufWriter().string(RecordField.TO, cidToText(to)).bytes(RecordField.OLD_PIN, encodePin(old))
    if (next !== undefined) record.bytes(RecordField.NEW_PIN, encodePin(next))
    return this.#write((store) => store.put(KEY_PREFIX + cidToText(old.cid), record.finish(), { sync: true }))
  }

  /** Writes in the order of the calls. */
  #write(write: (store: Pick<Datastore, 'put' | 'delete'>) => Promise<void>): Promise<void> {
    const { datastore } = this.#components
    const written = this.#writing.then(() => datastore && write(datastore))
    this.#writing = written.catch(() => {})
    return written
  }

  #logFailure(write: Promise<void>): void {
    write.catch((err: unknown) => this.#components.log.warn(`could not store a replacement: ${messageOf(err)}`))
  }
}

function newReplacement(old: Pin, to: CID): Replacement {
  return { old, to, reason: '', checks: 0, since: performance.now(), dueAt: 0 }
}

function decodeRecord(value: Uint8Array): Replacement {
  let to = ''
  let old: Uint8Array = new Uint8Array(0)
  let next: Pin | undefined
  const reader = new ProtobufReader(value)
  while (reader.next()) {
    if (reader.field === RecordField.TO) to = reader.string()
    else if (reader.field === RecordField.OLD_PIN) old = reader.bytes()
    else if (reader.field === RecordField.NEW_PIN) next = decodePin(reader.bytes())
    else reader.skip()
  }
  return { ...newReplacement(decodePin(old), parseCid(to)), next, isRestored: true }
}

function isSame(a: Pin, b: Pin): boolean {
  return Buffer.compare(encodePin(a), encodePin(b)) === 0
}

/**
 * True if a user may have pinned the CID again. An edit keeps the timestamp, and a repair only adds or only removes
 * allocations. Any other change counts, so that the pin stays when in doubt.
 */
export function isRepin(before: Pin, after: Pin): boolean {
  if (before.timestamp.seconds === after.timestamp.seconds) return false
  const [a, b] = [new Set(before.allocations), new Set(after.allocations)]
  const isMoved = a.size !== b.size && (a.isSubsetOf(b) || b.isSubsetOf(a))
  return !isMoved || !isSame(before, { ...after, allocations: before.allocations, timestamp: before.timestamp })
}
