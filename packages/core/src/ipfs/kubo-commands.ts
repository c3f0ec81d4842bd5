/**
 * The connector's infrequent calls. `kubo-rpc-client` sends them wherever its transport, the global `fetch`, can reach
 * the node, and `KuboRpc` elsewhere (docs/dev/decisions/0026-kubo-rpc-client.md). Import this file lazily: starting a
 * peer and pinning do not need the library.
 */
import { ClusterError, cidToText, encodeQuery } from '@ipfs-cluster/api'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { multiaddrToBytes } from '@ipfs-cluster/p2p/multiaddr'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { create } from 'kubo-rpc-client'
import type { KuboRPCClient } from 'kubo-rpc-client'
import type { CID } from 'multiformats/cid'
import { canFetch, FetchRefusedError, guardFetch } from './rpc/guarded-fetch.ts'
import { invalidResponse, KuboError, parseResponseCid } from './kubo-error.ts'
import { RESPONSE_LIMITS } from './rpc/kubo-rpc.ts'
import type { CallPath } from './rpc/calls.ts'
import type { CallOptions, KuboRpc } from './rpc/kubo-rpc.ts'

/** Largest response of `block/rm`, in bytes. The library buffers a line of any length. */
const MAX_REMOVED_BYTES = 1 << 20

interface Command<T> {
  path: CallPath
  /** Largest response that the library may read, in bytes. @default the limit of `KuboRpc` */
  maxBytes?: number
  withClient(client: KuboRPCClient, options: { signal: AbortSignal }): Promise<T>
  withRpc(path: CallPath): Promise<T>
}

/**
 * Ignores missing blocks.
 *
 * @throws ClusterError `ERR_IPFS` if a block is pinned
 */
export async function removeBlocks(rpc: KuboRpc, cids: readonly CID[], options: CallOptions): Promise<void> {
  const check = (error: string = ''): void => {
    if (error !== '') throw new KuboError('block/rm', 200, error)
  }
  const checkObject = (object: { Hash?: string; Error?: string }): void => {
    parseResponseCid('block/rm', object.Hash)
    check(object.Error)
  }
  await run(rpc, options, {
    path: `block/rm?stream-channels=true&force=true${cids.map((cid) => `&arg=${cidToText(cid)}`).join('')}`,
    maxBytes: MAX_REMOVED_BYTES,
    withClient: async (client, { signal }) => {
      for await (const { error } of client.block.rm([...cids], { force: true, signal })) check(error?.message)
    },
    withRpc: (path) => rpc.forEachObject(path, checkObject, options)
  })
}

export async function connectedPeers(
  rpc: KuboRpc,
  { isDirect = false, ...options }: CallOptions & { isDirect?: boolean }
): Promise<PeerId[]> {
  const connections = await run<Record<'addr' | 'peer', { toString(): string }>[]>(rpc, options, {
    path: 'swarm/peers',
    withClient: (client, init) => client.swarm.peers(init),
    withRpc: async (path) => {
      const { Peers } = await rpc.json<{ Peers?: { Addr: string; Peer: string }[] | null }>(path, options)
      return (Peers ?? []).map(({ Addr, Peer }) => ({ addr: multiaddr(Addr), peer: peerIdFromString(Peer) }))
    }
  })
  const wanted = connections.filter(({ addr }) => !isDirect || !addr.toString().includes('/p2p-circuit'))
  return wanted.map(({ peer }) => peer.toString())
}

/** @throws ClusterError `ERR_BAD_MULTIADDR` if the address is malformed */
export async function connectTo(rpc: KuboRpc, address: Multiaddr, options: CallOptions): Promise<void> {
  const parsed = multiaddr(multiaddrToBytes(address))
  await run<unknown>(rpc, options, {
    path: `swarm/connect?${encodeQuery([['arg', parsed.toString()]])}`,
    withClient: (client, init) => client.swarm.connect(parsed, init),
    withRpc: (path) => rpc.json(path, options)
  })
}

/** Resolves an IPFS or IPNS path to the CID at its end. */
export async function resolvePath(rpc: KuboRpc, ipfsPath: string, options: CallOptions): Promise<CID> {
  const path = `resolve?${encodeQuery([['arg', ipfsPath]])}` as const
  const resolved = await run<unknown>(rpc, options, {
    path,
    withClient: (client, init) => client.resolve(ipfsPath, init),
    withRpc: async () => (await rpc.json<{ Path?: unknown }>(path, options)).Path
  })
  return parseResponseCid(path, typeof resolved === 'string' ? resolved.split('/')[2] : undefined)
}

async function run<T>(rpc: KuboRpc, options: CallOptions, command: Command<T>): Promise<T> {
  const { path, maxBytes = RESPONSE_LIMITS.success } = command
  if (canFetch(rpc.endpoint, rpc.timeouts.ipfs_request_timeout)) {
    try {
      return await rpc.delegate(path, options, (headers, timeout) => {
        // Each call gets its own client, because the library copies the `headers` option of a call into the query.
        const client = create({ url: rpc.endpoint.apiUrl, headers: { ...headers, 'accept-encoding': 'identity' } })
        const limits = { ...RESPONSE_LIMITS, success: maxBytes }
        return guardFetch(path, { timeout, limits }, () => command.withClient(client, { signal: timeout.signal }))
      })
    } catch (err) {
      if (!(err instanceof ClusterError && err.cause instanceof FetchRefusedError)) throw err
    }
  }
  try {
    return await command.withRpc(path)
  } catch (err) {
    throw err instanceof ClusterError || options.signal?.aborted === true ? err : invalidResponse(path, messageOf(err))
  }
}
