import { cidToText } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import type { EncryptedDirectory, Row } from '../encryption/index.ts'
import type { KeyFile } from '../encryption/key-file.ts'
import { Download, invalid } from '../download/download.ts'
import type { Place } from '../download/download.ts'
import { openAgeFile } from './age-file.ts'
import type { ByteRange, FileResource, Member, Properties, Resource, Tree } from './interface.ts'
import { plainFile } from './plain.ts'

/** Files whose hash is not checked again for a further range. */
const MAX_CHECKED = 64

interface EncryptedTreeInit {
  readonly client: ClusterClient
  readonly root: CID
  readonly directory: EncryptedDirectory
  readonly keyFile: KeyFile
  /** Ends with the server. */
  readonly signal: AbortSignal
}

interface StoredFile {
  readonly row: Row
  readonly object: Place
}

/** The plaintext of an encrypted directory. */
export class EncryptedTree implements Tree {
  readonly #init: EncryptedTreeInit
  /** A check outlives its request, so that a client can repeat one that has timed out. */
  readonly #checked = new LRUCache<string, true, StoredFile>({
    max: MAX_CHECKED,
    fetchMethod: async (_key, _stale, { context, signal }) => {
      for await (const _ of this.#readAll(context, AbortSignal.any([signal, this.#init.signal])));
      return true as const
    }
  })

  constructor(init: EncryptedTreeInit) {
    this.#init = init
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
    const { client, root, directory, keyFile } = this.#init
    const { row, object } = file
    // An authentic index vouches for the CID of the object. Another writer can name any object, so its hash must match.
    if (!directory.isAuthentic)
      await this.#checked.fetch(`${cidToText(object.cid)} ${row.size} ${tagOf(row)}`, { context: file })
    const download = new Download(client, root, signal)
    const node = await download.node(object)
    if (node.type !== 'file') throw invalid(`${cidToText(object.cid)} is not a file`)
    yield* (await openAgeFile(plainFile(download, object, node), keyFile)).read(range)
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
