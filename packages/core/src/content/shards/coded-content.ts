import { IDENTITY } from '@ipfs-cluster/dag'
import { abortable, Backlog, hedge, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Account } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ContentSource, GetContentOptions } from '../../ipfs/interface.ts'
import { getVerified, readContent } from '../../ipfs/ipfs-content.ts'
import { EXPORT_BYTES, ExportedBlocks } from './exported-blocks.ts'
import type { CodedContentComponents } from './coded-blocks.ts'
import { CodedBlocks } from './coded-blocks.ts'
import { BITSWAP_TIMEOUT } from './group-blocks.ts'

/** Bytes that a reader of an erasure-coded pin holds for its open groups. */
const CODED_READER_BYTES = 24 << 20

/** Milliseconds after which a block is also requested from the fallback. */
const FALLBACK_DELAY = 250

/** Another source of verified blocks. */
type Fallback = (cid: CID, options: AbortOptions) => Promise<Uint8Array | undefined>

export interface OpenOptions extends AbortOptions {
  /** The account that is charged for the caches of the reader. @default no limit */
  memory?: Account | undefined
}

/**
 * Returns a source for the blocks below a root, for one reader. An erasure-coded pin is read from its shards, even if
 * some are lost. Other content is read from the local IPFS node.
 *
 * @param options - the signal aborts the read-ahead
 */
export function contentOf(
  components: CodedContentComponents,
  root: CID,
  { memory, fallback, ...options }: OpenOptions & { fallback?: Fallback } = {}
): ContentSource {
  let codedPin: Promise<CodedBlocks | undefined> | undefined
  const reads = new Backlog()
  const open = async (): Promise<CodedBlocks | undefined> => {
    const blocks = await openCoded(components, root, reads, options)
    if (blocks !== undefined) memory?.charge(CODED_READER_BYTES)
    return blocks
  }
  return new CodedContent(components.ipfs, () => (codedPin ??= open()), reads, { memory, fallback })
}

/**
 * Returns a source like {@link contentOf} for an erasure-coded pin with lost blocks, which IPFS nodes cannot find.
 * Undefined for all other content.
 */
export async function incompleteContent(
  components: CodedContentComponents,
  root: CID,
  options: AbortOptions = {}
): Promise<ContentSource | undefined> {
  const reads = new Backlog()
  const codedPin = await openCoded(components, root, reads, options)
  if (codedPin === undefined || (await codedPin.isIntact())) return undefined
  return new CodedContent(components.ipfs, async () => codedPin, reads)
}

/** The reads of an erasure-coded pin share their fetches, each of which has a timeout of its own. */
function openCoded(
  components: CodedContentComponents,
  root: CID,
  reads: Backlog,
  options: AbortOptions
): Promise<CodedBlocks | undefined> {
  return CodedBlocks.open(components, root, { ...options, usesNode: true, onProgress: () => reads.reportToAll() })
}

class CodedContent implements ContentSource {
  readonly #ipfs: CodedContentComponents['ipfs']
  readonly #codedPin: () => Promise<CodedBlocks | undefined>
  readonly #reads: Backlog
  readonly #memory: Account | undefined
  readonly #fallback: Fallback | undefined
  #exported: ExportedBlocks | undefined
  /** True once the content is known to be in the files of the embedded node, if the node has it. */
  #readsFiles = false

  constructor(
    ipfs: CodedContentComponents['ipfs'],
    codedPin: () => Promise<CodedBlocks | undefined>,
    reads: Backlog,
    { memory, fallback }: Pick<OpenOptions, 'memory'> & { fallback?: Fallback | undefined } = {}
  ) {
    this.#reads = reads
    this.#fallback = fallback
    this.#memory = memory
    this.#ipfs = ipfs
    this.#codedPin = async () => {
      const blocks = await codedPin()
      this.#readsFiles = blocks === undefined && ipfs.readStored !== undefined && ipfs.bucketStat?.() === undefined
      if (this.#readsFiles) this.#exported = undefined
      return blocks
    }
  }

  readAhead(root: CID, signal: AbortSignal): void {
    if (this.#readsFiles || this.#memory?.isScarce === true) return
    // A new export replaces the previous one, so only the first export is charged.
    if (this.#exported === undefined) this.#memory?.charge(EXPORT_BYTES)
    this.#exported = new ExportedBlocks(this.#export(root, signal))
  }

  async getBlock(cid: CID, options: GetContentOptions = {}): Promise<Uint8Array> {
    // A stored block is read without a deadline and a hedge, which cost more than a small block itself.
    const stored = cid.multihash.code === IDENTITY ? undefined : await this.#readStored(cid, options)
    if (stored !== undefined) return stored
    const fallback = async (signal: AbortSignal): Promise<Uint8Array | undefined> => this.#fallback?.(cid, { signal })
    return readContent(cid, options, (signal, renew) =>
      this.#reads.run({ onProgress: renew }, (report) =>
        hedge((each) => this.#read(cid, { ...options, signal: each }, report), fallback, {
          signal,
          delay: FALLBACK_DELAY
        })
      )
    )
  }

  async #readStored(cid: CID, { signal, onCacheMiss }: GetContentOptions): Promise<Uint8Array | undefined> {
    if (!this.#readsFiles) return this.#exported?.takeSoon(cid)
    signal?.throwIfAborted()
    const data = await this.#ipfs.readStored?.({ cid, isCheck: false })
    if (data === undefined) onCacheMiss?.()
    return data
  }

  async #read(
    cid: CID,
    { signal, onCacheMiss }: GetContentOptions & { signal: AbortSignal },
    onProgress: () => void
  ): Promise<Uint8Array> {
    const codedPin = await abortable(this.#codedPin(), { signal })
    const fetch = async (): Promise<Uint8Array> => {
      // An erasure-coded pin has a read-ahead of its own, which needs sequential reads.
      if (codedPin === undefined && this.#exported?.hasFailed === true) onCacheMiss?.()
      return (
        (await codedPin?.getBlock(cid, { signal, onProgress })) ?? getVerified(this.#ipfs, cid, { signal, onProgress })
      )
    }
    return this.#exported === undefined ? fetch() : abortable(this.#exported.get(cid, fetch, onProgress), { signal })
  }

  /**
   * Exports a DAG as a CAR, or yields nothing if an export would not help. No node stores all blocks of an
   * erasure-coded pin. The embedded node fetches many at once for an export, while Kubo would wait for each one.
   */
  async *#export(root: CID, signal: AbortSignal): AsyncGenerator<Uint8Array, void, void> {
    const ipfs = this.#ipfs
    if (ipfs.exportDag === undefined) return
    const codedPin = await abortable(this.#codedPin(), { signal })
    if (codedPin === undefined) {
      if (!this.#readsFiles) yield* ipfs.exportDag(root, { signal })
      return
    }
    if ((await ipfs.isEmbedded?.({ signal })) !== true || !(await codedPin.isIntact())) return
    const stalled = new AbortController()
    const car = ipfs.exportDag(root, { signal: AbortSignal.any([signal, stalled.signal]), fetches: true })
    const chunks = car[Symbol.asyncIterator]()
    try {
      for (;;) {
        // The node would wait for a lost block, which the reader can rebuild, so a stalled export is aborted.
        const next = await withDeadline(BITSWAP_TIMEOUT, signal, (each) => abortable(chunks.next(), { signal: each }))
        if (next.done === true) return
        yield next.value
      }
    } finally {
      stalled.abort()
    }
  }
}
