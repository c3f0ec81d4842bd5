import { cidToText, ClusterError, parseIpfsPath } from '@ipfs-cluster/api'
import type { Permission } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { cidEncoder, parseTimeout } from '@ipfs-cluster/ipfs-node/content'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Reply } from '../reply/reply.ts'
import type { HttpRequest } from '../routing/request.ts'
import type { Route } from '../routing/route.ts'
import { CommandQuery } from './command-query.ts'
import { COMMAND_OPTIONS } from './options.ts'
import type { CommandPath } from './options.ts'
import type { ProxiedNode } from './proxied-node.ts'

/** Methods of the cluster that replace commands of the node. */
export type ProxiedCluster = Pick<
  Cluster,
  | 'as'
  | 'access'
  | 'facts'
  | 'audit'
  | 'requests'
  | 'pin'
  | 'changePin'
  | 'unpin'
  | 'confirmed'
  | 'pinGet'
  | 'pinProvisionally'
  | 'state'
  | 'resolve'
  | 'add'
  | 'content'
  | 'members'
>

/** Context of the route handlers, for one request. */
export interface ProxyContext {
  readonly cluster: ProxiedCluster
  readonly node: ProxiedNode
  readonly logger: Logger
  /** See `IpfsProxyInit.waitForPins`. */
  readonly waitForPins: boolean
  /** Aborts the request after a number of milliseconds, unless it has ended. */
  readonly setDeadline: (milliseconds: number) => void
  readonly onUnknownOption: (command: CommandPath, name: string) => void
}

/** A request for a command, with its options checked. */
export interface CommandRequest extends HttpRequest {
  readonly query: CommandQuery
  /** Arguments in the path and in the query. */
  readonly args: readonly string[]
  /** Encodes a CID in the base that the request names. */
  readonly encodeCid: (cid: CID) => string
}

/** A command that the cluster serves. */
export interface CommandSpec {
  /** Name of its route in metrics. */
  readonly name: string
  readonly command: CommandPath
  readonly access: Permission
  /** See `RouteDoc.isBulk`. @default false */
  readonly isBulk?: boolean
  readonly summary: string
  readonly handle: (context: ProxyContext, request: CommandRequest) => Promise<Reply>
}

/**
 * Routes of a command. Kubo also runs it if a slash and the first argument follow its path. Only administrators may use
 * that form.
 */
export function commandRoutes({ command, handle, ...doc }: CommandSpec): readonly Route<ProxyContext>[] {
  const rules = COMMAND_OPTIONS[command]
  const route: Route<ProxyContext> = {
    ...doc,
    method: 'POST',
    path: `/api/v0/${command}`,
    pathParameters: [],
    queryParameters: [],
    responses: [{ status: 200, doc: "Response in Kubo's format" }],
    errors: { 500: 'The command failed; the message has the reason' },
    handle(context, request) {
      const query = new CommandQuery(request.url, rules)
      for (const option of query.unknown) context.onUnknownOption(command, option)
      const timeout = readOption('timeout', () => parseTimeout(query.get('timeout') || '0'))
      if (timeout > 0) context.setDeadline(timeout)
      const hasBase = query.has('cid-base') || query.has('upgrade-cidv0-in-output')
      const encodeCid = hasBase ? readOption('cid-base', () => cidEncoder(query)) : cidToText
      const first = request.params['arg']
      const args = first === undefined ? query.args : [first, ...query.args]
      return handle(context, { ...request, query, args, encodeCid })
    }
  }
  return [route, { ...route, name: `${route.name}Slash`, path: `${route.path}/{arg...}`, access: 'admin:write' }]
}

function readOption<T>(name: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    throw new ClusterError('ERR_BAD_REQUEST', `invalid option "${name}": ${messageOf(cause)}`, { cause })
  }
}

/**
 * Normalizes an IPFS path.
 *
 * @param prefix - text before the reason in the error message
 * @throws ClusterError `ERR_BAD_REQUEST` if the text is not an IPFS path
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
