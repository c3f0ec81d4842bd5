import { cidToText } from '@ipfs-cluster/api'
import type { FileInfo } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { UnixfsNode } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import { incomparable, isFatal, reasonOf } from '../errors.ts'
import type { KeyFile } from '../format/key-file.ts'
import { isEncrypted, peek } from '../format/signature.ts'
import { isFileName } from '../system-path.ts'
import { Download } from './download.ts'
import type { Entry, FileNode, Place } from './download.ts'
import type {
  Difference,
  FileResource,
  Member,
  Properties,
  Protection,
  Resource,
  Selection,
  Tree,
  TreeOptions
} from './interface.ts'
import { plainDifferences } from './plain-diff.ts'
import { PlainRestore } from './plain-restore.ts'
import { MIN_JOURNALED } from './sink.ts'
import type { FileItem, Sink } from './sink.ts'

/** The permissions for a decrypted file without a stored mode. */
const PRIVATE_FILE = 0o600

type Warn = TreeOptions['onWarning']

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

  async find(steps: readonly string[], signal: AbortSignal): Promise<Resource | undefined> {
    const { fileKeys: keys, onWarning } = this.#options
    const download = new Download(this.#client, this.root, signal)
    const place = await download.find(steps)
    if (place === undefined) return undefined
    const node = await download.node(place)
    if (node.type === 'symlink') return undefined
    if (node.type !== 'file')
      return { ...propertiesOf(node), type: 'directory', members: () => membersOf(download, place, onWarning) }
    const file = plainFile(download, place, node)
    if (keys === undefined || steps.length > 0 || (await this.protection()).type === 'plain') return file
    const { openAgeFile } = await import('./encrypted.ts')
    return openAgeFile(file, await keys(cidToText(this.root)))
  }

  /** The peer describes the entries, which takes one request for a directory of any size. */
  async *list(steps: readonly string[]): AsyncGenerator<FileInfo, void, void> {
    const path = [cidToText(this.root), ...steps].join('/')
    const info = await this.#client.contentStat(path)
    yield* info.type === 'directory' ? this.#client.contentDetails(path) : [info]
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

/** @param node - the first block of the file */
export function plainFile(download: Download, { steps, cid }: Place, node: FileNode): FileResource {
  return {
    ...propertiesOf(node),
    type: 'file',
    size: node.size,
    tag: cidToText(cid),
    async *read({ first, last } = { first: 0, last: Infinity }) {
      using stream = download.open({ below: steps, offset: first })
      // The response repeats the first block.
      await stream.get(cid)
      let left = last + 1 - first
      for await (const bytes of stream.content(node, first)) {
        yield bytes.subarray(0, left)
        left -= bytes.length
        if (left <= 0) return
      }
    }
  }
}

async function* membersOf(download: Download, { steps, cid }: Place, warn: Warn): AsyncGenerator<Member, void, void> {
  using stream = download.open({ scope: 'listing', below: steps })
  async function* entries(): AsyncGenerator<Entry, void, void> {
    for await (const entry of stream.entries(await stream.node(cid))) {
      if (isFileName(entry.name)) yield entry
      else warn?.(`omitted the invalid file name ${JSON.stringify(entry.name)}`)
    }
  }
  yield* download.mapListings(steps, entries(), async ({ name, cid: child }, blocks): Promise<Member> => {
    const node = await blocks.node(child).catch((error: unknown) => {
      if (isFatal(error)) throw error
      warn?.(`cannot read ${[...steps, name].join('/')}: ${reasonOf(error)}`)
    })
    // For a sharded directory, the stream would continue with the shards, so it is closed.
    if (node === undefined || (node.type === 'directory' && node.fanout !== undefined)) blocks.close()
    // A damaged entry is listed, so that reading it fails. If it were omitted, a copy would seem complete.
    return node === undefined ? { name, type: 'file' } : { name, ...propertiesOf(node) }
  })
}

function propertiesOf(node: UnixfsNode): Properties {
  const modified = node.mtime && new Date(1000 * Number(node.mtime.secs))
  if (node.type === 'file') return { type: 'file', modified, size: node.size, tag: cidToText(node.cid) }
  return { type: node.type, modified, target: node.type === 'symlink' ? node.exactTarget : undefined }
}
