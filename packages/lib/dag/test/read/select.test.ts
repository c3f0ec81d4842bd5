import { setImmediate as nextTurn } from 'node:timers/promises'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import * as dagPb from '@ipld/dag-pb'
import { describe, expect, it } from '@jest/globals'
import { UnixFS } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { sha256 } from 'multiformats/hashes/sha2'
import type { ReadOptions } from '../../src/read/interface.ts'
import { PREFETCH } from '../../src/read/link-stack.ts'
import { selectBlocks } from '../../src/read/select.ts'
import type { Selection } from '../../src/read/select.ts'

const ALL: Selection = { scope: 'all', duplicates: true }

interface Tree {
  cid: CID
  size: number
  children: Tree[]
}

/** A node that answers all open requests at once, in rounds. */
class DistantNode {
  readonly stored = new Map<string, Uint8Array>()
  readonly requested: string[] = []
  readonly open: { answer(): void; signal: AbortSignal | undefined }[] = []
  readonly received: string[] = []
  rounds = 0

  async tree([width, ...widths]: number[], fileSize = 100): Promise<Tree> {
    if (width === undefined) {
      const bytes = Buffer.alloc(fileSize)
      bytes.writeUInt32BE(this.stored.size)
      return this.#put(raw.code, bytes, [])
    }
    const children: Tree[] = []
    while (children.length < width) children.push(await this.tree(widths, fileSize))
    return this.parent(children)
  }

  parent(children: Tree[], data = new UnixFS({ type: 'directory' })): Promise<Tree> {
    const Links = children.map(({ cid, size }, i) => ({ Name: `${10_000 + i}`, Hash: cid, Tsize: size }))
    return this.#put(dagPb.code, dagPb.encode({ Data: data.marshal(), Links }), children)
  }

  async get(cid: CID, { signal, onCacheMiss }: ReadOptions = {}): Promise<Uint8Array> {
    this.requested.push(String(cid))
    onCacheMiss?.()
    await new Promise<void>((answer) => this.open.push({ answer, signal }))
    const bytes = this.stored.get(String(cid))
    if (bytes === undefined) throw new Error('lost')
    return bytes
  }

  /** Reads up to `count` blocks, and answers requests until none is left or `rounds` have passed. */
  async read(blocks: AsyncIterator<{ cid: CID }>, count = Infinity, rounds = Infinity): Promise<void> {
    const reading = (async () => {
      while (this.received.length < count) {
        const next = await blocks.next()
        if (next.done === true) return
        this.received.push(String(next.value.cid))
      }
    })()
    reading.catch(() => {})
    for (await this.#idle(); this.open.length > 0 && this.rounds < rounds; await this.#idle()) {
      this.rounds++
      for (const { answer } of this.open.splice(0)) answer()
    }
    await reading
  }

  /** Waits until the reader makes no progress, in the same queue as its time slices. */
  async #idle(): Promise<void> {
    for (let quiet = 0; quiet < 50; quiet++) {
      const before = this.requested.length + this.received.length
      await yieldIfDue()
      await nextTurn()
      if (this.requested.length + this.received.length > before) quiet = 0
    }
  }

  async #put(code: number, bytes: Uint8Array, children: Tree[]): Promise<Tree> {
    const cid = CID.createV1(code, await sha256.digest(bytes))
    this.stored.set(String(cid), bytes)
    return { cid, children, size: children.reduce((sum, { size }) => sum + size, bytes.length) }
  }
}

function depthFirst({ cid, children }: Tree): string[] {
  return [String(cid), ...children.flatMap(depthFirst)]
}

