import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '@ipfs-cluster/runtime'
import { ctl, OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { addBytes } from '../../e2e/harness/public-network.ts'
import { Crowd, pingsOf } from '../lib/crowd.ts'
import type { LightFollowers } from '../lib/crowd.ts'
import { childrenOf, cpuSeconds, peakMemory } from '../lib/process-cost.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'

/** `followers` includes the real ones. The times are in seconds, and `timeout` applies to each step. */
const SIZES = {
  small: { followers: 22, real: 2, settle: 15, idle: 15, timeout: 60 },
  full: { followers: 200, real: 12, settle: 45, idle: 60, timeout: 90 },
  large: { followers: 1000, real: 12, settle: 60, idle: 60, timeout: 240 }
}

/** Milliseconds between two listings of the pings, each of which costs the peer some CPU time. */
const SAMPLE_INTERVAL = 5000
const POLL_INTERVAL = 500

/** Three trusted peers with real and light followers. A third of all followers are asleep or silent. */
export const crowd: Scenario = {
  name: 'crowd',
  async run({ bins, scale, env }) {
    if (bins !== OUR_BINS) return []
    const { followers, real, settle, idle, timeout } = sizesOf(SIZES[scale])
    const absent = Math.min(Math.floor(followers / 3), followers - real)
    const silent = Math.floor(absent / 2)
    const awake = followers - absent
    const steps = new Steps(timeout)
    steps.add({ name: 'followers', value: followers, unit: '' }, { name: 'awake followers', value: awake, unit: '' })

    await using lab = await Crowd.open(env)
    await lab.startTrusted(followers)
    while (lab.followers.length < real) await lab.addFollower()
    const { peers } = lab.cluster
    const first = lab.cluster.at(0)
    const ping = await realPing(lab, timeout)

    using outages = new Outages(peers)
    const light = lab.addLight('awake', { ping, awake: awake - real, silent })
    const sleepers = lab.addLight('asleep', { ping, awake: absent - silent, silent: 0 })
    await steps.time('all followers join', async (signal) => {
      await retry(signal, () => checkConnected(light, sleepers))
      await retry(signal, () => Promise.all(peers.map((peer) => checkMembers(peer, followers - silent))))
    })
    await lab.putToSleep()
    await sleep(1000 * settle)
    steps.add(...(await measureIdle(lab, idle, followers, awake)))
    const seen = await Promise.all(peers.map((peer) => pingsOf(peer).then(({ size }) => size - peers.length, nan)))
    steps.add({ name: 'followers that count as up, minimum', value: Math.min(...seen), unit: '' })

    await steps.time('pin add --rmin 2 --rmax 3 --wait', async () => {
      await ctl(first, `pin add --rmin 2 --rmax 3 --wait ${await newContent(first)}`)
    })
    let cid = ''
    await steps.time('new pin on all real followers', async (signal) => {
      cid = await newContent(first)
      await ctl(first, `pin add --no-status --rmin -1 --rmax -1 ${cid}`)
      for (const follower of lab.followers) {
        await retry(signal, async () => {
          const pins = await (await follower.callNode('pin/ls?type=recursive')).text()
          if (!pins.includes(cid)) throw new Error(`${follower.id} has not pinned ${cid}`)
        })
      }
    })
    await steps.time('status CID', () => ctl(first, `status ${cid}`))
    steps.add(...outages.end())
    await measureRestart(lab, steps, light, awake)
    return steps.figures
  }
}

/** Applies the variables `IPFS_CLUSTER_BENCH_FOLLOWERS`, `IPFS_CLUSTER_BENCH_REAL` and so on. */
function sizesOf(defaults: typeof SIZES.full): typeof SIZES.full {
  const sizes = { ...defaults }
  for (const key of Object.keys(sizes) as (keyof typeof sizes)[]) {
    const name = `IPFS_CLUSTER_BENCH_${key.toUpperCase()}`
    sizes[key] = Number(process.env[name] ?? sizes[key])
    if (!Number.isInteger(sizes[key]) || sizes[key] < 1) throw new Error(`${name} must be a positive integer`)
  }
  return { ...sizes, real: Math.min(sizes.real, sizes.followers) }
}

async function realPing({ cluster, followers }: Crowd, timeout: number): Promise<string> {
  return retry(AbortSignal.timeout(1000 * timeout), async () => {
    const ping = (await pingsOf(cluster.at(0))).get(followers[0]?.id ?? '')
    if (ping?.includes('ipfs_id') !== true) throw new Error('the first real follower has sent no ping with an IPFS ID')
    return ping
  })
}

async function measureIdle(lab: Crowd, seconds: number, followers: number, awake: number): Promise<Figure[]> {
  const { peers } = lab.cluster
  const before = { bytes: lab.bytesSent(), cpu: peers.map(cpuOfPeer), time: performance.now() }
  await sleep(1000 * seconds)
  const elapsed = (performance.now() - before.time) / 1000
  const rates = lab.bytesSent().map((bytes, i) => (bytes - (before.bytes[i] ?? NaN)) / elapsed / 1000)
  const trusted = Math.max(...rates.slice(0, peers.length))
  const real = rates.slice(peers.length)
  const cpu = Math.max(...peers.map((peer, i) => cpuOfPeer(peer) - (before.cpu[i] ?? NaN)))
  return [
    { name: 'idle: a real follower sends, mean', value: real.reduce((a, b) => a + b) / real.length, unit: 'kB/s' },
    { name: 'idle: a real follower sends, maximum', value: Math.max(...real), unit: 'kB/s' },
    { name: 'idle: the busiest trusted peer sends, per follower', value: trusted / followers, unit: 'kB/s' },
    { name: 'idle: the busiest trusted peer sends, per awake follower', value: trusted / awake, unit: 'kB/s' },
    { name: 'idle: CPU of the busiest trusted peer', value: (100 * cpu) / elapsed, unit: '%' }
  ]
}

/** The times count from the start of the new process. The light followers retry every one to two seconds. */
async function measureRestart(lab: Crowd, steps: Steps, light: LightFollowers, awake: number): Promise<void> {
  const peer = lab.cluster.at(2)
  await steps.time('restart: graceful shutdown', () => peer.stop())
  await peer.kill()
  const ready = lab.cluster.join(peer)
  const afterStart = (name: string, check: () => unknown): Promise<void> =>
    steps.time(`restart: ${name}`, (signal) => ready.then(() => retry(signal, check)))
  await Promise.all([
    steps.time('restart: ready', () => ready),
    afterStart('all awake light followers are connected', () => checkConnected(light)),
    afterStart('all awake followers count as up', () => checkMembers(peer, awake)),
    // Followers can take allocations, so a successful pin does not show that the trusted peers count as up.
    afterStart('all trusted peers count as up', () => checkTrusted(peer, lab.cluster.peers)),
    afterStart('pin add --rmin 3 succeeds', () => ctl(peer, 'pin add --no-status --rmin 3 --rmax 3 bafkqaaa'))
  ])
  const { pid } = peer.daemon
  const peak = [pid, ...childrenOf(pid)].reduce((sum, each) => sum + peakMemory(each), 0)
  steps.add(
    { name: 'restart: CPU until then', value: cpuOfPeer(peer), unit: 's' },
    { name: 'restart: peak memory', value: peak, unit: 'MiB' }
  )
}

/** Collects figures and prints each at once, so that a run that fails later still shows them. */
class Steps {
  readonly figures: Figure[] = []
  readonly #timeout: number

  constructor(timeout: number) {
    this.#timeout = timeout
  }

  add(...figures: readonly Figure[]): void {
    for (const { name, value, unit } of figures) process.stderr.write(`  ${name}: ${+value.toFixed(3)} ${unit}\n`)
    this.figures.push(...figures)
  }

  /** Measures the time of a step. If it fails or times out, the error is printed and the figure is NaN. */
  async time(name: string, step: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    const start = performance.now()
    // This deadline is later than that of the signal, so that the step can report a more specific error.
    const deadline = sleep(1000 * (this.#timeout + 2), undefined, { ref: false }).then(() => {
      throw new Error(`no result after ${this.#timeout} s`)
    })
    try {
      await Promise.race([step(AbortSignal.timeout(1000 * this.#timeout)), deadline])
      this.add({ name, value: (performance.now() - start) / 1000, unit: 's' })
    } catch (err) {
      process.stderr.write(`  FAILED: ${name}: ${messageOf(err)}\n`)
      this.figures.push({ name, value: NaN, unit: 's' })
    }
  }
}

/** Samples whether each trusted peer counts the others as up. A peer that does not respond counts as down. */
class Outages implements Disposable {
  readonly #timer: NodeJS.Timeout
  #samples = 0
  #failures = 0

  constructor(peers: readonly Peer[]) {
    const sample = async (peer: Peer): Promise<void> => {
      await checkTrusted(peer, peers).catch(() => this.#failures++)
      this.#samples++
    }
    this.#timer = setInterval(() => void Promise.all(peers.map(sample)), SAMPLE_INTERVAL)
  }

  end(): Figure[] {
    clearInterval(this.#timer)
    return [{ name: 'samples with a trusted peer down', value: (100 * this.#failures) / this.#samples, unit: '%' }]
  }

  [Symbol.dispose](): void {
    this.end()
  }
}

/** Repeats an action until it succeeds. @throws its last error once the signal has aborted */
async function retry<T>(signal: AbortSignal, action: () => T | Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await action()
    } catch (err) {
      if (signal.aborted) throw err
    }
    await sleep(POLL_INTERVAL)
  }
}

function checkConnected(...groups: readonly LightFollowers[]): void {
  if (!groups.every((group) => group.areConnected())) throw new Error('some light followers are not connected')
}

async function checkTrusted(peer: Peer, trusted: readonly Peer[]): Promise<void> {
  const pings = await pingsOf(peer)
  if (!trusted.every(({ id }) => pings.has(id))) throw new Error(`a trusted peer counts as down on ${peer.id}`)
}

async function checkMembers(peer: Peer, followers: number): Promise<void> {
  const count = [...(await pingsOf(peer)).values()].filter((ping) => ping.includes('"role":"follower"')).length
  if (count < followers) throw new Error(`only ${count} of ${followers} followers count as up on ${peer.id}`)
}

function newContent(peer: Peer): Promise<string> {
  return addBytes(peer.ipfsRpc, randomBytes(10_000))
}

/** Returns the CPU seconds of a peer and its IPFS node. */
function cpuOfPeer({ daemon: { pid } }: Peer): number {
  return [pid, ...childrenOf(pid)].reduce((sum, each) => sum + cpuSeconds(each), 0)
}

function nan(): number {
  return NaN
}
