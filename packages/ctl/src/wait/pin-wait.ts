import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError, escapeControls, POLICY_KEY, stayingPeersOf } from '@ipfs-cluster/api'
import type { CodedShardInfo, CountedPinInfo, GlobalPinInfo, Pin } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { LiveLine } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { EXIT } from '../exit-status.ts'
import { outcomeOf } from './outcome.ts'
import type { WaitGoal, WaitTarget } from './outcome.ts'
import { poll } from './poll.ts'
import { PeerProgress } from './progress.ts'
import { NoReplyError, untilReply } from './retry.ts'

export interface WaitOptions extends WaitGoal {
  /** Time limit in milliseconds; 0: none. */
  readonly timeout: number
  /** Shows the progress. */
  readonly line?: LiveLine
  /** Called with the status of the one request that checks for the root block, unless the wait ends within a second. */
  readonly onRootChecked?: ((info: CountedPinInfo) => void) | undefined
}

const MAX_CAUSES = 4
const FIRST_DELAY = 10
const MAX_DELAY = 1000
const HINT_TIMEOUT = 3000
const SHARD_INTERVAL = 250

/** Milliseconds that a failure must last. Peers may still report an earlier attempt, or be reconnecting. */
const GRACE = 1000

/**
 * The `limit` for a new pin. Another owner of the CID can have raised its minimum.
 *
 * @param asked - the minimum on the command line; 0 for the default
 */
export function replicasToAwait(pin: Pin | undefined, asked: number): number {
  return asked > 0 ? asked : (pin?.replicationFactorMin ?? asked)
}

/**
 * Requests the status until the target is reached.
 *
 * @returns the last status
 * @throws ExitError if the pin fails, the time is up or the peer does not respond
 */
export async function waitFor(client: ClusterClient, cid: CID, options: WaitOptions): Promise<GlobalPinInfo> {
  const { target, line } = options
  const isPin = target !== 'unpinned'
  const start = performance.now()
  const signal = options.timeout > 0 ? AbortSignal.timeout(options.timeout) : undefined
  let hints: readonly string[] = []
  let { onRootChecked } = options
  let isExplained = false
  let failedAt: number | undefined
  const peers = new PeerProgress()
  try {
    for (let delay = FIRST_DELAY; ; delay = Math.min(delay * 2, MAX_DELAY)) {
      await sleep(delay, undefined, { signal })
      const checkRoot = onRootChecked !== undefined && performance.now() - start >= GRACE
      const read = (each: AbortOptions): Promise<CountedPinInfo> =>
        client.status(cid, { ...each, counted: isPin, checkRoot, details: isPin && line?.isVisible === true })
      const info = await untilReply(read, { signal, line })
      if (checkRoot) {
        line?.clear()
        onRootChecked?.(info)
        onRootChecked = undefined
        isExplained = info.missingRoot !== undefined
      }
      const { state, progress, causes } = outcomeOf(
        isPin ? await staying(client, info, options, signal) : info,
        options
      )
      const lines = isPin ? peers.lines(info, performance.now()) : []
      line?.show(() => [`waiting: ${progress}`, ...lines])
      if (state === 'stored') return info
      failedAt = state === 'pending' ? undefined : (failedAt ?? performance.now())
      if (failedAt !== undefined && performance.now() - failedAt >= GRACE) {
        hints = [...causes.slice(0, MAX_CAUSES), detailsHint(cid)]
        throw new Error(`error has occurred while attempting to reach status: ${target}`)
      }
    }
  } catch (error) {
    const isTimeout = signal?.aborted === true
    if (isTimeout) hints = [`The cluster keeps trying. ${detailsHint(cid)}`]
    if (error instanceof NoReplyError) hints = error.hints
    else if (isPin && !isExplained && hints.length > 0) hints = [...(await neverStoredHints(client, cid)), ...hints]
    const reason = isTimeout ? 'context deadline exceeded' : escapeControls(messageOf(error))
    throw new ExitError(`error waiting for pin status: ${reason}`, isTimeout ? EXIT.timedOut : EXIT.failed, { hints })
  } finally {
    options.line?.clear()
  }
}