describe('the prefetch', () => {
  it.each([
    { widths: [10, 10, 10], rounds: 8 },
    { widths: [40, 40, 3], rounds: 35 },
    { widths: [4100], rounds: 22 }
  ])('reads a tree of $widths in order, each block once, within $rounds round trips', async ({ widths, rounds }) => {
    const node = new DistantNode()
    const tree = await node.tree(widths)
    await node.read(selectBlocks(node, tree.cid, ALL))
    expect(node.received).toEqual(depthFirst(tree))
    expect(node.requested).toHaveLength(node.received.length)
    expect(node.rounds).toBeLessThanOrEqual(rounds)
  })

  it('pauses at its limit of bytes ahead of a stalled reader', async () => {
    const node = new DistantNode()
    const fileSize = 100_000
    await node.read(selectBlocks(node, (await node.tree([20, 10], fileSize)).cid, ALL), 2)
    const bytes = node.requested.reduce((sum, cid) => sum + node.stored.get(cid)!.length, 0)
    expect(bytes).toBeGreaterThan(PREFETCH.bytes / 2)
    expect(bytes).toBeLessThan(PREFETCH.bytes + fileSize)
  })

  it.each(['aborts', 'returns'])('stops and frees its memory when the reader %s', async (how) => {
    const node = new DistantNode()
    const stop = new AbortController()
    const charges: number[] = []
    const memory = { isScarce: false, charge: (bytes: number) => void charges.push(bytes) }
    const blocks = selectBlocks(node, (await node.tree([10, 10, 2])).cid, ALL, { signal: stop.signal, memory })
    await node.read(blocks, 2, 2)
    expect(node.open.length).toBeGreaterThan(50)
    if (how === 'aborts') stop.abort()
    else await blocks.return(undefined)
    const { length } = node.requested
    expect(node.open.every(({ signal }) => signal?.aborted)).toBe(true)
    await node.read(blocks, 0)
    await blocks.return(undefined)
    expect([node.requested.length, charges.reduce((a, b) => a + b)]).toEqual([length, 0])
  })

  it('requests only the selected part', async () => {
    const node = new DistantNode()
    const fileOf = (parts: Tree[], size: bigint): Promise<Tree> =>
      node.parent(parts, new UnixFS({ type: 'file', blockSizes: parts.map(() => size) }))
    const halves = [await node.tree([3]), await node.tree([3])]
    const [first, second] = await Promise.all(halves.map(({ children }) => fileOf(children, 100n)))
    const file = await fileOf([first!, second!], 300n)
    const root = await node.parent([file, await node.tree([3, 3])])
    const requestsOf = async ({ cid }: Tree, selection: Partial<Selection>): Promise<string[]> => {
      await node.read(selectBlocks(node, cid, { ...ALL, ...selection }))
      return node.requested.splice(0).toSorted()
    }
    expect(await requestsOf(file, {})).toEqual(depthFirst(file).toSorted())
    expect(await requestsOf(root, { scope: 'entity' })).toEqual([String(root.cid)])
    expect(await requestsOf(file, { scope: 'entity', range: { from: 250, to: 350 } })).toEqual(
      [file, first!, second!, first!.children[2]!, second!.children[0]!].map(({ cid }) => String(cid)).toSorted()
    )
  })

  it('omits a repeated directory that it has requested twice', async () => {
    const node = new DistantNode()
    const repeated = await node.tree([3, 3])
    const tree = await node.parent([repeated, await node.parent([repeated, await node.tree([2])]), repeated])
    await node.read(selectBlocks(node, tree.cid, { ...ALL, duplicates: false }))
    expect(node.received).toEqual([...new Set(depthFirst(tree))])
  })

  it.each(['lost', 'malformed'])('reports a %s block only when the reader reaches it', async (fault) => {
    const node = new DistantNode()
    const tree = await node.tree([3, 3, 3])
    const order = depthFirst(tree)
    const bad = String(tree.children[2]!.children[1]!.cid)
    if (fault === 'lost') node.stored.delete(bad)
    else node.stored.set(bad, Uint8Array.of(0xff))
    const blocks = selectBlocks(node, tree.cid, ALL)
    await node.read(blocks, 2)
    expect(node.requested).toContain(bad)
    await expect(node.read(blocks)).rejects.toThrow()
    expect(node.received).toEqual(order.slice(0, order.indexOf(bad) + (fault === 'lost' ? 0 : 1)))
  })
})
