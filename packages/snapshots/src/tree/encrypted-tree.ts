import { cidToText, compareText, FileInfo } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { invalid } from '../errors.ts'
import { sortKey } from '../format/pages.ts'
import type { Row } from '../format/pages.ts'
import { openAgeFile } from './age-file.ts'
import { Download } from './download.ts'
import type { Place } from './download.ts'
import type { EncryptedDirectory } from './encrypted-directory.ts'
import type {
  ByteRange,
  Difference,
  FileResource,
  Member,
  Properties,
  Protection,
  Resource,
  Selection,
  Tree
} from './interface.ts'
import { incomparable, plainFile } from './plain-tree.ts'

/** Files whose hash is not checked again for a further range. */
const MAX_CHECKED = 64

interface EncryptedTreeInit {
  readonly client: ClusterClient
  readonly root: CID
  readonly directory: EncryptedDirectory
  /** Ends all work of the tree. */
  readonly signal: AbortSignal | undefined
}

interface StoredFile {
  readonly row: Row
  readonly object: Place
}

/** The plaintext of an encrypted directory. */
export class EncryptedTree implements Tree {
  readonly root: CID
  readonly isSnapshot = true
  readonly #init: EncryptedTreeInit
  /** A check outlives its request, so that a client can repeat one that has timed out. */
  readonly #checked = new LRUCache<string, true, StoredFile>({
    max: MAX_CHECKED,
    fetchMethod: async (_key, _stale, { context, signal }) => {
      for await (const _ of this.#readAll(context, AbortSignal.any([signal, this.#init.signal ?? signal])));
      return true as const
    }
  })

  constructor(init: EncryptedTreeInit) {
    this.root = init.root
    this.#init = init
  }

  async protection(): Promise<Protection> {
    const { index, isAuthentic } = this.#init.directory
    return { type: 'snapshot', index, isAuthentic }
  }

  async *list(steps: readonly string[]): AsyncGenerator<FileInfo, void, void> {
    const { directory } = this.#init
    yield* directory.list(await directory.find(steps))
  }

  async select(steps: readonly string[], options: { archive: boolean }): Promise<Selection> {
    const { directory } = this.#init
    const row = await directory.find(steps)
    const size = row.type === 'file' ? row.size : undefined
    return { type: row.type, size, restore: (sink) => directory.restore(row, sink, options) }
  }

  changesSince(before: Tree): AsyncIterable<Difference> {
    if (!(before instanceof EncryptedTree)) throw incomparable()
    return encryptedDifferences(before.#init.directory, this.#init.directory)
  }

  async find(steps: readonly string[], signal: AbortSignal): Promise<Resource | undefined> {
    const { row, object } = (await this.#init.directory.lookUp(steps)) ?? {}
    if (row === undefined || row.type === 'symlink') return undefined
    if (row.type === 'directory')
      return { ...propertiesOf(row), type: 'directory', members: () => this.#membersOf(row) }
    const read: FileResource['read'] = (range) => this.#read(row, object, range, signal)
    return { ...propertiesOf(row), type: 'file', size: row.size, tag: tagOf(row), read }
  }

  async *#membersOf(top: Row): AsyncGenerator<Member, void, void> {
    for await (const row of this.#init.directory.rowsIn(top))
      yield { ...propertiesOf(row), name: row.path.slice(row.path.lastIndexOf('/') + 1) }
  }

  async *#read(
    row: Row,
    object: Place | undefined,
    range: ByteRange | undefined,
    signal: AbortSignal
  ): AsyncGenerator<Uint8Array, void, void> {
    if (row.content === undefined) return
    if (object === undefined) throw invalid('its page lacks the age file')
    yield* range ? this.#readRange({ row, object }, range, signal) : this.#readAll({ row, object }, signal)
  }

  async *#readAll({ row, object }: StoredFile, signal: AbortSignal): AsyncGenerator<Uint8Array, void, void> {
    const { client, root, directory } = this.#init
    using stream = new Download(client, root, signal).open({ below: object.steps })
    yield* directory.decryptFile(row, stream.file(object.cid))
  }

  async *#readRange(file: StoredFile, range: ByteRange, signal: AbortSignal): AsyncGenerator<Uint8Array, void, void> {
    const { client, root, directory } = this.#init
    const { row, object } = file
    // An authentic index vouches for the CID of the object. Another writer can name any object, so its hash must match.
    if (!directory.isAuthentic)
      await this.#checked.fetch(`${cidToText(object.cid)} ${row.size} ${tagOf(row)}`, { context: file })
    const download = new Download(client, root, signal)
    const node = await download.node(object)
    if (node.type !== 'file') throw invalid(`${cidToText(object.cid)} is not a file`)
    yield* (await openAgeFile(plainFile(download, object, node), directory.keyFile)).read(range)
  }
}

function propertiesOf(row: Row): Properties {
  const { type, size, mtimeNs, target } = row
  const modified = mtimeNs === undefined ? undefined : new Date(Number(mtimeNs / 1_000_000n))
  return { type, modified, target, ...(type === 'file' && { size, tag: tagOf(row) }) }
}

function tagOf({ content }: Row): string {
  return content?.sha256 ?? 'empty'
}

async function* encryptedDifferences(
  before: EncryptedDirectory,
  after: EncryptedDirectory
): AsyncGenerator<Difference, void, void> {
  const [oldRows, newRows] = [before.rowsNotIn(after), after.rowsNotIn(before)]
  const next = async (rows: AsyncGenerator<Row, void, void>): Promise<Row | undefined> =>
    (await rows.next()).value ?? undefined
  const pathOf = ({ type, path }: Row): string => (type === 'directory' ? `${path}/` : path)
  const summaryOf = ({ type, mode, uid, gid, mtimeNs, content, target }: Row): string =>
    [type, mode, uid, gid, type === 'directory' ? '' : mtimeNs, content?.sha256, target].join(' ')
  let [a, b] = [await next(oldRows), await next(newRows)]
  while (a !== undefined || b !== undefined) {
    const order = a === undefined ? 1 : b === undefined ? -1 : compareText(sortKey(a.path), sortKey(b.path))
    if (a !== undefined && order < 0) yield { change: 'removed', path: pathOf(a) }
    else if (b !== undefined && order > 0) yield { change: 'added', path: pathOf(b) }
    else if (a !== undefined && b !== undefined && summaryOf(a) !== summaryOf(b))
      yield { change: 'modified', path: pathOf(b) }
    if (order <= 0) a = await next(oldRows)
    if (order >= 0) b = await next(newRows)
  }
}
