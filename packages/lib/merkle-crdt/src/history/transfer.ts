import { ClusterError } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { BaseReader } from '../base/base.ts'
import { Manifest } from '../base/manifest.ts'
import { isWellFormed } from '../base/rows.ts'
import { readRoot } from '../set/bases.ts'
import type { BaseChunk, BaseRequest } from '../sync/interface.ts'
import type { HistoryTarget } from './join.ts'

/** Maximum length in characters of the key after which a transfer is resumed. The key must fit into a request. */
const MAX_RESUME_KEY_LENGTH = 4096

/**
 * The base of a replica as of one moment: the manifest, then the rows.
 *
 * @throws BaseDamagedError at the end. The receiver checks the manifest as well, including for a resumed transfer.
 */
export async function* sendBase(
  { replica: { keys }, datastore }: HistoryTarget,
  request: BaseRequest,
  options: AbortOptions = {}
): AsyncGenerator<BaseChunk> {
  await using snapshot = datastore.snapshot()
  const base = new BaseReader(snapshot, keys.base((await readRoot(snapshot, keys))?.slot ?? 0))
  const manifest = (await base.manifest()).encode()
  yield { manifest, rows: [] }
  const all = isResumed(request, manifest)
    ? base.rows('', { ...options, after: request.after })
    : base.verifiedRows(options)
  for await (const rows of all) yield { rows }
}

/**
 * Stages the base of another replica, and verifies it. Continues an interrupted transfer of the same base.
 *
 * @throws ClusterError `ERR_BAD_ENCODING` if the base is malformed, damaged or incomplete; it is discarded then
 */
export async function receiveBase(
  { replica: { bases, keys }, datastore }: HistoryTarget,
  fetch: (request: BaseRequest) => AsyncIterable<BaseChunk>
): Promise<Manifest> {
  const base = bases.staged
  let last = (await base.lastKey()) ?? ''
  const request = {
    manifest: (await datastore.get(keys.transfer)) ?? new Uint8Array(0),
    after: last.length > MAX_RESUME_KEY_LENGTH ? '' : last
  }
  const reject = async (reason: string): Promise<never> => {
    await bases.clearStaged()
    throw new ClusterError('ERR_BAD_ENCODING', `the base ${reason}`)
  }
  const begin = async (manifest: Uint8Array = new Uint8Array(0)): Promise<Manifest> => {
    if (!isResumed(request, manifest)) {
      last = ''
      await bases.clearStaged()
      await datastore.put(keys.transfer, Buffer.from(manifest))
    }
    return Manifest.decode(manifest) ?? reject('has no valid manifest')
  }
  let expected: Manifest | undefined
  for await (const { manifest, rows } of fetch(request)) {
    // Empty messages could keep the transfer open forever, so they are rejected.
    if (expected !== undefined && rows.length === 0) await reject('has an empty chunk')
    expected ??= await begin(manifest)
    if (!rows.every(isWellFormed)) await reject('has a malformed row')
    // The manifest would count a repeated row twice, and the staged base would later appear damaged.
    if (!rows.every(({ key }, i) => isBefore(rows[i - 1]?.key ?? last, key))) await reject('has unsorted rows')
    last = rows.at(-1)?.key ?? last
    if ((await base.change({ insert: rows })).size > expected.size) await reject('is larger than its manifest')
  }
  return expected?.equals(await base.manifest()) === true ? expected : reject('does not match its checksum')
}

/** Compares keys in the byte order of the datastore, which differs from the order of JavaScript strings. */
function isBefore(a: string, b: string): boolean {
  return Buffer.compare(Buffer.from(a), Buffer.from(b)) < 0
}

function isResumed(request: BaseRequest, manifest: Uint8Array): boolean {
  return request.after !== '' && Buffer.compare(request.manifest, manifest) === 0
}
