import { resolve } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import { checkRepo } from '@ipfs-cluster/daemon'
import { messageOf, nullLogger, startAll, stopAll, withTimeout } from '@ipfs-cluster/runtime'
import { fail, ok } from './finding.ts'
import type { Finding, CheckContext } from './finding.ts'

/** Milliseconds after which a request to the IPFS node fails. */
const TIMEOUT = 5000

/** Checks that the IPFS node responds. */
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
    return [ok('ipfs', `${id} is reachable at ${ipfshttp.nodeMultiaddress}`)]
  } catch (err) {
    const advice = err instanceof ClusterError ? err.next : 'Check whether the IPFS node is overloaded.'
    return [fail('ipfs', `the IPFS node at ${ipfshttp.nodeMultiaddress} is not responding: ${messageOf(err)}`, advice)]
  } finally {
    await stopAll([connector])
  }
}
