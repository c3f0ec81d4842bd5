import { IDENTITY } from '@ipfs-cluster/dag'
import { abortable, hedge } from '@ipfs-cluster/runtime'
import type { AbortOptions, Account } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ContentSource, GetContentOptions } from '../../ipfs/interface.ts'
import { getVerified, readContent } from '../../ipfs/ipfs-content.ts'
import { EXPORT_BYTES, ExportedBlocks } from './exported-blocks.ts'
import type { CodedContentComponents } from './coded-blocks.ts'
import { CodedBlocks } from './coded-blocks.ts'

/** Bytes that a reader of an erasure-coded pin holds for its open groups. */
const CODED_READER_BYTES = 24 << 20

/** Milliseconds after which a block is also requested from the fallback. */
const FALLBACK_DELAY = 250

/** Another source of verified blocks. */
type Fallback = (cid: CID, options: AbortOptions) => Promise<Uint8Array | undefined>

export interface OpenOptions extends AbortOptions {
  /** Is charged for the caches of the reader. @default no limit */
  memory?: Account | undefined
}

/**
 * Returns a source for the blocks below a root, for one reader. An erasure-coded pin is read from its shards, even if
 * some are lost, other content from the own IPFS node.
 *
 * @param options - the signal aborts the read-ahead
 */
export function contentOf(
  components: CodedContentComponents,
  root: CID,
  { memory, fallback, ...options }: OpenOptions & { fallback?: Fallback } = {}
): ContentSource {
  let codedPin: Promise<CodedBlocks | undefined> | undefined
  const open = async (): Promise<CodedBlocks | undefined> => {
    const blocks = await CodedBlocks.open(components, root, { ...options, usesNode: true })
    if (blocks !== undefined) memory?.charge(CODED_READER_BYTES)
    return blocks
  }
  return new CodedContent(components.ipfs, () => (codedPin ??= open()), { memory, fallback })
}

/**
 * Returns such a source for an erasure-coded pin with lost blocks, which IPFS nodes cannot find. Undefined for all
 * other content.
 */
export async function incompleteContent(
  components: CodedContentComponents,
  root: CID,
  options: AbortOptions = {}
): Promise<ContentSource | undefined> {
  const codedPin = await CodedBlocks.open(components, root, { ...options, usesNode: true })
  if (codedPin === undefined || (await codedPin.isIntact())) return undefined
  return new CodedContent(components.ipfs, async () => codedPin)
}

class CodedContent implements ContentSource {
  readonly #ipfs: CodedContentComponents['ipfs']
  readonly #codedPin: () => Promise<CodedBlocks | undefined>
  readonly #memory: Account | undefined
  readonly #fallback: Fallback | undefined
  #exported: ExportedBlocks | undefined
  /** True once the content is known not to be erasure-coded. */
  #isReplicated = false

  constructor(
    ipfs: CodedContentComponents['ipfs'],
    codedPin: () => Promise<CodedBlocks | undefined>,
    { memory, fallback }: Pick<OpenOptions, 'memory'> & { fallback?: Fallback | undefined } = {}
  ) {
    this.#fallback = fallback
    this.#memory = memory
    this.#ipfs = ipfs
    this.#codedPin = codedPin
  }

  readAhead(root: CID, signal: AbortSignal): void {
    if (this.#memory?.isScarce === true) return
    // A further export replaces the one before it.
    if (this.#exported === undefined) this.#memory?.charge(EXPORT_BYTES)
    const car = this.#ipfs.exportDag?.(root, { signal })
    this.#exported = car && new ExportedBlocks(car)
  }

  async getBlock(cid: CID, options: GetContentOptions = {}): Promise<Uint8Array> {
    // A deadline and a hedge cost more than a small block itself.
    const exported =
      this.#isReplicated && cid.multihash.code !== IDENTITY ? await this.#exported?.takeSoon(cid) : undefined
    if (exported !== undefined) return exported
    const fallback = async (signal: AbortSignal): Promise<Uint8Array | undefined> => this.#fallback?.(cid, { signal })
    return readContent(cid, options, (signal) =>
      hedge((each) => this.#read(cid, each), fallback, { signal, delay: FALLBACK_DELAY })
    )
  }

  async #read(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    const codedPin = await abortable(this.#codedPin(), { signal })
    this.#isReplicated = codedPin === undefined
    const fetch = (): Promise<Uint8Array> => getVerified(this.#ipfs, cid, { signal })
    if (codedPin !== undefined) return (await codedPin.getBlock(cid, { signal })) ?? fetch()
    return this.#exported === undefined ? fetch() : abortable(this.#exported.get(cid, fetch), { signal })
  }
}
