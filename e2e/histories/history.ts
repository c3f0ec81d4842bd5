/**
 * A random history on real processes (CONTRIBUTING.md#random-histories).
 *
 * Workloads send requests while faults.ts disturbs the hosts. Each workload remembers only which of its requests were
 * acknowledged. A request that fails may or may not have taken effect, and both outcomes are accepted. Afterward,
 * checker.ts compares these promises with the bytes in the IPFS nodes.
 *
 * The seed fixes the faults and the content, but the timing decides what the clients do. A failed history therefore keeps its
 * journal and logs.
 */
import { appendFileSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { Random } from '../../packages/simulator/src/platform/random.ts'
import type { Host, Testbed } from './testbed.ts'

/** Milliseconds after which a client gives up. */
const REQUEST_TIMEOUT = 25_000

/** Content that the cluster must have. */
export interface KeptContent {
  readonly cid: CID
  /** Names it in the journal and in problems. */
  readonly label: string
  /** False if a failed request may have removed it. It must then be intact only if it is still in the pinset. */
  readonly isCertain: boolean
  /** The lowest minimum of replicas that the requests allow. */
  readonly minReplicas: number
  /** True if its loss of blocks is accepted, so that no replica is whole. @default false */
  readonly isIncomplete?: boolean
  /** Reads it through a host. Resolves to true if it has the bytes that the client sent. */
  matches(host: Host): Promise<boolean>
}

/** The consequences of the acknowledged requests. */
export interface Promises {
  readonly kept: readonly KeptContent[]
  /** Content that must leave the pinset and every IPFS node. */
  readonly freed: readonly Pick<KeptContent, 'cid' | 'label'>[]
}

/** A kind of client. To test a new operation, add it to a workload, or add a workload to `run.ts`. */
export interface Workload {
  /** The faults begin once each of these operations was acknowledged, so that none can fail unnoticed throughout. */
  readonly operations: readonly string[]
  /** Sends requests until the history ends. */
  run(): Promise<void>
  /** Called repeatedly after the faults. Resolves to what the cluster has yet to finish, if anything. */
  findUnfinished?(): Promise<string | undefined>
  promises?(): Promise<Promises>
}

/** The clock, the randomness and the journal that the actors of a history share. */
export class History {
  readonly testbed: Testbed
  /** Has the journal, `history.jsonl`, and the logs of the peers. */
  readonly directory = mkdtempSync(join(tmpdir(), 'ipfs-cluster-history-'))
  /** Numbers of operations and faults, by name. */
  readonly counts: Record<string, { acknowledged: number; failed: number }> = {}
  readonly #seed: number
  readonly #end = new AbortController()
  readonly #start = performance.now()

  constructor(testbed: Testbed, seed: number) {
    this.testbed = testbed
    this.#seed = seed
  }

  get isOver(): boolean {
    return this.#end.signal.aborted
  }

  /** Makes the actors stop after their current operation. */
  end(): void {
    this.#end.abort()
  }

  /** The random choices of an actor. */
  random(actor: string): Random {
    return new Random(`${this.#seed} ${actor}`)
  }

  /** Waits for some milliseconds, or until the history ends. */
  async pause(milliseconds: number): Promise<void> {
    await sleep(milliseconds, undefined, { signal: this.#end.signal }).catch(() => {})
  }

  /** Picks a host, and prefers those whose peer is running. */
  pickHost(random: Random): Host {
    const running = this.testbed.hosts.filter(({ peer }) => peer.running)
    return random.pick(running.length > 0 ? running : this.testbed.hosts)
  }

  /**
   * Sends a request, and writes it to the journal.
   *
   * @returns the result, or undefined if the request was not acknowledged
   */
  async attempt<T>(
    { name, host, subject = '' }: { name: string; host: Host; subject?: string },
    request: (options: AbortOptions) => Promise<T>
  ): Promise<{ result: T } | undefined> {
    const entry = { start: this.#seconds(), name, host: host.name, subject }
    try {
      const result = await request({ signal: AbortSignal.timeout(REQUEST_TIMEOUT) })
      this.count(name, 'acknowledged')
      this.record(entry)
      return { result }
    } catch (error) {
      this.count(name, 'failed')
      this.record({ ...entry, error: messageOf(error) })
      return undefined
    }
  }

  /** True if an operation has been acknowledged at least once. */
  hasSucceeded(name: string): boolean {
    return (this.counts[name]?.acknowledged ?? 0) > 0
  }

  count(name: string, outcome: 'acknowledged' | 'failed'): void {
    const counts = (this.counts[name] ??= { acknowledged: 0, failed: 0 })
    counts[outcome]++
  }

  /** Writes an event to the journal, with the current time. */
  record(entry: object): void {
    const line = JSON.stringify({ time: new Date().toISOString(), end: this.#seconds(), ...entry })
    appendFileSync(join(this.directory, 'history.jsonl'), `${line}\n`)
  }

  #seconds(): number {
    return Math.round((performance.now() - this.#start) / 100) / 10
  }
}
