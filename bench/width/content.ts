import { readFileSync } from 'node:fs'
import { ctl } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { runProgram } from '../../e2e/harness/process.ts'
import { childrenOf, peakMemory } from '../lib/process-cost.ts'
import type { Scenario } from '../lib/scenario.ts'
import { ipfs, KUBO_BIN, Stack } from '../lib/stack.ts'
import { AS_SHIPPED, call, expectLines, poll, succeed, upload } from './calls.ts'
import { fileName, Sources } from './sources.ts'
import { Stopwatch } from './stopwatch.ts'
import type { RowOptions } from './stopwatch.ts'

/** At size 1: the bytes of the large file, and the files of the tree and of the flat directory. */
const AMOUNTS = { file: 6 << 20, tree: 400, flat: 800 }

const SLOW = { isInMean: true }
const ONCE = { isOnce: true }
const OURS = { isOursOnly: true }

/** The CIDs of a large file, a tree of small files, and a flat directory. */
type Roots = Record<keyof typeof AMOUNTS, string>

/** Uploads and reads through each interface, on three peers with three replicas. */
export const widthContent: Scenario = {
  name: 'width-content',
  hasDefaultSafeguards: true,
  async run(context) {
    if (!Stack.supports(context)) return []
    const watch = new Stopwatch(context)
    using sources = new Sources(context.width.isRealContent)
    await using stack = await startThree(new Stack(context, 0, AS_SHIPPED), watch)
    const rows = new ContentRows(stack, watch, sources)
    await rows.add(sources.file(2 << 20))
    for (const size of context.width.sizes) {
      watch.size = size
      const roots = await rows.uploads()
      await rows.otherUploads()
      await rows.dags(roots)
      await rows.files(roots)
      await rows.store()
      await rows.erasureCoded()
    }
    // A peer that is killed leaves no profile.
    await Promise.all(stack.cluster.peers.map((peer) => peer.stop()))
    return watch.figures
  }
}

export async function startThree(stack: Stack, watch: Stopwatch): Promise<Stack> {
  await using parts = new AsyncDisposableStack()
  parts.use(stack)
  for (let i = 0; i < 3; i++) await stack.add()
  await stack.cluster.settled()
  watch.cpu = () => stack.cpu()
  parts.move()
  return stack
}

class ContentRows {
  readonly #stack: Stack
  readonly #peer: Peer
  readonly #watch: Stopwatch
  readonly #sources: Sources

  constructor(stack: Stack, watch: Stopwatch, sources: Sources) {
    this.#stack = stack
    this.#peer = stack.cluster.at(0)
    this.#watch = watch
    this.#sources = sources
  }

