/**
 * @packageDocumentation
 *
 * Calls between a cluster peer and its embedded node, over the IPC channel of Node.js. This entry does not load the
 * node.
 */
import { abortable, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { GatewayStats, PinScope } from './hosting/interface.ts'
import type { Extent } from './store/extents.ts'

/** Calls that the peer answers. CIDs are strings, because class instances do not survive the serialization. */
export interface PeerCalls {
  /** Rebuilds a block of the erasure-coded group with this index shard. @returns undefined if that is not possible */
  rebuildBlock(block: { cid: string; indexShard: string }): Uint8Array | undefined
  /** See `FetchThroughPeer`. */
  fetchBlock(cid: string): Uint8Array | undefined
  /** Looks up exactly these CIDs in the pinset. */
  pinScopes(cids: string[]): PinScope[]
  /** @returns the current CID; undefined if the alias does not point to one */
  resolveAlias(name: string): string | undefined
  /** See `Catalog.ipnsRecord`. */
  ipnsRecord(name: string): Uint8Array | undefined
  /** See `EvictTrash`. */
  evictTrash(bytes: number): boolean
  /** See `SettledPins`. */
  settledPins(before: number): string[]
}

/** The most frequent calls of the IPFS connector. CIDs are strings or bytes. */
export interface StoreCalls {
  /**
   * Returns the place of each block in the node's files, and undefined if only the node can read or refuse it. Never
   * fetches a block. `cids` are concatenated. `isCheck` marks a read that does not count as a use of the block.
   */
  locateBlocks(blocks: { cids: Uint8Array; isCheck: boolean[] }): (Extent | undefined)[]
  /** Returns true for each pin that exists and has lost no blocks. */
  arePinned(pins: { cid: string; mode: 'recursive' | 'direct' }[]): boolean[]
  /**
   * Verifies and stores blocks, and recursively pins the blocks that set `pin`. Returns when all of that is on disk.
   */
  putBlocks(blocks: { cid: Uint8Array; data: Uint8Array; pin: boolean }[]): void
}

/** Calls that the node answers. */
export interface NodeCalls extends StoreCalls {
  /** Discards the cached results of `pinScopes`, `resolveAlias` and `ipnsRecord`. */
  invalidate(nothing: undefined): void
  gatewayStats(nothing: undefined): GatewayStats
  /** Each `WorkerStatus` as JSON, because the channel does not preserve classes. */
  workers(nothing: undefined): string[]
}

type Input<Call> = Call extends (input: infer I) => unknown ? I : never
type Output<Call> = Call extends (input: never) => infer O ? O : never

/** Implementations of calls. The caller receives the message of an error. */
export type Handlers<Calls> = {
  [Name in keyof Calls]: (input: Input<Calls[Name]>) => Output<Calls[Name]> | Promise<Output<Calls[Name]>>
}

/** A child process with the serialization `advanced`, or `process` in such a child. */
export interface Port {
  send(message: object, callback: (err: Error | null) => void): unknown
  on(event: 'message' | 'disconnect', listener: (message: unknown) => void): unknown
}

interface Request {
  id: number
  name: string
  input: unknown
}

interface Reply {
  id: number
  output?: unknown
  error?: string
}

/** Maximum number of unanswered calls of each name, so that gateway clients cannot keep blocks from being rebuilt. */
const MAX_PENDING = 1024

/** One end of the channel. It answers the calls in `Local`, and makes the calls in `Remote`. */
export class Channel<Local, Remote> {
  /** Handlers for incoming calls, which fail until this property is set. */
  handlers: Handlers<Local> | undefined
  readonly #port: Port
  readonly #pending = new Map<number, (reply: Omit<Reply, 'id'>) => void>()
  readonly #loads = new Map<string, { pending: number }>()
  #lastId = 0

  constructor(port: Port) {
    this.#port = port
    port.on('message', (message) => this.#onMessage(message as Request | Reply))
    port.on('disconnect', () => {
      for (const settle of this.#pending.values()) settle({ error: 'the process has exited' })
    })
  }

  /**
   * An aborted call counts as pending until its reply arrives, which limits the messages that queue for a stalled
   * process.
   *
   * @throws Error if the handler fails, the other process has exited, or too many calls are pending
   */
  async call<Name extends keyof Remote & string>(
    name: Name,
    input: Input<Remote[Name]>,
    options: AbortOptions = {}
  ): Promise<Output<Remote[Name]>> {
    const load = this.#loads.get(name) ?? { pending: 0 }
    if (load.pending >= MAX_PENDING) throw new Error(`${MAX_PENDING} calls of ${name} are pending`)
    this.#loads.set(name, load)
    load.pending++
    const id = ++this.#lastId
    const { promise, resolve, reject } = Promise.withResolvers<Output<Remote[Name]>>()
    this.#pending.set(id, ({ output, error }) => {
      this.#pending.delete(id)
      load.pending--
      if (error === undefined) resolve(output as Output<Remote[Name]>)
      else reject(new Error(error))
    })
    this.#port.send({ id, name, input }, (err) => {
      if (err !== null) this.#pending.get(id)?.({ error: err.message })
    })
    return abortable(promise, options)
  }

  #onMessage(message: Request | Reply): void {
    if ('name' in message) void this.#answer(message)
    else this.#pending.get(message.id)?.(message)
  }

  async #answer({ id, name, input }: Request): Promise<void> {
    const reply: Reply = { id }
    try {
      if (this.handlers === undefined) throw new Error('the process is starting')
      reply.output = await this.handlers[name as keyof Local](input as never)
    } catch (err) {
      reply.error = messageOf(err)
    }
    // The send fails only if the caller has exited, so its error is ignored.
    this.#port.send(reply, () => {})
  }
}
