/**
 * Restores unencrypted content. A directory that the sink lacks takes one request. After a failure, and in a directory
 * that exists already, the remaining entries are requested by name, many at once.
 *
 * Existing directories, and the entries behind a failed one, are restored concurrently. Their round trips then overlap,
 * and so do the peer's searches for lost blocks. A sink that needs one entry at a time gets neither case: it has no
 * existing directories, and its `fail` throws.
 */
import { cidToText } from '@ipfs-cluster/api'
import type { UnixfsNode } from '@ipfs-cluster/dag/read'
import { invalid, isFatal } from '../errors.ts'
import { isFileName } from '../system-path.ts'
import { nanosecondsOf } from '../times.ts'
import type { BlockStream, Download, Entry, Place } from './download.ts'
import type { Item, Plan, Sink } from './sink.ts'

/** A place, with its path in the sink. */
interface Node extends Place {
  readonly path: string
}

interface Named {
  readonly name: string
  /** The bytes that its link declares. */
  readonly size: number
  readonly node: Node
}

type Listing = Awaited<ReturnType<Download['list']>>

/** The maximum number of sibling directories whose listings are in memory at once. */
const MAX_LISTINGS = 32

/** The maximum number of branches that run beside the main one. Each has one request in flight. */
const MAX_BRANCHES = 11

/** The size of a large branch, and their maximum number. More would keep the user's other requests waiting. */
const LARGE = { bytes: 4 << 20, branches: 3 }

export class PlainRestore {
  readonly #download: Download
  readonly #sink: Sink
  /** True once any entry with a mode was seen. */
  #hasModes = false
  /** True once the sink has accepted the failure of a download. */
  #hasFailed = false
  /** The running branches, with their declared bytes. */
  readonly #branches = new Map<Promise<void>, number>()
  /** Ends all branches after an error that ends the restore. */
  readonly #ended = new AbortController()
  #failure: { readonly error: unknown } | undefined

  constructor(download: Download, sink: Sink) {
    this.#download = download.until(this.#ended.signal)
    this.#sink = sink
  }

  async restore(place: Place): Promise<void> {
    const node = { ...place, path: '' }
    await this.#alone(node, this.#plan(node)).catch((error: unknown) => this.#end(error))
    // The sink must not be used after the end, so the branches are awaited after an error too.
    while (this.#branches.size > 0) await Promise.all(this.#branches.keys())
    if (this.#failure !== undefined) throw this.#failure.error
  }

  /** Starts a task as a new branch. If there are too many, the current branch runs it, so no task waits in a queue. */
  async #fork(bytes: number, task: () => Promise<void>): Promise<void> {
    this.#ended.signal.throwIfAborted()
    const large = [...this.#branches.values(), bytes].filter((size) => size > LARGE.bytes).length
    if (this.#branches.size >= MAX_BRANCHES || (bytes > LARGE.bytes && large > LARGE.branches)) return task()
    const branch: Promise<void> = task()
      .catch((error: unknown) => this.#end(error))
      .finally(() => this.#branches.delete(branch))
    this.#branches.set(branch, bytes)
  }

  #end(error: unknown): void {
    this.#failure ??= { error }
    this.#ended.abort()
  }

  #plan({ path, cid }: Node): Plan {
    return this.#sink.plan(path, { cid: cidToText(cid) })
  }

  /** Restores an entry with requests of its own. */
  async #alone(node: Node, plan: Plan): Promise<void> {
    if (plan === 'merge') return this.#merge(node)
    if (plan === 'skip') return
    using stream = this.#download.open({ below: node.steps, offset: plan })
    await this.#fromStream(node, stream, plan)
  }

  /** Restores an entry from a stream. Closes the stream unless all blocks of the entry were read. */
  async #fromStream(node: Node, stream: BlockStream, offset = 0): Promise<void> {
    const sink = this.#sink
    try {
      const found = await stream.node(node.cid)
      const item = await this.#itemOf(node, found)
      if (found.type === 'symlink') return await sink.symlink({ ...item, target: found.exactTarget })
      if (found.type === 'file')
        return await sink.file({
          ...item,
          size: found.size,
          cid: cidToText(node.cid),
          offset,
          content: stream.content(found, offset)
        })
      await sink.directory(item)
      await this.#streamEntries(node, found, stream)
    } catch (error) {
      stream.close()
      sink.fail(node.path, error)
      this.#hasFailed = true
    }
  }

  async #streamEntries(directory: Node, found: UnixfsNode, stream: BlockStream): Promise<void> {
    const entries = stream.entries(found)
    let done = 0
    while (!stream.isClosed) {
      // The `#list` call below reports the error of a missing shard.
      const next = await entries.next().catch(() => undefined)
      if (next?.done === true) return
      const child = next && this.#childOf(directory, next.value)
      if (next !== undefined) done++
      if (child === undefined) stream.close()
      else await this.#fromStream(child, stream)
    }
    await this.#byName(directory, (await this.#list(directory)).entries.slice(done))
  }

