import { escapeBytes } from '@ipfs-cluster/api'
import { createTarPacker } from 'modern-tar'
import type { TarHeader } from 'modern-tar'
import { invalid, SnapshotError } from '../errors.ts'
import { decimalSeconds } from '../format/signature.ts'
import type { Selection } from '../tree/interface.ts'
import type { Item, Sink } from '../tree/sink.ts'

/** Characters of a path, which operating systems limit too. Directories can be nested to any depth. */
const MAX_PATH = 4096

/** Latest time in a header without extensions, in seconds since the Unix epoch. */
const MAX_TIME = 8 ** 11 - 1

/**
 * Encodes verified content as a TAR archive with pax extensions. It ends with the error of the first entry that fails.
 *
 * @param name - path of the root in the archive
 */
export async function* tarOf(selection: Selection, name: string): AsyncGenerator<Uint8Array, void, void> {
  const { readable, controller } = createTarPacker()
  async function add(
    item: Item,
    header: Omit<TarHeader, 'name'>,
    content: AsyncIterable<Uint8Array> | [] = []
  ): Promise<void> {
    const body = controller.add(headerOf(name, item, header)).getWriter()
    for await (const bytes of content) await body.write(bytes)
    await body.close()
  }
  const sink: Sink = {
    plan: () => 0,
    directory: (item) => add(item, { type: 'directory', size: 0, mode: 0o755 }),
    symlink: (item) => add(item, { type: 'symlink', size: 0, mode: 0o777, linkname: item.target }),
    file: (item) => add(item, { type: 'file', size: item.size ?? 0, mode: 0o644 }, item.content),
    fail(_path, error) {
      throw error
    }
  }
  const reader = readable.getReader()
  const packing = selection.restore(sink).then(() => controller.finalize())
  let failure: { error: unknown } | undefined
  packing.catch((error: unknown) => {
    failure = { error }
    reader.cancel().catch(() => {})
  })
  for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value
  if (failure !== undefined) throw failure.error
}

function headerOf(root: string, { path, mode, mtimeNs }: Item, header: Omit<TarHeader, 'name'>): TarHeader {
  const name = path === '' ? root : `${root}/${path}`
  if (name.length > MAX_PATH)
    throw invalid(`a path is longer than ${MAX_PATH} characters: download a subdirectory instead`)
  if (!`${name} ${header.linkname}`.isWellFormed())
    throw new SnapshotError('ERR_TAR_NAME', `${escapeBytes(name)} is not UTF-8, which the archive cannot store`)
  const seconds = mtimeNs === undefined ? Date.now() / 1000 : Number(mtimeNs / 1_000_000n) / 1000
  return {
    ...header,
    name,
    ...(mode !== undefined && { mode: mode & 0o7777 }),
    mtime: new Date(Math.min(Math.max(0, seconds), MAX_TIME) * 1000),
    ...(mtimeNs !== undefined && { pax: { mtime: decimalSeconds(mtimeNs) } })
  }
}
