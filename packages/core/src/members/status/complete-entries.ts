import type { PeerId, PinInfo } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { pinKeyToCid } from '../../state/codec/index.ts'
import type { MemberEntry, PeerStatus, SettledStatus, StatusEntry } from '../../tracker/index.ts'
import { infoOf } from '../../tracker/index.ts'
import type { PinView } from '../../state/interface.ts'

/** Sources of pins that are missing in a listing. */
export interface CompleteEntriesInit {
  /** Reads pins from the pinset of this peer, whose listing may lack them because of its filter. */
  ownPins: (keys: readonly string[]) => AsyncIterable<readonly PinView[]>
  /** Requests pins from a member, with all details. */
  details: (peer: PeerId, keys: readonly string[]) => AsyncIterable<readonly MemberEntry[]>
  /** Status of a pin on a peer whose listing failed. */
  failure: (cid: CID, peer: PeerId, err: unknown) => PinInfo
  /** The untrusted members. If absent, all members are trusted. */
  untrusted?: { peers: ReadonlySet<PeerId> } | undefined
}

/** Completes entries that lack their pin: from the pinset of this peer, or else from the members that listed them. */
export async function completeEntries(
  batch: readonly StatusEntry[],
  init: CompleteEntriesInit
): Promise<readonly StatusEntry[]> {
  const isTrusted = (status: PeerStatus): boolean => init.untrusted?.peers.has(peerOf(status)) !== true
  const isComplete = ({ pin, peers }: StatusEntry): boolean =>
    !peers.some(isUnmatched) && (pin !== undefined || peers.every(isTrusted))
  if (batch.every(isComplete)) return batch

  const keys = batch.filter((entry) => entry.pin === undefined && !isComplete(entry)).map(({ key }) => key)
  const own = new Map<string, PinView>()
  for await (const pins of init.ownPins(keys)) for (const pin of pins) if (!pin.isDamaged) own.set(pin.key, pin)
  const known = batch.map(({ key, pin = own.get(key), peers }) => {
    // Untrusted members must not add pins that this peer does not store.
    return {
      key,
      pin,
      peers: pin === undefined ? peers.filter(isTrusted) : peers.map((status) => matched(status, pin))
    }
  })

  const details = await requestDetails(known, init)
  return known.flatMap(({ key, pin, peers }) => {
    // A member that has removed the pin since is left out.
    const statuses = peers.flatMap((status) =>
      isUnmatched(status) ? (details.get(peerOf(status) + key) ?? []) : status
    )
    return statuses.length === 0 ? [] : { key, pin, peers: statuses }
  })
}

function isUnmatched(status: PeerStatus): status is SettledStatus & { unmatched: MemberEntry } {
  return status.info === undefined && status.unmatched !== undefined
}

function matched(status: PeerStatus, pin: PinView): PeerStatus {
  return isUnmatched(status) && status.unmatched.pinnedAt === pin.seconds ? status.unmatched.peers[0] : status
}

/** Requests the details that are still missing, once from each peer. */
async function requestDetails(
  batch: readonly StatusEntry[],
  { details, failure }: CompleteEntriesInit
): Promise<ReadonlyMap<string, PeerStatus>> {
  const missing = batch.flatMap(({ key, peers }) =>
    peers.filter(isUnmatched).map((status) => ({ key, peer: peerOf(status) }))
  )
  const found = new Map<string, PeerStatus>()
  const requests = [...Map.groupBy(missing, ({ peer }) => peer)].map(async ([peer, pins]) => {
    const keys = pins.map(({ key }) => key)
    try {
      for await (const received of details(peer, keys)) {
        for (const entry of received) found.set(peer + entry.key, { info: infoOf(entry) })
      }
    } catch (err) {
      for (const key of keys) found.set(peer + key, { info: failure(pinKeyToCid(key), peer, err) })
    }
  })
  await Promise.all(requests)
  return found
}

/** ID of the peer that a status is about. */
export function peerOf(status: PeerStatus): PeerId {
  return status.info === undefined ? status.source.peerId : status.info.peer
}
