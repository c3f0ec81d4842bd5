import { rmSync } from 'node:fs'
import { messageOf } from '@ipfs-cluster/runtime'
import { poll } from '@ipfs-cluster/testing/until'
import { discardUnpinned } from '../harness/garbage.ts'
import { Survey } from './checker.ts'
import { Edits } from './edits.ts'
import { injectFaults } from './faults.ts'
import type { FaultOptions } from './faults.ts'
import { Files } from './files.ts'
import { History } from './history.ts'
import type { Promises, Workload } from './history.ts'
import { LastReplicas } from './last-replicas.ts'
import { collections, drains } from './maintenance.ts'
import { Snapshots } from './snapshots.ts'
import type { Testbed } from './testbed.ts'

/** Milliseconds in which each operation must succeed before the first fault. */
const WARMUP_TIMEOUT = 180_000

/** Milliseconds in which the cluster must finish its work after the last fault. */
const RECOVERY_TIMEOUT = 200_000

/**
 * Further milliseconds in which the IPFS nodes must free removed content. It takes seconds, unless a peer has stored an
 * upload or a shard and then missed its pin. That peer keeps a provisional pin for ten minutes.
 */
const RELEASE_TIMEOUT = 720_000

/** Milliseconds that a test needs besides the duration of its history, on a busy machine. */
export const HISTORY_OVERHEAD = WARMUP_TIMEOUT + RECOVERY_TIMEOUT + RELEASE_TIMEOUT + 300_000

export interface HistoryOptions extends FaultOptions {
  readonly seed: number
}

/**
 * Runs a history, lets the cluster recover, and checks it.
 *
 * @returns a summary of the checked promises, the operations and the faults
 * @throws Error with the broken promises, and the directory that has the journal and the logs
 */
export async function runHistory(testbed: Testbed, { seed, ...options }: HistoryOptions): Promise<string> {
  const history = new History(testbed, seed)
  const workloads = [
    new Files(history),
    new Snapshots(history),
    new Edits(history),
    new LastReplicas(history),
    collections(history)
  ]
  if (testbed.hosts.length > 1) workloads.push(drains(history))
  try {
    await act(history, workloads, options)
    const { promises, unfinished } = await awaitRecovery(testbed, workloads)
    const problems = unfinished === undefined ? [] : [`not recovered: ${unfinished}`]
    problems.push(...(await check(testbed, promises).catch((error: unknown) => [messageOf(error)])))
    const summary = summarize(history, promises)
    if (problems.length > 0) throw new Error([summary, ...problems].join('\n'))
    rmSync(history.directory, { recursive: true })
    return summary
  } catch (error) {
    for (const host of testbed.hosts) testbed.saveLog(host, history.directory)
    const evidence = `The journal and the logs of seed ${seed} are in ${history.directory}`
    throw new Error(`${messageOf(error)}\n${evidence}`, { cause: error })
  }
}

async function act(history: History, workloads: readonly Workload[], options: FaultOptions): Promise<void> {
  async function disturb(): Promise<void> {
    const findUntried = (): string[] =>
      workloads.flatMap(({ operations }) => operations).filter((name) => !history.hasSucceeded(name))
    await poll(() => history.isOver || findUntried().length === 0, {
      timeout: WARMUP_TIMEOUT,
      describe: () => `each operation succeeds without faults. These do not: ${findUntried().join(', ')}`
    })
    await injectFaults(history, options)
  }
  const actors = [disturb(), ...workloads.map((workload) => workload.run())]
  // Workloads end before the faults only with an error.
  await Promise.race(actors).catch(() => {})
  history.end()
  await Promise.allSettled(actors)
  await Promise.all(actors)
}

/** Waits until the cluster has finished its work. Returns the promises at that time, and what is unfinished after a timeout. */
async function awaitRecovery(
  { hosts }: Testbed,
  workloads: readonly Workload[]
): Promise<{ promises: Promises; unfinished: string | undefined }> {
  let promises: Promises = { kept: [], freed: [] }
  async function findUnfinished(): Promise<string | undefined> {
    promises = await promisesOf(workloads)
    for (const workload of workloads) {
      const reason = await workload.findUnfinished?.()
      if (reason !== undefined) return reason
    }
    return (await Survey.take(hosts, promises)).findUnfinished()
  }
  const unfinished = await waitForNone(findUnfinished, RECOVERY_TIMEOUT)
  return { promises, unfinished }
}

/** Polls until there is no finding. Returns the last one after the timeout. Peers refuse requests until they have caught up. */
async function waitForNone(find: () => Promise<string | undefined>, timeout: number): Promise<string | undefined> {
  let finding: string | undefined
  const isNone = async (): Promise<boolean> => {
    finding = await find().catch(messageOf)
    return finding === undefined
  }
  await poll(isNone, { timeout, describe: () => '' }).catch(() => {})
  return finding
}

async function check({ hosts, token }: Testbed, promises: Promises): Promise<string[]> {
  const peers = hosts.map(({ peer }) => peer)
  async function findUnfreed(): Promise<string | undefined> {
    await discardUnpinned(peers, token)
    return (await (await Survey.take(hosts, promises)).findUnfreed()).join('\n') || undefined
  }
  const unfreed = await waitForNone(findUnfreed, RELEASE_TIMEOUT)
  const survey = await Survey.take(hosts, promises)
  return [
    ...(unfreed === undefined ? [] : [unfreed]),
    ...(await survey.findMissingReplicas()),
    ...(await survey.findMissingShards()),
    ...(await survey.findLost())
  ]
}

async function promisesOf(workloads: readonly Workload[]): Promise<Promises> {
  const all = await Promise.all(workloads.map(async (workload) => workload.promises?.()))
  return { kept: all.flatMap((each) => each?.kept ?? []), freed: all.flatMap((each) => each?.freed ?? []) }
}

function summarize({ counts }: History, { kept, freed }: Promises): string {
  const operations = Object.entries(counts)
    .sort()
    .map(([name, { acknowledged, failed }]) => `${name} ${acknowledged}/${acknowledged + failed}`)
  return `${kept.length} kept and ${freed.length} freed after ${operations.join(', ')}`
}
