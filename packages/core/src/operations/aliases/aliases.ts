import { cidToText, ClusterError, defaultPinOptions, MAX_KEEP, quote, Time } from '@ipfs-cluster/api'
import type { Alias, AliasAccess, FollowedName, PeerId, PinOptions, VersionBase } from '@ipfs-cluster/api'
import { KeyedQueue, messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Denials } from '../../access/denylist/index.ts'
import type { Policies } from '../../allocation/policies/index.ts'
import { CLUSTER_OWNER, FOLLOW_FAILURES, SIZES, USERS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { REMOVED_ALIASES } from '../../consensus/records/kinds.ts'
import type { ClusterContent } from '../../content/content.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import { pinKey } from '../../state/codec/index.ts'
import { policyNameOf, withoutControl, withPolicyName } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Confirmations, Unconfirmed } from '../pin/confirmations.ts'
import type { Pinning } from '../pin/pinning.ts'
import { labelsOf } from '../requests/index.ts'
import type { PinRequests, PutRequestOptions } from '../requests/index.ts'
import type { AliasTable } from './alias-table.ts'
import { versionId } from './history.ts'
import type { History, Version } from './history.ts'
import { fullName } from './names.ts'
import type { AliasName } from './names.ts'
import { findSiteProblem } from './site-check.ts'
import type { BlockHolders } from '../add/holders.ts'
import type { Users } from '../../access/users.ts'

/** Number of aliases, and the shortest interval between lookups in seconds. Every peer holds all aliases in memory. */
const LIMITS = { cluster: { aliases: 10_000, interval: 1 }, user: { aliases: 100, interval: 60 } }

/** Seconds. Timers cannot wait for more than 24 days. */
const MAX_INTERVAL = 7 * 86_400

/** Bytes of the name, metadata and origins of a version. */
const MAX_LABELS_SIZE = 1024

/** Other users who can access one alias. */
const MAX_SHARES = 100

/** Milliseconds for which a request waits for confirmations. */
const CONFIRM_TIMEOUT = 2000

export interface AliasesComponents {
  peerId: PeerId
  livePeers: () => readonly PeerId[]
  holders: Pick<BlockHolders, 'measure'>
  content: Pick<ClusterContent, 'open'>
  users: Pick<Users, 'get'>
  records: Records
  table: AliasTable
  requests: Pick<PinRequests, 'put' | 'update' | 'remove'>
  state: Pick<PinState, 'get'>
  pinning: Pick<Pinning, 'checkWritable' | 'withFactors'>
  denials: Pick<Denials, 'denies'>
  policies: Pick<Policies, 'select'>
  confirmations: Pick<Confirmations, 'confirm'>
  removalGate: Pick<RemovalGate, 'allows' | 'whyNeverSynced'>
}

/** The settings of a new version. */
export interface Deployment {
  readonly options: PinOptions
  /** @default the existing setting */
  readonly keep?: number | undefined
  /** True to refuse a lower `keep` than the existing setting, which would remove versions. @default false */
  readonly keepsVersions?: boolean
  /** @default none */
  readonly follow?: FollowedName | undefined
  /** See `NewAliasVersion.ifCid`. @default no condition */
  readonly ifCid?: CID | undefined
  /** The version that must still be the newest. @default no condition */
  readonly ifNewest?: Version | undefined
}

/** Changes aliases. Does not check permissions. */
export class Aliases {
  readonly #components: AliasesComponents
  /** By owner, which makes the limit on aliases exact on this peer too. */
  readonly #changes = new KeyedQueue<string>()

  constructor(components: AliasesComponents) {
    this.#components = components
  }