/**
 * Waits until the peers have pinned every shard of an erasure-coded pin. The status of the pin itself is `pinned` as
 * soon as it is readable.
 *
 * @throws ExitError if a shard fails, or the time is up
 */
export async function waitForShards(
  client: ClusterClient,
  cid: CID,
  options: { timeout: number; line: LiveLine }
): Promise<void> {
  const start = performance.now()
  const hasShardFailed = ({ state, holders }: CodedShardInfo): boolean =>
    state !== 'repairing' && (state !== 'suspect' || holders.some(({ status }) => status.endsWith('_error')))
  await poll(
    'the pinning of the shards',
    { ...options, interval: SHARD_INTERVAL },
    (each) => client.codedStatus(cid, each),
    ({ state, shards }) => {
      const missing = shards.filter((shard) => shard.state !== 'healthy')
      if (missing.length === 0) return undefined
      if (missing.every(hasShardFailed) && performance.now() - start >= GRACE) {
        const hints = [`For details, run "ipfs-cluster-ctl ec show ${cidToText(cid)}".`]
        throw new ExitError(`error : some shards could not be pinned, so the pin is ${state}`, EXIT.failed, { hints })
      }
      return `waiting: ${shards.length - missing.length} of ${shards.length} shards pinned`
    }
  )
}

/** Explains a wait that has failed because no peer can find the content. Empty for other causes, and with a Go peer. */
export async function neverStoredHints(client: ClusterClient, cid: CID): Promise<string[]> {
  const info = await client.explain(cid, { signal: AbortSignal.timeout(HINT_TIMEOUT) }).catch(() => undefined)
  const text = escapeControls(info?.neverStored ?? '')
  return text === '' ? [] : [`${text.charAt(0).toUpperCase()}${text.slice(1)}.`]
}

function detailsHint(cid: CID): string {
  return `For details, run "ipfs-cluster-ctl status --why ${cidToText(cid)}".`
}

/**
 * Restricts a status to the peers that keep a pin with a policy. Reads the pin each time, because repair can choose
 * other peers during the wait.
 */
async function staying(
  client: ClusterClient,
  info: CountedPinInfo,
  { pin }: WaitOptions,
  signal: AbortSignal | undefined
): Promise<CountedPinInfo> {
  if (pin?.metadata?.[POLICY_KEY] === undefined) return info
  const allocations = stayingPeersOf(await client.allocation(pin.cid, { signal }).catch(() => pin))
  return allocations.length === 0 ? info : { ...info, allocations }
}

/**
 * Status of a pin that was just added or removed: as soon as the peers are done, or after a second. In that case, the
 * request for a new pin also checks for its root block.
 */
export async function settledStatus(client: ClusterClient, cid: CID, target: WaitTarget): Promise<CountedPinInfo> {
  const start = performance.now()
  for (let delay = FIRST_DELAY; ; delay *= 2) {
    const left = GRACE - (performance.now() - start)
    await sleep(Math.max(0, Math.min(delay, left)))
    const isLast = left <= delay
    const info = await statusUnlessBusy(client, cid, { isLast, checkRoot: isLast && target !== 'unpinned' })
    if (info !== undefined && (isLast || outcomeOf(info, { target, limit: 0 }).state === 'stored')) return info
  }
}

/**
 * Requests the status. Returns undefined after an error, so that the caller retries a busy peer. The last attempt
 * throws instead.
 */
async function statusUnlessBusy(
  client: ClusterClient,
  cid: CID,
  { isLast, checkRoot }: { isLast: boolean; checkRoot: boolean }
): Promise<CountedPinInfo | undefined> {
  try {
    return await client.status(cid, { checkRoot })
  } catch (error) {
    if (isLast || !(error instanceof ClusterError)) throw error
    return undefined
  }
}
