import { randomBytes } from 'node:crypto'
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { defaultAddParams } from '@ipfs-cluster/api'
import type { AddEntry } from '@ipfs-cluster/client'
import { clientOf } from '../../e2e/harness/client.ts'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { Link } from '../../e2e/harness/link.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import type * as Incremental from '../../packages/snapshots/src/writer/incremental.ts'
import type { LocalEntry } from '../../packages/snapshots/src/files/interface.ts'
import type * as DagBuilders from '../../packages/snapshots/src/writer/dag-builder.ts'
import type * as ObjectCaches from '../../packages/snapshots/src/writer/object-cache.ts'
import type * as Objects from '../../packages/snapshots/src/writer/objects.ts'
import type * as DirectoryWriters from '../../packages/snapshots/src/writer/directory-writer.ts'
import { hasRestic, runClient } from '../lib/client-run.ts'
import type { ClientRun } from '../lib/client-run.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { Stack, ipfs } from '../lib/stack.ts'
import { median } from '../lib/statistics.ts'

const CTL = join(OUR_BINS, 'ipfs-cluster-ctl')

const FILES = { small: 600, full: 20_000, large: 200_000 }

/** Runs with one changed file, of which the median counts. */
const NIGHTS = 3

/**
 * Snapshots of a home directory with three replicas: the first one, and later ones after one file has changed. With `--large`,
 * only encrypted ones. Needs GNU time. If restic is installed, it saves the tree in one local repository.
 */
export const nightly: Scenario = {
  name: 'nightly',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    using directory = temporaryDirectory()
    const home = new Home(directory.path, FILES[context.scale])
    const figures = context.scale === 'large' ? [] : await home.add(context, 'plain', ['--encrypt=false'])
    await runClient(home.path, CTL, ['key', 'add'])
    figures.push(...(await home.add(context, 'encrypted', ['--encrypt'])))
    if (!context.usesRestic || !(await hasRestic())) return figures
    await runClient(home.path, 'restic', ['init'])
    return [...figures, ...(await home.measure('restic', () => runClient(home.path, 'restic', ['backup', home.tree])))]
  }
}

/** Reads one file of an encrypted directory of a million. Only the files of its neighboring pages have content. */
export const oneFile: Scenario = {
  name: 'one-file',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    using directory = temporaryDirectory()
    await using stack = new Stack(context)
    const peer = await stack.add()
    const count = context.scale === 'small' ? 5000 : 1_000_000
    const publicKey = (await runClient(directory.path, CTL, ['key', 'add'])).stdout.trim()
    const root = await addSyntheticTree(peer, count, publicKey)
    using link = await Link.open(peer.restPort)
    const words = ['--host', link.host, 'get', '-o', '-', `${root}/${pathOf(count / 2)}`]
    const { stdout, seconds, peak } = await runClient(directory.path, CTL, words)
    if (stdout !== pathOf(count / 2)) throw new Error(`get has printed ${stdout}`)
    const name = `get of one file among ${count}`
    return [
      { name, value: seconds, unit: 's' },
      { name: `${name}: fetched`, value: link.bytes.down / 1e6, unit: 'MB' },
      { name: `${name}: peak memory of the client`, value: peak, unit: 'MiB' }
    ]
  }
}

class Home {
  readonly path: string
  readonly tree: string
  readonly #count: number

