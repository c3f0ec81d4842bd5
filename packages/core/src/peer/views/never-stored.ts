import { isHeld } from '@ipfs-cluster/api'
import type { GlobalPinInfo, PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { findUnfetched, isDoubted } from '../../content/replicas/index.ts'
import { pingOf } from '../../members/metrics.ts'
import {
  MAYBE_NEVER_STORED,
  missingRootReason,
  neverStoredReason,
  REMOVED_HOLDER,
  uploadAdvice
} from '../../members/status/explain.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { PinState } from '../../state/index.ts'
import type { UseCases } from '../use-cases.ts'

interface ExplainOptions extends AbortOptions {
  /** True for the role `user`. @default false */
  isOwner?: boolean
}

/** @returns undefined unless there is evidence that no peer has ever stored the content of a pin */
export async function explainNeverStored(
  useCases: UseCases,
  { cid, peerMap }: GlobalPinInfo,
  { isOwner = false, ...options }: ExplainOptions = {}
): Promise<string | undefined> {
  const { consensus, holdings } = useCases
  const infos = Object.values(peerMap)
  if (infos.some((info) => isHeld(info, { toleratesLoss: true })) || infos.every(({ status }) => status === 'unpinned'))
    return undefined
  const pin = await consensus.state.get(cid, options)
  if (pin === undefined) return undefined
  const holders = await holdings.refresh(options)
  if (holders.replicasOf(pin, pinKey(cid)).isNeverStored) {
    const reason = neverStoredReason(uploadAdvice(cid, isOwner), isPrivate(useCases))
    return isDoubted(holders.peers, pinKey(cid)) ? `${reason}. ${REMOVED_HOLDER}` : reason
  }
  const unfetched = await findUnfetched(useCases, trustedPeers(useCases), { ...options, only: pinKey(cid) })
  return unfetched.length > 0 ? MAYBE_NEVER_STORED : undefined
}

/**
 * @param state - the pins that the caller may see. Any other CID gets no reply, which would reveal the stored blocks
 * @returns undefined unless the cluster is private, and every trusted peer replies that it lacks the root of a pin
 */
export async function explainMissingRoot(
  useCases: UseCases,
  state: Pick<PinState, 'get'>,
  cid: CID,
  { isOwner = false, ...options }: ExplainOptions = {}
): Promise<string | undefined> {
  if (!isPrivate(useCases) || (await state.get(cid, options))?.type !== 'pin') return undefined
  const isAbsent = await useCases.holders.isAbsent(cid, trustedPeers(useCases), options)
  return isAbsent ? missingRootReason(uploadAdvice(cid, isOwner)) : undefined
}

/** The trusted members, including those that are down. */
function trustedPeers({ peers, peerTable }: UseCases): PeerId[] {
  return peerTable.members().flatMap(({ id }) => (peers.isTrusted(id) ? id : []))
}

/** True if no IPFS node of the cluster uses the public network. */
function isPrivate({ facts, metrics, peers }: UseCases): boolean {
  const networks = peers.livePeers().map((peer) => pingOf(metrics, peer).ipfsNetwork)
  return facts.current.isPrivate || networks.every((each) => each === 'private' || each === 'swarm-key')
}
