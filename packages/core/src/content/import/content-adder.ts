import { ClusterError } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams } from '@ipfs-cluster/api'
import { withSignal } from '@ipfs-cluster/runtime'
import { importProfile, UnixfsSession } from '@ipfs-cluster/dag'
import type { ImportProfile } from '@ipfs-cluster/dag'
import { checkPinSize } from '../../state/index.ts'
import { CarSession } from './car/car-session.ts'
import { CountingTarget } from './counting-target.ts'
import { DeferredTarget } from './erasure/deferred-target.ts'
import { ErasureTarget } from './erasure/erasure-target.ts'
import { ReplicatedTarget } from './replicated-target.ts'
import { ShardedTarget } from './sharding/sharded-target.ts'
import { whyReplicas } from '@ipfs-cluster/erasure'
import type { AddEntry, Adder, AdderComponents, AddOptions, AddTarget, EntrySession } from './interface.ts'
import { BlocksSession } from './car/blocks-session.ts'

/** Adds files, directories and symlinks as UnixFS, and the blocks of CARs unchanged. */
export class ContentAdder implements Adder {
  readonly #components: AdderComponents

  constructor(components: AdderComponents) {
    this.#components = components
  }

  async *add(
    entries: AsyncIterable<AddEntry>,
    params: AddParams,
    options: AddOptions = {}
  ): AsyncGenerator<AddedOutput, void, undefined> {
    const run = new AddRun(this.#components, params, options)
    let reason: unknown = new Error('the add was aborted')
    try {
      // The last output confirms the whole add, so it is held back until everything is stored and pinned.
      yield* replaceLast(run.build(entries), (last) => run.complete(last))
    } catch (err) {
      reason = err
      throw err
    } finally {
      await run.abort(reason)
    }
  }
}

interface OpenAdd {
  session: EntrySession
  target: AddTarget
  counter: CountingTarget
}

/** The state of one add. */
class AddRun {
  readonly #components: AdderComponents
  readonly #params: AddParams
  readonly #options: AddOptions
  readonly #profile: ImportProfile
  readonly #targetFailed = new AbortController()
  readonly #signal: AbortSignal
  #open: OpenAdd | undefined
  /** Outputs that wait for the allocations, which they include. */
  #unallocated: AddedOutput[] = []
  /** A description of the losses that the content tolerates. Set once replicas or an erasure code are chosen. */
  #redundancy: string | undefined

  constructor(components: AdderComponents, params: AddParams, options: AddOptions) {
    const { signal, isConversion = false } = options
    // The writer would refuse the pin only after the whole upload.
    if (!isConversion) checkPinSize(params)
    this.#components = components
    this.#params = params
    this.#options = options
    this.#profile = importProfile(params)
    const own = this.#targetFailed.signal
    this.#signal = signal === undefined ? own : AbortSignal.any([signal, own])
  }

