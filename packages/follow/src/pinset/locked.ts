import { join } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { TransportError } from '@ipfs-cluster/client'
import { lockHolder } from '@ipfs-cluster/config'
import { messageOf } from '@ipfs-cluster/runtime'
import { PROGRAM } from '../globals.ts'

/** File that LevelDB locks while a database is open. */
const LOCK = 'LOCK'

const TIMEOUT_ADVICE = 'It may be busy, or hang: try again later. If that does not help, restart the peer.'
const OFFLINE_ADVICE =
  'A peer does not answer while it starts or stops: try again in a moment. If it was started with variables ' +
  'such as CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS, set them here too.'

/**
 * The error if the peer does not respond, and its datastore cannot be read because a process has it open.
 *
 * @param location - directory of the datastore
 * @param failure - error of the request to the peer
 */
export async function lockedPinsetError(location: string, failure: unknown): Promise<ExitError> {
  const holder = (await lockHolder(join(location, LOCK))) ?? `another ${PROGRAM}`
  const isTimeout = failure instanceof TransportError && failure.code === 'ERR_TIMEOUT'
  const state = isTimeout
    ? 'runs this peer and does not answer'
    : 'uses the datastore of this peer, whose API does not answer'
  const text = `${holder} ${state}: ${messageOf(failure)}\n${isTimeout ? TIMEOUT_ADVICE : OFFLINE_ADVICE}`
  return new ExitError(`${text}\nerror obtaining the pinset`, 1, { cause: failure })
}
