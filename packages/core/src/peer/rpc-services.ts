import { ClusterError, VERSION } from '@ipfs-cluster/api'
import type { Id, IpfsRepoGc, PeerId, PinInfo, RepoGc, StatusFilter } from '@ipfs-cluster/api'
import { serve } from '@ipfs-cluster/gorpc'
import type { RpcContext, ServedService } from '@ipfs-cluster/gorpc'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { PinWriter } from '../consensus/index.ts'
import type { Consensus } from '../consensus/interface.ts'
import type { Block, StoredBlocks } from '../ipfs/interface.ts'
import type { Member } from '../members/member.ts'
import { EXTENSIONS } from '../members/rpc/extensions.ts'
import { encodeListing } from '../members/rpc/listing-messages.ts'
import { SERVICES } from '../network/rpc/services.ts'
import type { msgpack } from '../state/codec/index.ts'
import type { ClusterMembers } from './members/interface.ts'
import { parseFacts } from '../members/trust/facts.ts'
import type { UseCases } from './use-cases.ts'
import type { LocalMember } from './members/local-member.ts'

/** The components of a peer that other peers call. */
export interface RpcServicesComponents {
  local: Member & Pick<LocalMember, 'id'>
  members: Pick<ClusterMembers, 'add' | 'remove'>
  consensus: Pick<Consensus, 'addPeer' | 'removePeer' | 'isTrusted'>
  writer: PinWriter
  recoverLocal: (cid: CID, options: AbortOptions) => Promise<PinInfo>
}

const ONLY_ITSELF = 'an untrusted peer can add only itself. Send the request to a member'

/** Milliseconds for which a holdings report waits for the changes of the caller. Well below `REFRESH_TIMEOUT`. */
const HEADS_TIMEOUT = 500

/** The maximum number of garbage collection results in one reply. Each takes a kilobyte of memory. */
const MAX_GC_KEYS = 50_000
/** The filter for callers that send none. */
const ALL_STATUSES: StatusFilter = 0

/**
 * The services of the Go release, called by `RemoteMember` and by Go peers. Methods without a handler refuse all calls:
 * other peers do not need them.
 */
export function rpcServices(components: RpcServicesComponents): ServedService[] {
  const { local } = components
  return [
    clusterService(components),
    trackerService(local),
    ipfsService(local),
    consensusService(components),
    serve(SERVICES.PeerMonitor, {})
  ]
}

/** The services for peers of this implementation only. */
export function extensionServices({
  local,
  consensus,
  removalGate,
  facts,
  invitations,
  edits,
  recipients,
  sizes
}: Pick<UseCases, 'local' | 'sizes' | 'removalGate' | 'facts' | 'invitations' | 'edits' | 'recipients'> & {
  consensus: Pick<Consensus, 'syncFrom'>
}): ServedService[] {
  const forPrivateNode = async ({ caller, signal }: RpcContext): Promise<LocalMember> => {
    await recipients.confirm(caller, { signal })
    return local
  }
  const stored = (): StoredBlocks => {
    if (local.stored !== undefined) return local.stored
    throw new ClusterError('ERR_NOT_SUPPORTED', 'the IPFS connector of this peer cannot list its blocks')
  }
  return [
    serve(EXTENSIONS.Cluster, {
      Report: (_, { signal }) => local.report({ signal }),
      Sync: (message, { caller }) => removalGate.answer(message, caller),
      Facts: (epoch, { caller }) => facts.answer(epoch, caller),
      AddFacts: (text, { caller }) => emptyReply(facts.receive(parseFacts(text), caller)),
      Join: (code, { caller }) => invitations.redeem(code, caller),
      EditAlias: async (edit, { signal }) =>
        facts.unsupported === undefined
          ? edits.answer(edit, { signal })
          : {
              code: 'ERR_PEER_EXCLUDED',
              message: `the coordinator of the alias refuses changes: ${facts.unsupported.reason}`
            },
      CollectGarbage: (_, { signal }) => local.repoGc({ signal }),
      Logs: (_, { signal }) => local.logs({ signal })
    }),
    serve(EXTENSIONS.IPFSConnector, {
      Network: () => recipients.ownNetwork ?? '',
      async *Receive(args, { signal }) {
        const transfers = args[Symbol.asyncIterator]()
        const transfer = await transfers.next()
        for await (const state of transfer.done === true ? [] : local.receiveBlocks(transfer.value, { signal })) {
          yield state
          if (state.stored !== undefined && (await transfers.next()).done === true) return
        }
      },
      Has: (cids, { signal }) => stored().has(cids, { signal }),
      HasDags: (roots, { signal }) => stored().hasDags(roots, { signal }),
      Compare: (dag, { signal }) => stored().compare(dag, { signal }),
      Measure: (dag, { signal }) => stored().measure(dag, { signal }),
      async *Refs(roots, { signal }) {
        const root = await first(roots)
        if (root !== undefined) yield* stored().refs(root, { signal })
      },
      LocalBlock: async (cid, call) => (await forPrivateNode(call)).getBlock(cid, { signal: call.signal }),
      FetchBlock: async (cid, call) => (await forPrivateNode(call)).fetchBlock(cid, { signal: call.signal })
    }),
    serve(EXTENSIONS.PinTracker, {
      Holdings: async (heads, { caller, signal }) => {
        const hasHeads = (await consensus.syncFrom?.(heads, caller, HEADS_TIMEOUT)) ?? true
        const holdings = await local.holdings({ signal })
        return hasHeads ? holdings : { ...holdings, isBehind: true }
      },
      Release: ([cid]) => local.release(cid),
      Sample: (cid, { signal }) => local.status(cid, { proof: 'sample', signal }),
      Confirm: (cid, { signal }) => local.status(cid, { proof: 'verification', signal }),
      Size: async (cid, { signal }) => (await sizes.sharedSize(cid, { signal })) ?? 0,
      Verify: ({ cid, run }, { signal }) => local.verify(cid, { run: run || undefined, signal }),
      async *Select(queries, { signal }) {
        const { filter = ALL_STATUSES, keys = [], withPins = false } = (await first(queries)) ?? {}
        const selected = keys.length === 0 ? {} : { keys }
        yield* encodeListing(local.list(filter, { ...selected, signal }), withPins)
      }
    }),
    serve(EXTENSIONS.Shards, {
      Damaged: async () => [...(await local.damagedShards())],
      Repair: (shard, { signal }) => local.repairShard(shard, { signal })
    })
  ]
}

