import { Readable } from 'node:stream'
import { ClusterError, defaultPinOptions, encodeQuery, parseCid } from '@ipfs-cluster/api'
import { assertPinnable } from '@ipfs-cluster/dag/read'
import { messageOf, timeSliced } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { code as RAW } from 'multiformats/codecs/raw'
import { messageFor } from '../../reply/failure.ts'
import type { Reply } from '../../reply/reply.ts'
import type { HttpRequest } from '../../routing/request.ts'
import type { Route } from '../../routing/route.ts'
import { parseKuboBool } from '../command-query.ts'
import { ItemErrors } from '../item-errors.ts'
import { parseObjects, readSmallText } from '../proxied-node.ts'
import type { NodeResponse } from '../proxied-node.ts'
import { commandRoutes } from '../route.ts'
import type { CommandRequest, ProxyContext } from '../route.ts'
import { limitSize, storeFiles } from '../store-files.ts'

/** An object in the response to `block/put` (`Key`) or `dag/put` (`Cid`). */
interface Stored {
  Key?: string
  Cid?: { '/': string }
}

/** Commands that store single blocks and pin them in the cluster. */
export const putRoutes: readonly Route<ProxyContext>[] = (['block', 'dag'] as const).flatMap((kind) =>
  commandRoutes({
    name: `${kind}Put`,
    command: `${kind}/put`,
    access: 'pins:write',
    summary: 'Stores in the IPFS node, and pins in the cluster',
    handle: (context, request) => {
      const { raw, signal } = request
      const target = withoutPin(`${kind}/put`, 'pin', request)
      const response =
        context.cluster.requests === undefined
          ? context.node.post(raw, target, { signal })
          : storeFiles(context, request, target, (block) => limitSize(block, 'the block', 'use "add" for large files'))
      return storedReply(context, response, (body) => pinEach(context, body, request))
    }
  })
)

/** True if a request only stores blocks, so that the node can serve it alone. */
export function storesWithoutPin({ name }: Route<ProxyContext>, { query }: HttpRequest): boolean {
  const option = (key: string, absent: boolean): boolean | undefined => parseKuboBool(query.get(key) ?? String(absent))
  if (name.startsWith('dagImport')) return option('pin-roots', true) === false
  return putRoutes.some((route) => route.name === name) && option('pin', false) === false
}

/** Target of the request to the node. A pin that the node made on its own would outlive the pin in the cluster. */
export function withoutPin(command: string, option: string, { query }: CommandRequest): string {
  return `/api/v0/${command}?${encodeQuery(new Map(query).set(option, 'false'))}`
}

/** Relays an error response of the node, or streams the lines that `pin` makes of a successful one. */
export async function storedReply(
  { node }: ProxyContext,
  response: Promise<NodeResponse>,
  pin: (body: NodeResponse['body']) => AsyncIterable<string>
): Promise<Reply> {
  const { status, body } = await response.catch((cause: unknown) => {
    throw cause instanceof ClusterError ? cause : new ClusterError('ERR_IPFS', node.reasonOf(cause), { cause })
  })
  if (status !== 200) return { kind: 'document', status, body: await readSmallText(body) }
  return { kind: 'lines', status, eager: true, lines: pin(body) }
}

/** Fails with an error status if the first block cannot be pinned. Later ones are listed, since the node has them. */
async function* pinEach(
  { cluster, node, logger }: ProxyContext,
  body: NodeResponse['body'],
  request: CommandRequest
): AsyncGenerator<string, void, undefined> {
  const { signal } = request
  const errors = new ItemErrors()
  let isFirst = true
  for await (const object of parseObjects<Stored>(body)) {
    try {
      const cid = parseCid(object.Key ?? object.Cid?.['/'] ?? '')
      // Other blocks may link to content that has not arrived yet, for which the node would wait.
      if (cid.code === RAW) {
        await cluster.pinProvisionally(cid, { signal }).catch((err: unknown) => logger.debug(messageOf(err)))
      } else {
        await checkPinnable(node, cid, request)
      }
      await cluster.pin(cid, defaultPinOptions(), { signal, isAdded: true })
    } catch (err) {
      signal.throwIfAborted()
      if (isFirst) throw err
      errors.add(messageFor(request, err))
    }
    isFirst = false
    yield `${JSON.stringify(object)}\n`
  }
  errors.throwEach()
}

/** Reads a block back, because nodes store any bytes under any codec. @throws ClusterError if no node could pin it */
async function checkPinnable(node: ProxyContext['node'], cid: CID, { raw, signal }: CommandRequest): Promise<void> {
  const target = `/api/v0/block/get?offline=true&arg=${cid.toString()}`
  try {
    const { status, body } = await node.upload(target, node.credentialsFor(raw), Readable.from([]), { signal })
    const bytes = Buffer.concat(await Array.fromAsync(limitSize(body, 'the block', 'split it')))
    // The credentials for Kubo may allow only uploads.
    if (status === 403) return
    if (status !== 200) throw new Error(`the IPFS node does not return it (status ${status})`)
    await timeSliced(() => assertPinnable(cid, bytes))
  } catch (cause) {
    throw new ClusterError('ERR_BAD_REQUEST', `cannot pin the block: ${messageOf(cause)}`, { cause })
  }
}
