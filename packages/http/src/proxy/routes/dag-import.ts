import { cidToText, ClusterError, defaultPinOptions, parseCid, plainReason } from '@ipfs-cluster/api'
import { readCar } from '@ipfs-cluster/dag/read'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Route } from '../../routing/route.ts'
import { MAX_ARGUMENT_BYTES, MAX_ARGUMENTS } from '../defaults.ts'
import { parseObjects } from '../proxied-node.ts'
import type { NodeResponse } from '../proxied-node.ts'
import { commandRoutes } from '../route.ts'
import type { ProxyContext } from '../route.ts'
import { storeFiles } from '../store-files.ts'
import type { FileChunks } from '../store-files.ts'
import { storedReply, withoutPin } from './puts.ts'

/** `dag/import`. The node reports only roots that it pins itself, so the proxy reads them from the CAR headers. */
export const dagImportRoutes: readonly Route<ProxyContext>[] = commandRoutes({
  name: 'dagImport',
  command: 'dag/import',
  access: 'pins:write',
  summary: 'Stores CAR files in the IPFS node, and pins their roots in the cluster',
  handle: (context, request) => {
    const roots = new Set<string>()
    const target = withoutPin('dag/import', 'pin-roots', request)
    const response = storeFiles(context, request, target, (car) => collectRoots(car, roots))
    return storedReply(context, response, (body) => pinRoots(context, body, roots, request.signal))
  }
})

/** Yields a CAR unchanged, and adds its roots to a set. */
async function* collectRoots(car: FileChunks, roots: Set<string>): FileChunks {
  const start: Uint8Array[] = []
  async function* recorded(): FileChunks {
    for (let size = 0; size <= MAX_ARGUMENT_BYTES;) {
      const next = await car.next()
      if (next.done === true) return
      start.push(next.value)
      size += next.value.length
      yield next.value
    }
    throw new RangeError(`the CAR header has more than ${MAX_ARGUMENT_BYTES} bytes`)
  }
  const header = await readCar(recorded()).catch((cause: unknown) => {
    throw cause instanceof ClusterError ? cause : new ClusterError('ERR_BAD_CAR', messageOf(cause), { cause })
  })
  for (const root of header.roots) roots.add(cidToText(root))
  if (roots.size > MAX_ARGUMENTS) {
    throw new ClusterError('ERR_BAD_CAR', `the import has more than ${MAX_ARGUMENTS} roots: split it`)
  }
  yield* start.splice(0)
  yield* car
}

/** As in Kubo, a root whose DAG is incomplete gets a `PinErrorMsg`, and the statistics come last. */
async function* pinRoots(
  { cluster }: ProxyContext,
  body: NodeResponse['body'],
  roots: ReadonlySet<string>,
  signal: AbortSignal
): AsyncGenerator<string, void, undefined> {
  let stats: object | undefined
  for await (const object of parseObjects<object>(body)) stats = object
  for (const root of roots) {
    const cid = parseCid(root)
    let error = ''
    try {
      await cluster.pinProvisionally(cid, { signal })
      await cluster.pin(cid, defaultPinOptions(), { signal, isAdded: true })
    } catch (err) {
      if (!(err instanceof ClusterError) || err.code !== 'ERR_IPFS') throw err
      error = plainReason(err.message)
    }
    yield `${JSON.stringify({ Root: { Cid: { '/': root }, PinErrorMsg: error } })}\n`
  }
  if (stats !== undefined) yield `${JSON.stringify(stats)}\n`
}
