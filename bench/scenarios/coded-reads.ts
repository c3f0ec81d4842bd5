import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ctl, OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { noise } from '../lib/noise.ts'
import { cpuOfRuns, peakMemory } from '../lib/process-cost.ts'
import { copyRealTree } from '../lib/real-content.ts'
import { withPrefix } from '../lib/scenario.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { median } from '../lib/statistics.ts'
import { Stack } from '../lib/stack.ts'

const SIZES = {
  small: { blocks: 2000, files: 200 },
  full: { blocks: 100_000, files: 35_000 },
  large: { blocks: 1_000_000, files: 35_000 }
}
const REDUNDANCY = { replicated: '--replication 3', 'erasure-coded': '--redundancy standard' }
const BLOCK_SIZE = 32
/** Content below 1 MiB would be replicated instead, and then read from the local node. */
const SMALL_PIN = { blocks: 100, blockSize: 32 << 10 }
/** Files of one block. They lie in the middle of the pin, so that neither end of it is a shortcut. */
const PROBES = 21

/** Reads single files of a large erasure-coded pin after a restart, with all six peers and with four. */
export const codedReads: Scenario = {
  name: 'coded-reads',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    const { blocks } = SIZES[context.scale]
    await using stack = new Stack(context)
    for (let i = 0; i < 6; i++) await stack.add()
    await stack.cluster.settled()
    const reader = stack.cluster.at(0)
    const pins = {
      small: await addProbes(reader, SMALL_PIN),
      [`${blocks} blocks`]: await addProbes(reader, { blocks, blockSize: BLOCK_SIZE })
    }
    const figures: Figure[] = []
    for (const state of ['healthy', 'two peers lost']) {
      if (state !== 'healthy') for (const peer of stack.cluster.peers.slice(4)) await peer.killWithNode()
      await stack.restart(reader)
      figures.push(...(await readProbes(reader, pins)).map((figure) => withPrefix(`${state}, `, figure)))
      figures.push({ name: `${state}: peak memory of the peer`, value: peakMemory(reader.daemon.pid), unit: 'MiB' })
    }
    return figures
  }
}

/** Restores a real tree from three replicas, and from an erasure code, on four peers. */
export const codedRestore: Scenario = {
  name: 'coded-restore',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    const figures: Figure[] = []
    for (const [name, flags] of Object.entries(REDUNDANCY)) {
      await using stack = new Stack(context)
      for (let i = 0; i < 4; i++) await stack.add()
      await stack.cluster.settled()
      const peer = stack.cluster.at(0)
      const tree = join(peer.directory, 'tree')
      copyRealTree(tree, SIZES[context.scale].files)
      const cid = await ctl(peer, `add -r -H -Q --wait ${flags} --allocations ${peer.id} ${tree}`)
      const get = [join(peer.bins, 'ipfs-cluster-ctl'), '--host', `/ip4/127.0.0.1/tcp/${peer.restPort}`, 'get']
      const start = performance.now()
      const before = stack.cpu()
      const client = await cpuOfRuns([...get, '-o', `${tree}.copy`, cid], 1)
      figures.push(
        { name, value: (performance.now() - start) / 1000, unit: 's' },
        { name: `${name}: CPU of the client`, value: client, unit: 's' },
        { name: `${name}: CPU`, value: client + stack.cpu() - before, unit: 's' }
      )
    }
    return figures
  }
}

async function addProbes(peer: Peer, { blocks, blockSize }: typeof SMALL_PIN): Promise<string> {
  const tree = join(peer.directory, `tree${blocks}`)
  mkdirSync(join(tree, 'b'), { recursive: true })
  for (const [i, name] of ['a', 'c'].entries())
    writeFileSync(join(tree, name), noise(blocks + i, (blocks * blockSize) / 2))
  for (let i = 0; i < PROBES; i++) writeFileSync(join(tree, `b/${i}`), noise(blocks + 2 + i, BLOCK_SIZE))
  return ctl(peer, `add -r -Q --wait --data-shards 4 --parity-shards 2 --chunker size-${blockSize} ${tree}`)
}

/** Reads from the pins in turn, so that the background work after a restart affects all of them. */
async function readProbes(peer: Peer, pins: Record<string, string>): Promise<Figure[]> {
  const readings = Object.entries(pins).map(([name, cid]) => ({ name, cid, times: [] as number[] }))
  for (let i = 0; i < PROBES; i++) {
    for (const { name, cid, times } of readings) {
      const start = performance.now()
      const response = await fetch(`${peer.rest}/content/${cid}/b/${i}`)
      const body = await response.text()
      if (!response.ok) throw new Error(`${name}: ${body}`)
      times.push(performance.now() - start)
    }
  }
  return readings.flatMap(({ name, times }) => [
    { name: `${name}: first read`, value: times[0] ?? NaN, unit: 'ms' },
    { name: `${name}: second read`, value: times[1] ?? NaN, unit: 'ms' },
    { name: `${name}: later reads`, value: median(times.slice(2)), unit: 'ms' }
  ])
}