  /** Describes an alias, with the reason why its newest version is pending. @throws ClusterError `ERR_UNKNOWN_ALIAS` */
  async get(alias: AliasName, { signal }: AbortOptions = {}): Promise<Alias> {
    const { table } = this.#components
    const [pending] = table.history(fullName(alias)).pending
    const obstacle = pending && (await this.#explain(fullName(alias), pending, signal))
    const [described] = await table.describe([fullName(alias)])
    if (described === undefined) throw unknownAlias(alias)
    for (const version of described.versions) {
      if (!pending || !obstacle || version.version !== versionId(pending) || version.state !== 'pending') continue
      version.reason = obstacle.reason
      if (obstacle.hasError === true) version.state = 'retrying'
    }
    return described
  }

  /** @returns why a version is still pending; undefined if it is about to switch or to fail */
  async #explain(name: string, version: Version, signal: AbortSignal | undefined): Promise<Obstacle | undefined> {
    const obstacle = await withDeadline(CONFIRM_TIMEOUT, signal, (end) =>
      this.#findObstacle(version, { signal: end })
    ).catch((err: unknown): Obstacle => ({ reason: `could not count the replicas: ${messageOf(err)}` }))
    if (obstacle !== undefined) return obstacle
    try {
      await withDeadline(CONFIRM_TIMEOUT, signal, (end) => this.#siteProblem(name, version.cid, { signal: end }))
      return undefined
    } catch (err) {
      // A slow read is no error yet.
      const hasError = !(err instanceof DOMException)
      return { reason: `could not read the content to check its _redirects file: ${messageOf(err)}`, hasError }
    }
  }

  /**
   * Checks a deployment. Call it before an upload, so that an invalid one fails early.
   *
   * @returns the options, with the placement of the previous version unless they have their own
   * @throws ClusterError `ERR_BAD_REQUEST`, `ERR_ALIAS_CONFLICT`, `ERR_QUOTA`, `ERR_FORBIDDEN`, `ERR_RECORDS_INCOMPLETE`,
   *   `ERR_BAD_REPLICATION_FACTOR`
   */
  async prepare(alias: AliasName, deployment: Deployment, abort: AbortOptions): Promise<PinOptions> {
    const { table, policies, pinning } = this.#components
    const limits = alias.owner === CLUSTER_OWNER ? LIMITS.cluster : LIMITS.user
    checkSettings(deployment, limits.interval)
    const history = await this.#latest(alias, abort)
    checkConditions(history, deployment)
    const { keep = history.keep, keepsVersions = false } = deployment
    if (keepsVersions && history.newest !== undefined && keep < history.keep)
      throw new ClusterError(
        'ERR_FORBIDDEN',
        `this token cannot lower the number of kept versions from ${history.keep} to ${keep}. Omit it, or use a token of the owner with the scope "full"`
      )
    if (history.newest === undefined && table.names(alias.owner).length >= limits.aliases)
      throw new ClusterError('ERR_QUOTA', `the maximum of ${limits.aliases} aliases is in use. Remove an alias`)
    const options = inheritPlacement(withoutControl(deployment.options), history.baseline)
    // Pinning ignores the factors if the content is pinned already, but later versions inherit them.
    if (alias.owner === CLUSTER_OWNER) pinning.withFactors(await policies.select(options, undefined, abort))
    else labelsOf(options)
    return options
  }

  /**
   * Adds a version. If its content is replicated already, it is current when the call resolves.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` for an upload that a gateway cannot serve, and the errors of {@link prepare}
   */
  async deploy(
    alias: AliasName,
    cid: CID,
    deployment: Deployment,
    put: Pick<PutRequestOptions, 'allocations' | 'bytes' | 'signal'>
  ): Promise<void> {
    const { peerId: peer, table, requests, records } = this.#components
    // An upload fails before it is acknowledged. Other content is checked when it has arrived.
    const problem = put.allocations && (await this.#siteProblem(fullName(alias), cid, put).catch(() => undefined))
    if (problem !== undefined) throw new ClusterError('ERR_BAD_REQUEST', `the alias is unchanged: ${problem}`)
    const { base, bytes = put.bytes } = await this.#compare(alias, cid, put)
    await this.#changes.run(alias.owner, async () => {
      const options = await this.prepare(alias, deployment, put)
      const { name, metadata, origins, replicationFactorMin, replicationFactorMax } = options
      const history = table.history(fullName(alias))
      const { keep = history.keep, follow } = deployment
      const removed = await records.get(REMOVED_ALIASES, fullName(alias))
      const number = Math.max(history.newest?.alias.number ?? 0, removed?.number ?? 0) + 1
      const labels = { name, metadata: metadata ?? {}, origins: origins ?? [], expireAt: Time.ZERO }
      await requests.put(alias.owner, cid, () => labels, {
        ...put,
        bytes,
        isSeparate: true,
        isReplacement: history.newest !== undefined,
        alias: {
          name: alias.name,
          number,
          peer,
          keep,
          follow,
          base: history.versions.some(({ id, failure }) => id === base?.id && failure === '') ? base : undefined,
          replicationFactorMin,
          replicationFactorMax,
          readyAt: Time.ZERO
        }
      })
    })
    // The version is stored, so the request has succeeded. The controller retries, and logs errors.
    await withDeadline(CONFIRM_TIMEOUT, put.signal, (signal) => this.reconcile(fullName(alias), { signal })).catch(
      () => {}
    )
  }

