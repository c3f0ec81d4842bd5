import { hash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { Readable } from 'node:stream'
import { isDeepStrictEqual } from 'node:util'
import { parseCid } from '@ipfs-cluster/api'
import type { Alias, AliasVersion } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { dayOf, SnapshotModel } from '../../packages/simulator/src/invariants/snapshot-model.ts'
import type { Removal, Run, Step } from '../../packages/simulator/src/invariants/snapshot-model.ts'
import type { Random } from '../../packages/simulator/src/platform/random.ts'
import type { History, KeptContent, Promises, Workload } from './history.ts'
import type { Host } from './testbed.ts'

/** Each alias has the snapshots of the directory with its name. */
const ALIASES = [
  { name: 'plain', keep: 3, keepDaily: 2, flags: ['--encrypt=false'] },
  { name: 'secret', keep: 3, keepDaily: 0, flags: ['--encrypt'] },
  { name: 'all', keep: 100, keepDaily: 0, flags: ['--encrypt=false'] }
] as const

/** The ways in which an owner gets a removed alias back. */
const UNDOS = ['undo-from-trash', 'undo-from-backup'] as const

/** Milliseconds for which removed content certainly stays pinned. */
const GRACE_PERIOD = 4000

/** The SHA-256 of each file, by its path. */
type Tree = Record<string, string>

interface Snapshot extends Run {
  readonly tree: Tree
  /** Absent if the run was not acknowledged. */
  cid?: CID | undefined
  /** True if a backup may have returned it without its content. */
  isDoubtful?: boolean
}

type Job = (typeof ALIASES)[number] & { readonly model: SnapshotModel<Snapshot> }

/**
 * Jobs that change one file of a directory, and store the directory as a version of an alias with `ipfs-cluster-ctl`. Some
 * runs leave their version pending. Now and then, an alias is removed by mistake, and restored.
 */
export class Snapshots implements Workload {
  readonly operations = [...ALIASES.map(operationOf), ...UNDOS]
  readonly #history: History
  readonly #jobs: readonly Job[] = ALIASES.map((alias) => ({ ...alias, model: new SnapshotModel<Snapshot>(alias) }))
  readonly #replicas: number

  constructor(history: History) {
    this.#history = history
    this.#replicas = Math.min(2, history.testbed.hosts.length)
  }

  async run(): Promise<void> {
    const history = this.#history
    const random = history.random('snapshots')
    await this.#ctl(history.pickHost(random), 'key', 'add')
    for (const job of this.#jobs) for (let i = 0; i < 5; i++) this.#changeFile(job, random)
    while (!history.isOver) {
      const job = this.#jobs.find((each) => !history.hasSucceeded(operationOf(each))) ?? random.pick(this.#jobs)
      this.#changeFile(job, random)
      await this.#snapshot(job, history.pickHost(random), random.chance(0.7))
      const undo = UNDOS.find((each) => !history.hasSucceeded(each)) ?? (random.chance(0.15) && random.pick(UNDOS))
      if (undo !== false) await this.#removeAndUndo(job, history.pickHost(random), undo)
      await history.pause(random.uniform(500, 3000))
    }
  }

  async findUnfinished(): Promise<string | undefined> {
    for (const { name, model } of this.#jobs) {
      const [first = [], ...others] = await Promise.all(
        this.#history.testbed.hosts.map((host) => versionsOf(host, name))
      )
      const summaryOf = (versions: Alias['versions']): string =>
        versions.map(({ version, state }) => `${version} ${state}`).join()
      if (others.some((versions) => summaryOf(versions) !== summaryOf(first))) return 'the aliases differ between peers'
      for (const run of model.runs) {
        const problem = findProblem(model, run, first)
        if (problem !== undefined) return `${run.name} ${problem}`
      }
      const { current } = model
      if (current !== undefined && first.find(({ state }) => state === 'current')?.cid.equals(current.cid) !== true)
        return `${current.name} is not current`
    }
    return undefined
  }

  /** The aliases decide only about versions that the rules neither promise nor displace. They cannot excuse the loss of another. */
  async promises(): Promise<Promises> {
    const kept: KeptContent[] = []
    const freed: Promises['freed'][number][] = []
    for (const { name, model } of this.#jobs) {
      const listed = await versionsOf(this.#history.testbed.hosts[0]!, name)
      for (const run of model.runs) {
        const { name: label, tree, cid, isDoubtful = false } = run
        if (cid === undefined || isDoubtful) continue
        const isCertain = model.isPromised(run)
        const isListed = listed.some((version) => version.cid.equals(cid) && version.state !== 'failed')
        const matches = async (host: Host): Promise<boolean> => isDeepStrictEqual(await this.#restore(cid, host), tree)
        if (isCertain || isListed) kept.push({ cid, label, isCertain, minReplicas: this.#replicas, matches })
        else freed.push({ cid, label })
      }
    }
    return { kept, freed }
  }

  #changeFile({ name }: Job, random: Random): void {
    const path = join(this.#history.testbed.home, name, `directory${random.below(2)}`, `file${random.below(6)}`)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, random.fill(Buffer.alloc(random.pick([1000, 300_000, 700_000]))))
  }

  /** Without waiting, it prefers the peers that are down, so that its version stays pending while later ones overtake it. */
  async #snapshot(job: Job, host: Host, waits: boolean): Promise<void> {
    const history = this.#history
    const { model } = job
    const run: Snapshot = {
      name: `snapshot${model.runs.length} of ${job.name}`,
      tree: treeOf(join(history.testbed.home, job.name)),
      follows: model.predecessorsOf(await listedRuns(host, job).catch(() => [])),
      startedAt: performance.now(),
      days: new Set(),
      isSkewed: false
    }
    const readClock = (): void => {
      run.days.add(dayOf(Date.now() + host.clock.offset))
      run.isSkewed ||= host.clock.offset !== 0
    }
    const down = history.testbed.hosts.filter(({ peer }) => !peer.running).map(({ id }) => id)
    const flags = [
      ...job.flags,
      ...[
        `--alias=${job.name}`,
        `--keep=${job.keep}`,
        `--keep-daily=${job.keepDaily}`,
        `--replication=${this.#replicas}`
      ],
      ...(waits ? ['--wait', '--wait-timeout=15s'] : [`--allocations=${[host.id, ...down].join()}`])
    ]
    model.runs.push(run)
    readClock()
    const response = await history.attempt({ name: operationOf(job), host, subject: run.name }, async () =>
      parseCid(await this.#ctl(host, 'add', '--archive', '--allow-shrink', '--quieter', ...flags, job.name))
    )
    readClock()
    run.cid = response?.result
    end(run, response !== undefined)
    if (run.cid !== undefined) history.record({ snapshot: run.name, cid: run.cid.toString(), waits })
  }

  async #removeAndUndo(job: Job, host: Host, name: (typeof UNDOS)[number]): Promise<void> {
    const { model } = job
    const { client } = host
    await this.#history.attempt({ name, host, subject: job.name }, async (options: AbortOptions) => {
      const removes = await listedRuns(host, job)
      const cid = removes[0]?.cid
      if (cid === undefined) throw new Error('the alias has no acknowledged version')
      const undo: Step = { startedAt: performance.now() }
      const backup = name === 'undo-from-backup' ? await Array.fromAsync(client.backup(options)) : undefined
      const removal: Removal = { startedAt: performance.now(), isWhole: true, removes }
      model.removals.push(removal)
      model.hasRestoredBackup ||= backup !== undefined
      await client.aliases.remove(job.name, options).then(
        () => end(removal, true),
        () => end(removal, false)
      )
      for (const run of model.runs) model.restored.add(run)
      const isInTime = (): boolean => performance.now() - undo.startedAt < GRACE_PERIOD
      try {
        const outcomes =
          backup && (await Array.fromAsync(client.restore(Readable.from(backup), { ...options, cids: [cid] })))
        const { warning = '' } = backup === undefined ? await client.trash.restore(cid, options) : {}
        const isComplete = outcomes
          ? isInTime() && outcomes.every(({ outcome }) => outcome !== 'failed')
          : !warning.includes('purged')
        if (!isComplete) throw new Error('the alias has not returned completely')
        removal.undo = end(undo, true)
      } finally {
        // A backup has no content.
        if (backup !== undefined && removal.undo === undefined) for (const run of model.runs) run.isDoubtful = true
      }
    })
  }

  async #restore(cid: CID, host: Host): Promise<Tree> {
    const target = join(this.#history.testbed.home, cid.toString())
    await this.#ctl(host, 'get', '--output', target, cid.toString())
    const tree = treeOf(target)
    rmSync(target, { recursive: true })
    return tree
  }

  /** @throws Error with the output, unless the command exits with 0 */
  async #ctl(host: Host, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.#history.testbed.ctl(host, ...args)
    if (code !== 0) throw new Error(`exit status ${code}: ${stdout}${stderr}`)
    return stdout.trim()
  }
}

function findProblem(
  model: SnapshotModel<Snapshot>,
  run: Snapshot,
  versions: readonly AliasVersion[]
): string | undefined {
  const versionOf = (each: Snapshot): AliasVersion | undefined => versions.find(({ cid }) => cid.equals(each.cid))
  const version = versionOf(run)
  if (version === undefined) return model.isPromised(run) ? 'is not a version of its alias' : undefined
  if (run.isDoubtful === true) return undefined
  if (version.state === 'pending' || version.state === 'retrying') return `is ${version.state}`
  const isSpared = model.restored.size > 0 && version.keptBy?.includes('restored') === true
  const listed = model.runs.filter((each) => versionOf(each) !== undefined)
  return model.isDisplaced(run, listed) && !isSpared ? 'is still a version, although no rule keeps it' : undefined
}

function end<T extends Step>(step: T, isAcknowledged: boolean): T {
  return Object.assign(step, { endedAt: performance.now(), isAcknowledged })
}

function operationOf({ name }: Pick<Job, 'name'>): string {
  return `snapshot-${name}`
}

/** Empty if the host lacks the alias. */
async function versionsOf({ client }: Host, name: string): Promise<Alias['versions']> {
  const options = { signal: AbortSignal.timeout(10_000) }
  const exists = (await client.aliases.list(options)).some((alias) => alias.name === name)
  return exists ? (await client.aliases.get(name, options)).versions : []
}

/** The acknowledged runs that a host has, newest first. */
async function listedRuns(host: Host, { name, model }: Job): Promise<Snapshot[]> {
  const live = (await versionsOf(host, name)).filter(({ state }) => state !== 'failed')
  return live.flatMap(({ cid }) => model.runs.filter((run) => cid.equals(run.cid)))
}

function treeOf(directory: string): Tree {
  const paths = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
  return Object.fromEntries(paths.map((path) => [relative(directory, path), hash('sha256', readFileSync(path))]))
}
