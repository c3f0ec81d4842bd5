/**
 * Makes the calls that each read, each small add and each new pin need over the channel to an embedded node. That
 * costs less CPU time than HTTP requests (docs/dev/decisions/0001-runtime.md#the-embedded-node).
 *
 * The channel has no back-pressure, so the bytes in it are limited. A call that exceeds the limit, or fails, is left to
 * HTTP, which has back-pressure and the errors of Kubo. All calls can be repeated safely. None can be canceled, so
 * a pin of blocks outside the message, which can take arbitrarily long, is left to HTTP too.
 */
import { DAG_PB, partsOf, RAW, sizeOf, verifyBlock } from '@ipfs-cluster/dag'
import { linksOf } from '@ipfs-cluster/dag/read'
import { abortable, GroupCommit, withDeadline, yieldIfDue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Block, NodeChannel, PinQuery, StoredRead } from './interface.ts'
import type { NodeCommand } from './rpc/calls.ts'
import type { KuboRpc } from './rpc/kubo-rpc.ts'

/** Limits of one call. Larger uploads are streamed. */
const MAX_PUT = { bytes: 256 << 10, blocks: 64 }

/** The maximum bytes in calls that the node has not answered, including calls that have timed out. */
const MAX_PENDING_BYTES = 8 << 20

/** The maximum number of pins in one query. */
const MAX_QUERY = 1024

/** The maximum number of blocks in one batch of reads. */
const MAX_READS = 512

/** Milliseconds after which the rest of a batch is left to the node, which has timeouts and reads concurrently. */
const READ_TIME = 1000

/**
 * Bytes up to which a block is hashed without a time slice. Blocks that wait for slices are resumed one at a time, and
 * their readers would then request the next ones that way. Each system call of a batch yields to the event loop.
 */
const MAX_UNSLICED = 16 << 10

interface PendingRead extends StoredRead {
  readonly resolve: (bytes?: Uint8Array) => void
}

type Blocks = AsyncIterable<Block> | Iterable<Block>

interface Lookup extends PinQuery {
  isPinned?: boolean | undefined
}