  /** Measures the blocks that a new version shares with the previous one. Without a result, it costs its full size. */
  async #compare(
    alias: AliasName,
    root: CID,
    { allocations, signal }: Pick<PutRequestOptions, 'allocations' | 'signal'>
  ): Promise<{ base?: VersionBase; bytes?: number }> {
    const { table, state, holders, livePeers } = this.#components
    const previous = table.history(fullName(alias)).intended
    if (previous === undefined || alias.owner === CLUSTER_OWNER) return {}
    const [pin, previousPin] = await Promise.all([state.get(root, { signal }), state.get(previous.cid, { signal })])
    if (allocations === undefined && pin === undefined) return {}
    const holding = (peers: readonly PeerId[] | null | undefined): readonly PeerId[] =>
      peers?.length ? peers : livePeers()
    const peers = holding(allocations ?? pin?.allocations).filter((peer) =>
      holding(previousPin?.allocations).includes(peer)
    )
    const sizes = await holders.measure({ root, base: previous.cid }, peers, { signal }).catch(() => undefined)
    if (sizes === undefined) return {}
    const { bytes, sharedBytes } = sizes
    return {
      bytes,
      ...(sharedBytes > 0 && { base: { id: previous.id, sharedBytes, addedBytes: bytes - sharedBytes } })
    }
  }

  /**
   * Gives another user access to the alias of a user, or withdraws it.
   *
   * @param access - undefined to withdraw it
   * @throws ClusterError `ERR_UNKNOWN_ALIAS`, `ERR_UNKNOWN_USER`, `ERR_BAD_REQUEST`, `ERR_QUOTA`
   */
  share(alias: AliasName, user: string, access: AliasAccess | undefined, abort: AbortOptions): Promise<void> {
    const { records, table, users } = this.#components
    const name = fullName(alias)
    return this.#changes.run(alias.owner, async () => {
      if ((await this.#latest(alias, abort)).newest === undefined) throw unknownAlias(alias)
      if (alias.owner === CLUSTER_OWNER || alias.owner === user)
        throw new ClusterError('ERR_BAD_REQUEST', 'only the alias of a user can be shared, and only with another user')
      const isNew = table.shares.accessOf(name, user) === undefined
      if (isNew) await users.get(user)
      if (access === undefined) return records.change([table.shares.revoke(name, user)])
      if (isNew && Object.values(table.shares.describe(name)).flat().length >= MAX_SHARES)
        throw new ClusterError(
          'ERR_QUOTA',
          `the alias is shared with the maximum of ${MAX_SHARES} users. Unshare it with one`
        )
      await records.change([table.shares.grant(name, user, access)])
    })
  }

  /** The deployment that returns to an earlier version. @throws ClusterError `ERR_UNKNOWN_ALIAS`, `ERR_ALIAS_CONFLICT` */
  async planRollback(
    alias: AliasName,
    to: string | undefined,
    abort: AbortOptions
  ): Promise<Deployment & { cid: CID }> {
    const history = await this.#latest(alias, abort)
    if (history.newest === undefined) throw unknownAlias(alias)
    const target = history.rollbackTarget(to)
    if (target === undefined)
      throw conflict(to === undefined ? 'has no previous version' : `has no replicated version ${quote(to)}`)
    return { cid: target.cid, options: optionsOf(target), ifNewest: history.newest }
  }

  /** @throws ClusterError `ERR_UNKNOWN_ALIAS` */
  remove(alias: AliasName, abort: AbortOptions = {}): Promise<void> {
    const { records, requests, table } = this.#components
    return this.#changes.run(alias.owner, async () => {
      const { versions, current, newest } = await this.#latest(alias, abort)
      if (newest === undefined) throw unknownAlias(alias)
      const { readers, writers } = table.shares.describe(fullName(alias))
      await records.change([
        ...[...readers, ...writers].map((user) => table.shares.revoke(fullName(alias), user)),
        REMOVED_ALIASES.put(fullName(alias), { number: newest.alias.number, current: current?.id ?? '' })
      ])
      // The current version goes last, so that an interruption cannot publish an older one.
      await requests.remove(versions.filter((version) => version !== current))
      await requests.remove(versions)
      await records.change([FOLLOW_FAILURES.delete(fullName(alias))])
    })
  }

  /** Marks the replicated versions of an alias as ready, and prunes it. Several peers can do so at the same time. */
  async reconcile(name: string, options: AbortOptions): Promise<void> {
    const errors: unknown[] = []
    for (const version of this.#components.table.history(name).pending) {
      // A version that cannot be read must neither hold up the others, nor its own removal.
      await this.#activate(name, version, options).catch((err: unknown) => errors.push(err))
      options.signal?.throwIfAborted()
    }
    await this.#prune(name, options)
    if (errors.length > 0) throw errors[0]
  }

  async #activate(name: string, version: Version, options: AbortOptions): Promise<void> {
    if ((await this.#findObstacle(version, options)) !== undefined) return
    const failure = await this.#siteProblem(name, version.cid, options)
    await this.#components.requests.update(version, (stored) => {
      if (stored.alias?.readyAt.isZero !== true) return stored
      return failure === undefined
        ? { ...stored, alias: { ...stored.alias, readyAt: Time.now() } }
        : { ...stored, failure }
    })
  }

  async #prune(name: string, options: AbortOptions): Promise<void> {
    const { table, requests } = this.#components
    if (table.history(name).obsolete.length === 0 || !(await this.#components.removalGate.allows(options))) return
    for (const version of table.history(name).obsolete) {
      const isObsolete = (): boolean => table.history(name).obsolete.some(({ id }) => id === version.id)
      if (isObsolete()) await this.#rebase(table.history(name), version.id)
      await requests.update(version, (stored) => (isObsolete() ? undefined : stored))
    }
  }

  /** Content that has been current is not read again, so that a rollback depends on no IPFS node. */
  async #siteProblem(name: string, cid: CID, options: AbortOptions): Promise<string | undefined> {
    const { table, content } = this.#components
    const isKnown = table.history(name).versions.some((each) => each.cid.equals(cid) && !each.alias.readyAt.isZero)
    return isKnown ? undefined : findSiteProblem(content, cid, options)
  }

  /** Passes the base of a version that is pruned early on to its successors, which would otherwise cost their full size. */
  async #rebase({ versions }: History, pruned: string): Promise<void> {
    const base = versions.find(({ id }) => id === pruned)?.alias.base
    if (base === undefined || !versions.some(({ id }) => id === base.id)) return
    for (const successor of versions.filter(({ alias }) => alias.base?.id === pruned)) {
      await this.#components.requests.update(successor, (stored) => {
        const own = stored.alias?.base
        if (stored.alias === undefined || own?.id !== pruned) return stored
        const sharedBytes = Math.max(0, own.sharedBytes - base.addedBytes)
        const addedBytes = own.addedBytes + own.sharedBytes - sharedBytes
        return { ...stored, alias: { ...stored.alias, base: { id: base.id, sharedBytes, addedBytes } } }
      })
    }
  }

  /** @returns undefined if a version can become current */
  async #findObstacle({ cid, owner }: Version, options: AbortOptions): Promise<Obstacle | undefined> {
    const { state, confirmations, records, denials } = this.#components
    if (await denials.denies(cid)) return { reason: 'the CID is on a denylist', hasError: true }
    const pin = await state.get(cid, options)
    if (pin === undefined || (pin.type === 'pin' && pin.maxDepth === 0))
      return { reason: 'the pinset has no recursive pin for the CID' }
    const unconfirmed = await confirmations.confirm(pin, options)
    if (unconfirmed !== undefined) return { ...unconfirmed, reason: `too few replicas: ${unconfirmed.reason}` }
    // Otherwise, a version above the quota could prune its predecessors before it fails.
    const hasQuota = ((await records.get(USERS, owner))?.maxBytes ?? 0) > 0
    return hasQuota && !(await records.has(SIZES, pinKey(cid))) ? { reason: 'the size is being measured' } : undefined
  }

  /** A version that is numbered from an outdated history would lose against the older versions that are missing. */
  async #latest(alias: AliasName, options: AbortOptions): Promise<History> {
    const { pinning, records, table } = this.#components
    pinning.checkWritable()
    await records.caughtUp(options)
    const reason = await this.#components.removalGate.whyNeverSynced(options)
    if (reason !== undefined)
      throw new ClusterError(
        'ERR_RECORDS_INCOMPLETE',
        `cannot change the alias: ${reason}. Use another peer, or remove a lost peer with "ipfs-cluster-ctl peers rm PEER"`
      )
    if ((await records.waitUntilComplete(options)) && !(await records.hasLoss())) return table.history(fullName(alias))
    throw new ClusterError(
      'ERR_RECORDS_INCOMPLETE',
      'cannot change the alias: the records of this peer are incomplete. Use another peer, or run "ipfs-cluster-ctl health checks"'
    )
  }
}

