import { ACTIONS, cidToText, ClusterError, defaultPinOptions, LIMITS, parseCid, plainReason } from '@ipfs-cluster/api'
import type { Reservation } from '@ipfs-cluster/core'
import { ROOT_BYTES } from '@ipfs-cluster/dag'
import { DagCounter, readCar } from '@ipfs-cluster/dag/read'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Account } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Route } from '../../routing/route.ts'
import { MAX_ARGUMENT_BYTES } from '../defaults.ts'
import { parseObjects } from '../proxied-node.ts'
import type { NodeResponse } from '../proxied-node.ts'
import { commandRoutes } from '../route.ts'
import type { ProxyContext } from '../route.ts'
import { storeAndPin } from '../store-files.ts'
import type { FileChunks } from '../store-files.ts'

/** `dag/import`. The node reports only roots that it pins itself, so the proxy reads them from the CAR headers. */
export const dagImportRoutes: readonly Route<ProxyContext>[] = commandRoutes({
  name: 'dagImport',
  command: 'dag/import',
  isBulk: true,
  access: ACTIONS.add,
  summary: 'Stores CAR files in the IPFS node, and pins their roots in the cluster',
  handle: (context, request) => {
    const found: Import = { roots: new Set(), counter: new DagCounter(request.memory), memory: request.memory }
    return storeAndPin(context, request, {
      command: 'dag/import',
      pinOption: 'pin-roots',
      inspect: (car, reservation) => inspectCar(car, found, reservation),
      pin: (body, reservation) => pinRoots(context, body, found, { reservation, signal: request.signal })
    })
  }
})

/** The contents of the CARs in one request. */
interface Import {
  readonly roots: Set<string>
  /** Counts blocks only for a user, who is charged for the blocks that no root links to. */
  readonly counter: DagCounter
  readonly memory: Account | undefined
}

/** Records the roots and blocks of a CAR, and yields its bytes unchanged. */
async function* inspectCar(car: FileChunks, { roots, counter, memory }: Import, reservation?: Reservation): FileChunks {
  const parsed: Uint8Array[] = []
  async function* recorded(): FileChunks {
    let size = 0
    for (let next = await car.next(); next.done !== true; next = await car.next()) {
      size = (parsed.length === 0 ? 0 : size) + next.value.length
      if (size > MAX_ARGUMENT_BYTES) throw new RangeError(`the CAR header has more than ${MAX_ARGUMENT_BYTES} bytes`)
      parsed.push(next.value)
      yield next.value
    }
  }
  const header = await readCar(recorded()).catch(refuseCar)
  for (const root of header.roots) roots.add(cidToText(root))
  if (roots.size > LIMITS.proxyArguments) {
    throw new ClusterError('ERR_TOO_LARGE', `the import has more than ${LIMITS.proxyArguments} roots: split it`)
  }
  memory?.charge(header.roots.length * ROOT_BYTES)
  reservation?.countRoots(roots.size)
  try {
    for await (const block of reservation === undefined ? [] : header.blocks) {
      await counter.add(block)
      yield* parsed.splice(0)
    }
  } catch (err) {
    refuseCar(err)
  }
  yield* parsed.splice(0)
  yield* car
}

/**
 * Throws the error for an invalid CAR. The parser wraps the errors of its source, such as an exceeded quota, so these
 * are unwrapped.
 */
function refuseCar(err: unknown): never {
  const refusal = [err, err instanceof Error && err.cause].find((each) => each instanceof ClusterError)
  throw refusal ?? new ClusterError('ERR_BAD_CAR', messageOf(err), { cause: err })
}

/** As in Kubo, a root whose DAG is incomplete gets a `PinErrorMsg`, and the statistics come last. */
async function* pinRoots(
  { cluster }: ProxyContext,
  body: NodeResponse['body'],
  { roots, counter }: Import,
  { reservation, signal }: { reservation: Reservation | undefined; signal: AbortSignal }
): AsyncGenerator<string, void, undefined> {
  let stats: object | undefined
  for await (const object of parseObjects<object>(body)) stats = object
  const pinned: CID[] = []
  for (const root of roots) {
    const cid = parseCid(root)
    let error = ''
    try {
      await cluster.pinProvisionally(cid, { signal })
      await cluster.pin(cid, defaultPinOptions(), { signal, isAdded: true })
      pinned.push(cid)
      if (pinned.length === roots.size && counter.finish(pinned).isAllLinked) await reservation?.keep(pinned)
    } catch (err) {
      if (!(err instanceof ClusterError) || err.code !== 'ERR_IPFS') throw err
      error = plainReason(err.message)
    }
    yield `${JSON.stringify({ Root: { Cid: { '/': root }, PinErrorMsg: error } })}\n`
  }
  if (stats !== undefined) yield `${JSON.stringify(stats)}\n`
}
