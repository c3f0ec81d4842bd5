import { cidToText, ClusterError, LIMITS, splitIpfsPath, Time, tryParseCid } from '@ipfs-cluster/api'
import type { Denial } from '@ipfs-cluster/api'
import { DAG_PB } from '@ipfs-cluster/dag'
import {
  COMMON_CODECS,
  DeniedError,
  DenylistFiles,
  formatHeader,
  formatRule,
  isEmptyBlock
} from '@ipfs-cluster/denylist'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import type { ContentSource } from '../../ipfs/interface.ts'
import { blockId, DENIALS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { DenialsInit } from './interface.ts'
import { Mirror } from './mirror.ts'

/** The longest digest that IPFS nodes accept. */
const MAX_DIGEST_BYTES = 128

/**
 * Checks content against the denylists, and edits the replicated denylist, whose entries are read from disk for each
 * check.
 */
export class Denials implements Startable {
  /** The number of checks that have refused content since the start. */
  refusals = 0
  readonly #records: Records
  readonly #files: DenylistFiles
  readonly #mirror: Mirror | undefined

  constructor({ records, log }: { records: Records; log: Logger }, { directories = [], mirror }: DenialsInit = {}) {
    this.#records = records
    this.#files = new DenylistFiles({
      directories,
      onProblem: (problem) => log.error(problem),
      onIgnored: (message) => log.warn(message),
      onChange: () => log.info(`loaded the denylist files (rules: ${this.#files.size})`)
    })
    this.#mirror = mirror === undefined ? undefined : new Mirror({ records, log }, mirror)
  }

  /** Number of rules in the `.deny` files. */
  get fileRules(): number {
    return this.#files.size
  }

  /** True if some rules are not in force. The cause is logged. */
  get hasProblem(): boolean {
    return this.#files.problems.length > 0 || this.#mirror?.isFailing === true
  }

  async start(): Promise<void> {
    await Promise.all([this.#files.start(), this.#mirror?.start()])
  }

  async stop(): Promise<void> {
    await Promise.all([this.#files.stop(), this.#mirror?.stop()])
  }

  /**
   * Rejects with `ERR_DENIED` if a block is denied. Returns undefined if all lists are empty, so that an add does not
   * allocate a promise for each block.
   */
  check(cid: CID): Promise<void> | undefined {
    return this.#records.hasDenials || this.#files.size > 0 ? this.#check(cid) : undefined
  }

  /** True if a block is denied. Does not count as a refusal. */
  async denies(cid: CID): Promise<boolean> {
    return this.#files.denies(cid) || (this.#records.hasDenials && this.#records.has(DENIALS, blockId(cid)))
  }

  /** See `ClusterDenylist.checkPath`. A malformed path passes. */
  async checkPath(path: string): Promise<void> {
    const [namespace, root = '', ...segments] = splitIpfsPath(path)
    if (namespace === 'ipns') {
      if (this.#files.deniesName(root, segments.join('/'))) this.#refuse(path)
      return
    }
    const cid = tryParseCid(root)
    if (cid === undefined) return
    await this.check(cid)
    this.checkBelow(cid, segments.join('/'))
  }

  /** @throws ClusterError `ERR_DENIED` if a rule denies a path below a CID */
  checkBelow(cid: CID, path: string): void {
    if (this.#files.denies(cid, path)) this.#refuse(`/ipfs/${cidToText(cid)}/${path}`)
  }

  /** Returns a source that fails with `ERR_DENIED` for denied blocks and paths. */
  guard(source: ContentSource): ContentSource {
    return {
      getBlock: async (cid, options) => {
        await this.check(cid)
        return source.getBlock(cid, options)
      },
      checkPath: (cid, path) => this.checkBelow(cid, path),
      readAhead: (root, signal) => source.readAhead?.(root, signal)
    }
  }

  async add(cid: CID, reason: string | undefined): Promise<Denial> {
    if ((reason?.length ?? 0) > LIMITS.denialReason)
      throw new ClusterError(
        'ERR_BAD_REQUEST',
        `the reason has more than ${LIMITS.denialReason} characters. Shorten --reason`
      )
    if (cid.multihash.size > MAX_DIGEST_BYTES)
      throw new ClusterError('ERR_BAD_REQUEST', `the digest has more than ${MAX_DIGEST_BYTES} bytes. Check the CID`)
    if (isEmptyBlock(cid.multihash.bytes))
      throw new ClusterError(
        'ERR_BAD_REQUEST',
        `cannot deny ${cidToText(cid)}: it is an empty block, which unrelated content shares. Check the CID`
      )
    const id = blockId(cid)
    const existing = (await this.#records.get(DENIALS, id)) ?? { cid, reason: '', created: Time.now() }
    const denial = { ...existing, reason: reason ?? existing.reason }
    // The record is written even if it is unchanged, so that it wins over a concurrent removal.
    await this.#records.change([DENIALS.put(id, denial)])
    await this.#mirror?.flush()
    return denial
  }

  async remove(cid: CID): Promise<void> {
    if (!(await this.#records.has(DENIALS, blockId(cid)))) {
      const advice = this.#files.denies(cid)
        ? 'A .deny file on this peer denies it, so remove the rule there'
        : 'List the entries with "ipfs-cluster-ctl denylist ls"'
      throw new ClusterError('ERR_NOT_DENIED', `${cidToText(cid)} is not on the cluster's denylist. ${advice}`)
    }
    await this.#records.change([DENIALS.delete(blockId(cid))])
    await this.#mirror?.flush()
  }

  async *list(options?: AbortOptions): AsyncGenerator<Denial> {
    for await (const batch of this.#records.list(DENIALS, options)) for (const [, denial] of batch) yield denial
  }

  async *export({ hashed = false, signal }: AbortOptions & { hashed?: boolean } = {}): AsyncGenerator<string> {
    const records = this.#records
    await records.caughtUp({ signal })
    if (!(await records.waitUntilComplete({ signal })) || (await records.hasLoss())) {
      throw new ClusterError(
        'ERR_RECORDS_INCOMPLETE',
        'cannot export the denylist: the records are incomplete on this peer. Use another peer, or run "ipfs-cluster-ctl health checks"'
      )
    }
    yield formatHeader('IPFS Cluster denylist')
    for await (const batch of records.list(DENIALS, { signal }))
      yield batch.map(([, { cid }]) => formatRule(cid, { hashed })).join('')
  }

  async #check(cid: CID): Promise<void> {
    if (await this.denies(cid)) this.#refuse(cidToText(cid))
  }

  #refuse(subject: string): never {
    this.refusals++
    const { message } = new DeniedError(subject)
    throw new ClusterError('ERR_DENIED', `${message}: it is on a denylist. Contact the operator of the cluster`)
  }
}

/** Returns the CIDs under which the pinset can list the same block: both CID versions, and the common codecs. */
export function spellingsOf({ code, multihash }: CID): CID[] {
  const cids: CID[] = [...new Set([code, ...COMMON_CODECS])].map((codec) => CID.createV1(codec, multihash))
  return multihash.code === sha256.code && multihash.size === 32 ? [CID.create(0, DAG_PB, multihash), ...cids] : cids
}