  /** The sizes of the files are log-normal, with a median of 1,500 bytes. */
  constructor(path: string, count: number) {
    this.path = path
    this.tree = join(path, 'tree')
    this.#count = count
    for (let i = 0; i < count; i++) {
      const normal = Math.sqrt(-2 * Math.log(1 - Math.random())) * Math.cos(2 * Math.PI * Math.random())
      const file = join(this.tree, pathOf(i))
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, randomBytes(16 + Math.floor(1500 * Math.exp(1.3 * normal))))
    }
  }

  /** Runs the job with a new cluster. */
  async add(context: ScenarioContext, mode: string, flags: readonly string[]): Promise<Figure[]> {
    await using stack = new Stack(context)
    for (let i = 0; i < 3; i++) await stack.add()
    await stack.cluster.settled()
    const peer = stack.cluster.at(0)
    const job = ['add', '--archive', '--alias', mode, '--rmin', '3', '--rmax', '3', '--wait', '-Q', ...flags, this.tree]
    const roots: string[] = []
    const figures = await this.measure(mode, async () => {
      const run = await runClient(this.path, CTL, ['--host', `/ip4/127.0.0.1/tcp/${peer.restPort}`, ...job])
      roots.unshift(run.stdout.trim())
      return run
    })
    const { Added } = JSON.parse(
      (await ipfs(peer, `cluster/compare?arg=${roots[0]}&arg=${roots[1]}`)).trim().split('\n').at(-1) ?? ''
    ) as { Added: number }
    return [...figures, { name: `${this.#count} files, ${mode}: stored per replica`, value: Added / 1e6, unit: 'MB' }]
  }

  async measure(mode: string, job: () => Promise<ClientRun>): Promise<Figure[]> {
    const first = await job()
    const later: ClientRun[] = []
    while (later.length < NIGHTS) {
      appendFileSync(join(this.tree, pathOf(this.#count / 2)), 'changed\n')
      later.push(await job())
    }
    const name = `${this.#count} files, ${mode}`
    return [
      { name: `${name}: first run`, value: first.seconds, unit: 's' },
      { name: `${name}: first run, peak memory`, value: first.peak, unit: 'MiB' },
      { name: `${name}: one changed`, value: median(later.map(({ seconds }) => seconds)), unit: 's' },
      { name: `${name}: peak memory`, value: Math.max(...later.map(({ peak }) => peak)), unit: 'MiB' }
    ]
  }
}

/** In the order of the rows of an encrypted directory. */
function pathOf(i: number): string {
  const digits = (size: number, width: number): string => String(Math.floor(i / size)).padStart(width, '0')
  return `projects/project-${digits(4800, 3)}/packages/module-${digits(240, 4)}/source-${digits(12, 5)}/document-${digits(1, 7)}.txt`
}

/** Loads a module of the writer from the commit that is measured, whose `get` may not read today's format. */
async function loadWriter<T>(name: string): Promise<T> {
  return (await import(join(OUR_BINS, '../../packages/snapshots/src/writer', `${name}.ts`))) as T
}

/** @returns the CID of its root */
async function addSyntheticTree(peer: Peer, count: number, publicKey: string): Promise<string> {
  const { profileOf } = await loadWriter<typeof Incremental>('incremental')
  const { DagBuilder } = await loadWriter<typeof DagBuilders>('dag-builder')
  const { ObjectCache } = await loadWriter<typeof ObjectCaches>('object-cache')
  const { encryptingStore, randomId } = await loadWriter<typeof Objects>('objects')
  const { DirectoryWriter } = await loadWriter<typeof DirectoryWriters>('directory-writer')
  async function* tree(): AsyncGenerator<LocalEntry, void, void> {
    yield { type: 'directory', name: 'tree' }
    for (let i = 0; i < count; i++) {
      const content = Buffer.from(Math.abs(i - count / 2) < 2000 ? pathOf(i) : '')
      yield { type: 'file', name: `tree/${pathOf(i)}`, size: content.length, content }
    }
  }
  const params = defaultAddParams()
  const recipients = [{ key: publicKey, role: 'writer' }]
  const header = {
    alias: '',
    owner: '',
    history: randomId(),
    counter: 0,
    key: randomId() + randomId(),
    options: '',
    recipients
  }
  const entries: AddEntry[] = []
  const onFile = (path: string, content: Uint8Array): void =>
    void entries.push({ type: 'file', name: `encrypted/${path}`, content })
  const store = encryptingStore(recipients, new DagBuilder(profileOf(params)), onFile)
  await new DirectoryWriter({ header, identities: [], store, cache: new ObjectCache() }).write(tree())
  return String((await Array.fromAsync(clientOf(peer).add(entries, params))).at(-1)?.cid)
}
