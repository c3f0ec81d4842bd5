import { decoding, LinkStack, linksOf, resolveBlock } from '@ipfs-cluster/dag/read'
import type { BlockLink, DagBlocks, Links, Traversal } from '@ipfs-cluster/dag/read'
import { Hold } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { keyOf } from '../../store/block-store.ts'
import { rawCid } from '../../store/hashes.ts'
import { KuboError, messageOf } from '../../errors.ts'
import type { Command, ReadContext } from '../context.ts'

/** Approximate bytes of memory for a level of the DAG without its block, and for a CID that `unique` tracks. */
const LEVEL_BYTES = 2048
const SEEN_BYTES = 512

/** `refs`: lists the links of DAGs. */
export const refs: Command<ReadContext> = {
  args: { name: 'ipfs-path', min: 1 },
  options: {
    format: 'string',
    edges: 'bool',
    e: '=edges',
    unique: 'bool',
    u: '=unique',
    recursive: 'bool',
    r: '=recursive',
    'max-depth': 'int'
  },
  async run(context) {
    const { blocksOf, args, options, read, reply } = context
    const maxDepth = options.bool('recursive') === true ? (options.int('max-depth') ?? -1) : 1
    const lister = new RefLister(context, {
      maxDepth,
      unique: options.bool('unique') === true,
      format: formatOf(context)
    })
    const roots: [DagBlocks, CID][] = []
    for (const path of args) {
      const blocks = blocksOf(path)
      roots.push([blocks, await resolveBlock(blocks, path, read)])
    }
    for (const [blocks, root] of roots) {
      try {
        for await (const ref of lister.refs(blocks, root)) await reply.emit({ Ref: ref, Err: '' })
      } catch (err) {
        await reply.emit({ Ref: '', Err: messageOf(err) })
      }
    }
  }
}

/** `refs/local` and `repo/ls`: list all stored blocks. */
export const refsLocal: Command = {
  async run({ node: { blocks }, signal, reply, encode }) {
    await blocks.store.flush()
    for await (const { multihash } of blocks.store.entries()) {
      signal.throwIfAborted()
      await reply.emit({ Ref: encode(rawCid(multihash)), Err: '' })
    }
  }
}

interface RefSettings {
  /** Maximum depth of the links; -1 for no limit. */
  maxDepth: number
  unique: boolean
  format: string
}

interface Ref extends BlockLink {
  from: CID
  /** 1 for the links of the root. */
  depth: number
}

class RefLister {
  readonly #context: ReadContext
  readonly #settings: RefSettings
  /** Minimum depth at which each CID was found, if `unique` is set. */
  readonly #seen = new Map<string, number>()

  constructor(context: ReadContext, settings: RefSettings) {
    this.#context = context
    this.#settings = settings
  }

  /** Yields the links below a root in depth-first order. Not recursive, as a DAG can have any depth. */
  async *refs(blocks: DagBlocks, root: CID): AsyncGenerator<string> {
    const { read } = this.#context
    const traversal: Traversal<Ref> = {
      linksOf: ({ cid, depth }, bytes) => this.#linksOf(cid, bytes, depth + 1),
      reads: (ref) => this.#goesDeeper(ref),
      skips: (ref) => this.#isOmitted(ref)
    }
    using stack = new LinkStack(blocks, traversal, read)
    stack.push(await this.#linksOf(root, await blocks.get(root, read), 1))
    for (let next = await stack.pop(); next !== undefined; next = await stack.pop()) {
      const { link, bytes } = next
      const isNew = this.#markSeen(link)
      if (bytes === undefined && !isNew) continue
      // A block that is stored but cannot be read is listed before its error.
      const ensure = (): Promise<number> => blocks.ensure(link.cid, read)
      await (bytes?.catch(ensure) ?? ensure())
      if (isNew) {
        // A format can repeat a name of 2 MiB hundreds of times, so each line is charged to the memory budget.
        using _line = new Hold(read.memory, this.#settings.format.length * link.name.length)
        yield this.#describe(link)
      }
      await bytes
      await stack.descend()
    }
  }

  async #linksOf(from: CID, bytes: Uint8Array, depth: number): Promise<Links<Ref>> {
    const links = Iterator.from(await decoding(from, bytes, linksOf, this.#context.read))
    return {
      links: links.map(({ cid, name, size }) => ({ cid, name, size, from, depth })),
      cost: LEVEL_BYTES + bytes.length
    }
  }

  #describe({ from, cid, name }: Ref): string {
    const { encode } = this.#context
    return this.#settings.format
      .replaceAll('<src>', () => encode(from))
      .replaceAll('<dst>', () => encode(cid))
      .replaceAll('<linkname>', () => name)
  }

  #goesDeeper({ depth }: Ref): boolean {
    const { maxDepth } = this.#settings
    return maxDepth < 0 || depth < maxDepth
  }

  /** True if a link is too deep, or is listed already with all that is below it. */
  #isOmitted({ cid, depth }: Ref): boolean {
    const { maxDepth, unique } = this.#settings
    if (maxDepth >= 0 && depth > maxDepth) return true
    const before = unique ? this.#seen.get(keyOf(cid.bytes)) : undefined
    return before !== undefined && (maxDepth < 0 || before <= depth)
  }

  /** @returns true if the link must be listed */
  #markSeen({ cid, depth }: Ref): boolean {
    if (!this.#settings.unique) return true
    const key = keyOf(cid.bytes)
    const isNew = !this.#seen.has(key)
    if (isNew) this.#context.read.memory?.charge(SEEN_BYTES)
    this.#seen.set(key, depth)
    return isNew
  }
}

function formatOf({ options }: ReadContext): string {
  const format = options.string('format') ?? '<dst>'
  if (options.bool('edges') !== true) return format
  if (format !== '<dst>') throw new KuboError('using format argument with edges is not allowed')
  return '<src> -> <dst>'
}
