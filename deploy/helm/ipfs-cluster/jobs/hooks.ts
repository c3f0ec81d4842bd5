/**
 * The Helm hooks of the chart. The Node of the peer image evaluates this file, so it can import only built-in modules.
 * See docs/dev/decisions/0073-helm-scaling.md.
 */
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import http from 'node:http'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'

interface Settings {
  readonly task: 'prepare' | 'finish' | 'test'
  readonly statefulSet: string
  /** DNS name of the headless Service. */
  readonly domain: string
  /** Number of pods after the change. */
  readonly replicas: number
  /** Number of pods before the change, or 0 if Helm cannot provide it. */
  readonly previous: number
  readonly timeoutSeconds: number
  readonly toMinimum: boolean
}

interface Peer {
  readonly id: string
  readonly peername: string
  readonly state: string
  readonly allocated: number
  readonly scheduling_state?: string
}

interface Overview {
  readonly peers: readonly Peer[]
  readonly quorum?: number
}

interface DrainProgress {
  readonly left: number
  readonly reasons?: readonly string[]
  readonly blocking?: readonly { readonly reason: string }[]
}

interface PinStatus {
  readonly cid: string
  readonly peer_map: Readonly<Record<string, { readonly status: string }>>
}

/** Milliseconds. */
const POLL_INTERVAL = 2000
const PROBE_TIMEOUT = 10_000

const settings = JSON.parse(process.env['SETTINGS'] ?? '') as Settings
const { statefulSet, replicas } = settings
const [credentials = ''] = (process.env['CREDENTIALS'] ?? '').split(',')
const headers = credentials === '' ? {} : { Authorization: `Basic ${Buffer.from(credentials).toString('base64')}` }
// A pod that is deleted or evicted must cancel its drains too.
const terminated = new AbortController()
process.once('SIGTERM', () => terminated.abort(new Error('the hook was terminated')))
setTimeout(() => terminated.abort(new Error('the hook timed out')), settings.timeoutSeconds * 1000).unref()
const deadline = terminated.signal

try {
  await { prepare, finish, test }[settings.task]()
} catch (err) {
  log(`error: ${describe(err)}`)
  process.exitCode = 1
}

/** Runs before the StatefulSet changes. A failure stops the upgrade or rollback. */
async function prepare(): Promise<void> {
  const previous = settings.previous || (await retry(countPods))
  if (previous > replicas) return scaleDown(previous)
  if (previous === replicas) return
  // This upgrade may be the fix for a cluster that is down.
  await restoreDrained(previous).catch((err: unknown) =>
    log(`warning: cannot return drained peers to service: ${describe(err)}. Run "helm test" after the rollout`)
  )
}

/** A pod that returns to its old volume has its old peer ID, which is still drained. */
async function restoreDrained(previous: number): Promise<void> {
  const { pod, peers } = await readCluster()
  for (const peer of peers.filter((each) => isDrained(each) && ordinalOf(each) >= previous && !isLeaving(each))) {
    await uncordon(pod, peer)
    log(`${peer.peername} returns to service`)
  }
}

async function scaleDown(previous: number): Promise<void> {
  let cluster = await retry(() => readClusterOf(previous))
  checkQuorum(cluster)
  const leaving = cluster.peers.filter((peer) => isLeaving(peer) && ordinalOf(peer) < previous)
  const requested = new Set<string>()
  try {
    await retry(async () => {
      // During a long drain, pods can fail, and the hook of an earlier attempt can cancel its drains.
      cluster = await readCluster()
      const { pod, peers } = cluster
      for (const { id } of leaving) {
        const isDraining = peers.some((peer) => peer.id === id && isDrained(peer))
        // Repeating an operator's drain would reset its --to-minimum.
        if (isDraining && (!settings.toMinimum || requested.has(id))) continue
        await request(pod, `POST /peers/${id}/drain?to-minimum=${settings.toMinimum}`)
        requested.add(id)
      }
      for (const peer of leaving) await checkDrained(pod, peer)
      await checkLastReplicas(pod, leaving)
      checkQuorum(cluster)
    })
    for (const { peername } of leaving) log(`${peername} is drained`)
  } catch (cause) {
    await cancelDrains(cluster.pod, leaving)
    log('No pod was removed. Fix the cause, or raise drain.timeoutSeconds and the --timeout of Helm, and try again.')
    throw new Error('the drain did not complete', { cause })
  }
}

function checkQuorum({ peers, quorum = 0 }: Overview): void {
  const voters = peers.filter((peer) => !isLeaving(peer) && peer.state === 'up').length
  if (voters >= quorum) return
  throw new Error(
    `Raft would lose quorum: ${voters} running members would remain, but ${quorum} are required. ` +
      'Start the members that are down, or scale down in smaller steps'
  )
}

