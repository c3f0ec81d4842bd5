import { READ_COMMANDS } from '@ipfs-cluster/ipfs-node/content'
import type { RoutedExchange } from '../routing/exchange.ts'
import type { RouteDoc } from '../routing/route.ts'
import type { ProxyContext } from './route.ts'
import { storesWithoutPin } from './routes/puts.ts'

/** The name of a request in the audit log, and the permission that it requires. */
export type Operation = Pick<RouteDoc, 'name' | 'access' | 'isBulk'>

/**
 * The operation for any request outside the allow-list. The node would run such a request with the credentials of the
 * peer.
 */
export const NODE_COMMAND: Operation = { name: 'ipfs-command', access: 'admin:write' }

/** Kubo's CLI sends this command before others. */
export const VERSION_PATH = '/api/v0/version'

/** Commands of the node that roles other than `admin` may use, by path. */
const NODE_READS: ReadonlyMap<string, Operation> = new Map([
  ...READ_COMMANDS.map((name): [string, Operation] => [
    `/api/v0/${name}`,
    { name, access: 'content:read', isBulk: true }
  ]),
  [VERSION_PATH, { name: 'version', access: 'identity' }]
])

/**
 * Looks up a request in the allow-list. The path must match byte for byte, so that the proxy and the node cannot
 * interpret it differently.
 */
export function operationOf({ request, target, route }: RoutedExchange<ProxyContext>): Operation {
  if (request.raw.method !== 'POST') return NODE_COMMAND
  const [path = ''] = target.split('?', 1)
  if (route === undefined) return NODE_READS.get(path) ?? NODE_COMMAND
  return path === route.path && !storesWithoutPin(route, request) ? route : NODE_COMMAND
}
