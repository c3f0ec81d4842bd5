/** Uploads the change of one path of an encrypted alias (docs/dev/spec/encryption.md#8-edits). */
import { randomBytes } from 'node:crypto'
import { addParamsFromQuery, parseQuery } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { UploadCache } from '../cache/upload-cache.ts'
import { invalid } from '../errors.ts'
import { collectEntries, isStream } from '../files/entries.ts'
import { StreamSpool } from '../files/spool.ts'
import type { Index } from '../format/pages.ts'
import type { EncryptedDirectory } from '../tree/encrypted-directory.ts'
import { DagBuilder } from './dag-builder.ts'
import { DirectoryEditor, newMetadata } from './directory-editor.ts'
import type { Base, DirectoryEdit, LocalTree } from './directory-editor.ts'
import { DirectoryWriter, PRIVATE_FILE } from './directory-writer.ts'
import { outputOf } from './encrypted-source.ts'
import { IncrementalUpload } from './incremental.ts'
import type { Edit, EditSource, IncrementalSource, UploadListeners } from './interface.ts'
import { ObjectCache } from './object-cache.ts'
import { encryptingStore } from './objects.ts'
import type { WrittenDirectory } from './page-writer.ts'
import { importQuery } from './source.ts'

/** A version that an edit can build on. A key of the user must have authenticated it. */
export interface EditBase extends Base {
  readonly root: CID
  readonly directory: EncryptedDirectory
}

export interface EditAttempt extends UploadListeners {
  /** The header of the new index, except that `counter` is the counter of the previous version. */
  readonly header: Pick<Index, 'alias' | 'owner' | 'history' | 'counter' | 'recipients'>
  /** The private keys that authenticate the new version. */
  readonly identities: readonly string[]
  /** See `AliasTarget.keyIds`. */
  readonly keyIds: readonly string[]
}

/**
 * Uploads an edit on the condition that its base is still the newest version.
 *
 * @throws ApiError `ERR_ALIAS_CONFLICT` if not
 */
export type EditUpload = (attempt: EditAttempt) => Promise<{ output: AddedOutput; index: Index }>

/**
 * One edit. After a conflict, apply it to the new base: the edit then reuses the objects that earlier attempts stored.
 */
export class EncryptedEdit implements AsyncDisposable {
  readonly #client: ClusterClient
  readonly #edit: Edit
  /** The cache is temporary, because an acknowledged edit would empty the cache that whole uploads use. */
  readonly #cache = new UploadCache({ directory: undefined, name: 'edit', scope: '' })
  readonly #spool = new StreamSpool()
  /** The page key of a new alias. */
  readonly #freshKey = randomBytes(32).toString('hex')
  #prepared: DirectoryEdit | undefined
  /** The import options of the cached objects. */
  #options: string | undefined

  constructor(client: ClusterClient, edit: Edit) {
    this.#client = client
    this.#edit = edit
  }

  /** Prepares the source. A stream is spooled completely, because a conflict can end an upload at any point. */
  async prepare(): Promise<DirectoryEdit> {
    const edit = this.#edit
    this.#prepared ??= edit.action === 'put' ? { ...edit, source: await this.#treeOf(edit.source) } : edit
    return this.#prepared
  }

  /**
   * Checks the edit against a version.
   *
   * @param base - undefined for an alias without content
   * @throws SnapshotError if a path does not exist, leads through a file or link, or cannot be replaced
   */
  async applyTo(base: EditBase | undefined): Promise<EditUpload> {
    const editor = await DirectoryEditor.open(base, await this.prepare())
    return (attempt) => this.#upload(editor, base, attempt)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cache[Symbol.dispose]()
    await this.#spool[Symbol.asyncDispose]()
  }

  async #upload(editor: DirectoryEditor, base: EditBase | undefined, attempt: EditAttempt): ReturnType<EditUpload> {
    const cache = this.#cache
    // Another writer may have put any parameter into the index, so only the import options are used.
    const options = importQuery(paramsOf(base?.index.options ?? ''))
    if (options !== this.#options) cache.commit(undefined)
    this.#options = options
    const header = {
      ...attempt.header,
      key: base?.index.key ?? this.#freshKey,
      // The index preserves parameters that later releases may add.
      options: base?.index.options ?? options
    }
    const writer = {
      header,
      identities: attempt.identities,
      cache: new ObjectCache(cache),
      base: base?.directory.pieces
    }
    const live = this.#edit.action === 'put' ? this.#edit.source.walk.live : undefined
    const params = {
      ...paramsOf(options),
      alias: { name: header.alias, isEdit: true, ifCid: base?.root, keyIds: attempt.keyIds }
    }
    let written: WrittenDirectory | undefined
    const source: IncrementalSource = {
      cache,
      isUnique: true,
      sample: async () => (base === undefined ? [] : [base.root]),
      async *build({ target, profile, signal, onEntry }) {
        const store = encryptingStore(header.recipients, new DagBuilder(profile, target), () => signal.throwIfAborted())
        written = await editor.write(new DirectoryWriter({ ...writer, store, onEntry }))
        live?.check()
        yield outputOf(written)
      }
    }
    const planned = await IncrementalUpload.plan(this.#client, source, params)
    if (!('run' in planned))
      throw planned.error ?? invalid(`cannot upload the edit: ${planned.reason}. Use another peer`)
    const output = (await Array.fromAsync(planned.run(attempt))).at(-1)
    if (output === undefined || written === undefined) throw invalid('the peer has not confirmed the edit')
    return { output, index: written.index }
  }

  async #treeOf({ source, walk, isDirectory }: EditSource): Promise<LocalTree> {
    const options = { ...walk, cache: this.#cache, isByParent: true }
    const entries = (): ReturnType<typeof collectEntries> => collectEntries([source], options)
    if (!isStream(source)) return { isDirectory, entries }
    const spool = this.#spool
    for await (const { content = '' } of await entries())
      for await (const bytes of readContent(content)) await spool.append(bytes)
    const file = {
      type: 'file',
      name: 'stream',
      ...newMetadata(PRIVATE_FILE),
      size: spool.size,
      content: spool
    } as const
    return { isDirectory, entries: async () => [file] }
  }
}

function paramsOf(query: string): AddParams {
  return addParamsFromQuery(parseQuery(query))
}
