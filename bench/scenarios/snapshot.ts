import { appendFileSync, cpSync, globSync, lstatSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { Link } from '../../e2e/harness/link.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import { root } from '../../scripts/lib/project.ts'
import { hasRestic, runClient } from '../lib/client-run.ts'
import type { ClientRun } from '../lib/client-run.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { Stack } from '../lib/stack.ts'
import { untilPinned } from './content.ts'

/** Of the link of the client, in bytes per second: 100 Mbit/s. */
const CLIENT_RATE = 12_500_000

const SIZES = { small: { bytes: 4e6, files: 100 }, full: { bytes: 500e6, files: 10_000 } }

/**
 * A client with a slow link adds a real tree with three replicas, and again after one small file has changed. Each step ends when
 * all three IPFS nodes have the pin. Needs GNU time and `ss`. If restic is installed, it saves the tree in one local repository.
 */
export const snapshot: Scenario = {
  name: 'snapshot',
  async run(context) {
    if (!Stack.supports(context)) return []
    using directory = temporaryDirectory()
    const client = new Client(context, directory.path)
    await client.add(['first add', 'second add'], ['--rmin', '3', '--rmax', '3'])
    if (context.bins !== OUR_BINS) return client.figures
    await client.add(['multipart add'], ['--rmin', '3', '--rmax', '3'], true)
    await client.ctl('key', 'add')
    await client.add(
      ['first encrypted add', 'second encrypted add'],
      ['--rmin', '3', '--rmax', '3', '--encrypt', '--alias', 'tree']
    )
    if (await hasRestic()) await client.restic()
    return client.figures
  }
}

class Client {
  readonly figures: Figure[] = []
  readonly #context: ScenarioContext
  readonly #home: string
  readonly #tree: string

  constructor(context: ScenarioContext, home: string) {
    this.#context = context
    this.#home = home
    this.#tree = join(home, 'tree')
    const { bytes, files } = copyTree(this.#tree, SIZES[context.scale === 'small' ? 'small' : 'full'])
    this.figures.push(
      { name: 'tree', value: bytes / 1e6, unit: 'MB' },
      { name: 'tree: files', value: files, unit: 'files' }
    )
  }

  ctl(...words: string[]): Promise<ClientRun> {
    return runClient(this.#home, join(this.#context.bins, 'ipfs-cluster-ctl'), words)
  }

  /** Adds the tree to a new cluster, once for each name. */
  async add(names: readonly string[], flags: readonly string[], isMultipart = false): Promise<void> {
    await using stack = new Stack(this.#context)
    for (let i = 0; i < 3; i++) await stack.add()
    await stack.cluster.settled()
    using link = await Link.open(stack.cluster.at(0).restPort, CLIENT_RATE)
    if (isMultipart) link.onRequest = hideIncrementalUploads
    const traffic = async (): Promise<number> => link.bytes.up + link.bytes.down + (await stack.bytesBetweenHosts())
    for (const name of names) {
      this.#change()
      const [before, sent, start] = [await traffic(), link.bytes.up, performance.now()]
      const { stdout, peak } = await this.ctl('--host', link.host, 'add', '-r', '-H', '-Q', ...flags, this.#tree)
      for (const peer of stack.cluster.peers) await untilPinned(peer, stdout.trim())
      this.#report(name, start, link.bytes.up - sent, peak)
      this.figures.push({ name: `${name}: between machines`, value: ((await traffic()) - before) / 1e6, unit: 'MB' })
    }
  }

  async restic(): Promise<void> {
    await runClient(this.#home, 'restic', ['init'])
    for (const name of ['first restic backup', 'second restic backup']) {
      this.#change()
      const [before, start] = [sizeOf(join(this.#home, 'restic')), performance.now()]
      const { peak } = await runClient(this.#home, 'restic', [
        'backup',
        '--limit-upload',
        String(Math.round(CLIENT_RATE / 1024)),
        this.#tree
      ])
      this.#report(name, start, sizeOf(join(this.#home, 'restic')) - before, peak)
    }
  }

  #change(): void {
    appendFileSync(join(this.#tree, 'notes.txt'), 'changed\n')
  }

  #report(name: string, start: number, sent: number, peak: number): void {
    this.figures.push(
      { name, value: (performance.now() - start) / 1000, unit: 's' },
      { name: `${name}: sent by the client`, value: sent / 1e6, unit: 'MB' },
      { name: `${name}: peak memory of the client`, value: peak, unit: 'MiB' }
    )
  }
}

/** The peer then responds like a Go peer, and the client falls back. */
function hideIncrementalUploads(chunk: Buffer): void {
  if (chunk.toString('latin1', 0, 17) === 'POST /add/missing') chunk.write('POST /add/unknown')
}

function filesBelow(directory: string): { path: string; size: number }[] {
  const all = globSync('**', { cwd: directory }).map((path) => ({ path, stats: lstatSync(join(directory, path)) }))
  return all.flatMap(({ path, stats }) => (stats.isFile() ? { path, size: stats.size } : []))
}

function sizeOf(directory: string): number {
  return filesBelow(directory).reduce((sum, { size }) => sum + size, 0)
}

/** Copies files of the installed dependencies: evenly spaced ones, and then the largest that fit. */
function copyTree(target: string, limit: { bytes: number; files: number }): typeof limit {
  const source = join(root, 'node_modules')
  const all = filesBelow(source).sort((a, b) => b.size - a.size || (a.path < b.path ? -1 : 1))
  const spaced = Array.from(
    { length: limit.files },
    (_, i) => all[Math.floor(((i + 0.5) * all.length) / limit.files)] ?? []
  )
  const copied = { bytes: 0, files: 0 }
  for (const { path, size } of new Set([...spaced.flat(), ...all.slice(0, limit.files / 100)])) {
    if (copied.bytes + size > limit.bytes) continue
    cpSync(join(source, path), join(target, path))
    copied.bytes += size
    copied.files++
  }
  return copied
}