/** @param peers - with their states from before the drain */
async function cancelDrains(pod: number, peers: readonly Peer[]): Promise<void> {
  for (const peer of peers.filter((each) => !isDrained(each))) {
    const cancelled =
      peer.scheduling_state === 'cordon'
        ? request(pod, `POST /peers/${peer.id}/cordon`, AbortSignal.timeout(PROBE_TIMEOUT))
        : uncordon(pod, peer)
    await cancelled.catch((err: unknown) => log(`warning: ${peer.peername} is still draining: ${describe(err)}`))
  }
}

async function checkDrained(pod: number, { id, peername }: Peer): Promise<void> {
  const { left, reasons = [], blocking = [] } = await get<DrainProgress>(pod, `/peers/${id}/drain`)
  if (left === 0) return
  throw new Error(`pins left on ${peername}: ${left} (${reasons[0] ?? blocking[0]?.reason ?? 'moving'})`)
}

/** A drain skips pins that are allocated to every peer, although the other peers may not have fetched them yet. */
async function checkLastReplicas(pod: number, leaving: readonly Peer[]): Promise<void> {
  for await (const { cid } of listMissing(pod)) {
    const { peer_map: statuses } = await get<PinStatus>(pod, `/pins/${cid}`)
    const holders = Object.keys(statuses).filter((id) => statuses[id]?.status === 'pinned')
    if (holders.some((holder) => leaving.every(({ id }) => id !== holder))) continue
    const last = leaving.find(({ id }) => ['pinned', 'cluster_error', undefined].includes(statuses[id]?.status))
    if (last !== undefined) throw new Error(`${last.peername} may have the only replica of ${cid}`)
  }
}

/** Lists the pins that a pod should store but does not. `fetch` would hide the trailer that reports a partial list. */
async function* listMissing(pod: number): AsyncGenerator<PinStatus> {
  const url = `http://${hostOf(pod)}:9094/pins?local=true&filter=pin_queued,pinning,error,unexpectedly_unpinned`
  const call = http.get(url, { headers, signal: deadline })
  // After the headers, the response reports errors too.
  call.on('error', () => {})
  const [input] = (await once(call, 'response')) as [http.IncomingMessage]
  const lines = createInterface({ input })
  try {
    if ((input.statusCode ?? 500) >= 300) throw new Error(`GET /pins on ${nameOf(pod)} returned ${input.statusCode}`)
    for await (const line of lines) yield JSON.parse(line) as PinStatus
    const error = input.trailers['x-stream-error'] ?? ''
    if (error !== '') throw new Error(`cannot list the pins of ${nameOf(pod)}: ${error}`)
  } finally {
    lines.close()
    call.destroy()
  }
}

/** Removes Raft members after their pods have stopped. A running pod would restart and join again. */
async function finish(): Promise<void> {
  for (const peer of await retry(listDeparted)) {
    await retry(async () => {
      const ordinal = Math.max(replicas, ordinalOf(peer))
      if (await hasAddress(ordinal)) throw new Error(`${nameOf(ordinal)} has not stopped yet`)
      const { pod } = await readCluster()
      await request(pod, `DELETE /peers/${peer.id}`)
      // The cluster forgets the name of a removed member, so a later scale-up could not find this drain.
      await uncordon(pod, peer)
    })
    log(`${peer.peername || peer.id} is no longer a Raft member`)
  }
}

/** A stopped member loses its name when its metrics expire, so it is identified by ruling out the remaining pods. */
async function listDeparted(): Promise<Peer[]> {
  const { peers } = await readCluster()
  const drained = peers.filter(isDrained)
  const unnamed = drained.filter(
    ({ peername, state, allocated }) => peername === '' && state !== 'up' && allocated === 0
  )
  const absent = range(0, replicas).find((pod) => peers.every((peer) => ordinalOf(peer) !== pod))
  if (unnamed.length > 0 && absent !== undefined) throw new Error(`${nameOf(absent)} is not running`)
  return [...drained.filter(isLeaving), ...unnamed]
}

/** Checks that the pods form one working cluster. Changes nothing. */
async function test(): Promise<void> {
  for (const pod of range(0, replicas)) {
    await retry(async () => {
      await request(pod, 'GET /health/ready')
      const { peers } = await get<Overview>(pod, '/overview')
      for (const other of range(0, replicas)) {
        const peer = peers.find((each) => ordinalOf(each) === other && each.state === 'up')
        if (peer === undefined) throw new Error(`${nameOf(pod)} cannot reach ${nameOf(other)}. Check DNS and port 9096`)
        if (isDrained(peer)) throw new Error(`${peer.peername} is drained. Run "peers drain --cancel ${peer.peername}"`)
      }
    })
    log(`${nameOf(pod)} is ready and reaches all ${replicas} pods`)
  }
  await retry(async () => {
    const checks = await get<{ name: string; state: string; text: string }[]>(0, '/health/checks')
    const failed = checks.find(({ state }) => state === 'critical' || state === 'unknown')
    if (failed !== undefined) throw new Error(`the ${failed.name} check is ${failed.state}: ${failed.text}`)
    for (const { text } of checks.filter(({ state }) => state === 'warning')) log(`warning: ${text}`)
  })
}

