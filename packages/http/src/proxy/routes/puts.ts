import { defaultPinOptions, parseCid } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/utils'
import type { Reply } from '../../common/reply.ts'
import type { HttpRequest } from '../../common/request.ts'
import type { QueryGroup, Route } from '../../common/route.ts'
import { failure } from '../../common/failure.ts'
import { proxyErrorBody } from '../failure.ts'
import { parseObjects, readSmallText } from '../proxied-node.ts'
import type { NodeResponse } from '../proxied-node.ts'
import { FAILED, proxyRoute } from '../route.ts'
import type { ProxyContext } from '../route.ts'
import { ItemErrors } from '../item-errors.ts'

/** Command that stores blocks in the node, and pins them if `pin=true`. */
interface PutCommand<T> {
  readonly name: string
  readonly path: string
  readonly type: string
  /** Target of the request to the node. */
  readonly target: (target: string) => string
  readonly cidOf: (object: T) => string
  readonly encode: (object: T) => string
}

interface BlockPut {
  Key: string
  Size: number
}

interface DagPut {
  Cid: { '/': string }
}

/** Read by {@link isPlainPut} before the route is called. */
const pinned: QueryGroup<void> = {
  parameters: [{ name: 'pin', type: 'boolean', doc: 'The cluster pins the blocks if this is `true`' }],
  read: () => {}
}

/** Commands that store single blocks and pin them in the cluster. */
export const putRoutes: readonly Route<ProxyContext>[] = [
  putRoute<BlockPut>({
    name: 'blockPut',
    path: '/api/v0/block/put',
    type: 'BlockPut',
    target: (target) => target,
    cidOf: ({ Key }) => Key,
    encode: ({ Key, Size }) => JSON.stringify({ Key, Size })
  }),
  putRoute<DagPut>({
    name: 'dagPut',
    path: '/api/v0/dag/put',
    type: 'DagPut',
    target: withoutPin,
    cidOf: ({ Cid }) => Cid['/'],
    encode: ({ Cid }) => JSON.stringify({ Cid })
  })
]

/** True if a request for one of these routes is for the node alone. */
export function isPlainPut({ name }: Route<ProxyContext>, query: ReadonlyMap<string, string>): boolean {
  return putRoutes.some((route) => route.name === name) && query.get('pin') !== 'true'
}

function putRoute<T>(command: PutCommand<T>): Route<ProxyContext> {
  return proxyRoute({
    name: command.name,
    method: 'POST',
    path: command.path,
    summary: 'Stores in the IPFS node, and pins in the cluster',
    query: { pinned },
    body: { contentType: 'multipart/form-data', doc: 'What to store, one part each' },
    responses: [{ status: 200, doc: 'An object on each line', type: command.type, form: 'lines' }],
    errors: { 500: FAILED },
    handle: (context, _values, request) => put(context, command, request)
  })
}

async function put<T>(context: ProxyContext, command: PutCommand<T>, request: HttpRequest): Promise<Reply> {
  const { node } = context
  const { raw, url, signal } = request
  let response: NodeResponse
  try {
    response = await node.post(raw, command.target(url), { signal })
  } catch (err) {
    return failure(proxyErrorBody, 500, node.reasonOf(err))
  }
  if (response.status !== 200) {
    return { kind: 'document', status: response.status, body: await readSmallText(response.body) }
  }
  return { kind: 'lines', status: 200, eager: true, lines: pinEach(context, command, response, signal) }
}

/** Blocks that cannot be pinned are stored in the node nevertheless, so they are listed too. */
async function* pinEach<T>(
  { cluster }: ProxyContext,
  { cidOf, encode }: PutCommand<T>,
  { body }: NodeResponse,
  signal: AbortSignal
): AsyncGenerator<string, void, undefined> {
  const errors = new ItemErrors()
  for await (const object of parseObjects<T>(body)) {
    try {
      await cluster.pin(parseCid(cidOf(object)), defaultPinOptions(), { signal })
    } catch (err) {
      signal.throwIfAborted()
      errors.add(messageOf(err))
    }
    yield `${encode(object)}\n`
  }
  errors.throwEach()
}

/** A pin in the node alone would outlive the pin in the cluster. */
function withoutPin(target: string): string {
  const url = new URL(target, 'http://ipfs')
  url.searchParams.set('pin', 'false')
  return url.pathname + url.search
}