function clusterService({ local, members, consensus, recoverLocal }: RpcServicesComponents): ServedService {
  return serve(SERVICES.Cluster, {
    ID: (_, { caller, signal }) => local.id({ signal, isSampled: !consensus.isTrusted(caller) }),
    async *IDStream(_, { caller, signal }) {
      yield await local.id({ signal, isSampled: !consensus.isTrusted(caller) })
    },
    PeerAdd: async (peer, { caller, signal }) => {
      if (!consensus.isTrusted(caller)) {
        // An untrusted peer can only add itself, because absent members would cost Raft its quorum.
        if (peer !== caller) throw new ClusterError('ERR_NOT_TRUSTED', ONLY_ITSELF)
        await consensus.addPeer(peer, { signal })
      }
      // Followers are not called back: any number of them could send large replies, and fill the log.
      return consensus.isTrusted(caller) ? members.add(peer, { signal }) : bareId(peer)
    },
    PeerRemove: (peer, { signal }) => emptyReply(members.remove(peer, { signal })),
    Peers: (_, { signal }) => local.peers({ signal }),
    RecoverAllLocal: (_, { signal }) => local.recoverAll({ signal }),
    RecoverLocal: (cid, { signal }) => recoverLocal(cid, { signal }),
    RepoGCLocal: (_, { signal }) => inOneReply(local.repoGc({ signal })),
    Version: () => ({ version: VERSION })
  })
}

/**
 * Joins the parts of a garbage collection for a Go peer. It receives the first keys, and an error if there are more.
 */
async function inOneReply(parts: AsyncIterable<RepoGc>): Promise<RepoGc> {
  const keys: IpfsRepoGc[] = []
  let last: RepoGc | undefined
  let omitted = 0
  for await (last of parts) {
    if (keys.length < MAX_GC_KEYS) keys.push(...last.keys)
    else omitted += last.keys.length
  }
  if (omitted > 0) keys.push({ key: null, error: `${omitted} further results are not listed` })
  return { peer: '', peername: '', error: '', ...last, keys }
}

function bareId(id: PeerId): Id {
  const lists = { addresses: null, clusterPeers: null, clusterPeersAddresses: null }
  const texts = { version: '', commit: '', rpcProtocolVersion: '', error: '', peername: '' }
  return { id, ...lists, ...texts, ipfs: { id: '', addresses: null, error: '' } }
}

function trackerService(local: Member): ServedService {
  async function* statusAll(
    filters: AsyncIterable<StatusFilter>,
    { signal }: RpcContext
  ): AsyncGenerator<PinInfo, void, undefined> {
    yield* local.statusAll((await first(filters)) ?? ALL_STATUSES, { signal })
  }
  return serve(SERVICES.PinTracker, {
    Recover: (cid, { signal }) => local.recover(cid, { signal }),
    Status: (cid, { signal }) => local.status(cid, { signal }),
    StatusAll: statusAll
  })
}

function ipfsService(local: Member): ServedService {
  async function* blockStream(
    messages: AsyncIterable<msgpack.BlockMessage>,
    { caller, signal }: RpcContext
  ): AsyncGenerator<Record<never, never>, void, undefined> {
    await local.putBlocks(blocksOf(messages), { signal, uploader: caller })
    // There is no reply per block: the end of the stream confirms that all of them are stored.
    yield* []
  }
  return serve(SERVICES.IPFSConnector, {
    BlockStream: blockStream,
    RepoStat: (_, { signal }) => local.repoStat({ signal }),
    SwarmPeers: (_, { signal }) => local.swarmPeers({ signal })
  })
}

function consensusService({ consensus, writer }: RpcServicesComponents): ServedService {
  return serve(SERVICES.Consensus, {
    AddPeer: (peer, { signal }) => emptyReply(consensus.addPeer(peer, { signal })),
    LogPin: (pin, { signal }) => emptyReply(writer.put(pin, { signal })),
    LogUnpin: (pin, { signal }) => emptyReply(writer.removePin(pin, { signal })),
    RmPeer: (peer, { signal }) => emptyReply(consensus.removePeer(peer, { signal }))
  })
}

async function* blocksOf(messages: AsyncIterable<msgpack.BlockMessage>): AsyncGenerator<Block, void, undefined> {
  for await (const { cid, data, pin = false } of messages) yield { cid, data, pin }
}

async function first<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item
  return undefined
}

async function emptyReply(done: Promise<unknown>): Promise<Record<never, never>> {
  await done
  return {}
}
