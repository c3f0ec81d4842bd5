import { linksOf, resolveBlock } from '@ipfs-cluster/dag/read'
import type { BlockLink } from '@ipfs-cluster/dag/read'
import { timeSliced, yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { rawCid } from '../../dag/hashes.ts'
import { KuboError, messageOf } from '../../errors.ts'
import type { Command, RpcContext } from '../context.ts'

/** `refs`: lists the links of DAGs. */
export const refs: Command = {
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
    const { node, args, options, read, reply } = context
    const maxDepth = options.bool('recursive') === true ? (options.int('max-depth') ?? -1) : 1
    const lister = new RefLister(context, {
      maxDepth,
      unique: options.bool('unique') === true,
      format: formatOf(context)
    })
    const roots: CID[] = []
    for (const path of args) roots.push(await resolveBlock(node.blocks, path, read))
    for (const root of roots) {
      try {
        for await (const ref of lister.refs(root)) await reply.emit({ Ref: ref, Err: '' })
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

class RefLister {
  readonly #context: RpcContext
  readonly #settings: RefSettings
  /** Minimum depth at which each CID was found, if `unique` is set. */
  readonly #seen = new Map<string, number>()

  constructor(context: RpcContext, settings: RefSettings) {
    this.#context = context
    this.#settings = settings
  }

  /** Yields the links below a root in depth-first order. Not recursive, as a DAG can have any depth. */
  async *refs(root: CID): AsyncGenerator<string> {
    const { node, read } = this.#context
    const stack = [await this.#linksOf(root)]
    for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
      await yieldIfDue()
      const next = top.links.next()
      if (next.done === true) {
        stack.pop()
        continue
      }
      const { cid } = next.value
      const { goDeeper, isNew } = this.#visit(cid, stack.length)
      if (!goDeeper && !isNew) continue
      await node.blocks.ensure(cid, read)
      if (isNew) yield this.#describe(top.from, next.value)
      if (goDeeper) stack.push(await this.#linksOf(cid))
    }
  }

  async #linksOf(from: CID): Promise<{ from: CID; links: Iterator<BlockLink> }> {
    const { node, read } = this.#context
    const bytes = await node.blocks.get(from, read)
    return { from, links: await timeSliced(() => linksOf(from, bytes)) }
  }

  #describe(from: CID, { cid, name }: BlockLink): string {
    const { encode } = this.#context
    return this.#settings.format
      .replaceAll('<src>', () => encode(from))
      .replaceAll('<dst>', () => encode(cid))
      .replaceAll('<linkname>', () => name)
  }

  #visit(cid: CID, depth: number): { goDeeper: boolean; isNew: boolean } {
    const { maxDepth, unique } = this.#settings
    if (maxDepth >= 0 && depth > maxDepth) return { goDeeper: false, isNew: false }
    const goDeeper = maxDepth < 0 || depth < maxDepth
    if (!unique) return { goDeeper, isNew: true }
    const key = cid.toString()
    const before = this.#seen.get(key)
    if (before !== undefined && (maxDepth < 0 || before <= depth)) return { goDeeper: false, isNew: false }
    this.#seen.set(key, depth)
    return { goDeeper, isNew: before === undefined }
  }
}

function formatOf({ options }: RpcContext): string {
  const format = options.string('format') ?? '<dst>'
  if (options.bool('edges') !== true) return format
  if (format !== '<dst>') throw new KuboError('using format argument with edges is not allowed')
  return '<src> -> <dst>'
}
