import type { NodeAvailability, NodePinning } from '../../ipfs/index.ts'
import { msgpack } from '../../state/codec/index.ts'
import type { AcceptedGroup, PeerHoldings, PeerLoad } from './interface.ts'

const { absentable, boolean, int, list, optional, struct, text } = msgpack

const acceptedGroupMsgpack = struct<AcceptedGroup>({
  peers: optional('p', list(text)),
  incarnations: optional('i', list(text)),
  states: optional('s', absentable(list(text))),
  keys: optional('k', list(text))
})

export const holdingsMsgpack: msgpack.MsgpackCodec<PeerHoldings> = struct<PeerHoldings>({
  node: optional('n', text),
  pinning: optional('p', absentable(text)),
  isFull: optional('f', boolean),
  isLimited: optional('l', absentable(boolean)),
  isInDoubt: optional('dt', absentable(boolean)),
  isBehind: optional('b', boolean),
  mergeFailedAt: optional('mf', absentable(int)),
  pinsetSize: optional('s', int),
  missing: optional('m', list(text)),
  unverified: optional('u', list(text)),
  retained: optional('r', list(text)),
  unlisted: optional('um', int),
  unlistedRetained: optional('ur', int),
  damaged: optional('d', absentable(list(text))),
  acceptedLoss: optional('al', absentable(list(text))),
  unusedLosses: optional('ul', absentable(list(int))),
  failed: optional('fl', absentable(list(text))),
  unfetched: optional('uf', absentable(list(text))),
  incarnation: optional('i', absentable(text)),
  lost: optional('lp', absentable(list(text))),
  provisional: optional('pv', absentable(list(text))),
  verifiedDrains: optional('vd', absentable(list(text))),
  accepted: optional('a', absentable(list(acceptedGroupMsgpack))),
  load: optional(
    'lo',
    absentable(struct<PeerLoad>({ bytes: optional('b', int), queued: optional('q', int), failed: optional('f', int) }))
  )
})

/** The holdings of a peer whose IPFS node is not up. */
export function noHoldings(node: Exclude<NodeAvailability, 'up'>, pinning: NodePinning = 'ok'): PeerHoldings {
  const lists = { missing: [], unverified: [], retained: [], ...(pinning !== 'ok' && { pinning }) }
  return { node, isFull: false, isBehind: false, pinsetSize: 0, unlisted: 0, unlistedRetained: 0, ...lists }
}