  /** @param listing - the listing of the node, if it is already downloaded */
  async #merge(node: Node, listing?: Listing): Promise<void> {
    try {
      const { node: found, entries } = listing ?? (await this.#list(node))
      if (found.type !== 'directory') return await this.#alone(node, 0)
      await this.#sink.directory(await this.#itemOf(node, found))
      await this.#byName(node, entries)
    } catch (error) {
      this.#sink.fail(node.path, error)
    }
  }

  /**
   * Lists existing directories with one request. A directory that fails gets its own request, which reports the error.
   */
  async #mergeAll(parent: Node, directories: readonly Named[]): Promise<void> {
    const listings = new Map<Node, Listing>()
    for (const [{ node }, stream] of this.#download.each(parent.steps, directories, 'listing')) {
      try {
        const found = await stream.node(node.cid)
        // A sharded directory can have any number of entries, so only one at a time is in memory.
        if (found.type === 'directory' && found.fanout !== undefined) stream.close()
        else listings.set(node, { node: found, entries: await Array.fromAsync(stream.entries(found)) })
      } catch (error) {
        if (isFatal(error)) throw error
        stream.close()
      }
    }
    for (const { node, size } of directories) await this.#fork(size, () => this.#merge(node, listings.get(node)))
  }

  #list(directory: Node): Promise<Listing> {
    let isReported = false
    return this.#download.list(directory, (error) => {
      if (!isReported) this.#sink.fail(`${directory.path || '.'}/*`, error)
      isReported = true
    })
  }

  async #byName(directory: Node, entries: readonly Entry[]): Promise<void> {
    const absent: Named[] = []
    const existing: Named[] = []
    for (const entry of entries) {
      const node = this.#childOf(directory, entry)
      if (node === undefined) continue
      const plan = this.#plan(node)
      if (plan === 0) absent.push({ ...entry, node })
      else if (plan === 'merge') existing.push({ ...entry, node })
      else await this.#alone(node, plan)
    }
    await (this.#hasFailed ? this.#spread(directory, absent) : this.#together(directory, absent))
    while (existing.length > 0) await this.#mergeAll(directory, existing.splice(0, MAX_LISTINGS))
  }

  /** Restores new entries with as few requests as possible, until one fails. */
  async #together(directory: Node, entries: readonly Named[]): Promise<void> {
    let done = 0
    for (const [{ node }, stream] of this.#download.each(directory.steps, entries)) {
      await this.#fromStream(node, stream)
      done++
      if (stream.isClosed && this.#hasFailed) break
    }
    await this.#spread(directory, entries.slice(done))
  }

  /** Deals new entries to the branches in turn, because lost files are often neighbors. */
  async #spread(directory: Node, entries: readonly Named[]): Promise<void> {
    for (const share of Map.groupBy(entries, (_, i) => i % MAX_BRANCHES).values()) {
      const bytes = share.reduce((sum, { size }) => sum + size, 0)
      await this.#fork(bytes, () => this.#together(directory, share))
    }
  }

  /**
   * Returns the path, mode and time of an entry. UnixFS omits the mode 0, so in a tree with modes, an entry that has
   * only a time gets the mode 0. Otherwise it would become readable.
   */
  async #itemOf({ path, steps }: Node, { mode, mtime }: UnixfsNode): Promise<Item> {
    const isOmitted = mode === undefined && mtime !== undefined
    if (isOmitted && path === '' && steps.length > 0) {
      const parent = await this.#download.resolve(steps.slice(0, -1))
      const parentNode = await this.#download.node(parent)
      this.#hasModes = parentNode.mode !== undefined
    }
    this.#hasModes ||= mode !== undefined
    return { path, mode: isOmitted && this.#hasModes ? 0 : mode, mtimeNs: nanosecondsOf(mtime) }
  }

  /** @returns undefined after reporting a name that no file can have */
  #childOf({ path, steps }: Node, { name, cid }: Entry): Node | undefined {
    const child = { path: path === '' ? name : `${path}/${name}`, steps: [...steps, name], cid }
    if (isFileName(name)) return child
    this.#sink.fail(`${path || '.'}/${name}`, invalid(`invalid file name: ${JSON.stringify(name)}`))
    return undefined
  }
}
