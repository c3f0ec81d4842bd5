import { escapeBytes } from '@ipfs-cluster/api'
import { encodeTarEntry, TAR_END, tarPathProblem } from '@ipfs-cluster/dag/read'
import type { TarEntry } from '@ipfs-cluster/dag/read'
import { invalid, SnapshotError } from '../errors.ts'
import { decimalSeconds } from '../format/signature.ts'
import type { Selection } from '../tree/interface.ts'
import type { Item, Sink } from '../tree/sink.ts'

/** Bytes of the archive that wait for its consumer, before the download does. */
const BUFFER = new ByteLengthQueuingStrategy({ highWaterMark: 8 << 20 })

/** The fields of an entry that depend on its type. */
type TypeFields = Pick<TarEntry, 'type' | 'size' | 'linkname'>

/**
 * Encodes verified content as a TAR archive with pax extensions.
 *
 * @param name - path of the root in the archive
 * @throws the error of the first entry that fails
 */
export async function* tarOf(selection: Selection, name: string): AsyncGenerator<Uint8Array, void, void> {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({}, {}, BUFFER)
  const reader = readable.getReader()
  const writer = writable.getWriter()
  async function add(item: Item, fields: TypeFields, content: AsyncIterable<Uint8Array> | [] = []): Promise<void> {
    for await (const bytes of encodeTarEntry(entryOf(name, item, fields), content)) await writer.write(bytes)
  }
  const sink: Sink = {
    plan: () => 0,
    directory: (item) => add(item, { type: 'directory' }),
    symlink: (item) => add(item, { type: 'symlink', linkname: item.target }),
    file: (item) => add(item, { type: 'file', size: item.size }, item.content),
    fail(_path, error) {
      throw error
    }
  }
  const packing = selection.restore(sink).then(async () => {
    await writer.write(TAR_END)
    await writer.close()
  })
  let failure: { error: unknown } | undefined
  packing.catch((error: unknown) => {
    failure = { error }
    reader.cancel().catch(() => {})
  })
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value
  } finally {
    // The download must also end if the consumer stops early.
    reader.cancel().catch(() => {})
  }
  if (failure !== undefined) throw failure.error
}

function entryOf(root: string, { path, mode, mtimeNs }: Item, fields: TypeFields): TarEntry {
  const name = path === '' ? root : `${root}/${path}`
  const problem = tarPathProblem(name)
  if (problem !== undefined) throw invalid(problem)
  if (!`${name} ${fields.linkname}`.isWellFormed())
    throw new SnapshotError('ERR_TAR_NAME', `${escapeBytes(name)} is not UTF-8, which the archive cannot store`)
  if (mtimeNs === undefined) return { ...fields, name, mode }
  const seconds = Number(mtimeNs / 1_000_000n) / 1000
  return { ...fields, name, mode, mtime: { seconds, text: decimalSeconds(mtimeNs) } }
}
