import { setTimeout as sleep } from 'node:timers/promises'
import { escapeControls } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { LiveLine } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { EXIT } from '../exit-status.ts'

/** Milliseconds between two requests. */
const DELAY = { first: 50, max: 1000 }

/** Milliseconds before an error counts. At first, peers can report that of an earlier attempt, or lack the version. */
const GRACE = 2000

const STILL_PENDING = 'The alias is unchanged, but it switches if the content arrives before the next deployment'

/**
 * Waits until the newest version with a CID is current.
 *
 * @param options - `timeout` is in milliseconds, or 0 for none
 * @throws ExitError if the version fails or is superseded, or at the timeout
 */
export async function waitForAlias(
  client: ClusterClient,
  name: string,
  cid: CID | null | undefined,
  { timeout, line }: { timeout: number; line: LiveLine }
): Promise<Alias> {
  const start = performance.now()
  const signal = timeout > 0 ? AbortSignal.timeout(timeout) : undefined
  let lastReason = 'no response'
  try {
    for (let delay = DELAY.first; ; delay = Math.min(2 * delay, DELAY.max)) {
      const alias = await client.aliases.get(name, { signal })
      const { state, reason = '' } = alias.versions.find((version) => version.cid.equals(cid)) ?? {}
      if (state === 'current') return alias
      if (state === 'failed') throw new Error(`the version has failed: ${reason}`)
      if (state !== 'pending' && performance.now() - start > GRACE)
        throw new Error(
          state === 'retrying' ? `${reason}. ${STILL_PENDING}` : 'another deployment has superseded this one'
        )
      lastReason = reason || 'the version is pending'
      line.show(() => escapeControls(`waiting: ${reason}`))
      await sleep(delay, undefined, { signal })
    }
  } catch (error) {
    const isTimeout = signal?.aborted === true
    const reason = isTimeout ? `timed out: ${lastReason}. ${STILL_PENDING}` : messageOf(error)
    throw new ExitError(
      `error : waiting for the alias: ${escapeControls(reason)}`,
      isTimeout ? EXIT.timedOut : EXIT.failed
    )
  } finally {
    line.clear()
  }
}
