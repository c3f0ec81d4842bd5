import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { MAX_SOCKET_PATH } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Environment } from '@ipfs-cluster/config'
import { exists } from './files.ts'
import type { FollowerDirectory } from './directory.ts'

/**
 * Removes the socket of the REST API if a killed peer has left it behind. The directory must be locked.
 *
 * @throws ExitError if the path is too long for a socket
 */
export async function clearSocket({ socket }: FollowerDirectory, env: Environment): Promise<void> {
  if (env['CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS'] !== undefined) return
  const length = Buffer.byteLength(socket)
  if (length > MAX_SOCKET_PATH) {
    throw new ExitError(
      `error : the API socket path ${socket} is too long (${length} bytes, maximum ${MAX_SOCKET_PATH}): choose a shorter ` +
        'directory with --config, or set CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS'
    )
  }
  if ((await exists(socket)) && !(await isServed(socket))) await rm(socket, { force: true })
}

/** True if a process listens on the socket. That can be a Go peer, which does not lock the directory. */
async function isServed(socket: string): Promise<boolean> {
  const connection = connect(socket)
  try {
    await once(connection, 'connect')
    return true
  } catch {
    return false
  } finally {
    connection.destroy()
  }
}
