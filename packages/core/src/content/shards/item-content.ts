import { abortable } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ContentSource, GetContentOptions } from '../../ipfs/interface.ts'
import { getVerified, readContent } from '../../ipfs/ipfs-content.ts'
import { ExportedBlocks } from './exported-blocks.ts'
import type { ItemComponents } from './item-blocks.ts'
import { ItemBlocks } from './item-blocks.ts'

/**
 * Returns a source for the blocks below a root, for one reader. An erasure-coded item is read from its shards, even if
 * some are lost, other content from the own IPFS node.
 *
 * @param options - the signal aborts the read-ahead
 */
export function contentOf(components: ItemComponents, root: CID, options: AbortOptions = {}): ContentSource {
  let item: Promise<ItemBlocks | undefined> | undefined
  return new ItemContent(
    components.ipfs,
    () => (item ??= ItemBlocks.open(components, root, { ...options, usesNode: true }))
  )
}

/**
 * Returns such a source for an erasure-coded item with lost blocks, which IPFS nodes cannot find. Undefined for all
 * other content.
 */
export async function incompleteContent(
  components: ItemComponents,
  root: CID,
  options: AbortOptions = {}
): Promise<ContentSource | undefined> {
  const item = await ItemBlocks.open(components, root, { ...options, usesNode: true })
  if (item === undefined || (await item.isIntact())) return undefined
  return new ItemContent(components.ipfs, async () => item)
}

class ItemContent implements ContentSource {
  readonly #ipfs: ItemComponents['ipfs']
  readonly #item: () => Promise<ItemBlocks | undefined>
  #exported: ExportedBlocks | undefined

  constructor(ipfs: ItemComponents['ipfs'], item: () => Promise<ItemBlocks | undefined>) {
    this.#ipfs = ipfs
    this.#item = item
  }

  readAhead(root: CID, signal: AbortSignal): void {
    const car = this.#ipfs.exportDag?.(root, { signal })
    this.#exported = car && new ExportedBlocks(car)
  }

  async getBlock(cid: CID, options: GetContentOptions = {}): Promise<Uint8Array> {
    return readContent(cid, options, async (signal) => {
      const item = await abortable(this.#item(), { signal })
      const fetch = (): Promise<Uint8Array> => getVerified(this.#ipfs, cid, { signal })
      if (item !== undefined) return (await item.getBlock(cid, { signal })) ?? fetch()
      return this.#exported === undefined ? fetch() : abortable(this.#exported.get(cid, fetch), { signal })
    })
  }
}
