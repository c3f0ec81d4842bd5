import { ClusterError } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core/cluster'
import { parseIpfsPath } from '@ipfs-cluster/core/ipfs'
import { messageOf } from '@ipfs-cluster/utils'
import type { Logger } from '@ipfs-cluster/utils'
import { document } from '../common/reply.ts'
import type { DocumentReply } from '../common/reply.ts'
import { route } from '../common/route.ts'
import type { QueryGroup, Route, RouteDoc } from '../common/route.ts'
import type { ProxiedNode } from './proxied-node.ts'

/** Methods of the cluster that replace commands of the node. */
export type ProxiedCluster = Pick<
  Cluster,
  'pin' | 'unpin' | 'pinPath' | 'unpinPath' | 'pinGet' | 'state' | 'resolve' | 'add' | 'content' | 'members'
>

export const FAILED = 'The command failed; the message has the reason'

/** Context of the route handlers. */
export interface ProxyContext {
  readonly cluster: ProxiedCluster
  readonly node: ProxiedNode
  readonly logger: Logger
}

/** Route of a command that the cluster serves. */
export const proxyRoute: ReturnType<typeof route<ProxyContext>> = route<ProxyContext>()

/** Command with one argument, in the query or, as Kubo also accepts, at the end of the path. */
export interface CommandSpec<T> {
  readonly name: string
  readonly path: string
  readonly summary: string
  /** Schema of the response. */
  readonly type: string
  /** Further query parameters. */
  readonly options: QueryGroup<T>
  readonly handle: (
    context: ProxyContext,
    values: { readonly arg: string; readonly options: T },
    signal: AbortSignal
  ) => ReturnType<Route<ProxyContext>['handle']>
}

const ARGUMENT = { type: 'string', doc: 'A CID, or a path such as `/ipfs/<cid>/a/b`' } as const

const argument: QueryGroup<string> = {
  parameters: [{ name: 'arg', ...ARGUMENT }],
  read: (query) => query.get('arg') ?? ''
}

export function commandRoutes<T>(spec: CommandSpec<T>): readonly Route<ProxyContext>[] {
  const { name, path, summary, type, options, handle } = spec
  const common: Pick<RouteDoc, 'method' | 'summary' | 'responses' | 'errors'> = {
    method: 'POST',
    summary,
    responses: [{ status: 200, doc: 'Response of Kubo', type }],
    errors: { 500: FAILED }
  }
  return [
    proxyRoute({
      ...common,
      name,
      path,
      query: { arg: argument, options },
      handle: (context, values, { signal }) => handle(context, values, signal)
    }),
    proxyRoute({
      ...common,
      name: `${name}Slash`,
      path: `${path}/{arg}`,
      params: { arg: { ...ARGUMENT, read: (text: string) => text } },
      query: { options },
      handle: (context, values, { signal }) => handle(context, values, signal)
    })
  ]
}

/**
 * Normalizes an IPFS path.
 *
 * @param prefix - text before the reason in the error message
 * @throws ClusterError `ERR_BAD_REQUEST`
 */
export function readPath(text: string, prefix: string): string {
  try {
    return parseIpfsPath(text).text
  } catch (cause) {
    // The Go release first parses the text as a CID, and then reports its error as a path.
    const isPath = text.startsWith('/')
    const reason = isPath
      ? messageOf(cause)
      : `invalid path ${JSON.stringify(text)}: path does not have enough components`
    throw new ClusterError('ERR_BAD_REQUEST', `${prefix}: ${reason}`, { cause })
  }
}

/** `{"Pins":[...]}` */
export function pinsReply(...cids: readonly string[]): DocumentReply {
  return document(`{"Pins":${JSON.stringify(cids)}}`)
}