  /** Ends when all IPFS nodes have the pin. @returns the CID */
  async add(...words: string[]): Promise<string> {
    const cid = await ctl(this.#peer, ['add', '-Q', ...words])
    for (const peer of this.#stack.cluster.peers) await poll(() => ipfs(peer, `pin/ls?type=recursive&arg=${cid}`))
    return cid
  }

  async uploads(): Promise<Roots> {
    const watch = this.#watch
    const sources = this.#sources
    for (const command of ['add', 'add --wait'])
      await watch.row(`ctl ${command}: 1 kB`, () => ctl(this.#peer, `${command} -Q ${sources.file(1000)}`))
    const file = sources.file(this.#amount('file'))
    const tree = sources.tree(this.#amount('tree'))
    const flat = sources.flat(this.#amount('flat'))
    const roots = {
      file: await watch.step('ctl add: file', () => this.add(file), SLOW),
      tree: await watch.step('ctl add -r: tree', () => this.add('-r', tree), SLOW),
      flat: await watch.step('ctl add -r: flat directory', () => this.add('-r', flat), SLOW)
    }
    await watch.row('ctl add: file again', () => this.add(file), { ...SLOW, ...ONCE })
    await watch.row('ctl add -r: tree again', () => this.add('-r', tree), { ...SLOW, ...ONCE })
    return roots
  }

  async otherUploads(): Promise<void> {
    const sources = this.#sources
    const { rest, ipfsProxy } = this.#peer
    const size = this.#amount('file')
    for (const flags of ['--local', '--chunker rabin', '--chunker buzhash', '--hash blake2b-256', '--hash blake3']) {
      const prepare = (): string => sources.file(size)
      await this.#prepared(`ctl add ${flags}: file`, prepare, (path) => this.add(...flags.split(' '), path), SLOW)
    }
    const shards = `shard=true&shard-size=${Math.max(1 << 20, Math.ceil(size / 4))}&replication-min=3&replication-max=3`
    for (const [name, url] of [
      ['REST POST /add?shard=true: file', `${rest}/add?${shards}`],
      ['proxy POST /add: file', `${ipfsProxy}/add`]
    ] as const)
      await this.#prepared(
        name,
        () => upload(sources.bytes(size)),
        (body) => call(`POST ${url}`, body),
        SLOW
      )
    const car = (): string => sources.car(this.#amount('tree'))
    await this.#prepared('ctl add --format car: tree', car, (path) => this.add('--format', 'car', path), SLOW)
    await this.#prepared(
      'proxy POST /dag/import: tree',
      () => upload(readFileSync(car())),
      (body) => call(`POST ${ipfsProxy}/dag/import`, body)
    )
  }

  /** Reads of whole DAGs. */
  async dags(roots: Roots): Promise<void> {
    const watch = this.#watch
    const { ipfsProxy } = this.#peer
    for (const kind of ['file', 'tree'] as const) {
      const cid = roots[kind]
      const isTree = kind === 'tree'
      // A file of a tree adds at least its CID to each response.
      const minBytes = this.#amount(kind) * (isTree ? 30 : 1)
      const read = (name: string, line: string, isInMean = false): Promise<void> =>
        watch.row(`${name}: ${kind}`, () => call(line, { minBytes }), { isInMean })
      await watch.row(`ctl get: ${kind}`, () => this.#ctlOrKubo('get', '-o', this.#sources.path(), cid), SLOW)
      await read('gateway CAR', `GET ${this.#gateway}/${cid}?format=car`)
      await read('gateway TAR', `GET ${this.#gateway}/${cid}?format=tar`, isTree)
      await read('proxy POST /get', `POST ${ipfsProxy}/get?arg=${cid}`, isTree)
      await read('proxy POST /dag/export', `POST ${ipfsProxy}/dag/export?arg=${cid}`, isTree)
      await watch.row(`proxy POST /dag/stat: ${kind}`, () =>
        call(`POST ${ipfsProxy}/dag/stat?progress=false&arg=${cid}`)
      )
      const refs = (): Promise<void> => call(`POST ${ipfsProxy}/refs?recursive=true&arg=${cid}`)
      await watch.row(`proxy POST /refs -r: ${kind}`, refs, { isInMean: isTree })
      await watch.row(`ctl verify: ${kind}`, () => ctl(this.#peer, ['verify', cid]), OURS)
    }
  }

  /** Reads of one file or directory. */
  async files({ file, flat }: Roots): Promise<void> {
    const watch = this.#watch
    const { rest, ipfsProxy } = this.#peer
    const whole = { minBytes: this.#amount('file') }
    await watch.row('gateway: file', () => call(`GET ${this.#gateway}/${file}`, whole))
    await watch.row('proxy POST /cat: file', () => call(`POST ${ipfsProxy}/cat?arg=${file}`, whole))
    await watch.row('REST GET /content: file', () => call(`GET ${rest}/content/${file}`, whole), OURS)
    const entries = this.#amount('flat')
    const names = { minBytes: entries * fileName(0).length }
    const page = { ...names, headers: { accept: 'text/html' } }
    await watch.row('ctl ls: flat directory', () => expectLines(this.#ctlOrKubo('ls', flat), entries), SLOW)
    await watch.row('proxy POST /ls: flat directory', () => call(`POST ${ipfsProxy}/ls?arg=${flat}`, names), SLOW)
    await watch.row('gateway: flat directory', () => call(`GET ${this.#gateway}/${flat}/`, page))
    await watch.row('REST GET /content: flat directory', () => call(`GET ${rest}/content/${flat}`), OURS)
    const entry = `${flat}/${fileName(7)}`
    await watch.row('gateway: one entry', () => call(`GET ${this.#gateway}/${entry}`))
    await watch.row('proxy POST /cat: one entry', () => call(`POST ${ipfsProxy}/cat?arg=${entry}`))
    await watch.row('ctl pin add --no-status PATH', () => ctl(this.#peer, `pin add --no-status /ipfs/${entry}`))
  }

  /** Commands that go through all blocks or pins of a node. */
  async store(): Promise<void> {
    const watch = this.#watch
    const peer = this.#peer
    await watch.row('proxy POST /pin/verify', () => call(`POST ${peer.ipfsProxy}/pin/verify`), SLOW)
    await watch.row('proxy POST /refs/local', () => call(`POST ${peer.ipfsProxy}/refs/local`))
    await watch.row('node POST /pin/ls', () => call(`POST ${peer.ipfsRpc}/pin/ls`), SLOW)
    await watch.row('ctl ipfs gc', () => ctl(peer, 'ipfs gc'), ONCE)
    if (!watch.isOurs) return
    const { pid } = peer.daemon
    for (const [part, id] of [
      ['peer', pid],
      ['node', childrenOf(pid)[0]]
    ] as const)
      watch.figures.push({ name: `peak memory of the ${part}`, value: peakMemory(id), unit: 'MiB', size: watch.size })
  }

  /** Removes its pins, which would add to the work of our side at the next size. */
  async erasureCoded(): Promise<void> {
    const watch = this.#watch
    for (const kind of ['file', 'tree'] as const) {
      const adding = `ctl add, coded 2+1: ${kind}`
      const getting = `ctl get, coded 2+1: ${kind}`
      if (!watch.isOurs || !watch.wants(adding, getting)) continue
      const command = `add -r -Q --wait --data-shards 2 --parity-shards 1 ${this.#sources[kind](this.#amount(kind))}`
      const cid = await watch.step(adding, () => ctl(this.#peer, command))
      await watch.row(getting, () => ctl(this.#stack.cluster.at(1), ['get', '-o', this.#sources.path(), cid]), ONCE)
      await ctl(this.#peer, ['pin', 'rm', '--wait', cid])
      await ctl(this.#peer, 'trash empty --force')
    }
  }

  get #gateway(): string {
    return `http://127.0.0.1:${this.#stack.gatewayPort(this.#peer)}/ipfs`
  }

  #amount(kind: keyof Roots): number {
    return Math.round(AMOUNTS[kind] * this.#watch.size)
  }

  /** A row whose input is made before the clock starts. */
  async #prepared<T>(
    name: string,
    prepare: () => T,
    action: (input: T) => Promise<unknown>,
    options?: RowOptions
  ): Promise<void> {
    if (!this.#watch.wants(name)) return
    const input = prepare()
    await this.#watch.row(name, () => action(input), { ...options, ...ONCE })
  }

  /** The Go release reads no content, so its users run Kubo's command. */
  #ctlOrKubo(...words: string[]): Promise<string> {
    if (this.#watch.isOurs) return ctl(this.#peer, words)
    const api = `--api=${this.#peer.env.CLUSTER_IPFSHTTP_NODEMULTIADDRESS}`
    const quiet = words[0] === 'get' ? ['--progress=false'] : []
    return succeed(runProgram(KUBO_BIN ?? 'ipfs', [api, ...words, ...quiet], { env: { HOME: this.#peer.directory } }))
  }
}
