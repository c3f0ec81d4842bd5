import { Readable } from 'node:stream'
import { ACTIONS, ClusterError, defaultPinOptions, exceededLimit, parseCid } from '@ipfs-cluster/api'
import type { Reservation } from '@ipfs-cluster/core'
import { ROOT_BYTES } from '@ipfs-cluster/dag'
import { assertPinnable, decoding } from '@ipfs-cluster/dag/read'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { code as RAW } from 'multiformats/codecs/raw'
import { messageFor } from '../../reply/failure.ts'
import { charged } from '../../rest/streams.ts'
import type { HttpRequest } from '../../routing/request.ts'
import type { Route } from '../../routing/route.ts'
import { parseKuboBool } from '../command-query.ts'
import { ItemErrors } from '../item-errors.ts'
import { parseObjects } from '../proxied-node.ts'
import { commandRoutes } from '../route.ts'
import type { CommandRequest, ProxyContext } from '../route.ts'
import { limitSize, storeAndPin } from '../store-files.ts'
import type { Upload } from '../store-files.ts'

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
    isBulk: true,
    access: ACTIONS.add,
    summary: 'Stores in the IPFS node, and pins in the cluster',
    handle: (context, request) => {
      let count = 0
      const inspect: Upload['inspect'] = (block, reservation) => {
        count++
        reservation?.countRoots(count)
        request.memory?.charge(ROOT_BYTES)
        return limitSize(block, 'the block', 'use "add" for large files')
      }
      return storeAndPin(context, request, {
        command: `${kind}/put`,
        pinOption: 'pin',
        inspect: context.cluster.requests && inspect,
        pin: (body, reservation) =>
          pinEach(context, kind === 'dag' ? afterEnd(body, request) : body, request, reservation)
      })
    }
  })
)

/** True if a request only stores blocks, so that the node can serve it alone. */
export function storesWithoutPin({ name }: Route<ProxyContext>, { query }: HttpRequest): boolean {
  const option = (key: string, absent: boolean): boolean | undefined => parseKuboBool(query.get(key) ?? String(absent))
  if (name.startsWith('dagImport')) return option('pin-roots', true) === false
  return putRoutes.some((route) => route.name === name) && option('pin', false) === false
}

/**
 * Buffers a whole response. Kubo reports the CIDs of `dag/put` before it has stored their blocks, so only the end of
 * the response confirms them.
 */
async function* afterEnd(body: AsyncIterable<Uint8Array>, { memory }: CommandRequest): AsyncGenerator<Uint8Array> {
  yield* await Array.fromAsync(charged(body, memory))
}

/**
 * Pins each stored block. Fails with an error status if the first block cannot be pinned. Later blocks are listed even
 * if they fail, because the node stores them.
 */
async function* pinEach(
  { cluster, node, logger }: ProxyContext,
  body: AsyncIterable<Uint8Array>,
  request: CommandRequest,
  reservation: Reservation | undefined
): AsyncGenerator<string, void, undefined> {
  const { signal } = request
  const errors = new ItemErrors()
  const pinned: CID[] = []
  let isFirst = true
  for await (const object of parseObjects<Stored>(body)) {
    try {
      const cid = parseCid(object.Key ?? object.Cid?.['/'] ?? '')
      // Only raw blocks are pinned provisionally. Other blocks may link to content that has not arrived yet, for which
      // the node would wait.
      if (cid.code === RAW) {
        await cluster.pinProvisionally(cid, { signal }).catch((err: unknown) => logger.debug(messageOf(err)))
      } else {
        await checkPinnable(node, cid, request)
      }
      await cluster.pin(cid, defaultPinOptions(), { signal, isAdded: true })
      if (reservation !== undefined) pinned.push(cid)
    } catch (err) {
      signal.throwIfAborted()
      if (isFirst) throw err
      errors.add(messageFor(request, err))
    }
    isFirst = false
    yield `${JSON.stringify(object)}\n`
  }
  errors.throwEach()
  await reservation?.keep(pinned)
}

/** Reads a block back, because nodes store any bytes under any codec. @throws ClusterError if no node could pin it */
async function checkPinnable(node: ProxyContext['node'], cid: CID, { raw, signal }: CommandRequest): Promise<void> {
  const target = `/api/v0/block/get?offline=true&arg=${cid.toString()}`
  try {
    const { status, body } = await node.upload(target, node.credentialsFor(raw), Readable.from([]), { signal })
    const bytes = Buffer.concat(await Array.fromAsync(limitSize(body, 'the block', 'split it')))
    // The credentials for Kubo may allow only uploads, so the check is skipped if Kubo refuses the read.
    if (status === 403) return
    if (status !== 200) throw new Error(`the IPFS node does not return it (status ${status})`)
    await decoding(cid, bytes, assertPinnable)
  } catch (cause) {
    const code = exceededLimit(cause)?.code ?? 'ERR_BAD_REQUEST'
    throw new ClusterError(code, `cannot pin the block: ${messageOf(cause)}`, { cause })
  }
}
