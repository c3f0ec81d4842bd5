import { cidToText, ClusterError, tryParseCid } from '@ipfs-cluster/api'
import { blockKey } from '@ipfs-cluster/dag'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import { CIDS_PER_CALL, PARALLEL_CALLS } from './defaults.ts'
import { invalidResponse, KuboError, parseResponseCid } from './kubo-error.ts'
import type { KuboRpc } from './rpc/kubo-rpc.ts'
import { isErrorResponse, randomCid } from './rpc/refusals.ts'
import { dagSize, dagStat, isDagSize } from './dag-size.ts'
import { hasEmptied, NOT_EMPTY, selectEmptied } from './disk/empty-blocks.ts'
import type { Comparison, DagSizes, Versions } from './interface.ts'

interface RefObject {
  Ref?: string
  Err?: string
}

export interface StoredOptions extends AbortOptions {
  /** True if a block that a power cut has emptied must be told from a stored one (`disk/empty-blocks.ts`). */
  hasBlockFiles: boolean
}

/** See `StoredBlocks.has`. An emptied block counts as stored, unless {@link findEmptied} is applied. */
export async function hasBlocks(
  rpc: KuboRpc,
  cids: readonly CID[],
  { isEmbedded, ...options }: AbortOptions & { isEmbedded: boolean }
): Promise<boolean[]> {
  const starts = Array.from({ length: Math.ceil(cids.length / CIDS_PER_CALL) }, (_, i) => i * CIDS_PER_CALL)
  const ask = (start: number): Promise<boolean[]> =>
    withoutRefused(cids.slice(start, start + CIDS_PER_CALL), (some) =>
      (isEmbedded ? askEmbedded : askKubo)(rpc, some, options)
    )
  return (await pMap(starts, ask, { concurrency: PARALLEL_CALLS })).flat()
}

/**
 * Halves a query that fails because of some of its CIDs, which then count as missing. The query for a random CID shows
 * that the node works.
 */
async function withoutRefused(
  cids: readonly CID[],
  ask: (cids: readonly CID[]) => Promise<boolean[]>
): Promise<boolean[]> {
  try {
    return await ask(cids)
  } catch (err) {
    if (!isErrorResponse(err)) throw err
    await ask([randomCid()])
    if (cids.length === 1) return [false]
    const half = Math.floor(cids.length / 2)
    return [...(await withoutRefused(cids.slice(0, half), ask)), ...(await withoutRefused(cids.slice(half), ask))]
  }
}

async function askEmbedded(rpc: KuboRpc, cids: readonly CID[], options: AbortOptions): Promise<boolean[]> {
  const { Missing } = await rpc.json<{ Missing?: string[] }>(`cluster/missing?${argumentsOf(cids)}`, options)
  if (Missing === undefined) throw invalidResponse('cluster/missing', 'no list')
  const missing = new Set(Missing)
  return cids.map((cid) => !missing.has(cidToText(cid)))
}

/**
 * Uses `refs`, because `block/stat` takes only one CID. `refs` takes many, lists no links at depth 0, and reports each
 * missing root in an error that ends with its CID. Any other error may not name its root, so it fails the query.
 */
async function askKubo(rpc: KuboRpc, cids: readonly CID[], options: AbortOptions): Promise<boolean[]> {
  const path = `refs?offline=true&recursive=true&max-depth=0&${argumentsOf(cids)}` as const
  const errors = (await Array.fromAsync(rpc.objects<RefObject>(path, options))).flatMap(({ Err }) => Err || [])
  const missing = errors.map((error) => {
    const cid = tryParseCid(/could not find (\w+)$/.exec(error)?.[1] ?? '')
    if (cid === undefined) throw new KuboError('refs', 200, error)
    return cid
  })
  const keys = new Set(missing.map(blockKey))
  return cids.map((cid) => !keys.has(blockKey(cid)))
}

/**
 * Returns those of `cids` that Kubo stores as empty files, or whose size it fails to report. An error does not name its
 * block, so a batch that fails is halved.
 */
export async function findEmptied(rpc: KuboRpc, cids: readonly CID[], options: AbortOptions): Promise<CID[]> {
  const starts = Array.from({ length: Math.ceil(cids.length / CIDS_PER_CALL) }, (_, i) => i * CIDS_PER_CALL)
  const ask = (some: readonly CID[]): Promise<readonly CID[]> =>
    selectEmptied(rpc, some, options).catch(async (err: unknown) => {
      if (!isErrorResponse(err)) throw err
      const half = Math.floor(some.length / 2)
      return half === 0 ? some : [...(await ask(some.slice(0, half))), ...(await ask(some.slice(half)))]
    })
  const batches = starts.map((start) => cids.slice(start, start + CIDS_PER_CALL))
  return (await pMap(batches, ask, { concurrency: PARALLEL_CALLS })).flat()
}

