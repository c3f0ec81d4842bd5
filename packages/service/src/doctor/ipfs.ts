import { resolve } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import { ipfsHttp, KUBO_SYNC_STEP } from '@ipfs-cluster/core/ipfs'
import { checkRepo } from '@ipfs-cluster/daemon'
import { messageOf, nullLogger, startAll, stopAll, withTimeout } from '@ipfs-cluster/runtime'
import { fail, ok, warn } from './finding.ts'
import type { Finding, CheckContext } from './finding.ts'

/** Milliseconds after which a request to the IPFS node fails. */
const TIMEOUT = 5000

const UNFLUSHED =
  'Kubo does not sync its blocks ("sync": false in Datastore.Spec), and this account cannot flush them, so a power cut can lose new pins'

/** Checks that the IPFS node responds, and that its blocks survive a power cut. */
export async function checkIpfs({ directory, loaded: { config }, isRunning }: CheckContext): Promise<Finding[]> {
  const { ipfshttp } = config.ipfsConnector
  if (config.ipfsNode?.enabled === true && !isRunning) {
    const refusal = checkRepo(resolve(directory.path, config.ipfsNode.repo))
    if (refusal !== undefined) return [fail('ipfs', refusal.problem, refusal.advice)]
    return [ok('ipfs', `the embedded node starts with the peer and stores blocks in ${config.ipfsNode.repo}`)]
  }
  const connector = ipfsHttp(ipfshttp)({ logger: nullLogger })
  try {
    await startAll([connector])
    const { id } = await connector.id({ signal: withTimeout(TIMEOUT) })
    const reachable = ok('ipfs', `${id} is reachable at ${ipfshttp.nodeMultiaddress}`)
    // A running peer makes this check itself, with its own account and sandbox.
    const durability = isRunning
      ? undefined
      : await connector.durability?.({ signal: withTimeout(TIMEOUT) }).catch(() => {})
    if (durability !== 'unflushed') return [reachable]
    return [reachable, warn('power_cut', UNFLUSHED, `In the account or container of Kubo, ${KUBO_SYNC_STEP}.`)]
  } catch (err) {
    const advice = err instanceof ClusterError ? err.next : 'Check whether the IPFS node is overloaded.'
    return [fail('ipfs', `the IPFS node at ${ipfshttp.nodeMultiaddress} is not responding: ${messageOf(err)}`, advice)]
  } finally {
    await stopAll([connector])
  }
}
