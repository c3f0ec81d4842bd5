import { ExitError } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'

/**
 * Checks that the peer supports a feature that the Go release lacks and would ignore.
 *
 * @param ability - missing feature for the error message, such as `search the pinset`
 * @throws ExitError with `exitCode` if the peer runs the Go release
 */
export async function requireExtended(client: ClusterClient, ability: string, exitCode = 1): Promise<void> {
  if (await client.isExtended()) return
  const message = `error : this peer runs the Go release, which cannot ${ability}. Select another peer with --host.`
  throw new ExitError(message, exitCode)
}
