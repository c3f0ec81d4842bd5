import { setTimeout as delay } from 'node:timers/promises'
import { ClusterError } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** Milliseconds between two attempts. */
const PAUSE = 1000

/** The number of attempts between two progress lines. */
const ATTEMPTS_PER_LINE = 10

/** Milliseconds after which an attempt fails. */
const ATTEMPT_TIMEOUT = 30_000

/**
 * True if an IPFS node responds, even if it requires credentials.
 *
 * @param timeout - milliseconds
 */
export async function isIpfsOnline(
  address: Multiaddr,
  timeout: number,
  { signal }: AbortOptions = {}
): Promise<boolean> {
  const ipfs = ipfsHttp({ nodeMultiaddress: address })({})
  try {
    await ipfs.id({ signal: withTimeout(timeout, signal) })
    return true
  } catch (err) {
    return err instanceof ClusterError && err.code === 'ERR_IPFS_AUTH'
  } finally {
    await ipfs.stop?.()
  }
}

/**
 * Waits until an IPFS node responds.
 *
 * @param onWaiting - called with a line for the user at the start, and again from time to time
 * @returns false if the signal was aborted first
 */
export async function waitForIpfs(
  address: Multiaddr,
  onWaiting: (line: string) => void,
  signal: AbortSignal
): Promise<boolean> {
  for (let attempt = 0; !signal.aborted; attempt++) {
    if (attempt % ATTEMPTS_PER_LINE === 0) onWaiting(`waiting for IPFS to become available on ${address}...`)
    if (await isIpfsOnline(address, ATTEMPT_TIMEOUT, { signal })) return true
    await delay(PAUSE, undefined, { signal }).catch(() => {})
  }
  return false
}