/**
 * True if a stored DAG has a block that Kubo stores as an empty file.
 *
 * @param options - `onProgress` is called for each block that has been read
 */
export async function linksEmptied(
  rpc: KuboRpc,
  root: CID,
  { onProgress, ...options }: AbortOptions & { onProgress: () => void }
): Promise<boolean> {
  let count = 0
  const onBlock = (isEmpty: boolean): void => {
    count += Number(isEmpty)
    onProgress()
  }
  await dagStat(rpc, [root, NOT_EMPTY], { ...options, onBlock })
  return hasEmptied(root, count, async function* () {
    for await (const cid of refs(rpc, root, options)) {
      onProgress()
      yield cid
    }
  })
}

/** See `StoredBlocks.hasDags`. An error does not name its root, so a batch that fails is halved. */
export async function hasDags(rpc: KuboRpc, roots: readonly CID[], options: StoredOptions): Promise<boolean[]> {
  if (roots.length === 0) return []
  if (roots.length <= CIDS_PER_CALL && (await areComplete(rpc, roots, options))) return roots.map(() => true)
  if (roots.length === 1) return [false]
  const half = Math.floor(roots.length / 2)
  return [...(await hasDags(rpc, roots.slice(0, half), options)), ...(await hasDags(rpc, roots.slice(half), options))]
}

async function areComplete(
  rpc: KuboRpc,
  roots: readonly CID[],
  { hasBlockFiles, ...options }: StoredOptions
): Promise<boolean> {
  const path = `refs?offline=true&recursive=true&unique=true&${argumentsOf(roots)}` as const
  try {
    const unchecked = hasBlockFiles ? [...roots] : []
    const hasBytes = async (): Promise<boolean> => (await findEmptied(rpc, unchecked.splice(0), options)).length === 0
    for await (const { Ref, Err } of rpc.objects<RefObject>(path, options)) {
      if (Err) return false
      if (hasBlockFiles) unchecked.push(parseResponseCid(path, Ref))
      if (unchecked.length >= CIDS_PER_CALL && !(await hasBytes())) return false
    }
    return await hasBytes()
  } catch (err) {
    if (err instanceof KuboError) return false
    throw err
  }
}

/** See `StoredBlocks.compare`. Only the embedded node supports the command. */
export async function compare(
  rpc: KuboRpc,
  { root, base = root }: Versions,
  options: AbortOptions
): Promise<Comparison> {
  const path = `cluster/compare?${argumentsOf([root, base])}` as const
  let last: { Added?: unknown; Removed?: unknown; Complete?: unknown } = {}
  for await (last of rpc.objects<typeof last>(path, options));
  if (!isDagSize(last.Added) || !isDagSize(last.Removed)) throw invalidResponse(path, 'no valid size')
  return { addedBytes: last.Added, removedBytes: last.Removed, isComplete: last.Complete === true }
}

/** See `StoredBlocks.measure`. */
export async function measure(
  rpc: KuboRpc,
  { root, base }: Versions,
  { hasBlockFiles, ...abort }: StoredOptions
): Promise<DagSizes> {
  let empty = 0
  const onBlock = (isEmpty: boolean): void => {
    empty += Number(isEmpty)
  }
  const options = { ...abort, onBlock }
  const both = base && (await dagStat(rpc, [root, base], options).catch(() => undefined))
  const [own, baseBytes] = both?.sizes ?? []
  const isCompared = both !== undefined && own !== undefined && baseBytes !== undefined
  if (!isCompared) empty = 0
  const bytes = isCompared ? own : await dagSize(rpc, root, options)
  if (hasBlockFiles && (await hasEmptied(root, empty, () => refs(rpc, root, abort))))
    throw new ClusterError('ERR_BLOCKS_MISSING', 'the IPFS node stores a block of it as an empty file')
  return { bytes, sharedBytes: isCompared ? Math.min(bytes, Math.max(0, bytes + baseBytes - both.total)) : 0 }
}

/** See `StoredBlocks.refs`. */
export async function* refs(rpc: KuboRpc, root: CID, options: AbortOptions): AsyncGenerator<CID, void, undefined> {
  const path = `refs?offline=true&recursive=true&unique=true&arg=${cidToText(root)}` as const
  for await (const { Ref, Err } of rpc.objects<RefObject>(path, options)) {
    if (Err) throw invalidResponse(path, Err)
    yield parseResponseCid(path, Ref)
  }
}

function argumentsOf(cids: readonly CID[]): string {
  return cids.map((cid) => `arg=${cidToText(cid)}`).join('&')
}
