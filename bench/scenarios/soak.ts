/**
 * Looks for leaks. Three peers and a follower do mixed work on a pinset of constant size, while one peer restarts
 * regularly. Memory, file descriptors and disk use must level off.
 */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { Follower } from '../../e2e/harness/follower.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { Publisher, templateOf } from '../../e2e/harness/publisher.ts'
import { noise } from '../lib/noise.ts'
import { childrenOf, memory } from '../lib/process-cost.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { ipfs, post, Stack } from '../lib/stack.ts'
import { formOf } from './content.ts'

/** The work of one cycle ends with a garbage collection and a measurement. */
const CYCLES = { small: 3, full: 15, large: 45 }
const CYCLE_SECONDS = { small: 10, full: 60, large: 60 }
const CYCLES_PER_RESTART = 3
const ROUND_MILLISECONDS = 1000
const PINS = 100
const FILE_SIZE = 64 << 10
/** The largest number of periods for which the scenario reports figures. */
const PERIODS = 5

/**
 * The defaults keep old versions of an alias for an hour, the trash for a day and the history forever, so disk use could
 * not level off within a run.
 */
const RETENTION = {
  CLUSTER_ACCESS_UNPINAFTER: '30s',
  CLUSTER_TRASHRETENTION: '30s',
  CLUSTER_CRDT_HISTORY: '2m',
  CLUSTER_STATELESS_AUDITINTERVAL: '1m'
}

export const soak: Scenario = {
  name: 'soak',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    await using parts = new AsyncDisposableStack()
    const { path } = parts.use(temporaryDirectory())
    const stack = parts.use(new Stack({ ...context, env: { ...context.env, ...RETENTION } }))
    const first = await stack.add()
    const second = await stack.add()
    const restarted = await stack.add()
    await stack.cluster.settled()

    const template = templateOf(first)
    template.consensus.crdt = { ...template.consensus.crdt, trusted_peers: [first.id, second.id, restarted.id] }
    const publisher = parts.use(await Publisher.start(join(path, 'published')))
    const env = { CLUSTER_CRDT_HISTORY: RETENTION.CLUSTER_CRDT_HISTORY }
    const follower = new Follower({ directory: join(path, 'home'), env })
    parts.defer(() => follower.dispose())
    await follower.run('--init', publisher.publish('service.json', template), '--embedded-ipfs')

    const workload = new Workload([first, second])
    const samples: Figure[][] = []
    for (let cycle = 1; cycle <= CYCLES[context.scale]; cycle++) {
      const seconds = CYCLE_SECONDS[context.scale]
      const restarts = cycle % CYCLES_PER_RESTART === 0
      if (restarts) await (cycle % 2 === 0 ? restarted.killWithNode() : restarted.stop())
      await workload.runFor(seconds / 4, !restarts)
      if (restarts) await stack.restart(restarted, [follower.id])
      await workload.runFor((3 * seconds) / 4, true)

      for (const peer of stack.cluster.peers) await ipfs(peer, 'repo/gc')
      await (await follower.callNode('repo/gc')).text()
      samples.push([
        ...usage('first peer', first.daemon.pid, first.directory),
        ...usage('second peer', second.daemon.pid, second.directory),
        ...usage('restarted peer', restarted.daemon.pid, restarted.directory),
        ...usage('follower', follower.program.pid, follower.home)
      ])
    }
    return [
      ...meansByPeriod(samples),
      { name: 'rounds', value: workload.rounds, unit: 'rounds' },
      { name: 'failed rounds', value: workload.failures, unit: 'rounds' },
      { name: 'pins of the follower at the end', value: (await follower.pinned()).length, unit: 'pins' }
    ]
  }
}

/** Each round adds a file, reads it, and removes the oldest pin. Some rounds also list, verify or update an alias. */
class Workload {
  rounds = 0
  failures = 0
  readonly #peers: readonly [Peer, Peer]
  readonly #pins: string[] = []

  constructor(peers: readonly [Peer, Peer]) {
    this.#peers = peers
  }

  /** @param canEncode - whether enough peers are up for an erasure-coded pin */
  async runFor(seconds: number, canEncode: boolean): Promise<void> {
    const end = performance.now() + 1000 * seconds
    while (performance.now() < end) {
      const pause = sleep(ROUND_MILLISECONDS)
      await this.#round(this.rounds++, canEncode).catch((error: unknown) => {
        this.failures++
        console.error(error)
      })
      await pause
    }
  }

  async #round(round: number, canEncode: boolean): Promise<void> {
    const [writer, reader] = round % 2 === 0 ? this.#peers : [this.#peers[1], this.#peers[0]]
    const isCoded = canEncode && round % 25 === 0
    const content = noise(round, isCoded ? 32 * FILE_SIZE : FILE_SIZE)
    const query = isCoded ? 'erasure=true&data-shards=2&parity-shards=1' : `replication=${round % 3 === 0 ? 2 : -1}`
    const response = await post(`${writer.rest}/add?stream-channels=false&${query}`, formOf([['file', content]]))
    const { cid } = (JSON.parse(response) as { cid: string }[]).at(-1)!
    this.#pins.push(cid)
    if (this.#pins.length > PINS) await request(`${reader.rest}/pins/${this.#pins.shift()}`, 'DELETE')

    const read = await request(`${writer.rest}/content/${cid}`)
    if (Buffer.compare(read, content) !== 0) throw new Error(`${cid} has other bytes`)
    if (round % 5 === 0) await request(`${reader.rest}/pins`)
    if (round % 10 === 0) await post(`${writer.rest}/add?alias=home&keep=3`, formOf([['file', content.subarray(1)]]))
    if (round % 20 === 0) await writer.ctl('verify', cid)
  }
}

async function request(url: string, method = 'GET'): Promise<Uint8Array> {
  const response = await fetch(url, { method })
  if (!response.ok) throw new Error(`${method} ${url} failed with status ${response.status}: ${await response.text()}`)
  return response.bytes()
}

/** Measures a program together with its IPFS node. */
function usage(name: string, pid: number, directory: string): Figure[] {
  const descriptors = [pid, ...childrenOf(pid)].flatMap((each) => readdirSync(`/proc/${each}/fd`))
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' })
  const sizes = files.map((file) => statSync(join(directory, file), { throwIfNoEntry: false })?.size ?? 0)
  return [
    { name: `${name}: private memory`, value: memory(pid, 'RssAnon'), unit: 'MiB' },
    { name: `${name}: descriptors`, value: descriptors.length, unit: 'descriptors' },
    { name: `${name}: disk`, value: sizes.reduce((sum, size) => sum + size, 0) / 2 ** 20, unit: 'MiB' }
  ]
}

function meansByPeriod(samples: readonly Figure[][]): Figure[] {
  const length = Math.ceil(samples.length / PERIODS)
  const periods = [...Map.groupBy(samples, (_, index) => Math.floor(index / length)).values()]
  return (samples[0] ?? []).flatMap(({ name, unit }, position) =>
    periods.map((period, index) => {
      const total = period.reduce((sum, sample) => sum + sample[position]!.value, 0)
      return { name: `${name}, period ${index + 1}`, value: total / period.length, unit }
    })
  )
}
