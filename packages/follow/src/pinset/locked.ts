import { join } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { TransportError } from '@ipfs-cluster/client'
import { lockHolder } from '@ipfs-cluster/config'
import { messageOf } from '@ipfs-cluster/runtime'
import { PROGRAM } from '../globals.ts'

/** File that LevelDB locks while a database is open. */
const LOCK = 'LOCK'

const TIMEOUT_ADVICE = 'The peer may be overloaded. Try again later, and restart the peer if the problem persists.'
const OFFLINE_ADVICE =
  'The peer may be starting or shutting down. Try again in a moment. If you started the peer with ' +
  'CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS or other API variables, set the same variables for this ' +
  'command.'

/**
 * Creates the error for a peer that does not respond while a process locks its datastore.
 *
 * @param location - directory of the datastore
 * @param failure - error of the request to the peer
 */
export async function lockedPinsetError(location: string, failure: unknown): Promise<ExitError> {
  const holder = (await lockHolder(join(location, LOCK))) ?? `another ${PROGRAM}`
  const isTimeout = failure instanceof TransportError && failure.code === 'ERR_TIMEOUT'
  const state = isTimeout
    ? 'is running this peer but is not responding'
    : 'has locked the datastore, and the peer API is unreachable'
  const text = `${holder} ${state}: ${messageOf(failure)}\n${isTimeout ? TIMEOUT_ADVICE : OFFLINE_ADVICE}`
  return new ExitError(`${text}\nerror obtaining the pinset`, 1, { cause: failure })
}
