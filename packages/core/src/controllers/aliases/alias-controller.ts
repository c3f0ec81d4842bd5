import { quote } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKey } from '../../state/codec/index.ts'
import type { Pinning } from '../../operations/pin/pinning.ts'
import { FOLLOW_FAILURES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { turnOf } from '../../members/turns.ts'
import type { AliasTable } from '../../operations/aliases/alias-table.ts'
import { optionsOf } from '../../operations/aliases/aliases.ts'
import type { Aliases } from '../../operations/aliases/aliases.ts'
import { versionId } from '../../operations/aliases/history.ts'
import type { Version } from '../../operations/aliases/history.ts'
import { parseAliasName } from '../../operations/aliases/names.ts'
import { Scheduler } from './scheduler.ts'
import type { Job } from './scheduler.ts'

/** Milliseconds between two checks of a pending version. The delay is a quarter of its age, within these bounds. */
const POLL = { min: 50, max: 10_000 }

/** Milliseconds for which a peer leaves the work to each peer before it. */
const TURN = 3000

/** Milliseconds until the first lookup after a start, and until the lookup that confirms a change, at most. */
const MAX_LOOKUP_DELAY = 30_000
const LOOKUP_TIMEOUT = 60_000

const MAX_ERROR_LENGTH = 500

export interface AliasControllerComponents {
  peerId: PeerId
  log: Logger
  records: Records
  table: AliasTable
  aliases: Pick<Aliases, 'reconcile' | 'deploy'>
  pinning: Pick<Pinning, 'resolve'>
  /** The live peers that can change records, sorted. */
  writers(): readonly PeerId[]
}

/** Activates and prunes versions, and follows names. An alias without such work costs no timer. */
export class AliasController {
  readonly #components: AliasControllerComponents
  // Separate, so that slow lookups cannot delay a deployment.
  readonly #reconciliations: Scheduler
  readonly #lookups: Scheduler

  constructor(components: AliasControllerComponents) {
    const onError = (name: string, error: string): void =>
      components.log.warn(`could not update the alias ${quote(name)}, retrying: ${error}`)
    this.#components = components
    this.#reconciliations = new Scheduler(onError)
    this.#lookups = new Scheduler(onError)
  }

  start(): void {
    const { table } = this.#components
    table.onChange = (name) => this.#schedule(name)
    for (const name of table.names()) this.#schedule(name)
  }

  async stop(): Promise<void> {
    await Promise.all([this.#reconciliations.stop(), this.#lookups.stop()])
  }

  #schedule(name: string): void {
    const { newest, pending, obsolete } = this.#components.table.history(name)
    const hasWork = newest !== undefined && pending.length + obsolete.length > 0
    this.#reconciliations.set(name, hasWork ? this.#reconciliation(name, newest) : undefined)
    this.#lookups.set(name, newest && this.#lookup(name, newest))
  }

  #reconciliation(name: string, newest: Version): Job {
    const since = performance.now()
    const age = (): number => performance.now() - since
    return {
      delay: () => Math.min(Math.max(age() / 4, POLL.min), POLL.max),
      run: async (options) => {
        if (age() < this.#turnFor(newest) * TURN) return
        await this.#components.records.caughtUp(options)
        await this.#components.aliases.reconcile(name, options)
      }
    }
  }

  #lookup(name: string, newest: Version): Job | undefined {
    const { records, pinning, aliases } = this.#components
    const { follow, keep } = newest.alias
    if (follow === undefined) return undefined
    const interval = follow.interval * 1000
    let delay = Math.min(interval, MAX_LOOKUP_DELAY)
    // A lookup returns no sequence number, so a stale record looks like a change. Two lookups in a row must agree.
    let candidate: CID | undefined
    const lookUp = async ({ signal }: AbortOptions): Promise<void> => {
      const previous = candidate
      candidate = undefined
      const cid = await withDeadline(LOOKUP_TIMEOUT, signal, (end) => pinning.resolve(follow.path, { signal: end }))
      if (cid.equals(newest.cid)) return
      candidate = cid
      if (previous === undefined) delay = Math.min(interval / 4, MAX_LOOKUP_DELAY)
      if (cid.equals(previous))
        await aliases.deploy(
          parseAliasName(name),
          cid,
          { options: optionsOf(newest), keep, follow, ifNewest: newest },
          { signal }
        )
    }
    return {
      delay: () => delay,
      run: async (options) => {
        delay = interval
        if (this.#turnFor(newest) > 0) return
        const error = await lookUp(options).catch((err: unknown) => messageOf(err).slice(0, MAX_ERROR_LENGTH))
        options.signal?.throwIfAborted()
        // A record lets every peer report the failure. It is written once, however long the failure lasts.
        const [recorded, version] = [await records.get(FOLLOW_FAILURES, name), versionId(newest)]
        if (error === undefined && recorded !== undefined) await records.change([FOLLOW_FAILURES.delete(name)])
        if (error !== undefined && recorded?.version !== version)
          await records.change([FOLLOW_FAILURES.put(name, { version, error })])
      }
    }
  }

  /** The peer that created the version goes first. It has the version first, and its IPFS node can resolve the name. */
  #turnFor({ cid, alias }: Version): number {
    return turnOf(this.#components.peerId, this.#components.writers(), pinKey(cid), [alias.peer])
  }
}
