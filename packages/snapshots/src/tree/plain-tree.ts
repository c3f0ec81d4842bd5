import { cidToText } from '@ipfs-cluster/api'
import type { FileInfo } from '@ipfs-cluster/api'
import { batchesOf, flatten } from '@ipfs-cluster/client'
import type { ClusterClient, ListingOptions } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { incomparable } from '../errors.ts'
import type { KeyFile } from '../format/key-file.ts'
import { isEncrypted, peek } from '../format/signature.ts'
import { Download } from './download.ts'
import type { Difference, Protection, Resource, Selection, Tree, TreeOptions } from './interface.ts'
import { PlainBrowser } from './plain-browser.ts'
import { plainDifferences } from './plain-diff.ts'
import { PlainRestore } from './plain-restore.ts'
import { ReadCache } from './read-cache.ts'
import { MIN_JOURNALED } from './sink.ts'
import type { FileItem, Sink } from './sink.ts'

/** The permissions for a decrypted file without a stored mode. */
const PRIVATE_FILE = 0o600

/** A tree of UnixFS content. With keys, it decrypts a single age file. */
export class PlainTree implements Tree {
  readonly root: CID
  readonly #client: ClusterClient
  readonly #download: Download
  readonly #options: TreeOptions
  #protection: Protection | undefined

  constructor(client: ClusterClient, root: CID, options: TreeOptions) {
    this.root = root
    this.#client = client
    this.#download = new Download(client, root, options.signal)
    this.#options = options
  }

  async protection(): Promise<Protection> {
    if (this.#protection !== undefined) return this.#protection
    using stream = this.#download.open({})
    const node = await stream.node(this.root)
    const isAgeFile = node.type === 'file' && isEncrypted(await peek(stream.content(node)))
    this.#protection = { type: isAgeFile ? 'age-file' : 'plain' }
    return this.#protection
  }

  async find(
    steps: readonly string[],
    signal: AbortSignal,
    cache: ReadCache = new ReadCache()
  ): Promise<Resource | undefined> {
    const { fileKeys: keys, onWarning } = this.#options
    const file = await new PlainBrowser(this.#download, cache, onWarning).find(steps, signal)
    if (file?.type !== 'file') return file
    if (keys === undefined || steps.length > 0 || (await this.protection()).type === 'plain') return file
    const { openAgeFile } = await import('./encrypted.ts')
    return openAgeFile(file, await keys(cidToText(this.root)))
  }

  /** The peer describes the entries, which takes one request for a directory of any size. */
  list(steps: readonly string[], options?: ListingOptions): AsyncIterable<FileInfo> {
    return flatten(this.#listBatches(steps, options))
  }

  async *#listBatches(
    steps: readonly string[],
    options?: ListingOptions
  ): AsyncGenerator<readonly FileInfo[], void, void> {
    const path = [cidToText(this.root), ...steps].join('/')
    const info = await this.#client.contentStat(path)
    yield* info.type === 'directory' ? batchesOf(this.#client.contentDetails(path, options)) : [[info]]
  }

  async select(steps: readonly string[]): Promise<Selection> {
    const { fileKeys: keys } = this.#options
    const place = await this.#download.resolve(steps)
    const node = await this.#download.node(place)
    const size = node.type === 'file' ? node.size : undefined
    const name = steps.at(-1) ?? cidToText(this.root)
    const wrapped = (sink: Sink): Sink => (node.type === 'file' && keys ? decrypting(sink, () => keys(name)) : sink)
    return {
      type: node.type,
      size,
      needsJournal: node.type === 'directory' || (size ?? 0) >= MIN_JOURNALED,
      restore: (sink) => new PlainRestore(this.#download, wrapped(sink)).restore(place)
    }
  }

  changesSince(before: Tree): AsyncIterable<Difference> {
    if (!(before instanceof PlainTree)) throw incomparable()
    return plainDifferences(before.#download, this.#download)
  }
}

/**
 * Wraps a sink to decrypt a single file if it is an age file. The journal then records the file under another identity.
 */
function decrypting(sink: Sink, keys: () => Promise<KeyFile>): Sink {
  const marked = (cid: string | undefined): string => `plaintext:${cid}`
  async function file(item: FileItem): Promise<void> {
    const content = await peek(item.content)
    if (item.offset || !isEncrypted(content)) return sink.file({ ...item, cid: marked(item.cid), content })
    const { decrypt } = await import('./encrypted.ts')
    const plaintext = await peek(decrypt(content, await keys()))
    return sink.file({ path: item.path, mode: PRIVATE_FILE, content: plaintext })
  }
  return {
    plan: (path, expected) => sink.plan(path, 'cid' in expected ? { cid: marked(expected.cid) } : expected),
    directory: (item) => sink.directory(item),
    symlink: (item) => sink.symlink(item),
    fail: (path, error) => sink.fail(path, error),
    file
  }
}
