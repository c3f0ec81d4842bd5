/** Looks for costs that grow faster than their input. Each step runs at one size and at ten times that size, in new clusters. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { QUICK } from '../../e2e/harness/cluster.ts'
import { ctl, OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { ipfsPins } from '../../e2e/harness/pins.ts'
import { until } from '../../e2e/harness/until.ts'
import { noise } from '../lib/noise.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { ipfs, post, Stack } from '../lib/stack.ts'
import { formOf, tree } from './content.ts'

/** Ten times the versions must stay within the limit of 400 for an alias. */
const SIZES = {
  small: { blocks: 200, versions: 5, files: 200 },
  full: { blocks: 2000, versions: 40, files: 20_000 }
}
const FACTOR = 10
/** The smaller pin has to be large enough for `ec convert` to choose an erasure code. */
const BLOCK_SIZE = 1024
const SHARD_SIZE = 500 * BLOCK_SIZE
const HISTORY = 50

/** The query of `POST /add`, and the level to which `ec convert` changes the pin. */
const KINDS = {
  replicated: { query: 'replication=2', level: 'standard' },
  sharded: { query: `replication=2&shard=true&shard-size=${SHARD_SIZE}`, level: 'standard' },
  'erasure-coded': { query: `erasure=true&data-shards=2&parity-shards=1&shard-size=${SHARD_SIZE}`, level: 'none' }
}

/** CPU seconds of all peers and nodes, by step. */
type Costs = Map<string, number>

export const growth: Scenario = {
  name: 'growth',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    const { blocks, versions } = SIZES[context.scale === 'small' ? 'small' : 'full']
    const figures: Figure[] = []
    for (const [name, kind] of Object.entries(KINDS))
      figures.push(...(await compare(name, 'block', blocks, (count) => pinCosts(context, kind, count))))
    figures.push(...(await compare('alias', 'version', versions, (count) => versionCosts(context, count))))
    return figures
  }
}

/** An empty peer fetches an alias with all its versions, and one that has the same changes in a single version. */
export const aliasReplacement: Scenario = {
  name: 'alias-replacement',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    const { files } = SIZES[context.scale === 'small' ? 'small' : 'full']
    return [...(await replaceHolder(context, files, 1)), ...(await replaceHolder(context, files, HISTORY))]
  }
}

async function compare(
  name: string,
  unit: string,
  count: number,
  measure: (count: number) => Promise<Costs>
): Promise<Figure[]> {
  const small = await measure(count)
  const large = await measure(FACTOR * count)
  return [...small].flatMap(([step, seconds]) => {
    const before = (1e6 * seconds) / count
    const after = (1e6 * (large.get(step) ?? NaN)) / (FACTOR * count)
    return [
      { name: `${name}, ${step}: CPU with ${count}`, value: before, unit: `µs per ${unit}` },
      { name: `${name}, ${step}: CPU with ${FACTOR * count}`, value: after, unit: `µs per ${unit}` },
      { name: `${name}, ${step}: growth`, value: after / before, unit: 'times' }
    ]
  })
}

/** The first peer stores nothing, and handles all requests. */
async function pinCosts(context: ScenarioContext, kind: (typeof KINDS)['sharded'], blocks: number): Promise<Costs> {
  // Peers must notice a failure soon, but survive a busy machine.
  await using stack = new Stack({ ...context, env: { ...context.env, ...QUICK, CLUSTER_MONITORPINGINTERVAL: '5s' } })
  // After two losses, four holders remain for the erasure code of the last step.
  for (let i = 0; i < 7; i++) await stack.add()
  await stack.cluster.settled()
  const first = stack.cluster.at(0)
  const holders = (): Peer[] => stack.cluster.peers.slice(1).filter(({ running }) => running)
  const { costs, step } = steps(stack)
  await ctl(first, `peers cordon ${first.id}`)
  const content = noise(blocks, blocks * BLOCK_SIZE)

  const untilPinned = (): Promise<void> =>
    until(async () => (await (await fetch(`${first.rest}/pins?filter=queued,pinning`)).text()) === '')
  const add = async (): Promise<string> => {
    const url = `${first.rest}/add?chunker=size-${BLOCK_SIZE}&${kind.query}`
    const lines = (await post(url, formOf([['file', content]]))).trim().split('\n')
    const added = JSON.parse(lines.find((line) => line.includes('"file"')) ?? '') as { cid: string }
    await untilPinned()
    return added.cid
  }
  const cid = await step('add', add)
  await expectSharded(first, kind !== KINDS.replicated)
  const read = async (name: string): Promise<void> => {
    const bytes = await step(name, async () => (await fetch(`${first.rest}/content/${cid}`)).bytes())
    if (Buffer.compare(bytes, content) !== 0)
      throw new Error(`${name} has returned other bytes: ${String(Buffer.from(bytes.subarray(0, 200)))}`)
    await ipfs(first, 'repo/gc')
  }
  await read('read')
  await step('verify', () => ctl(first, `verify ${cid}`))

  const drained = await mostAllocated(first, holders())
  await step('drain', () => ctl(first, `peers drain --wait ${drained.id}`))
  // A retained copy would save the later steps their work.
  await drained.killWithNode()

  const lost = await mostAllocated(first, holders())
  await lost.killWithNode()
  await stack.cluster.settled()
  await read('degraded read')
  await step('rebuild', () => ctl(first, `peers drain --wait ${lost.id}`))
  await step('remove', async () => {
    await ctl(first, `pin rm --force ${cid}`)
    for (const peer of holders()) {
      await until(async () => (await ipfsPins(peer.ipfsRpc)).length === 0)
      await ipfs(peer, 'repo/gc')
    }
  })
  await add()
  await step('convert', async () => {
    await ctl(first, `ec convert --redundancy ${kind.level} ${cid}`)
    await untilPinned()
  })
  await expectSharded(first, kind.level !== 'none')
  return costs
}

