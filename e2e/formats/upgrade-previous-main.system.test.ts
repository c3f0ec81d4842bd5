/** Upgrades from the programs of the previous main, which the test commands build from git. */
import { hash, randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { Alias, parseCid } from '@ipfs-cluster/api'
import { expect } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { root } from '../../scripts/lib/project.ts'
import { readExamples } from '../docs/examples.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'
import { add, Load, request, statusOf } from './upgrade.shared.ts'

const SETTINGS = {
  ...LONG_GRACE_PERIOD,
  CLUSTER_CRDT_CLUSTERNAME: 'family',
  // With two peers, each upload needs both versions.
  CLUSTER_REPLICATIONFACTORMIN: '2',
  CLUSTER_REPLICATIONFACTORMAX: '2',
  CLUSTER_ACCESS_UNPINAFTER: '1s'
}

type Files = Record<string, string>

/** The account that runs the nightly job of the README. */
class Owner {
  /** The content of `photos` in each version, oldest first. */
  readonly versions: Files[] = []
  readonly #home: string
  #bins = ''

  constructor({ directory }: Peer) {
    this.#home = directory
    mkdirSync(join(directory, 'photos'))
    // No later version uploads this file again.
    writeFileSync(join(directory, 'photos/first.jpg'), randomBytes(1_500_000))
  }

  /** Replaces the programs on the PATH of the job. */
  install(bins: string): void {
    rmSync(join(this.#home, 'bin'), { force: true })
    symlinkSync(bins, join(this.#home, 'bin'))
    this.#bins = bins
  }

  /** The README of the installed programs. */
  get #readme(): string {
    return join(this.#bins, '../../README.md')
  }

  /** The example of the README that contains a text. */
  example(text: string): string {
    const examples = readExamples(relative(root, this.#readme)).filter(({ code }) => code.includes(text))
    expect(examples).toHaveLength(1)
    return examples[0]!.code
  }

  /** @returns what cron would mail */
  async run(script: string): Promise<string> {
    const env = { HOME: this.#home, PATH: `${this.#home}/bin:/usr/bin:/bin` }
    const { code, stdout, stderr } = await runProgram('bash', ['-ec', script], { cwd: this.#home, env })
    if (code !== 0) throw new Error(`${script} exited with ${code}: ${stdout}${stderr}`)
    return stdout + stderr
  }

  /** Replaces a photo, and runs the job. */
  async night(script = './snapshot-photos'): Promise<string> {
    const number = this.versions.length + 1
    rmSync(join(this.#home, `photos/${number - 1}.jpg`), { force: true })
    writeFileSync(join(this.#home, `photos/${number}.jpg`), randomBytes(200_000))
    this.versions.push(this.#read('photos'))
    return await this.run(script)
  }

  /** Restores a version with the command of the README; by default, the newest one. */
  async restore(number?: number): Promise<Files> {
    const [command] = /ipfs-cluster-ctl get [^`]* restored @photos/.exec(readFileSync(this.#readme, 'utf8'))!
    rmSync(join(this.#home, 'restored'), { recursive: true, force: true })
    await this.run(number === undefined ? command : `${command}@${number}`)
    return this.#read('restored')
  }

  #read(directory: string): Files {
    const path = join(this.#home, directory)
    return Object.fromEntries(readdirSync(path).map((name) => [name, hash('sha256', readFileSync(join(path, name)))]))
  }
}

/** The CIDs of the versions of the alias `photos`, by their number. */
async function historyOf(peer: Peer): Promise<Map<number, string>> {
  const { versions } = Alias.fromJSON(JSON.parse((await request(peer, 'GET /aliases/photos')).text))
  return new Map(versions.map(({ version, cid }) => [Number.parseInt(version), String(cid)]))
}

/** Checks that an upload, a change of its pin and a revocation on one peer take effect on the other. */
async function expectChangesToArrive(from: Peer, to: Peer, token: string): Promise<void> {
  const cid = await add(from, `from ${from.id}`)
  expect(cid).toBeDefined()
  for (const peer of [from, to]) await until(() => storesIntact(peer, parseCid(cid!)))
  await ctl(from, `pin add --no-status --name renamed ${cid}`)
  await until(async () => (await request(to, `GET /allocations/${cid}`)).text.includes('renamed'))

  expect(await statusOf(to, token)).toBe(200)
  await ctl(from, `token rm ${token}`)
  await until(async () => (await statusOf(to, token)) === 401)
}

needs('linux', 'bash', 'previous-main').it(
  'upgrades a cluster with its own name one peer at a time, and the job of the README continues',
  async () => {
    const previous = pathOf('previous-main')
    await using cluster = new TestCluster({ env: SETTINGS })
    const first = await cluster.make(previous, { ipfsPort: undefined, init: [] })
    const second = await cluster.make(previous, { ipfsPort: undefined, init: [] })
    await cluster.joinAll(cluster.peers)
    await ctl(first, 'user add alice')
    const newToken = (): Promise<string> => ctl(first, 'token add --user alice')
    const tokens = [await newToken(), await newToken(), await newToken()] as const

    const owner = new Owner(first)
    owner.install(previous)
    await owner.run(`ipfs-cluster-ctl context add home --host ${first.rest}; ipfs-cluster-ctl context use home`)
    await owner.run(owner.example('key add'))
    await owner.night(owner.example('cat > snapshot-photos'))
    for (let i = 0; i < 2; i++) expect(await owner.night()).toBe('')

    await using load = new Load(cluster.peers)
    await load.progress()
    async function upgrade(peer: Peer): Promise<void> {
      await peer.stop()
      peer.bins = OUR_BINS
      await peer.start()
      await cluster.settled()
      await load.progress()
    }

    await upgrade(first)
    await expectChangesToArrive(first, second, tokens[0])
    await expectChangesToArrive(second, first, tokens[1])
    expect(await owner.night()).toBe('')
    const before = await historyOf(first)
    await upgrade(second)
    await load.progress()
    await load[Symbol.asyncDispose]()

    // The script stays as the previous README wrote it. Unchanged photos add no version.
    owner.install(OUR_BINS)
    expect(await owner.run('./snapshot-photos')).toBe('')
    expect([...before.keys()]).toEqual([4, 3, 2, 1])
    expect(await historyOf(first)).toEqual(before)
    for (let i = 0; i < 3; i++) expect(await owner.night()).toBe('')
    await owner.night(owner.example('cat > snapshot-photos'))

    // Retention keeps the newest five and the oldest. At midnight, it also keeps one of the other two.
    await until(async () => (await historyOf(second)).has(8) && (await historyOf(second)).size < 8)
    const after = await historyOf(second)
    expect([...after.keys()]).toEqual(expect.arrayContaining([8, 7, 6, 5, 4, 1]))
    const pruned = [...before].filter(([number]) => !after.has(number))
    for (const [, cid] of pruned)
      await until(async () => (await request(first, `GET /allocations/${cid}`)).status === 404)

    await load.verify()
    for (const peer of cluster.peers) {
      for (const cid of after.values()) expect([cid, await storesIntact(peer, parseCid(cid))]).toEqual([cid, true])
      expect(await Promise.all(tokens.map((token) => statusOf(peer, token)))).toEqual([401, 401, 200])
      // The test has users, but neither a list of trusted peers nor required credentials.
      await until(async () => (await peer.ctl('health', 'checks', '--skip', 'wildcard,api')).code === 0)
    }
    for (const number of [1, 4, 5]) expect(await owner.restore(number)).toEqual(owner.versions[number - 1])
    expect(await owner.restore()).toEqual(owner.versions.at(-1))
  },
  600_000
)