/** Counts the pods by their DNS records. A pending pod has none, but its peer is known if it has ever run. */
async function countPods(): Promise<number> {
  const { peers } = await readCluster().catch(() => ({ peers: [] }))
  const known = peers.filter((peer) => !isDrained(peer) || peer.allocated > 0)
  let count = Math.max(0, ...known.map((peer) => ordinalOf(peer) + 1))
  for (let pod = count; pod <= Math.max(count, replicas); pod++) if (await hasAddress(pod)) count = pod + 1
  return count
}

/** Reads the overview from the first remaining pod that is ready. */
async function readCluster(): Promise<Overview & { pod: number }> {
  let cause: unknown
  for (const pod of range(0, replicas)) {
    try {
      await request(pod, 'GET /health/ready', AbortSignal.timeout(PROBE_TIMEOUT))
      return { ...(await get<Overview>(pod, '/overview')), pod }
    } catch (err) {
      deadline.throwIfAborted()
      cause ??= err
    }
  }
  throw new Error('no remaining pod is available', { cause })
}

/** Like {@link readCluster}, but fails if a leaving pod may store content and cannot be matched to a peer. */
async function readClusterOf(previous: number): ReturnType<typeof readCluster> {
  const cluster = await readCluster()
  const hasUnnamed = cluster.peers.some(({ peername, allocated }) => peername === '' && allocated > 0)
  for (const pod of range(replicas, previous)) {
    if (cluster.peers.some((peer) => ordinalOf(peer) === pod)) continue
    const response = await request(pod, 'GET /health', AbortSignal.timeout(PROBE_TIMEOUT)).catch(() => undefined)
    if (response !== undefined || hasUnnamed) {
      throw new Error(`no peer is named ${nameOf(pod)}. Check that the pod has joined, and keep its default peername`)
    }
  }
  return cluster
}

async function hasAddress(pod: number): Promise<boolean> {
  try {
    await lookup(hostOf(pod), { family: 4 })
    return true
  } catch (err) {
    if ((err as NodeJS.ErrnoException).code === 'ENOTFOUND') return false
    throw err
  }
}

/** Also works after the deadline. */
async function uncordon(pod: number, { id }: Peer): Promise<void> {
  await request(pod, `DELETE /peers/${id}/scheduling?kind=drain`, AbortSignal.timeout(PROBE_TIMEOUT))
}

async function get<T>(pod: number, path: string): Promise<T> {
  return (await (await request(pod, `GET ${path}`)).json()) as T
}

async function request(pod: number, route: string, signal = deadline): Promise<Response> {
  const [method = '', path = ''] = route.split(' ')
  const response = await fetch(`http://${hostOf(pod)}:9094${path}`, { method, headers, signal })
  if (response.ok) return response
  throw new Error(`${route} on ${nameOf(pod)} returned ${response.status}: ${(await response.text()).trim()}`)
}

/** Repeats an attempt until it succeeds. At the deadline, throws the last error that the deadline did not cause. */
async function retry<T>(attempt: () => Promise<T>): Promise<T> {
  for (let last: unknown; ; await sleep(POLL_INTERVAL)) {
    try {
      return await attempt()
    } catch (err) {
      if (deadline.aborted) throw last ?? err
      if (describe(err) !== describe(last)) log(`waiting: ${describe(err)}`)
      last = err
    }
  }
}

/** Returns -1 for a peer outside the StatefulSet. */
function ordinalOf({ peername }: Peer): number {
  const [, name, ordinal] = /^(.*)-(\d+)$/.exec(peername) ?? []
  return name === statefulSet ? Number(ordinal) : -1
}

function isLeaving(peer: Peer): boolean {
  return ordinalOf(peer) >= replicas
}

function isDrained(peer: Peer): boolean {
  return peer.scheduling_state === 'drain'
}

function nameOf(pod: number): string {
  return `${statefulSet}-${pod}`
}

function hostOf(pod: number): string {
  return `${nameOf(pod)}.${settings.domain}`
}

function range(start: number, end: number): number[] {
  return Array.from({ length: end - start }, (_, i) => start + i)
}

function describe(err: unknown): string {
  if (!(err instanceof Error)) return String(err)
  return err.cause === undefined ? err.message : `${err.message}: ${describe(err.cause)}`
}

function log(line: string): void {
  process.stdout.write(`${line}\n`)
}