async function versionCosts(context: ScenarioContext, versions: number): Promise<Costs> {
  await using stack = new Stack(context)
  const peer = await stack.add()
  await stack.cluster.settled()
  const { costs, step } = steps(stack)
  const hasPins = (count: number): Promise<void> => until(async () => (await ipfsPins(peer.ipfsRpc)).length === count)
  const hasVersions = (count: number): Promise<void> =>
    until(async () => {
      const alias = (await (await fetch(`${peer.rest}/aliases/home`)).json()) as { versions: { state: string }[] }
      return alias.versions.length === count && alias.versions.every(({ state }) => state !== 'pending')
    })
  const backup = join(peer.directory, 'backup')

  await step('add', async () => {
    for (let i = 0; i < versions; i++)
      await post(`${peer.rest}/add?alias=home&keep=${versions}`, formOf([['file', noise(i, 1000)]]))
    await hasPins(versions)
    await hasVersions(versions)
  })
  await step('backup', () => ctl(peer, `backup export ${backup}`))
  await step('prune', async () => {
    await ctl(peer, 'alias set home --keep 1')
    await hasVersions(1)
  })
  await ctl(peer, 'alias rm --force home')
  await step('restore', async () => {
    await ctl(peer, `backup restore ${backup}`)
    await hasVersions(versions)
  })
  return costs
}

async function replaceHolder(context: ScenarioContext, files: number, versions: number): Promise<Figure[]> {
  await using stack = new Stack(context)
  const first = await stack.add()
  await stack.cluster.settled()
  const form = tree(files, 0)
  const changes = Array.from({ length: HISTORY - 1 }, (_, i) => ({ path: `new${i}`, bytes: noise(files + i, 4096) }))
  for (const { path, bytes } of versions === 1 ? changes : [])
    for (const [field, file] of formOf([[`tree/${path}`, bytes]])) form.append(field, file)
  await post(`${first.rest}/add?stream-channels=false&alias=home&keep=${versions}`, form)
  for (const { path, bytes } of versions === 1 ? [] : changes) {
    const file = join(first.directory, 'file')
    writeFileSync(file, bytes)
    await ctl(first, `alias put --wait home/${path} ${file}`)
  }
  // The first node also has a provisional pin for the file of each edit.
  const hasAll = (peer: Peer): Promise<void> => until(async () => (await ipfsPins(peer.ipfsRpc)).length >= versions)
  await hasAll(first)
  return await stack.measure(`fetch ${versions} of ${HISTORY} versions`, async () => hasAll(await stack.add()))
}

function steps(stack: Stack): { costs: Costs; step: <T>(name: string, action: () => Promise<T>) => Promise<T> } {
  const costs: Costs = new Map()
  async function step<T>(name: string, action: () => Promise<T>): Promise<T> {
    const before = stack.cpu()
    const result = await action()
    costs.set(name, stack.cpu() - before)
    return result
  }
  return { costs, step }
}

/** The number of stored blocks would mislead, because a peer also stores the blocks that it has only read. */
async function mostAllocated(first: Peer, peers: readonly Peer[]): Promise<Peer> {
  const pins = await pinsOf(first)
  const counts = peers.map(({ id }) => pins.filter(({ allocations }) => allocations?.includes(id)).length)
  const peer = peers[counts.indexOf(Math.max(...counts))]
  if (peer === undefined) throw new Error('no peer is running')
  return peer
}

/** A peer stores replicas when it cannot encode the content, and the figures would then have the wrong name. */
async function expectSharded(peer: Peer, expected: boolean): Promise<void> {
  const isSharded = (await pinsOf(peer)).some(({ type }) => type === 'meta-pin')
  if (isSharded !== expected) throw new Error(`the pin is ${isSharded ? 'sharded' : 'replicated'}`)
}

async function pinsOf(peer: Peer): Promise<{ type: string; allocations: string[] | null }[]> {
  const text = await (await fetch(`${peer.rest}/allocations?filter=all`)).text()
  return JSON.parse(`[${text.trim().replaceAll('\n', ',')}]`) as { type: string; allocations: string[] | null }[]
}
