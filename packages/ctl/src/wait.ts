import { setTimeout as sleep } from 'node:timers/promises'
import type { DrainProgressInfo, GlobalPinInfo, PeerId, Pin } from '@ipfs-cluster/api'
import {
  cidToText,
  ClusterError,
  escapeControls,
  PinInfoShort,
  plainReason,
  POLICY_KEY,
  stayingPeersOf
} from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { LiveLine } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { messageOf } from './arguments/parse.ts'
import { EXIT } from './exit-status.ts'

export type WaitTarget = 'pinned' | 'unpinned'

export interface WaitOptions {
  readonly target: WaitTarget
  /** If this pin has a placement policy, only the peers that keep it count as pinned. */
  readonly pin?: Pin | undefined
  /** Number of peers that must reach it; 0 or less: all. */
  readonly limit: number
  /** Time limit in milliseconds; 0: none. */
  readonly timeout: number
  /** Shows the progress. */
  readonly line?: LiveLine
}

const FAILED = ['undefined', 'cluster_error', 'pin_error', 'unpin_error']
const MAX_NAMED_FAILURES = 3
const FIRST_DELAY = 100
const MAX_DELAY = 1000

/** Milliseconds before a failure counts: at first, peers may still report that of an earlier attempt. */
const GRACE = 1000

/**
 * True if enough peers have reached the target. Peers with status `remote`, which the pin is not allocated to, do not
 * count.
 */
export function isReached(info: GlobalPinInfo, { target, limit }: WaitOptions): boolean {
  const statuses = Object.values(info.peerMap).map(({ status }) => status)
  // A pin for every peer has no allocations, and is remote only on volunteers that skip it.
  const isEverywhere = target === 'pinned' && (info.allocations ?? []).length === 0
  const needed = Math.min(limit, statuses.filter((status) => !isEverywhere || status !== 'remote').length)
  if (needed > 0) return statuses.filter((status) => status === target).length >= needed
  return statuses.every((status) => status === target || (status === 'remote' && target === 'pinned'))
}

/** True if the pin failed on some peer. */
export function hasFailed(info: GlobalPinInfo): boolean {
  return Object.values(info.peerMap).some(({ status }) => FAILED.includes(status))
}

/**
 * Requests the status until the target is reached.
 *
 * @returns the last status
 * @throws ExitError if the pin fails, the time is up or the peer does not respond
 */
export async function waitFor(client: ClusterClient, cid: CID, options: WaitOptions): Promise<GlobalPinInfo> {
  const start = performance.now()
  const signal = options.timeout > 0 ? AbortSignal.timeout(options.timeout) : undefined
  let hints: string[] = []
  try {
    for (let delay = FIRST_DELAY; ; delay = Math.min(delay * 2, MAX_DELAY)) {
      await sleep(delay, undefined, signal === undefined ? {} : { signal })
      const info = await client.status(cid, signal === undefined ? {} : { signal })
      const counted = await withoutLeavingPeers(client, info, options, signal)
      options.line?.show(() => progressOf(counted, options))
      const mayFail = performance.now() - start >= GRACE
      if (mayFail && hasFailed(counted)) {
        hints = failureHints(cid, counted)
        throw new Error(`error has occurred while attempting to reach status: ${options.target}`)
      }
      if (!hasFailed(counted) && isReached(counted, options)) return info
    }
  } catch (error) {
    const isTimeout = signal?.aborted === true
    const reason = isTimeout ? 'context deadline exceeded' : escapeControls(messageOf(error))
    throw new ExitError(`error waiting for pin status: ${reason}`, isTimeout ? EXIT.timedOut : EXIT.failed, { hints })
  } finally {
    options.line?.clear()
  }
}

/** The message of the Go release names neither the peer nor its error. */
function failureHints(cid: CID, { peerMap }: GlobalPinInfo): string[] {
  const failures = Object.entries(peerMap)
    .filter(([, { status }]) => FAILED.includes(status))
    .map(([peer, { peername, status, error }]) => `${peername || peer}: ${plainReason(error) || status}`)
  return [
    ...failures.slice(0, MAX_NAMED_FAILURES),
    `For details, run "ipfs-cluster-ctl status --why ${cidToText(cid)}".`
  ]
}

