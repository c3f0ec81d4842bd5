/**
 * Commands of `kubo-rpc-client`, for calls that are too rare for speed to matter. Import this file when it is needed:
 * starting a peer and pinning do not need the library.
 *
 * Requests are sent by `KuboRpc`. The HTTP client of the library uses the global `fetch`, which supports neither Unix
 * sockets nor a limit on the size of a response (docs/decisions/0026-kubo-rpc-client.md).
 */
import { ClusterError } from '@ipfs-cluster/api'
import type { IpfsRepoGc, Multiaddr, PeerId } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/utils'
import type { AbortOptions } from '@ipfs-cluster/utils'
import { multiaddrToBytes } from '@ipfs-cluster/utils/multiaddr'
import { multiaddr } from '@multiformats/multiaddr'
import { createBlock, createConfig, createRepo, createSwarm } from 'kubo-rpc-client'
import type { RepoGCOptions } from 'kubo-rpc-client'
import type { CID } from 'multiformats/cid'
import { invalidResponse, KuboError } from './kubo-error.ts'
import type { CallOptions, KuboRpc } from './kubo-rpc.ts'

type HttpClient = Parameters<typeof createRepo>[0]
type HttpRequest = NonNullable<Parameters<HttpClient['fetch']>[1]>
type HttpResponse = Awaited<ReturnType<HttpClient['fetch']>>

/** Reports errors in the list of removed blocks. The types of the library lack this option. */
const STREAM_ERRORS: RepoGCOptions & { 'stream-errors': boolean } = { 'stream-errors': true }

export async function* collectGarbage(rpc: KuboRpc, options: CallOptions): AsyncGenerator<IpfsRepoGc, void, undefined> {
  try {
    for await (const { cid, err } of createRepo(new RpcHttpClient(rpc, options)).gc(STREAM_ERRORS)) {
      yield { key: cid ?? null, error: err?.message ?? '' }
    }
  } catch (err) {
    throw toClusterError('repo/gc', err, options)
  }
}

/**
 * Ignores missing blocks.
 *
 * @throws ClusterError `ERR_IPFS` if a block is pinned
 */
export async function removeBlocks(rpc: KuboRpc, cids: readonly CID[], options: AbortOptions): Promise<void> {
  try {
    for await (const { error } of createBlock(new RpcHttpClient(rpc, options)).rm([...cids], { force: true })) {
      if (error !== undefined && error.message !== '') throw new KuboError('block/rm', 200, error.message)
    }
  } catch (err) {
    throw toClusterError('block/rm', err, options)
  }
}

export async function connectedPeers(
  rpc: KuboRpc,
  { isDirect = false, ...options }: AbortOptions & { isDirect?: boolean }
): Promise<PeerId[]> {
  try {
    const connections = await createSwarm(new RpcHttpClient(rpc, options)).peers()
    const wanted = connections.filter(({ addr }) => !isDirect || !addr.toString().includes('/p2p-circuit'))
    return wanted.map(({ peer }) => peer.toString())
  } catch (err) {
    throw toClusterError('swarm/peers', err, options)
  }
}

/** @throws ClusterError `ERR_BAD_MULTIADDR` */
export async function connectTo(rpc: KuboRpc, address: Multiaddr, options: AbortOptions): Promise<void> {
  const parsed = multiaddr(multiaddrToBytes(address))
  try {
    await createSwarm(new RpcHttpClient(rpc, options)).connect(parsed)
  } catch (err) {
    throw toClusterError('swarm/connect', err, options)
  }
}

export async function nodeConfig(rpc: KuboRpc, options: AbortOptions): Promise<object> {
  return createConfig(new RpcHttpClient(rpc, options)).getAll()
}

/** Sends the requests of a command by `KuboRpc`. Like the library's own client it always uses POST, as Kubo requires. */
class RpcHttpClient implements HttpClient {
  readonly opts = {}
  readonly #rpc: KuboRpc
  readonly #options: CallOptions

  constructor(rpc: KuboRpc, options: CallOptions) {
    this.#rpc = rpc
    this.#options = options
  }

  readonly fetch = async (resource: string | Request, request: HttpRequest = {}): Promise<HttpResponse> => {
    const command = typeof resource === 'string' ? resource : resource.url
    const query = String(request.searchParams ?? '')
    const path = query === '' ? command : `${command}?${query}`
    return new RpcResponse(this.#rpc, path, this.#options, request)
  }
  readonly post = this.fetch
  readonly get = this.fetch
  readonly put = this.fetch
  readonly delete = this.fetch
  readonly options = this.fetch
}

/** The response to a request that is sent when the body is read. Commands read it by the methods below. */
class RpcResponse extends Response implements HttpResponse {
  override readonly json: () => Promise<unknown>
  readonly iterator: () => AsyncGenerator<Uint8Array, void, undefined>
  readonly ndjson: () => AsyncGenerator<unknown, void, undefined>

  constructor(rpc: KuboRpc, path: string, options: CallOptions, request: HttpRequest) {
    super()
    this.json = () => rpc.json(path, options)
    this.iterator = () => rpc.stream(path, options)
    this.ndjson = async function* () {
      for await (const object of rpc.objects(path, options)) yield request.transform?.(object) ?? object
    }
  }
}

/** Errors of the library itself are thrown by its parsers. */
function toClusterError(command: string, error: unknown, { signal }: AbortOptions): unknown {
  return error instanceof ClusterError || signal?.aborted === true ? error : invalidResponse(command, messageOf(error))
}
