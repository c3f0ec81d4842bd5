import { ExitError } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'

/** True if the peer supports the routes and parameters that the Go release lacks. */
export async function isExtended(client: ClusterClient): Promise<boolean> {
  return (await client.version()).version.includes('+ts.')
}

/**
 * Checks that the peer supports a feature that the Go release lacks and would ignore.
 *
 * @param ability - missing feature for the error message, such as `search the pinset`
 * @throws ExitError with `exitCode` if the peer runs the Go release
 */
export async function requireExtended(client: ClusterClient, ability: string, exitCode = 1): Promise<void> {
  if (await isExtended(client)) return
  const message = `error : this peer runs the Go release, which cannot ${ability}. Select another peer with --host.`
  throw new ExitError(message, exitCode)
}
