import { rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import { runProgram } from '../../e2e/harness/process.ts'
import { hasRestic, runClient } from '../lib/client-run.ts'
import type { ClientRun } from '../lib/client-run.ts'
import { sizeOf } from '../lib/disk.ts'
import { RealContent } from '../lib/real-content.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { Stack } from '../lib/stack.ts'

const CTL = join(OUR_BINS, 'ipfs-cluster-ctl')
const FILES = { small: 300, full: 20_000, large: 20_000 }
const MIB = 1 << 20

/** A program that saves and restores snapshots. Each source has its own history. */
interface Tool {
  readonly name: string
  save(history: string, source: string): Promise<ClientRun>
  /** @returns the run, and the path of the restored source */
  restore(history: string, source: string, target: string): Promise<[ClientRun, string]>
  /** Bytes on the disk of one replica. */
  stored(): number
}

/**
 * Snapshots and full restores of real content, plain and encrypted, with three replicas. Needs GNU time and tar. If restic is
 * installed, it does the same with one local repository.
 */
export const snapshot: Scenario = {
  name: 'snapshot',
  run: (context) => measure(context, 3, FILES[context.scale], (bench) => bench.run(context))
}

/** Like restic, one replica writes each byte once. */
export const photos: Scenario = {
  name: 'photos',
  run: (context) => measure(context, 1, 0, (bench) => bench.photos())
}

async function measure(
  context: ScenarioContext,
  replicas: number,
  files: number,
  steps: (bench: Measurements) => Promise<void>
): Promise<Figure[]> {
  if (context.bins !== OUR_BINS) return []
  using directory = temporaryDirectory()
  const home = directory.path
  const content = new RealContent(home, files)
  await runClient(home, CTL, ['key', 'add'])
  await using stack = new Stack(context)
  const tools = await clusterTools(stack, home, replicas)
  if (context.usesRestic && (await hasRestic())) tools.push(await restic(home))
  const bench = new Measurements(tools, content, join(home, 'restored'))
  await steps(bench)
  return bench.figures
}

class Measurements {
  readonly figures: Figure[] = []
  readonly #tools: readonly Tool[]
  readonly #content: RealContent
  readonly #target: string

  constructor(tools: readonly Tool[], content: RealContent, target: string) {
    this.#tools = tools
    this.#content = content
    this.#target = target
  }

  async run({ scale }: ScenarioContext): Promise<void> {
    const content = this.#content
    this.figures.push(
      { name: 'tree', value: sizeOf(content.paths.tree) / MIB, unit: 'MiB' },
      { name: 'file', value: statSync(content.paths.file).size / MIB, unit: 'MiB' }
    )
    await this.#save('tree', 'first run')
    await this.#restore('tree')
    content.changeFiles(1)
    await this.#save('tree', 'one changed')
    content.changeFiles(100)
    await this.#save('tree', 'a hundred changed')
    await this.#save('database', 'first run')
    content.changeDatabase()
    await this.#save('database', 'second run')
    await content.writeTar()
    await this.#save('tar', 'first run')
    content.changeFiles(1)
    await content.writeTar()
    await this.#save('tar', 'second run')
    if (scale === 'small') return
    await this.#save('file', 'first run')
    await this.#restore('file')
    await this.photos()
  }

  async photos(): Promise<void> {
    this.#content.writePhotos()
    await this.#save('photos', 'first run')
    await this.#restore('photos')
  }

  async #save(kind: keyof RealContent['paths'], step: string): Promise<void> {
    for (const tool of this.#tools) {
      const before = tool.stored()
      const name = `${kind}, ${step}, ${tool.name}`
      this.#report(name, await tool.save(kind, this.#content.paths[kind]))
      this.figures.push({ name: `${name}: stored`, value: (tool.stored() - before) / MIB, unit: 'MiB' })
    }
  }

  async #restore(kind: keyof RealContent['paths']): Promise<void> {
    const source = this.#content.paths[kind]
    for (const tool of this.#tools) {
      const [run, restored] = await tool.restore(kind, source, this.#target)
      const { code, stdout } = await runProgram('diff', ['-rq', source, restored])
      if (code !== 0) throw new Error(`${tool.name} has restored other content: ${stdout}`)
      rmSync(this.#target, { recursive: true })
      this.#report(`${kind}, restore, ${tool.name}`, run)
    }
  }

  #report(name: string, { seconds, peak }: ClientRun): void {
    this.figures.push({ name, value: seconds, unit: 's' }, { name: `${name}: peak memory`, value: peak, unit: 'MiB' })
  }
}

async function clusterTools(stack: Stack, home: string, replicas: number): Promise<Tool[]> {
  for (let i = 0; i < replicas; i++) await stack.add()
  await stack.cluster.settled()
  const peer = stack.cluster.at(0)
  const measureCtl = (...words: string[]): Promise<ClientRun> =>
    runClient(home, CTL, ['--host', `/ip4/127.0.0.1/tcp/${peer.restPort}`, ...words])
  const job = ['add', '--archive', `--rmin=${replicas}`, `--rmax=${replicas}`, '--wait', '-Q']
  return ['plain', 'encrypted'].map((name) => ({
    name,
    save: (history, source) =>
      measureCtl(...job, `--encrypt=${name === 'encrypted'}`, '--alias', `${name}-${history}`, source),
    restore: async (history, _, target) => [
      await measureCtl('get', '--archive', '-o', target, `@${name}-${history}`),
      target
    ],
    stored: () => sizeOf(join(peer.directory, 'peer/ipfs/blocks'))
  }))
}

/** Each history has its own repository, because the cluster shares no encrypted content between aliases either. */
async function restic(home: string): Promise<Tool> {
  const run = (history: string, ...words: string[]): Promise<ClientRun> =>
    runClient(home, 'restic', ['--repo', join(home, 'restic', history), '--quiet', ...words])
  for (const history of ['tree', 'file', 'database', 'tar', 'photos']) await run(history, 'init')
  return {
    name: 'restic',
    save: (history, source) => run(history, 'backup', source),
    restore: async (history, source, target) => [
      await run(history, 'restore', 'latest', '--target', target),
      target + source
    ],
    stored: () => sizeOf(join(home, 'restic'))
  }
}
