import { ClusterError } from '@ipfs-cluster/api'
import type { Id, IpfsRepoGc, IpfsRepoStat, LogLine, PeerId, PinInfo, RepoGc, StatusFilter } from '@ipfs-cluster/api'
import { backoff, isTimeout, messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, WaitOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Consensus } from '../consensus/interface.ts'
import type { Block } from '../ipfs/interface.ts'
import type { MemberEntry } from '../tracker/index.ts'
import type { HoldingsOptions, PeerHoldings } from '../content/replicas/index.ts'
import type { DamagedShard } from '../content/shards/index.ts'
import type { ReplicaReading } from '../content/verify/index.ts'
import { MAX_BACKOFFS, MEMBER_TIMEOUT, UNTRUSTED_BACKOFF } from './defaults.ts'
import type { UntrustedLimits } from './defaults.ts'
import type { ClusterNetwork, Member, MemberListOptions, MemberStatusOptions } from './member.ts'
import { claimedId, claimedReport, claimedStatus, clip, clipError, MAX_LISTED_PEERS } from './member-claims.ts'
import type { PeerReport } from './peer-report.ts'

export interface UntrustedMemberComponents {
  /** Calls the peer, and limits the size of each reply. */
  member: Member
  /** Number of pins in the pinset of this peer, which bounds the listings of an honest member. */
  pinCount(): Promise<number>
  /** Called with the reason when a call is cut off. */
  onCutOff(reason: string): void
  /** Shared by all calls to the member. */
  backoff: StreamBackoff
}

/** Pauses the streams of a member that is cut off repeatedly, since each stream costs the full time or byte budget. */
export class StreamBackoff {
  #failures = 0
  #until = 0

  get isPaused(): boolean {
    return performance.now() < this.#until
  }

  /** The first failure causes no pause: the member may have restarted, or this peer may have been busy. */
  onFailure(): void {
    this.#failures++
    if (this.#failures > 1) this.#until = performance.now() + backoff(this.#failures - 1, UNTRUSTED_BACKOFF, 0)
  }

  onSuccess(): void {
    this.#failures = 0
  }
}

/**
 * A member that this peer does not trust, such as a follower of a public cluster. Every call has a deadline and a limit
 * of replies, and the member can only describe itself (docs/concepts/security.md#requests-to-other-peers).
 */
export class UntrustedMember implements Member {
  readonly #components: UntrustedMemberComponents
  readonly #member: Member
  readonly #limits: UntrustedLimits

  constructor(components: UntrustedMemberComponents, limits: UntrustedLimits) {
    this.#components = components
    this.#member = components.member
    this.#limits = limits
  }