type Obstacle = Pick<Unconfirmed, 'reason' | 'hasError'>

/** The options with which a version was deployed. */
export function optionsOf({
  name,
  metadata,
  alias: { replicationFactorMin, replicationFactorMax }
}: Version): PinOptions {
  return { ...defaultPinOptions(), name, metadata, replicationFactorMin, replicationFactorMax }
}

function inheritPlacement(options: PinOptions, previous: Version | undefined): PinOptions {
  const hasFactors = options.replicationFactorMin !== 0 || options.replicationFactorMax !== 0
  if (previous === undefined || hasFactors || policyNameOf(options) !== undefined) return options
  const { replicationFactorMin, replicationFactorMax } = previous.alias
  return withPolicyName({ ...options, replicationFactorMin, replicationFactorMax }, policyNameOf(previous))
}

function checkSettings({ options, keep = 1, follow }: Deployment, minInterval: number): void {
  const invalid = (message: string): ClusterError => new ClusterError('ERR_BAD_REQUEST', message)
  if (!Number.isInteger(keep) || keep < 1 || keep > MAX_KEEP)
    throw invalid(
      `cannot keep ${keep} versions. Use a number from 1 to ${MAX_KEEP}, which includes the current version`
    )
  if (follow?.path.startsWith('/ipns/') === false)
    throw invalid('cannot follow a CID, because it never changes. Use a target of the form /ipns/NAME')
  if (
    follow &&
    !(Number.isInteger(follow.interval) && follow.interval >= minInterval && follow.interval <= MAX_INTERVAL)
  )
    throw invalid(`cannot follow a name every ${follow.interval}s. Use an interval from ${minInterval}s to 7 days`)
  if (
    Buffer.byteLength(JSON.stringify([options.name, options.metadata, options.origins, follow?.path])) > MAX_LABELS_SIZE
  )
    throw invalid(`the name, metadata, origins and path of the version exceed ${MAX_LABELS_SIZE} bytes. Shorten them`)
}

function checkConditions({ intended, current, newest }: History, { ifCid, ifNewest }: Deployment): void {
  if (ifNewest !== undefined && ifNewest.id !== newest?.id) throw conflict('was changed by another request')
  if (ifCid === undefined || ifCid.equals(intended?.cid)) return
  if (intended === undefined) throw conflict(`has no content, but the request expects ${cidToText(ifCid)}`)
  const verb = intended === current ? 'points' : 'is switching'
  throw conflict(`${verb} to ${cidToText(intended.cid)}, but the request expects ${cidToText(ifCid)}`)
}

function conflict(problem: string): ClusterError {
  return new ClusterError(
    'ERR_ALIAS_CONFLICT',
    `the alias ${problem}. List its versions with "ipfs-cluster-ctl alias show"`
  )
}

function unknownAlias(alias: AliasName): ClusterError {
  return new ClusterError(
    'ERR_UNKNOWN_ALIAS',
    `the alias ${quote(fullName(alias))} does not exist. List the aliases with "ipfs-cluster-ctl alias ls"`
  )
}