/** Reads the pin each time, because repair can choose other peers during the wait. */
async function withoutLeavingPeers(
  client: ClusterClient,
  info: GlobalPinInfo,
  { pin, target }: WaitOptions,
  signal: AbortSignal | undefined
): Promise<GlobalPinInfo> {
  if (target !== 'pinned' || pin?.metadata?.[POLICY_KEY] === undefined) return info
  const staying = stayingPeersOf(await client.allocation(pin.cid, { signal }).catch(() => pin))
  if (staying.length === 0) return info
  // A new peer reports `remote` until the change reaches it.
  const entryOf = (entry = PinInfoShort.zero()): PinInfoShort =>
    ['remote', 'undefined'].includes(entry.status) ? { ...entry, status: 'pin_queued' } : entry
  return { ...info, peerMap: Object.fromEntries(staying.map((peer) => [peer, entryOf(info.peerMap[peer])])) }
}

function progressOf({ peerMap }: GlobalPinInfo, { target, limit }: WaitOptions): string {
  const statuses = Object.values(peerMap).map(({ status }) => status)
  const allocated = statuses.filter((status) => status !== 'remote').length
  const reached = statuses.filter((status) => status === target).length
  return `waiting: ${target} on ${reached} of ${limit > 0 ? Math.min(limit, allocated) : allocated} peers`
}

/** Status of a pin that was just added or removed: as soon as the peers are done, or after a second. */
export async function settledStatus(client: ClusterClient, cid: CID, target: WaitTarget): Promise<GlobalPinInfo> {
  const start = performance.now()
  for (let delay = FIRST_DELAY / 2; ; delay *= 2) {
    const left = GRACE - (performance.now() - start)
    await sleep(Math.max(0, Math.min(delay, left)))
    const isLast = left <= delay
    const info = await statusUnlessBusy(client, cid, isLast)
    if (info !== undefined && (isLast || isReached(info, { target, limit: 0, timeout: 0 }))) return info
  }
}

/** A busy peer gets another request, unless this is the last. */
async function statusUnlessBusy(client: ClusterClient, cid: CID, isLast: boolean): Promise<GlobalPinInfo | undefined> {
  try {
    return await client.status(cid)
  } catch (error) {
    if (isLast || !(error instanceof ClusterError)) throw error
    return undefined
  }
}

/**
 * Returns a function that sleeps between two polls, and throws an ExitError once the time is up.
 *
 * @param interval - milliseconds
 * @param timeout - milliseconds from now; 0: none
 * @param subject - operation that continues without the command
 */
export function pauses(interval: number, timeout: number, subject: string): () => Promise<void> {
  const deadline = performance.now() + (timeout > 0 ? timeout : Infinity)
  return async () => {
    const left = deadline - performance.now()
    if (left <= 0) throw new ExitError(`error : --wait-timeout has passed, but ${subject} continues`, EXIT.timedOut)
    await sleep(Math.min(interval, left))
  }
}

const DRAIN_POLL_INTERVAL = 1000

/** Milliseconds without a moved pin after which the pins that block a drain are named. */
const DRAIN_STALL_TIME = 10_000

/** Output for the progress of a drain. */
export interface DrainWatch {
  /** Time limit in milliseconds; 0: none. */
  readonly timeout: number
  readonly line: LiveLine
  readonly text: (progress: DrainProgressInfo) => string
  /** Called once with each reason for a delay. */
  readonly onDelay: (reason: string) => void
}

/** Waits until no pins are left on the drained peer. */
export async function waitForDrain(
  client: ClusterClient,
  peer: PeerId,
  { timeout, line, text, onDelay }: DrainWatch
): Promise<DrainProgressInfo> {
  const reported = new Set<string>()
  const pause = pauses(DRAIN_POLL_INTERVAL, timeout, 'the drain')
  let last = { left: Infinity, at: 0 }
  try {
    for (;;) {
      const progress = await client.peerDrainProgress(peer)
      if (progress.left === 0) return progress
      for (const reason of progress.reasons.filter((each) => !reported.has(each))) {
        line.clear()
        onDelay(reason)
        reported.add(reason)
      }
      if (progress.left !== last.left) last = { left: progress.left, at: performance.now() }
      for (const { cid, reason } of performance.now() - last.at < DRAIN_STALL_TIME ? [] : progress.blocking) {
        // Each pin is named once, since its reason contains times.
        if ([...reported].some((each) => each.startsWith(cidToText(cid)))) continue
        line.clear()
        onDelay(`${cidToText(cid)}: ${reason}`)
        reported.add(cidToText(cid))
      }
      line.show(() => text(progress))
      await pause()
    }
  } finally {
    line.clear()
  }
}
