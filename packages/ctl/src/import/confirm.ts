import { cidToText } from '@ipfs-cluster/api'
import { setTimeout as sleep } from 'node:timers/promises'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { FingerprintSet } from '@ipfs-cluster/dag'
import { EXIT } from '../exit-status.ts'
import { countOf } from '../output/text/humanize.ts'
import { untilReply } from '../wait/retry.ts'
import type { ImportRun } from './interface.ts'
import { ReplicaCheck } from './replicas.ts'

/** Milliseconds between two checks. */
const MIN_DELAY = 100
const MAX_DELAY = 5000

/** Milliseconds for which an accepted pin can be absent from the pinset, because peers can commit pins in batches. */
const COMMIT_TIME = 120_000

/** Milliseconds before a failure ends the wait. At first, peers can still report the failure of an earlier attempt. */
const GRACE = 1000

/** Counts the listed pins by their replicas, optionally until none is pending, and reports the missing ones. */
export async function confirm(run: ImportRun): Promise<void> {
  const { report, wait } = run
  const { counts } = report
  const start = performance.now()
  const deadline = start + (wait?.timeout || Infinity)
  const census = new Census(run, start)
  report.progress('Checking replicas', 0)
  if (wait === undefined) return census.take(true)
  const signal = wait.timeout > 0 ? AbortSignal.timeout(wait.timeout) : undefined
  // A listing can take longer than any fixed limit, so only the timer of the destination ends a request.
  const take = (isFinal: boolean): Promise<void> =>
    untilReply(() => census.take(isFinal), { signal }).catch((error: unknown) => {
      if (signal?.aborted !== true) throw error
      throw new ExitError('error : --wait-timeout has passed, and the peer does not respond', EXIT.timedOut)
    })
  for (let delay = MIN_DELAY; ; delay = Math.min(2 * delay, MAX_DELAY)) {
    const before = performance.now()
    await take(false)
    const now = performance.now()
    report.progress('Replicating', counts.complete, counts.listed)
    if (counts.complete + run.failed.size === counts.listed) return
    if ((counts.pending === 0 && before - start > GRACE) || now >= deadline) break
    // A check lists the entire pinset, so the pause is at least three times as long, which leaves the peers time to
    // pin.
    await sleep(Math.min(Math.max(delay, 3 * (now - before)), deadline - now))
  }
  await take(true)
  if (counts.pending > 0)
    report.fail(`the wait ended with ${countOf(counts.pending)} pending. The peers keep fetching`, {
      status: EXIT.timedOut
    })
}

class Census {
  readonly #run: ImportRun
  readonly #start: number
  /**
   * The pins that have failed at least once. Peers retry forever, so such a pin counts as missing until it is complete.
   */
  readonly #hasFailed = new FingerprintSet()
  #check: ReplicaCheck | undefined

  constructor(run: ImportRun, start: number) {
    this.#run = run
    this.#start = start
  }

  /** Updates the counts of the report. The final census also reports each missing pin. */
  async take(isFinal: boolean): Promise<void> {
    const { destination, inventory, listed, failed, report, wait, isDryRun } = this.#run
    const elapsed = performance.now() - this.#start
    const counts = { complete: 0, pending: 0, missing: failed.size }
    this.#check ??= await this.#readPins()
    for await (const [pin, verdict] of this.#check.run(destination)) {
      const { cid } = pin
      if (verdict.state === 'missing' && elapsed > GRACE) this.#hasFailed.add(cid.bytes)
      // Without a wait, a pin that had failed before this run still counts as failed. Otherwise, each run would retry
      // it, see it as pending, and never report a permanent failure.
      const hasFailed = wait === undefined ? inventory.shortfall(cid) === 'missing' : this.#hasFailed.has(cid.bytes)
      const state = verdict.state === 'pending' && hasFailed ? 'missing' : verdict.state
      counts[state]++
      if (isFinal && state === 'missing')
        report.fail(
          verdict.state === 'missing'
            ? verdict.reason
            : `pinning failed and is being retried. Run "status --why ${cidToText(cid)}"`,
          { pin }
        )
    }
    const absent = listed.size - counts.complete - counts.pending - counts.missing
    if (absent > 0) {
      this.#check = undefined
      const isLost = elapsed > COMMIT_TIME
      counts[isLost || isDryRun ? 'missing' : 'pending'] += absent
      if (isFinal && isLost) report.fail(`the pinset lacks ${countOf(absent)}. Run the command again`)
    }
    Object.assign(report.counts, counts)
  }

  async #readPins(): Promise<ReplicaCheck> {
    const { destination, listed, failed, placement, isDryRun } = this.#run
    const check = new ReplicaCheck()
    for await (const pin of destination.pins()) {
      // A dry run counts a pin that would get more replicas like one that it would add.
      const isCounted = listed.has(pin.cid.bytes) && !failed.has(pin.cid.bytes) && !(isDryRun && placement.raises(pin))
      if (pin.type === 'shard-pin' || isCounted) check.add(placement.withMinimum(pin))
    }
    return check
  }
}
