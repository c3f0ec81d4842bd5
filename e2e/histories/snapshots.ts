import { hash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { parseCid } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { Random } from '../../packages/simulator/src/platform/random.ts'
import type { History, KeptContent, Promises, Workload } from './history.ts'
import type { Host } from './testbed.ts'

/** Each alias has the snapshots of the directory with its name. */
const ALIASES = [
  { name: 'plain', keep: 3, flags: [] },
  { name: 'secret', keep: 3, flags: ['--encrypt'] },
  { name: 'all', keep: 100, flags: [] }
] as const

type Job = (typeof ALIASES)[number]

/** The SHA-256 of each file, by its path. */
type Tree = Record<string, string>

interface Run {
  readonly job: Job
  readonly label: string
  readonly tree: Tree
  /** Absent if the run was not acknowledged. */
  readonly cid: CID | undefined
}

/** A job that changes one file of a directory, and stores the directory as a version of an alias with `ipfs-cluster-ctl`. */
export class Snapshots implements Workload {
  readonly operations = ALIASES.map(operationOf)
  readonly #history: History
  readonly #runs: Run[] = []
  readonly #replicas: number

  constructor(history: History) {
    this.#history = history
    this.#replicas = Math.min(2, history.testbed.hosts.length)
  }

  async run(): Promise<void> {
    const history = this.#history
    const random = history.random('snapshots')
    await this.#ctl(history.pickHost(random), 'key', 'add')
    for (const job of ALIASES) for (let i = 0; i < 5; i++) this.#changeFile(job, random)
    while (!history.isOver) {
      const job = ALIASES.find((each) => !history.hasSucceeded(operationOf(each))) ?? random.pick(ALIASES)
      this.#changeFile(job, random)
      await this.#snapshot(job, history.pickHost(random))
      await history.pause(random.uniform(500, 3000))
    }
  }

  async findUnfinished(): Promise<string | undefined> {
    const [first = [], ...others] = await Promise.all(this.#history.testbed.hosts.map(listVersions))
    const summaryOf = (versions: Alias['versions']): string =>
      versions.map(({ version, state }) => `${version} ${state}`).join()
    if (others.some((versions) => summaryOf(versions) !== summaryOf(first))) return 'the aliases differ between peers'
    const pending = first.find(({ state }) => state === 'pending' || state === 'retrying')
    if (pending !== undefined) return `the version ${pending.version} is ${pending.state}`
    const unlisted = this.#runs.find((run) => this.#isRetained(run) && !first.some(({ cid }) => cid.equals(run.cid)))
    return unlisted && `${unlisted.label} is not a version of its alias`
  }

  /** The aliases decide only about versions that retention may have removed. They cannot excuse the loss of another. */
  async promises(): Promise<Promises> {
    const listed = await listVersions(this.#history.testbed.hosts[0]!)
    const kept: KeptContent[] = []
    const freed: Promises['freed'][number][] = []
    for (const run of this.#runs) {
      const { label, tree, cid } = run
      if (cid === undefined) continue
      const isCertain = this.#isRetained(run)
      const isListed = listed.some((version) => version.cid.equals(cid))
      const matches = async (host: Host): Promise<boolean> => isDeepStrictEqual(await this.#restore(cid, host), tree)
      if (isCertain || isListed) kept.push({ cid, label, isCertain, minReplicas: this.#replicas, matches })
      else freed.push({ cid, label })
    }
    return { kept, freed }
  }

  /** True if a run was acknowledged, and fewer runs have followed it than its alias keeps. */
  #isRetained(run: Run): boolean {
    const newest = this.#runs.filter(({ job }) => job === run.job).slice(-run.job.keep)
    return run.cid !== undefined && newest.includes(run)
  }

  #changeFile({ name }: Job, random: Random): void {
    const path = join(this.#history.testbed.home, name, `directory${random.below(2)}`, `file${random.below(6)}`)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, random.fill(Buffer.alloc(random.pick([1000, 300_000, 700_000]))))
  }

  async #snapshot(job: Job, host: Host): Promise<void> {
    const label = `snapshot${this.#runs.length} of ${job.name}`
    const flags = [...job.flags, `--alias=${job.name}`, `--keep=${job.keep}`, `--replication=${this.#replicas}`]
    const response = await this.#history.attempt({ name: operationOf(job), host, subject: label }, async () =>
      parseCid(
        await this.#ctl(host, 'add', '--archive', '--quieter', '--wait', '--wait-timeout=15s', ...flags, job.name)
      )
    )
    const cid = response?.result
    if (cid !== undefined) this.#history.record({ snapshot: label, cid: cid.toString() })
    this.#runs.push({ job, label, tree: treeOf(join(this.#history.testbed.home, job.name)), cid })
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

function operationOf({ name }: Job): string {
  return `snapshot-${name}`
}

async function listVersions({ client }: Host): Promise<Alias['versions']> {
  return (await client.aliases.list()).flatMap(({ versions }) => versions)
}

function treeOf(directory: string): Tree {
  const paths = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
  return Object.fromEntries(paths.map((path) => [relative(directory, path), hash('sha256', readFileSync(path))]))
}