  async id(options?: AbortOptions): Promise<Id> {
    return claimedId(await this.#call((each) => this.#member.id(each), options))
  }

  async *peers(options?: AbortOptions): AsyncIterable<Id> {
    // The timeout is long, because the member itself waits for its peers that are down.
    const allowance = { items: MAX_LISTED_PEERS, time: Math.min(2 * MEMBER_TIMEOUT, this.#limits.taskTimeout) }
    for await (const id of this.#stream((each) => this.#member.peers(each), allowance, options)) yield claimedId(id)
  }

  async status(cid: CID, options?: MemberStatusOptions): Promise<PinInfo> {
    // A verification by an untrusted member would prove nothing, and can exceed the deadline.
    const proof = options?.proof === 'verification' ? 'sample' : options?.proof
    return claimedStatus(await this.#call((each) => this.#member.status(cid, { ...each, proof }), options))
  }

  async *statusAll(filter: StatusFilter, options?: AbortOptions): AsyncIterable<PinInfo> {
    const infos = this.#stream((each) => this.#member.statusAll(filter, each), await this.#forPinset(), options)
    for await (const info of infos) yield claimedStatus(info)
  }

  async *list(filter: StatusFilter, options?: MemberListOptions): AsyncIterable<readonly MemberEntry[]> {
    const list = (each: AbortOptions): AsyncIterable<readonly MemberEntry[]> =>
      this.#member.list(filter, { ...options, ...each })
    yield* this.#stream(list, await this.#forPinset(), options)
  }

  async recover(cid: CID, options?: AbortOptions): Promise<PinInfo> {
    return claimedStatus(await this.#call((each) => this.#member.recover(cid, each), options))
  }

  async *recoverAll(options?: AbortOptions): AsyncIterable<PinInfo> {
    const infos = this.#stream((each) => this.#member.recoverAll(each), await this.#forPinset(), options)
    for await (const info of infos) yield claimedStatus(info)
  }

  /** Uses the long timeout: holdings are polled in the background, and may wait for the IPFS node of the member. */
  holdings(options?: HoldingsOptions): Promise<PeerHoldings | undefined> {
    return this.#task((each) => this.#member.holdings({ ...options, ...each }), options)
  }

  release(cid: CID | undefined, options?: AbortOptions): Promise<number> {
    return this.#call((each) => this.#member.release(cid, each), options)
  }

  /** Yields one part, with the first keys. */
  async *repoGc(options?: AbortOptions): AsyncGenerator<RepoGc, void, undefined> {
    const keys: IpfsRepoGc[] = []
    let last: RepoGc | undefined
    await this.#task(async (each) => {
      for await (last of this.#member.repoGc(each)) {
        for (const key of last.keys.slice(0, this.#limits.extraItems - keys.length))
          keys.push({ ...key, error: clip(key.error) })
      }
    }, options)
    if (last !== undefined) yield { ...last, peername: clip(last.peername), error: clipError(last.error), keys }
  }

  repoStat(options?: AbortOptions): Promise<IpfsRepoStat> {
    return this.#call((each) => this.#member.repoStat(each), options)
  }

  async report(options?: AbortOptions): Promise<PeerReport> {
    return claimedReport(
      await this.#call((each) => this.#member.report(each), options),
      (await this.#forPinset()).items
    )
  }

  /**
   * Always throws, because the log of an untrusted peer is arbitrary text that an operator could mistake for the truth.
   */
  async logs(): Promise<LogLine[]> {
    throw new ClusterError('ERR_BAD_REQUEST', 'cannot read the log of an untrusted peer. Send the request to that peer')
  }

  async swarmPeers(options?: AbortOptions): Promise<PeerId[]> {
    return (await this.#call((each) => this.#member.swarmPeers(each), options)).slice(0, MAX_LISTED_PEERS)
  }

  getBlock(cid: CID, options?: WaitOptions): Promise<Uint8Array> {
    return this.#task((each) => this.#member.getBlock(cid, { ...each, onProgress: options?.onProgress }), options)
  }

  verify(cid: CID, options?: AbortOptions): Promise<ReplicaReading> {
    return this.#task((each) => this.#member.verify(cid, each), options)
  }

  repairShard(shard: CID, options?: AbortOptions): Promise<number> {
    return this.#task((each) => this.#member.repairShard(shard, each), options)
  }

  async damagedShards(options?: AbortOptions): Promise<readonly DamagedShard[]> {
    return (await this.#call((each) => this.#member.damagedShards(each), options)).slice(0, this.#limits.extraItems)
  }

  /** The deadline applies to each block, and to the end of the call. The wait for the next block does not count. */
  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, { signal }: AbortOptions = {}): Promise<void> {
    const { taskTimeout } = this.#limits
    using deadline = new Deadline(signal)
    async function* timed(): AsyncGenerator<Block, void, undefined> {
      deadline.pause()
      for await (const block of blocks) {
        deadline.resume(taskTimeout)
        yield block
        deadline.pause()
      }
      deadline.resume(taskTimeout)
    }
    deadline.resume(taskTimeout)
    await this.#member.putBlocks(timed(), { signal: deadline.signal }).catch((err: unknown) => this.#fail(err, signal))
  }

  /** Calls a method that responds at once. */
  #call<T>(call: (options: AbortOptions) => Promise<T>, options?: AbortOptions): Promise<T> {
    return this.#task(call, options, this.#limits.timeout)
  }

  /** Calls a method that may read or write much content. */
  #task<T>(
    call: (options: AbortOptions) => Promise<T>,
    { signal }: AbortOptions = {},
    timeout = this.#limits.taskTimeout
  ): Promise<T> {
    return withDeadline(timeout, signal, (each) => call({ signal: each })).catch((err: unknown) =>
      this.#fail(err, signal)
    )
  }

  async #forPinset(): Promise<Allowance> {
    const { timeout, timePerPin, extraItems } = this.#limits
    const pins = await this.#components.pinCount()
    // A listing without a filter can report a pin twice: as an operation, and as a member of the pinset.
    return { items: 2 * pins + extraItems, time: timeout + pins * timePerPin }
  }

  /**
   * Calls a streaming method. The time limit applies to the whole stream, so sending slowly does not extend it, and
   * counts only while the caller waits.
   */
  async *#stream<T extends object>(
    open: (options: AbortOptions) => AsyncIterable<T>,
    allowance: Allowance,
    { signal }: AbortOptions = {}
  ): AsyncGenerator<T, void, undefined> {
    const { backoff: streams } = this.#components
    if (streams.isPaused)
      throw new ClusterError(
        'ERR_PEER_UNREACHABLE',
        'skipped: recent responses from this peer were too slow or too large'
      )
    using deadline = new Deadline(signal)
    let { items, time } = allowance
    try {
      deadline.resume(time)
      for await (const item of open({ signal: deadline.signal })) {
        time -= deadline.pause()
        items -= Array.isArray(item) ? Math.max(1, item.length) : 1
        if (items < 0)
          throw new ClusterError('ERR_BAD_ENCODING', `the peer sent more than ${allowance.items} responses`)
        if (time < 0) throw timeoutError()
        yield item
        deadline.resume(time)
      }
      streams.onSuccess()
    } catch (err) {
      if (signal?.aborted !== true && isCutOff(err)) streams.onFailure()
      this.#fail(err, signal)
    }
  }

  #fail(err: unknown, signal: AbortSignal | undefined): never {
    signal?.throwIfAborted()
    if (isCutOff(err)) this.#components.onCutOff(messageOf(err))
    throw err instanceof ClusterError ? new ClusterError(err.code, clipError(err.message)) : err
  }
}

function isCutOff(err: unknown): boolean {
  return isTimeout(err) || (err instanceof ClusterError && err.code === 'ERR_BAD_ENCODING')
}

/** Number of replies of a stream, and milliseconds to wait for all of them. */
interface Allowance {
  readonly items: number
  readonly time: number
}

/** A timeout that only runs while the member is awaited. */
class Deadline implements Disposable {
  readonly signal: AbortSignal
  readonly #end = new AbortController()
  #timer: NodeJS.Timeout | undefined
  #resumedAt = 0

  constructor(signal: AbortSignal | undefined) {
    this.signal = signal === undefined ? this.#end.signal : AbortSignal.any([signal, this.#end.signal])
  }

  resume(milliseconds: number): void {
    this.#resumedAt = performance.now()
    this.#timer = setTimeout(() => this.#end.abort(timeoutError()), milliseconds).unref()
  }

  /** Stops the timer, and returns the milliseconds since it was resumed. */
  pause(): number {
    clearTimeout(this.#timer)
    return performance.now() - this.#resumedAt
  }

  [Symbol.dispose](): void {
    this.pause()
  }
}

export function timeoutError(): DOMException {
  return new DOMException('the peer did not respond in time', 'TimeoutError')
}

export interface LimitUntrustedComponents {
  network: Pick<ClusterNetwork, 'member'>
  consensus: Pick<Consensus, 'isTrusted' | 'state'>
  onCutOff: (peer: PeerId, reason: string) => void
}

/** Returns the members that this peer calls, with limits for the members that it does not trust at the time. */
export function limitUntrusted(
  { network, consensus, onCutOff }: LimitUntrustedComponents,
  limits: UntrustedLimits
): (peer: PeerId) => Member {
  const backoffs = new Map<PeerId, StreamBackoff>()
  return (peer) => {
    if (consensus.isTrusted(peer)) return network.member(peer)
    const streams = backoffs.get(peer) ?? new StreamBackoff()
    if (backoffs.size >= MAX_BACKOFFS) backoffs.clear()
    backoffs.set(peer, streams)
    const components = {
      member: network.member(peer, false),
      pinCount: () => consensus.state.count(),
      onCutOff: (reason: string) => onCutOff(peer, reason),
      backoff: streams
    }
    return new UntrustedMember(components, limits)
  }
}