  async *build(entries: AsyncIterable<AddEntry>): AsyncGenerator<AddedOutput, void, undefined> {
    for await (const entry of withSignal(entries, this.#signal)) {
      const { session, target } = (this.#open ??= await this.#begin())
      yield* this.#outputs(target, session.add(entry))
      if (session.isFull) break
    }
    if (this.#open === undefined) throw new ClusterError('ERR_BAD_REQUEST', 'there is nothing to add')
    yield* this.#outputs(this.#open.target, this.#open.session.finish())
  }

  /** Completes the target. @returns the last outputs */
  async complete(last: AddedOutput | undefined): Promise<AddedOutput[]> {
    if (this.#open === undefined) return []
    const { session, target, counter } = this.#open
    // A CAR does not mark its roots.
    if (session.roots[0] !== undefined) counter.endDag(session.roots[0])
    const { isConversion = false, requested, pinRoots } = this.#options
    await this.#options.beforePin?.(session.roots)
    const onStored = (): Promise<void> => this.#checkOmitted(session, counter)
    await target.complete(session.roots, { signal: this.#signal, isConversion, requested, pinRoots, onStored })
    const outputs = [...(last === undefined ? [] : [last]), ...this.#takeAllocated(target)]
    const details = [this.#redundancy, target.details].filter((text) => text !== undefined)
    const final = outputs.at(-1)
    if (final !== undefined && details.length > 0) final.redundancy = details.join('; ')
    return [...outputs, ...target.takeOutputs()]
  }

  async abort(reason: unknown): Promise<void> {
    await this.#open?.target.abort(reason)
  }

  async #checkOmitted({ roots: [root] }: EntrySession, { count, allocations }: CountingTarget): Promise<void> {
    const { checkStored, onSize } = this.#options
    if (checkStored === undefined || root === undefined || count?.bytes !== undefined) return
    const bytes = await checkStored(root, allocations)
    onSize?.(root, bytes, count?.isAllLinked !== true)
  }

  /** Yields the outputs of entries, each preceded by the outputs that the target has produced so far. */
  async *#outputs(
    target: AddTarget,
    outputs: AsyncIterable<AddedOutput>
  ): AsyncGenerator<AddedOutput, void, undefined> {
    for await (const output of outputs) {
      yield* target.takeOutputs()
      this.#unallocated.push(output)
      if (target.allocations.length > 0) yield* this.#takeAllocated(target)
    }
  }

  #takeAllocated({ allocations }: AddTarget): AddedOutput[] {
    const outputs = this.#unallocated
    this.#unallocated = []
    for (const output of outputs) {
      if (output.cid !== null && output.allocations.length === 0) output.allocations = [...allocations]
    }
    return outputs
  }

  async #begin(): Promise<OpenAdd> {
    const { wrap, progress, shard, format } = this.#params
    const target = await this.#openTarget()
    target.failed.addEventListener('abort', () => this.#targetFailed.abort(target.failed.reason), { once: true })
    const counter = new CountingTarget(target, this.#options)
    const init = {
      target: counter,
      wrap,
      progress,
      singleRoot: shard,
      signal: this.#signal,
      memory: this.#options.memory
    }
    if (format === 'unixfs') return { session: new UnixfsSession({ ...init, profile: this.#profile }), target, counter }
    return { session: format === 'car' ? new CarSession(init) : new BlocksSession(init), target, counter }
  }

  async #openTarget(): Promise<AddTarget> {
    const { redundancy } = this.#options
    if (redundancy !== undefined) return this.#openErasureTarget(redundancy)
    if (this.#params.shard) return new ShardedTarget(this.#components, this.#params, this.#signal)
    return this.#openReplicatedTarget(this.#params)
  }

  async #openErasureTarget({ code, tolerates, text }: NonNullable<AddOptions['redundancy']>): Promise<AddTarget> {
    const replicas = code.parity + 1
    const params = { ...this.#params, replicationFactorMin: replicas, replicationFactorMax: replicas }
    const openReplicated = (size: number): Promise<AddTarget> => {
      this.#redundancy = whyReplicas(code, size)
      return this.#openReplicatedTarget(params)
    }
    if (code.data === 1) return openReplicated(0)
    return new DeferredTarget({
      code,
      openReplicated,
      openCoded: () => {
        this.#redundancy = this.#params.noPin ? `${text}, until garbage collection removes the unpinned content` : text
        return new ErasureTarget({ code, tolerates }, this.#components.shards, this.#params, this.#signal)
      }
    })
  }

  async #openReplicatedTarget(params: AddParams): Promise<AddTarget> {
    const sink = await this.#components.openSink(params, { signal: this.#signal })
    return new ReplicatedTarget(sink, params, this.#components)
  }
}

/** Yields all values of a source, but replaces the last one with the values that `end` returns for it. */
async function* replaceLast<T extends object>(
  source: AsyncIterable<T>,
  end: (last: T | undefined) => Promise<T[]>
): AsyncGenerator<T, void, undefined> {
  let held: T | undefined
  try {
    for await (const item of source) {
      if (held !== undefined) yield held
      held = item
    }
  } catch (err) {
    // The held value belongs to an entry that was complete before the failure. The Go release reports it as well.
    if (held !== undefined) yield held
    throw err
  }
  yield* await end(held)
}
