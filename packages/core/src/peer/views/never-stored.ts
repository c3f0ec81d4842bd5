import type { GlobalPinInfo } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pingOf } from '../../members/metrics.ts'
import { neverStoredReason } from '../../members/status/explain.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { UseCases } from '../use-cases.ts'

/** @returns undefined unless there is evidence that no peer has ever stored the content of a pin */
export async function explainNeverStored(
  { consensus, holdings, facts, metrics, peers }: UseCases,
  { cid, peerMap }: GlobalPinInfo,
  options?: AbortOptions
): Promise<string | undefined> {
  const statuses = Object.values(peerMap).map(({ status }) => status)
  if (statuses.includes('pinned') || statuses.every((status) => status === 'unpinned')) return undefined
  const pin = await consensus.state.get(cid, options)
  if (pin === undefined) return undefined
  const holders = await holdings.refresh(options)
  if (!holders.replicasOf(pin, pinKey(cid)).isNeverStored) return undefined
  const networks = peers.livePeers().map((peer) => pingOf(metrics, peer).ipfsNetwork)
  const isPrivate = facts.current.isPrivate || networks.every((each) => each === 'private' || each === 'swarm-key')
  return neverStoredReason(isPrivate)
}
