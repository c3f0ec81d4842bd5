import { hash, randomUUID, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { CALLER_HEADER, continueAs, memoryBudget, responseAccount, shareOfHeap } from '@ipfs-cluster/runtime'
import type { Budget } from '@ipfs-cluster/runtime'
import { authorizationOf } from '@ipfs-cluster/api'
import type { NodeComponents } from '../components.ts'
import { allowedBlocks } from '../dag/allowed-blocks.ts'
import { KUBO_VERSION } from '../defaults.ts'
import { drainBody } from '../http/drain-body.ts'
import { httpServer, portOf } from '../http/server.ts'
import { refuse } from '../http/write.ts'
import { COMMANDS } from './commands/index.ts'
import type { RequestContext, RpcContext } from './context.ts'
import { isCrossOrigin, localOrigins } from './cross-origin.ts'
import { PREFIX, runCommand } from './run-command.ts'

/**
 * [RPC API of Kubo](https://docs.ipfs.tech/reference/kubo/rpc/). It gives full control of the node.
 *
 * @param authSecret - the credentials that every request needs; empty for none
 */
export function rpcServer(node: NodeComponents, authSecret = ''): Server {
  const expected = hash('sha256', authorizationOf(authSecret) ?? randomUUID(), 'buffer')
  const isAuthorized = ({ headers }: IncomingMessage): boolean =>
    authSecret === '' || timingSafeEqual(hash('sha256', headers.authorization ?? '', 'buffer'), expected)
  let origins: ReadonlySet<string> = new Set()
  // The peer reads for its users here, so all clients count as one.
  const budget = memoryBudget(shareOfHeap(1 / 2))
  const server = httpServer(async (request, response) => {
    if (request.url?.startsWith(PREFIX) !== true) return refuse(response, 404, '404 page not found')
    if (isAuthorized(request)) {
      // The prefix separates RPC callers from gateway clients, which can connect from the same address.
      await continueAs(`rpc ${String(request.headers[CALLER_HEADER] ?? '')}`, { signal: closeSignal(response) })
      if (response.closed) return
      return handle(node, request, response, { origins, budget })
    }
    refuse(response, 403, 'RPC Access Denied: send the credentials in ipfs_connector.ipfshttp.auth_secret')
    await drainBody(request)
  })
  return server.once('listening', () => (origins = localOrigins(portOf(server))))
}

function closeSignal(response: ServerResponse): AbortSignal {
  const closed = new AbortController()
  // The reason is a string, because the default reason would capture a stack trace for every request.
  response.once('close', () => closed.abort('closed'))
  return closed.signal
}

async function handle(
  node: NodeComponents,
  request: IncomingMessage,
  response: ServerResponse,
  { origins, budget }: { origins: ReadonlySet<string>; budget: Budget }
): Promise<void> {
  response.setHeader('Server', `kubo/${KUBO_VERSION}`)
  const { origin } = request.headers
  if (origin !== undefined && origins.has(origin)) response.setHeader('Access-Control-Allow-Origin', origin)
  if (request.method === 'OPTIONS') {
    response.writeHead(204, {
      Allow: 'OPTIONS, POST',
      'Access-Control-Allow-Methods': 'POST',
      'Access-Control-Allow-Headers': 'Origin, Accept, Content-Type, X-Requested-With'
    })
    response.end()
    return
  }
  if (request.method === 'POST' && !isCrossOrigin(request, origins)) {
    const extend = (context: RequestContext): RpcContext => ({
      ...context,
      node,
      blocksOf: () => allowedBlocks(node.blocks, node.denylist)
    })
    const evicted = new AbortController()
    const memory = responseAccount(budget, '', response, (reason) => evicted.abort(reason))
    await runCommand(COMMANDS, extend, { request, response, signal: evicted.signal, memory, allowsBodyArgs: true })
    return
  }
  if (request.method === 'POST') refuse(response, 403, '403 - Forbidden')
  else refuse(response, 405, '405 - Method Not Allowed', { Allow: 'OPTIONS, POST' })
  await drainBody(request)
}
