import { msgpack } from '../../state/codec/index.ts'
import type { PeerId, TrashUsage } from '@ipfs-cluster/api'
import { pinKeyToCid } from '../../state/codec/index.ts'
import type { RpcClient, ServedService, StreamingMethod } from '@ipfs-cluster/gorpc'
import { defineService, serve, streaming, unary } from '@ipfs-cluster/gorpc'
import { endIfDead } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { trashedPin } from '../../tracker/trash/entry.ts'
import type { KeyedEntry, LocalTrash } from '../../tracker/trash/local-trash.ts'
import type { Member } from '../member.ts'

/** An entry of the trash of a peer. */
export interface PeerEntry extends Pick<KeyedEntry, 'key' | 'pin' | 'removedAt' | 'isHeld' | 'bytes'> {
  /** Milliseconds of running time until the entry is due. */
  timeLeft: number
}

/** The trash of this peer or of another peer. Empty `keys` stand for all entries. */
export interface TrashHolder {
  /**
   * Lists entries in batches. A listing of all entries is sorted by key. For given keys, `isHeld` is checked with the
   * IPFS node.
   */
  list(keys: string[], options: AbortOptions): AsyncIterable<PeerEntry[]>
  empty(keys: string[], options: AbortOptions): Promise<TrashUsage>
  untracked(options: AbortOptions): AsyncIterable<CID[]>
}

/** Number of entries in one message. */
const BATCH_SIZE = 100

/** Milliseconds that are reported for an entry that is never due: a century. */
const NEVER = 36_500 * 86_400_000

const { boolean, bytes, cid, empty, int, list, optional, struct, text, trashUsageMsgpack } = msgpack

const entryMsgpack = struct<PeerEntry>({
  key: optional('k', text),
  pin: optional('p', bytes),
  removedAt: optional('r', int),
  timeLeft: optional('t', int),
  isHeld: optional('h', boolean),
  bytes: optional('b', int)
})

const SERVICE = defineService('Trash', {
  List: streaming(list(text), list(entryMsgpack), 'trusted'),
  Empty: unary(list(text), trashUsageMsgpack, 'trusted'),
  Untracked: streaming(empty, list(cid), 'trusted')
})

export function localHolder(trash: LocalTrash): TrashHolder {
  const reported = ({ dueAt, owner: _, shardedSize = 0, ...entry }: KeyedEntry): PeerEntry => ({
    ...entry,
    bytes: entry.bytes || shardedSize,
    timeLeft: Math.min(NEVER, Math.max(0, dueAt - trash.now))
  })
  return {
    async *list(keys, options) {
      for await (const batch of keys.length === 0 ? trash.entries(options) : [])
        while (batch.length > 0) yield batch.splice(0, BATCH_SIZE).map(reported)
      for (const key of keys) {
        const entry = await trash.get(key)
        if (entry === undefined) continue
        const isHeld = await trash.holds(trashedPin(pinKeyToCid(key), entry.pin), options)
        yield [reported({ key, ...entry, isHeld })]
      }
    },
    empty: (keys, options) => trash.empty(keys, options),
    untracked: (options) => trash.untracked(options)
  }
}

export function remoteHolder(rpc: RpcClient, peer: PeerId, member: Pick<Member, 'id'>): TrashHolder {
  const stream = <A, R>(method: StreamingMethod<A, R>, args: A[], options: AbortOptions): AsyncIterable<R> =>
    endIfDead({ ...options, peer, ping: (each) => member.id(each), suspects: new Set() }, (each) =>
      rpc.stream(peer, method, args, each)
    )
  return {
    list: (keys, options) => stream(SERVICE.List, [keys], options),
    empty: (keys, options) => rpc.call(peer, SERVICE.Empty, keys, options),
    untracked: (options) => stream(SERVICE.Untracked, [], options)
  }
}

export function trashService(trash: LocalTrash): ServedService {
  const holder = localHolder(trash)
  return serve(SERVICE, {
    async *List(queries, { signal }) {
      for await (const keys of queries) yield* holder.list(keys, { signal })
    },
    Empty: (keys, { signal }) => holder.empty(keys, { signal }),
    Untracked: (_, { signal }) => holder.untracked({ signal })
  })
}
