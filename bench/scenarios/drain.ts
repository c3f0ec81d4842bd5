import { setTimeout as sleep } from 'node:timers/promises'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { ipfsPins } from '../../e2e/harness/pins.ts'
import { freePorts } from '../../e2e/harness/ports.ts'
import { until } from '../../e2e/harness/until.ts'
import { noise } from '../lib/noise.ts'
import { bytesRead, childrenOf } from '../lib/process-cost.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { ipfs, post, Stack } from '../lib/stack.ts'
import { formOf, largeFile, tree } from './content.ts'

const VERSIONS = 30
const LARGE_FILES = 4
const SIZES = {
  small: { shared: 50, mebibytes: 2, files: 100 },
  full: { shared: 400, mebibytes: 64, files: 5000 }
}

/** Milliseconds between two checks whether a drain has ended. */
const POLL_INTERVAL = 50

/** Drains of one peer into another, both with the embedded node. Each ends when the old holder has released all its pins. */
export const drain: Scenario = {
  name: 'drain',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    const { shared, mebibytes, files } = SIZES[context.scale === 'small' ? 'small' : 'full']
    await using stack = new Stack(context)
    const drains = await Drains.start(stack)
    await drains.measure('warm-up', [largeFile(2, 0)])
    const large = Array.from({ length: LARGE_FILES }, (_, i) => largeFile(mebibytes, 1 + i))
    return [
      ...(await drains.measure(`drain ${VERSIONS} versions of ${shared} files`, versions(shared))),
      ...(await drains.measure(`drain ${LARGE_FILES} files of ${mebibytes} MiB`, large)),
      ...(await drains.measure(`drain a tree of ${files} files`, [tree(files, 100_000)]))
    ]
  }
}

class Drains {
  readonly #stack: Stack
  readonly #source: Peer
  readonly #target: Peer
  readonly #metricsPort: number

  private constructor(stack: Stack, metricsPort: number) {
    this.#stack = stack
    this.#source = stack.cluster.at(0)
    this.#target = stack.cluster.at(1)
    this.#metricsPort = metricsPort
  }

  static async start(stack: Stack): Promise<Drains> {
    await stack.add()
    const [port = 0] = await freePorts(1)
    const env = {
      CLUSTER_METRICS_ENABLESTATS: 'true',
      CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}`
    }
    await stack.add(0, env)
    await stack.cluster.settled()
    return new Drains(stack, port)
  }

  /** Adds each upload to the old holder only, and drains that. */
  async measure(name: string, uploads: Iterable<FormData>): Promise<Figure[]> {
    const source = this.#source
    const target = this.#target
    await this.#ctl('cordon', target.id)
    let count = 0
    for (const upload of uploads) {
      await post(`${source.rest}/add?stream-channels=false&replication-min=1&replication-max=1`, upload)
      count++
    }
    await until(async () => (await ipfsPins(source.ipfsRpc)).length === count)
    await this.#ctl('cordon', '--cancel', target.id)
    const before = await this.#counters()
    const figures = await this.#stack.measure(name, async () => {
      await post(`${source.rest}/peers/${source.id}/drain`)
      while ((await ipfsPins(source.ipfsRpc)).length > 0) await sleep(POLL_INTERVAL)
    })
    const after = await this.#counters()
    await this.#ctl('drain', '--cancel', source.id)
    const grown = (key: keyof Counters): number => after[key] - before[key]
    return [
      ...figures,
      { name: `${name}: verified reads of each block`, value: grown('verified') / grown('blocks'), unit: 'times' },
      // The transfer accounts for 1. The rest includes samples, and the reads of the node while it pins.
      { name: `${name}: bytes read by the new node`, value: grown('read') / grown('size'), unit: 'times the content' }
    ]
  }

  async #counters(): Promise<Counters> {
    const metrics = await (await fetch(`http://127.0.0.1:${this.#metricsPort}/metrics`)).text()
    const verified = [...metrics.matchAll(/^ipfscluster_verified_blocks_total\S* (\d+)/gm)]
    const stat = JSON.parse(await ipfs(this.#target, 'repo/stat')) as { NumObjects: number; RepoSize: number }
    return {
      blocks: stat.NumObjects,
      size: stat.RepoSize,
      verified: verified.reduce((sum, [, value]) => sum + Number(value), 0),
      read: childrenOf(this.#target.daemon.pid).reduce((sum, pid) => sum + bytesRead(pid), 0)
    }
  }

  async #ctl(...args: string[]): Promise<void> {
    const { code, stderr } = await this.#source.ctl('peers', ...args)
    if (code !== 0) throw new Error(`peers ${args.join(' ')} failed: ${stderr}`)
  }
}

/** Totals of the new holder. `size` and `read` are bytes. */
type Counters = Record<'blocks' | 'size' | 'verified' | 'read', number>

/** The same tree, with one further file that differs in each version. */
function* versions(files: number): Generator<FormData> {
  for (let i = 0; i < VERSIONS; i++) {
    const form = tree(files, 10_000)
    for (const [field, file] of formOf([['tree/version', noise(1000 + i, 4096)]])) form.append(field, file)
    yield form
  }
}
