import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../../e2e/harness/cluster.ts'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { Follower } from '../../e2e/harness/follower.ts'
import { startMockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import type { MockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { ctl } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { Publisher, templateOf } from '../../e2e/harness/publisher.ts'
import { cidTexts } from '../lib/cids.ts'
import { exportLine } from '../lib/export-lines.ts'
import { cpuOf, peakMemory } from '../lib/process-cost.ts'
import type { Scenario, ScenarioContext } from '../lib/scenario.ts'
import { AS_SHIPPED, call, expectLines, pinningService, poll, succeed } from './calls.ts'
import { Stopwatch } from './stopwatch.ts'

/** At size 1. */
const PINS = 3000

/** With the default, a peer of the Go release can wait a minute for its first pin. */
const TUNING = { CLUSTER_CRDT_REBROADCASTINTERVAL: '2s' }

/** Bytes of a CID, which each line of a listing has. */
const CID_LENGTH = 59

const SLOW = { isInMean: true }
const OURS = { isOursOnly: true }

/** A large pinset through each interface, on three peers and a follower whose IPFS nodes are mocks. */
export const widthPinset: Scenario = {
  name: 'width-pinset',
  hasDefaultSafeguards: true,
  async run(context) {
    const watch = new Stopwatch(context)
    for (const size of context.width.sizes) {
      watch.size = size
      await using rows = new PinsetRows(context, watch)
      await rows.fill()
      await rows.commands()
      await rows.requests()
      await rows.changes()
      // Comes later, because a stopped follower delays the status of the pins that are allocated to it.
      await rows.follower()
      await rows.bulkChanges()
      await rows.restart()
    }
    return watch.figures
  }
}

class PinsetRows implements AsyncDisposable {
  readonly #parts = new AsyncDisposableStack()
  readonly #directory = this.#parts.use(temporaryDirectory()).path
  readonly #cluster: TestCluster
  readonly #bins: string
  readonly #watch: Stopwatch
  readonly #cids: readonly string[]
  /** Pins that no row has changed, and CIDs that are not pinned. */
  readonly #untouched: string[]
  readonly #unpinned = cidTexts('new', Infinity)

  constructor({ bins, env }: ScenarioContext, watch: Stopwatch) {
    this.#cluster = this.#parts.use(new TestCluster({ intervals: 'default', env: { ...TUNING, ...env } }))
    this.#bins = bins
    this.#watch = watch
    this.#cids = [...cidTexts('width', Math.round(PINS * watch.size))]
    this.#untouched = this.#cids.slice(1)
    watch.cpu = () => cpuOf(this.#cluster.peers.filter(({ running }) => running).map(({ daemon }) => daemon))
  }

  get #peer(): Peer {
    return this.#cluster.at(0)
  }

  async fill(): Promise<void> {
    const nodes = [await this.#mock(), await this.#mock(), await this.#mock()]
    for (const { port } of nodes) await this.#cluster.make(this.#bins, { ...AS_SHIPPED, ipfsPort: port })
    const file = join(this.#directory, 'pins.json')
    writeFileSync(file, this.#cids.map((cid, i) => exportLine(cid, i)).join(''))
    const { peers } = this.#cluster
    for (const peer of peers) {
      const others = peers.filter((other) => other !== peer)
      peer.env.CLUSTER_PEERADDRESSES = others.map(({ swarmAddress }) => swarmAddress).join()
    }
    const start = async (i: number): Promise<void> => {
      await this.#cluster.at(i).start('rest')
      await poll(() => nodes[i]?.pinned === this.#cids.length)
    }
    const watch = this.#watch
    await watch.step('service state import', () => succeed(this.#peer.service(['state', 'import', '-f', file])), SLOW)
    await watch.step('service daemon: until the node has all pins', () => start(0), SLOW)
    await watch.step('service daemon: two peers join and pin all', () => Promise.all([start(1), start(2)]), SLOW)
    await this.#cluster.settled()
  }

  async commands(): Promise<void> {
    const watch = this.#watch
    const listing = (command: string) => () => expectLines(ctl(this.#peer, command), this.#cids.length)
    await watch.row('ctl pin ls', listing('pin ls'))
    await watch.row('ctl --enc json pin ls', listing('--enc json pin ls'))
    for (const command of ['status', 'status --local']) await watch.row(`ctl ${command}`, listing(command), SLOW)
    await watch.row('ctl recover', () => ctl(this.#peer, 'recover'), SLOW)
    await watch.row('ctl --enc table status', listing('--enc table status'), OURS)
    for (const command of [
      'peers ls',
      'status --filter error',
      'status --filter queued,pinning',
      'health graph',
      'health metrics freespace',
      'status CID',
      'pin ls CID',
      'recover CID'
    ])
      await watch.row(`ctl ${command}`, () => ctl(this.#peer, this.#fill(command)))
    for (const command of [
      'overview',
      'health checks',
      'safety',
      'status --count',
      'status --name 77',
      'status --why CID',
      'pin ls --name 77',
      'pin ls --metadata k=77',
      'pin ls --newest --limit 10',
      'pin ls --count',
      'ipfs untracked',
      'trash ls',
      'rebalance --dry-run',
      'ec ls'
    ]) {
      // Status 2 reports a warning.
      await watch.row(`ctl ${command}`, () => succeed(this.#peer.ctl(...this.#fill(command).split(' ')), [0, 2]), OURS)
    }
  }

  async requests(): Promise<void> {
    const all = { minBytes: this.#cids.length * CID_LENGTH }
    await this.#request('REST GET /allocations', all)
    await this.#request('REST POST /pins/recover', SLOW)
    for (const line of ['REST GET /pins', 'proxy POST /pin/ls', 'proxy POST /pin/ls?stream=true'])
      await this.#request(line, { ...all, ...SLOW })
    for (const line of [
      ...['/id', '/peers', '/pins?filter=error', '/health/graph', '/pins/CID', '/allocations/CID'].map(
        (path) => `REST GET ${path}`
      ),
      ...['/pin/ls?arg=CID', '/repo/stat', '/version'].map((path) => `proxy POST ${path}`),
      ...['', '?limit=1000', '?name=pin+77', '?name=IN+77&match=ipartial', '?status=failed', '?cid=CID', '/CID'].map(
        (query) => `pinsvc GET /pins${query}`
      )
    ])
      await this.#request(line)
    // The web console makes these requests.
    for (const path of [
      '/overview',
      '/health/checks',
      '/safety',
      '/pins/counts',
      '/pins?limit=50',
      '/pins?limit=50&name=77'
    ])
      await this.#request(`REST GET ${path}`, OURS)
  }

  async follower(): Promise<void> {
    const watch = this.#watch
    if (!watch.wants('follow run: until the node has all pins', 'follow list', 'follow list: stopped')) return
    await using publisher = await Publisher.start(join(this.#directory, 'published'))
    const url = publisher.publish('service.json', templateOf(this.#peer))
    const node = await this.#mock()
    const everywhere = (await ctl(this.#peer, 'pin ls')).match(/Repl\. Factor: -1/g)?.length ?? 0
    const follower = new Follower({ directory: this.#directory, bins: this.#bins, ipfsPort: node.port })
    this.#parts.defer(() => follower.dispose())
    await succeed(follower.command('init', url))
    await watch.step('follow run: until the node has all pins', async () => {
      await follower.run()
      await poll(() => node.pinned >= everywhere)
    })
    const peers = watch.cpu
    watch.cpu = () => peers() + cpuOf([follower.program])
    const list = (count: number) => () => expectLines(succeed(follower.command('list')), count)
    await watch.row('follow list', list(everywhere), SLOW)
    await follower.stop()
    watch.cpu = peers
    // The Go release cannot read its default datastore here, and prints nothing.
    await watch.row('follow list: stopped', list(watch.isOurs ? everywhere : 0), SLOW)
  }

  async changes(): Promise<void> {
    const watch = this.#watch
    for (const line of [
      'REST POST /pins/NEW',
      'REST DELETE /pins/OLD',
      'proxy POST /pin/add?arg=NEW',
      'proxy POST /pin/rm?arg=OLD',
      'pinsvc DELETE /pins/OLD'
    ])
      await this.#request(line)
    await watch.row('pinsvc POST /pins', () =>
      call(`POST ${pinningService(this.#peer)}/pins`, {
        headers: { 'content-type': 'application/json' },
        body: this.#fill('{"cid":"NEW"}')
      })
    )
    for (const command of [
      'pin add NEW --rmin 2 --rmax 3',
      'pin add --no-status NEW',
      'pin rm OLD',
      'pin rm --no-status OLD',
      'pin update OLD NEW'
    ])
      await watch.row(`ctl ${command}`, () => ctl(this.#peer, this.#fill(command)))
    await watch.row('ctl pin set --name x OLD', () => ctl(this.#peer, this.#fill('pin set --name x OLD')), OURS)
  }

  async bulkChanges(): Promise<void> {
    const watch = this.#watch
    const once = { ...OURS, isOnce: true }
    const list = [...cidTexts('list', this.#cids.length / 10)].join('\n')
    await watch.row(
      'ctl pin add -: a tenth more',
      () => succeed(this.#peer.ctlWithInput(list, ['pin', 'add', '-'])),
      once
    )
    for (const verb of ['export', 'restore'])
      await watch.row(
        `ctl backup ${verb}`,
        () => ctl(this.#peer, ['backup', verb, join(this.#directory, 'backup')]),
        once
      )
  }

  async restart(): Promise<void> {
    const watch = this.#watch
    const peer = this.#peer
    const peak = peakMemory(peer.daemon.pid)
    watch.figures.push({ name: 'peak memory of a peer', value: peak, unit: 'MiB', size: watch.size })
    await watch.step('service daemon: stop with all pins', () => peer.stop())
    const file = join(this.#directory, 'export.json')
    await watch.row('service state export', () => succeed(peer.service(['state', 'export', '-f', file])), SLOW)
    await watch.step('service daemon: restart, until REST answers', () => peer.start('rest'))
    // A peer that is killed leaves no profile. A Go peer can hang if it is stopped before it is ready.
    if (watch.isOurs) await Promise.all(this.#cluster.peers.map((each) => each.stop()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync()
  }

  /** @param name - an API, a method and a path */
  #request(name: string, options: { minBytes?: number; isInMean?: boolean; isOursOnly?: boolean } = {}): Promise<void> {
    const [api, method, path = ''] = name.split(' ')
    const peer = this.#peer
    const base = api === 'REST' ? peer.rest : api === 'proxy' ? peer.ipfsProxy : pinningService(peer)
    return this.#watch.row(name, () => call(`${method} ${base}${this.#fill(path)}`, options), options)
  }

  /** Replaces `CID` by a pin that stays, `OLD` by a pin that may change, and `NEW` by a CID that is not pinned. */
  #fill(text: string): string {
    return text
      .replace('CID', () => String(this.#cids[0]))
      .replace('OLD', () => String(this.#untouched.pop()))
      .replace('NEW', () => String(this.#unpinned.next().value))
  }

  async #mock(): Promise<MockIpfs> {
    return this.#parts.adopt(await startMockIpfs(), (node) => node.stop())
  }
}
