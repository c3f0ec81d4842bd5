import { setTimeout } from 'node:timers/promises'
import { escapeControls } from '@ipfs-cluster/api'
import type { CreatedToken } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { TextSink } from '@ipfs-cluster/cli-kit'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'

/** Seconds to add to the interval after a request to slow down (RFC 8628, section 3.5). */
const BACKOFF = 5

/**
 * Logs in with the device flow. Waits until the person confirms, or the code expires. Only the peer contacts the
 * provider, so that it can keep the client secret.
 *
 * @throws ApiError if the peer or the provider refuses the login; ExitError if the code expires
 */
export async function deviceFlow({ access }: ClusterClient, issuer: string, prompt: TextSink): Promise<CreatedToken> {
  const login = await access.oidcDeviceAuthorize(issuer)
  const [url, code] = [login.url, login.userCode].map((text) => escapeControls(text))
  prompt.write(`Open ${url} in a browser.\nEnter or confirm the code ${code}.\n`)
  const deadline = performance.now() + 1000 * login.expiresIn
  let interval = Math.max(1, login.interval)
  while (performance.now() < deadline) {
    await setTimeout(1000 * Math.min(interval, login.expiresIn))
    try {
      const created = await access.oidcDeviceRedeem(login)
      if (created !== undefined) return created
    } catch (error) {
      if (!hasCode(error, 'ERR_RATE_LIMIT')) throw error
      interval += BACKOFF
    }
  }
  throw new ExitError('error : the code expired before the login was confirmed. Log in again.')
}
