import type { EmptiedTrash, PeerId, UntrackedPin } from '@ipfs-cluster/api'
import { isPinKey, pinKey } from '../../state/codec/index.ts'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { PeerDirectory } from '../../members/directory.ts'
import type { PeerTable } from '../../members/peer-table.ts'
import { localHolder, remoteHolder } from '../../members/rpc/trash-calls.ts'
import type { PeerEntry, TrashHolder } from '../../members/rpc/trash-calls.ts'
import type { LocalTrash } from '../../tracker/trash/local-trash.ts'

const DOWN = 'the peer is down, and keeps its trash. Repeat the command when it is up'
const GO_PEER_DOWN = 'the peer does not respond, and keeps its pins. Repeat the command when it is up'

export interface TrashPeersComponents {
  log: Logger
  peers: Pick<PeerDirectory, 'peerId' | 'member' | 'nameOf'>
  peerTable: Pick<PeerTable, 'members' | 'connectedWith' | 'trustedGoPeers'>
  localTrash: LocalTrash
  extensionRpc: RpcClient | undefined
}

export interface ListingOptions extends AbortOptions {
  /** Called for each peer whose entries are missing, because it is down or does not respond. */
  onSilent?: ((peer: PeerId) => void) | undefined
}

/** An entry of one peer. */
export type HeldEntry = PeerEntry & { peer: PeerId }

/** Reads and empties the trash of all trusted peers of this implementation that are up. */
export class TrashPeers {
  readonly #components: TrashPeersComponents

  constructor(components: TrashPeersComponents) {
    this.#components = components
  }

  /** The entries of each peer, sorted by key. A peer that fails before its first entry counts as down. */
  listings(keys: string[], { onSilent, ...options }: ListingOptions): AsyncGenerator<HeldEntry, undefined>[] {
    const { log } = this.#components
    const holders = this.#holders()
    for (const peer of this.#members()) if (!holders.some(([id]) => id === peer)) onSilent?.(peer)
    return holders.map(async function* ([peer, holder]): AsyncGenerator<HeldEntry, undefined> {
      let hasBegun = false
      try {
        for await (const batch of holder.list(keys, options)) {
          hasBegun = true
          for (const entry of batch) if (isPinKey(entry.key)) yield { ...entry, peer }
        }
      } catch (err) {
        if (hasBegun || options.signal?.aborted === true) throw err
        log.warn(`could not read the trash of ${peer}: ${messageOf(err)}`)
        onSilent?.(peer)
      }
    })
  }

  /** Returns the entry of each CID by its key. An entry counts as held if any peer holds the content. */
  async find(cids: readonly CID[], options: AbortOptions): Promise<Map<string, PeerEntry>> {
    const found = new Map<string, PeerEntry>()
    const collect = async (listing: AsyncIterable<PeerEntry>): Promise<void> => {
      for await (const entry of listing) found.set(entry.key, combined(found.get(entry.key) ?? entry, entry))
    }
    if (cids.length > 0) await Promise.all(this.listings(cids.map(pinKey), options).map(collect))
    return found
  }

  /**
   * Empties the trash on each peer. Peers that are down get an error, because they keep their entries.
   *
   * @param cids - empty for all entries
   */
  async empty(cids: readonly CID[], options: AbortOptions): Promise<EmptiedTrash[]> {
    const { peers } = this.#components
    const holders = new Map(this.#holders())
    return Promise.all(
      [...new Set([...holders.keys(), ...this.#members()])].map(async (peer) => {
        const emptied = holders.get(peer)?.empty(cids.map(pinKey), options)
        const result = await emptied?.catch((err: unknown) => ({ error: messageOf(err) }))
        return { peer, peername: peers.nameOf(peer), pins: 0, bytes: 0, error: '', ...(result ?? { error: DOWN }) }
      })
    )
  }

  /** Returns an error for each trusted Go peer that does not report the status of a CID. Such peers have no trash. */
  async findDownGoPeers(cid: CID, options: AbortOptions): Promise<EmptiedTrash[]> {
    const { peers, peerTable } = this.#components
    const ask = async (peer: PeerId): Promise<EmptiedTrash[]> => {
      try {
        await peers.member(peer).status(cid, options)
        return []
      } catch {
        return [{ peer, peername: peers.nameOf(peer), pins: 0, bytes: 0, error: GO_PEER_DOWN }]
      }
    }
    return (await Promise.all(peerTable.trustedGoPeers().map(ask))).flat()
  }

  async *untracked(options: AbortOptions = {}): AsyncGenerator<UntrackedPin> {
    for (const [peer, holder] of this.#holders())
      for await (const cids of holder.untracked(options)) yield* cids.map((cid) => ({ cid, peer }))
  }

  /** The peers that have a trash, even if they are down. */
  #members(): PeerId[] {
    return this.#components.peerTable.members().flatMap(({ id, features }) => (features.includes('trash') ? id : []))
  }

  #holders(): [PeerId, TrashHolder][] {
    const { peers, peerTable, localTrash, extensionRpc: rpc } = this.#components
    const others = peerTable.connectedWith('trash').map(({ id }) => id)
    const holderOf = (peer: PeerId): TrashHolder =>
      peer === peers.peerId || rpc === undefined ? localHolder(localTrash) : remoteHolder(rpc, peer, peers.member(peer))
    return [peers.peerId, ...others].sort().map((peer) => [peer, holderOf(peer)])
  }
}

/**
 * Merges the entries of two peers for one CID. The earlier removal wins, because a peer that was down removes an older
 * version of the pin, but later.
 */
export function combined(a: PeerEntry, b: PeerEntry): PeerEntry {
  const isFirst = a.pin.length > 0 && (a.removedAt <= b.removedAt || b.pin.length === 0)
  const timeLeft = Math.max(a.timeLeft, b.timeLeft)
  const bytes = Math.max(a.bytes, b.bytes)
  return { ...(isFirst ? a : b), isHeld: a.isHeld || b.isHeld, timeLeft, bytes }
}

/** Groups the items of sorted streams by their key. */
export async function* byKey<T extends { key: string }>(
  streams: AsyncGenerator<T, undefined>[]
): AsyncGenerator<[string, T[]]> {
  try {
    const cursors = await Promise.all(streams.map(async (stream) => ({ stream, item: (await stream.next()).value })))
    for (;;) {
      const [key] = cursors.flatMap(({ item }) => item?.key ?? []).sort()
      if (key === undefined) return
      const current = cursors.filter(({ item }) => item?.key === key)
      yield [key, current.flatMap(({ item }) => item ?? [])]
      for (const cursor of current) cursor.item = (await cursor.stream.next()).value
    }
  } finally {
    await Promise.allSettled(streams.map((stream) => stream.return(undefined)))
  }
}
