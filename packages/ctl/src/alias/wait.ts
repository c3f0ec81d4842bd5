import { setTimeout as sleep } from 'node:timers/promises'
import { escapeControls } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import type { TextSink } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import { versionNumber } from '@ipfs-cluster/snapshots/run'
import type { CID } from 'multiformats/cid'
import { EXIT } from '../exit-status.ts'
import { neverStoredHints } from '../wait/pin-wait.ts'
import { NoReplyError, untilReply } from '../wait/retry.ts'

/** Milliseconds between two requests. */
const DELAY = { first: 50, max: 1000 }

/**
 * Grace period for errors, in milliseconds. At first, peers can report the error of an earlier attempt, or lack the
 * version.
 */
const GRACE = 2000

const STILL_PENDING =
  'The alias is unchanged. It switches when the content arrives, unless a later version arrives first'

const OVERTAKEN = 'a later run has become current, so this content is stored as a previous version'

const FORKED = 'the newest version lacks this edit, because of a concurrent change'

interface WaitOptions {
  /** Timeout in milliseconds, or 0 for no timeout. */
  readonly timeout: number
  readonly stderr: TextSink
  /** True if the peer has reported a later run already. @default false */
  readonly isLate?: boolean
  /** True for an edit, which later edits include. @default false */
  readonly isEdit?: boolean
}

/**
 * Waits until the newest version with a CID reaches the number of replicas that its run requested. The version is then
 * current, unless a later run has overtaken it.
 *
 * @throws ExitError if the version fails or is removed, or at the timeout
 */
export async function waitForAlias(
  client: ClusterClient,
  name: string,
  cid: CID | null | undefined,
  { timeout, stderr, isLate = false, isEdit = false }: WaitOptions
): Promise<Alias> {
  const line = new LiveLine(stderr)
  const start = performance.now()
  const signal = timeout > 0 ? AbortSignal.timeout(timeout) : undefined
  let lastReason = `no response. ${STILL_PENDING}`
  let ownVersion: string | undefined
  try {
    for (let delay = DELAY.first; ; delay = Math.min(2 * delay, DELAY.max)) {
      const alias = await untilReply((options) => client.aliases.get(name, options), { signal, line })
      const { state, reason = '', version, isFork } = alias.versions.find((each) => each.cid.equals(cid)) ?? {}
      const hasWaited = performance.now() - start > GRACE
      if (state === 'failed') throw new Error(`the version has failed: ${reason}`)
      if (isEdit && isFork === true) throw new Error(`${FORKED}. See "ipfs-cluster-ctl alias show ${name}"`)
      if (state === 'current' && reason === '') return alias
      // Retention never prunes forks, so a pruned edit must be included in a later edit.
      ownVersion = version ?? ownVersion ?? (hasWaited ? '0' : undefined)
      if (isEdit && hasLaterEdit(alias, ownVersion)) return alias
      if (state === 'previous' && reason === '' && (isLate || hasWaited)) {
        line.clear()
        if (!isLate) stderr.write(`warning: ${OVERTAKEN}\n`)
        return alias
      }
      if (state === 'retrying' && hasWaited) throw new Error(`${reason}. ${STILL_PENDING}`)
      if (state === undefined && hasWaited) throw new Error('the version was removed, or a later one has displaced it')
      lastReason = state === 'current' ? reason : `${reason || 'the version is pending'}. ${STILL_PENDING}`
      line.show(() => escapeControls(`waiting: ${reason}`))
      await sleep(delay, undefined, { signal })
    }
  } catch (error) {
    const isTimeout = signal?.aborted === true
    const reason = isTimeout ? `timed out: ${lastReason}` : messageOf(error)
    const hints = error instanceof NoReplyError ? error.hints : cid && (await neverStoredHints(client, cid))
    throw new ExitError(
      `error : waiting for the alias: ${escapeControls(reason)}`,
      isTimeout ? EXIT.timedOut : EXIT.failed,
      { hints: hints ?? [] }
    )
  } finally {
    line.clear()
  }
}

/** True if the current version is an edit with a higher number than `version`. */
function hasLaterEdit({ versions }: Alias, version: string | undefined): boolean {
  const current = versions.find(({ state }) => state === 'current')
  if (current?.isEdit !== true || version === undefined) return false
  return versionNumber(current.version) > versionNumber(version)
}
