import { isHeld } from '@ipfs-cluster/api'
import type { AllocationInfo, ExplainedPinInfo, GlobalPinInfo, PeerVerdictInfo } from '@ipfs-cluster/api'
import { verdictReason } from '@ipfs-cluster/core/allocator'
import type { AllocationExplanation, PeerVerdict } from '@ipfs-cluster/core/allocator'
import type { PinExplanation } from '@ipfs-cluster/core'

/** Status of a pin, with the explanation of its allocation. */
export function explainedInfo({ info, allocation, policy, neverStored }: PinExplanation): ExplainedPinInfo {
  return { ...info, allocation: allocation && allocationInfo(allocation, info), policy, neverStored }
}

function allocationInfo(explanation: AllocationExplanation, info: GlobalPinInfo): AllocationInfo {
  const { outcome, allocations, error = '', allocateBy, peers } = explanation
  const verdicts = peers.map((each) => verdictInfo(each, isHeld(info.peerMap[each.peer])))
  return { outcome, allocations, error, allocateBy: [...allocateBy], peers: verdicts }
}

function verdictInfo(verdict: PeerVerdict, isHolder: boolean): PeerVerdictInfo {
  const { peer, chosen, reason, values } = verdict
  const { rank, of } = 'rank' in verdict ? verdict : { rank: 0, of: 0 }
  const metric = 'metric' in verdict ? verdict.metric : ''
  return { peer, chosen, reason, rank, of, metric, values, text: verdictReason(verdict, isHolder) }
}