export class ChannelCalls {
  readonly #channel: NodeChannel
  readonly #rpc: Pick<KuboRpc, 'startTimeout'>
  /** Sends one query at a time, so that the pins of a burst share a message. */
  readonly #lookups = new GroupCommit<Lookup>({
    commit: async (lookups) => {
      const results = await this.#channel.arePinned(lookups)
      lookups.forEach((lookup, i) => (lookup.isPinned = results[i]))
    },
    sizeOf: () => 1,
    maxSize: MAX_QUERY,
    maxWaiting: MAX_QUERY
  })
  readonly #reads = new GroupCommit<PendingRead>({
    commit: (reads) => this.#readBatch(reads),
    sizeOf: () => 1,
    maxSize: MAX_READS,
    // Each reader limits the blocks that it requests at once.
    maxWaiting: Infinity
  })
  /** True until a batch has ended, even after its deadline. A disk or a node that hangs gets no further batch. */
  #isReading = false
  #pendingBytes = 0

  constructor(channel: NodeChannel, rpc: Pick<KuboRpc, 'startTimeout'>) {
    this.#channel = channel
    this.#rpc = rpc
  }

  /**
   * @returns undefined if the channel has failed
   * @throws ClusterError `ERR_IPFS_TIMEOUT` if the node does not reply in time
   */
  async isPinned(query: PinQuery, options: AbortOptions): Promise<boolean | undefined> {
    const lookup: Lookup = { ...query }
    await this.#attempt('pin/ls', options, (signal) => this.#lookups.add(lookup, { signal }))
    return lookup.isPinned
  }

  /**
   * @returns undefined if the blocks are stored. Otherwise all blocks, which the caller must send over HTTP
   * @throws ClusterError `ERR_IPFS_TIMEOUT`, and the errors of `blocks`
   */
  async put(blocks: Blocks, options: AbortOptions): Promise<Blocks | undefined> {
    const source = Symbol.asyncIterator in blocks ? blocks[Symbol.asyncIterator]() : blocks[Symbol.iterator]()
    const head: Block[] = []
    let bytes = 0
    for (let next = await source.next(); next.done !== true; next = await source.next()) {
      const block = next.value
      bytes += sizeOf(block)
      if (bytes > MAX_PUT.bytes || head.length === MAX_PUT.blocks) return resumed([...head, block], source)
      // The data is copied, because the source can reuse its buffers for the next block.
      head.push({ cid: block.cid, data: Buffer.concat(partsOf(block)), pin: block.pin === true })
    }
    if (this.#pendingBytes + bytes > MAX_PENDING_BYTES || pinsOtherBlocks(head)) return head
    const send = (signal: AbortSignal): Promise<void> => {
      this.#pendingBytes += bytes
      const stored = this.#channel.putBlocks(head).finally(() => (this.#pendingBytes -= bytes))
      return abortable(stored, { signal })
    }
    return (await this.#attempt('dag/import', options, send)) ? undefined : head
  }

  /** See `IpfsConnector.readStored`. */
  async read({ cid, isCheck }: StoredRead): Promise<Uint8Array | undefined> {
    // A block is returned before its batch has ended, so that it is processed while the next one is read.
    const data = await new Promise<Uint8Array | undefined>((resolve) => void this.#reads.add({ cid, isCheck, resolve }))
    if (data === undefined) return undefined
    try {
      if (data.length > MAX_UNSLICED) await yieldIfDue()
      verifyBlock({ cid, data })
      return data
    } catch {
      return undefined
    }
  }

  async #readBatch(reads: readonly PendingRead[]): Promise<void> {
    const deliver = async (signal: AbortSignal): Promise<void> => {
      this.#isReading = true
      try {
        for await (const blocks of this.#channel.readBlocks(reads)) {
          for (const [index, bytes] of blocks) reads[index]?.resolve(bytes)
          if (signal.aborted) return
        }
      } finally {
        this.#isReading = false
      }
    }
    if (!this.#isReading)
      await withDeadline(READ_TIME, undefined, (signal) => abortable(deliver(signal), { signal })).catch(() => {})
    for (const { resolve } of reads) resolve()
  }

  /** @returns false if the call has failed */
  async #attempt(
    command: NodeCommand,
    options: AbortOptions,
    call: (signal: AbortSignal) => Promise<void>
  ): Promise<boolean> {
    const timeout = this.#rpc.startTimeout(command, options)
    try {
      await call(timeout.signal)
      return true
    } catch {
      timeout.signal.throwIfAborted()
      return false
    } finally {
      timeout.dispose()
    }
  }
}

/** True if a pin among these blocks may need a block that is not among them. */
function pinsOtherBlocks(blocks: readonly Block[]): boolean {
  const isIncluded = (link: CID): boolean => blocks.some(({ cid }) => cid.equals(link))
  const isClosed = ({ cid, data }: Block): boolean =>
    cid.code === RAW || (cid.code === DAG_PB && Iterator.from(linksOf(cid, data)).every((link) => isIncluded(link.cid)))
  try {
    return blocks.some(({ pin }) => pin) && !blocks.every(isClosed)
  } catch {
    // The node reports the malformed block.
    return true
  }
}

/**
 * Yields the blocks that were read from a source, and then its remaining blocks. Ends the source if the consumer ends
 * early.
 */
function resumed(head: Block[], source: AsyncIterator<Block> | Iterator<Block>): AsyncIterable<Block> {
  const iterator: AsyncIterator<Block> = {
    async next() {
      const value = head.shift()
      return value === undefined ? source.next() : { done: false, value }
    },
    return: async () => (await source.return?.()) ?? { done: true, value: undefined }
  }
  return { [Symbol.asyncIterator]: () => iterator }
}
