import {
  AliasTag,
  cidToText,
  ClusterError,
  emptyPin,
  normalizeLabels,
  quote,
  RETENTION_OPTIONS,
  RETENTION_RULES,
  Time
} from '@ipfs-cluster/api'
import type {
  Alias,
  AliasAccess,
  AliasRules,
  AliasSettings,
  FormerWriter,
  PeerId,
  PinOptions,
  RunOrder
} from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { KeyedQueue, messageOf, withDeadline, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Users } from '../../access/users.ts'
import type { Policies } from '../../allocation/policies/index.ts'
import {
  CLUSTER_OWNER,
  FOLLOW_FAILURES,
  requestKey,
  REQUESTS,
  SIZES,
  VERSION_NUMBERS
} from '../../consensus/records/index.ts'
import { replicationStateOf } from '../../content/replicas/holders.ts'
import type { ClusterHoldings, Holders } from '../../content/replicas/index.ts'
import { REMOVED_ALIASES } from '../../legacy/aliases.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import { withoutControl } from '../../state/index.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { Pinning } from '../pin/pinning.ts'
import { labelsOf } from '../requests/index.ts'
import type { PinRequests, PutRequestOptions, RequestLabels } from '../requests/index.ts'
import { checkQuotas, checkRestore, NO_CREDIT, QuotaError, withCredit } from '../requests/quotas.ts'
import type { Credit } from '../requests/quotas.ts'
import { Activation, CONFIRM_TIMEOUT } from './activation.ts'
import type { ActivationComponents } from './activation.ts'
import { costOf, VersionCosts, versionSizes } from './costs.ts'
import type { Sizes, VersionCostsComponents } from './costs.ts'
import {
  checkAliasCount,
  checkCapacity,
  checkConditions,
  checkKept,
  checkMaxAge,
  checkNotCollapsed,
  checkOtherWork,
  checkRetention,
  checkSettings,
  conflict,
  givenRules,
  inheritPlacement,
  isIncompleteIn,
  loweredBy,
  loweringNotice,
  modelOf,
  optionsOf,
  takeOverNotice,
  unknownAlias,
  withoutRules
} from './deployment.ts'
import type { Deployment } from './deployment.ts'
import { checkKeyIds, formerWriterOf } from './former-writers.ts'
import { parentsFor } from './forks.ts'
import type { History } from './history.ts'
import { merge } from './merge.ts'
import type { Merge, SavedHistory } from './merge.ts'
import { fullName } from './names.ts'
import type { AliasName } from './names.ts'
import { Pruning } from './pruning.ts'
import { compareRuns, isLive, isReady, isVersion, versionId, withTag } from './version.ts'
import type { Version } from './version.ts'

/** The maximum number of other users who can access one alias. */
const MAX_SHARES = 100

/** The maximum number of unconfirmed versions that one description explains. */
const MAX_EXPLAINED = 12

export interface AliasesComponents extends VersionCostsComponents, ActivationComponents {
  peerId: PeerId
  isDurable: (peer: PeerId) => boolean
  holdings: Pick<ClusterHoldings, 'latest' | 'refresh'>
  users: Pick<Users, 'get' | 'find' | 'publicKeys'>
  requests: Pick<PinRequests, 'put' | 'update' | 'remove'>
  pinning: Pick<Pinning, 'checkWritable' | 'withFactors'>
  policies: Pick<Policies, 'select'>
  removalGate: Pick<RemovalGate, 'allows' | 'now' | 'whyNeverSynced'>
}

/** The location and size of the content of a new version. `allocations` is set for an upload. */
export type DeployOptions = Pick<PutRequestOptions, 'allocations' | 'bytes' | 'signal'>

export interface RestoreHistoryOptions extends AbortOptions {
  /** Sizes that the records may lack. @default none */
  sizes?: Sizes
  /** True to enforce the quotas of the owner. An operator is not bound by them. @default false */
  checksQuota?: boolean
  /** @default false */
  dryRun?: boolean | undefined
}

/** The properties of a new version's content that are determined before the version is stored. */
interface Content extends Pick<AliasTag, 'base' | 'isEncrypted' | 'encryptedSize'> {
  readonly cid: CID
  readonly bytes: number | undefined
  readonly margin?: number | undefined
}

/** Changes aliases. Does not check permissions. */
export class Aliases {
  readonly #components: AliasesComponents
  readonly #costs: VersionCosts
  readonly #activation: Activation
  readonly #pruning: Pruning
  /** Serializes changes by owner, which also makes the limit on aliases exact on this peer. */
  readonly #changes = new KeyedQueue<string>()

  constructor(components: AliasesComponents) {
    this.#components = components
    this.#costs = new VersionCosts(components)
    this.#activation = new Activation(components)
    this.#pruning = new Pruning({ ...components, costs: this.#costs })
  }

  /**
   * Describes an alias, with the sizes of its versions, and why they are kept or pending.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist
   */
  async get(alias: AliasName, options: AbortOptions = {}): Promise<Alias> {
    const { table } = this.#components
    const name = fullName(alias)
    await table.loaded()
    const explain = async (version: Version) =>
      [versionId(version), await this.#activation.explain(name, version, options)] as const
    const explained = table.history(name).unconfirmed.slice(0, MAX_EXPLAINED)
    const obstacles = new Map(await Promise.all(explained.map(explain)))
    const described = await this.#describe(alias, table.history(name))
    const unavailable = await this.#findUnavailable(table.history(name), options)
    for (const version of described.versions) {
      if (unavailable.has(version.version)) version.isUnavailable = true
      if (version.isUnavailable && this.#components.holdings.latest().withDamaged(pinKey(version.cid)).length > 0)
        version.isDamaged = true
      const obstacle = obstacles.get(version.version)
      // The version may have been confirmed meanwhile.
      if (obstacle === undefined || version.state === 'failed' || (version.state !== 'pending' && !version.reason))
        continue
      version.reason = obstacle.reason
      if (obstacle.hasError === true && version.state === 'pending') version.state = 'retrying'
    }
    return described
  }

  /**
   * Returns the order of a run that starts now.
   *
   * @throws ClusterError `ERR_RECORDS_INCOMPLETE` if this peer may lack records
   */
  async start(alias: AliasName, abort: AbortOptions): Promise<RunOrder> {
    return (await this.#latest(alias, abort)).nextOrder(Date.now())
  }

  /**
   * Checks a deployment. Call it before an upload, so that an invalid one fails early.
   *
   * @returns the options, with the placement of the previous version unless they specify a placement
   * @throws ClusterError `ERR_BAD_REQUEST` if a setting is invalid, `ERR_ALIAS_CONFLICT` if a condition of the
   *   deployment does not hold, `ERR_UNSEEN_VERSION` if it would displace an unseen version, `ERR_OTHER_SOURCE` if it
   *   would displace the version of another source, `ERR_QUOTA` if it exceeds a limit, `ERR_FORBIDDEN` if the caller
   *   may not use a setting, `ERR_RECORDS_INCOMPLETE` if this peer may lack records, `ERR_BAD_REPLICATION_FACTOR` if
   *   the factors are not a valid pair
   */
  async prepare(alias: AliasName, deployment: Deployment, abort: AbortOptions): Promise<PinOptions> {
    const { table, policies, pinning } = this.#components
    checkSettings(alias, deployment)
    const history = await this.#latest(alias, abort)
    checkConditions(alias, history, deployment)
    const { writers, formerWriters = [] } = table.shares.describe(fullName(alias))
    checkKeyIds(formerWriters, deployment.keyIds)
    checkOtherWork(history, deployment, writers.length > 0)
    checkKept(history, deployment)
    checkCapacity(alias, history, deployment)
    if (history.newest === undefined) checkAliasCount(alias, table.names(alias.owner).length)
    const options = inheritPlacement(withoutControl(deployment.options), history.baseline)
    if (alias.owner === CLUSTER_OWNER) pinning.withFactors(await policies.select(options, undefined, abort))
    else labelsOf(options)
    return options
  }

  /**
   * Returns the error that refuses plaintext content, if the author, the owner or the alias requires encryption.
   *
   * @param alias - undefined for an upload without an alias
   * @returns undefined if no rule demands encryption
   */
  async plaintextRefusal(alias: AliasName | undefined, author: string | undefined): Promise<ClusterError | undefined> {
    const { table, users } = this.#components
    const refusal = (rule: string, fix: string): ClusterError =>
      new ClusterError(
        'ERR_PLAINTEXT',
        `the content is plaintext, but ${rule}. Upload it with "ipfs-cluster-ctl add --encrypt FILE", or ${fix}`
      )
    for (const name of new Set([author, alias?.owner]))
      if (name !== undefined && (await users.find(name))?.encrypt === true)
        return refusal(`the user ${name} must encrypt`, 'ask an administrator to change the user')
    if (alias === undefined || !table.history(fullName(alias)).rules.encrypt) return undefined
    const name = fullName(alias)
    return refusal(
      `the alias ${name} is encrypted`,
      `allow plaintext with "ipfs-cluster-ctl alias set ${name} --encrypt=false"`
    )
  }

  /**
   * Returns the version that the peer can edit, or undefined if the alias has no content.
   *
   * @throws ClusterError `ERR_PLAINTEXT` if only the client can edit the content; `ERR_CONTENT_UNAVAILABLE`,
   *   `ERR_RECORDS_INCOMPLETE`
   */
  async plainBase(alias: AliasName, author: string | undefined, abort: AbortOptions): Promise<Version | undefined> {
    const { intended } = await this.#latest(alias, abort)
    const name = fullName(alias)
    const inspect = (version: Version): Promise<{ isEncrypted: boolean }> =>
      this.#activation.inspect(name, version.cid, abort).catch((cause: unknown) => {
        const message =
          `cannot edit version ${versionId(version)}, because its content cannot be read: ${messageOf(cause)}. ` +
          `Wait for its replicas, or remove it with "ipfs-cluster-ctl alias rm ${name}@${versionId(version)}"`
        throw new ClusterError('ERR_CONTENT_UNAVAILABLE', message, { cause })
      })
    const isEncrypted =
      (await this.plaintextRefusal(alias, author)) !== undefined ||
      (intended !== undefined && (await inspect(intended)).isEncrypted)
    if (!isEncrypted) return intended
    throw new ClusterError(
      'ERR_PLAINTEXT',
      `the peer cannot edit the alias ${name} or link a CID into it, because its content must be encrypted. Use "ipfs-cluster-ctl alias put ${name}/PATH FILE" with a local file`
    )
  }

  /** Returns the quota that the owner would regain if the lower retention of a deployment applied now. */
  async creditFor(alias: AliasName, { retention }: Deployment): Promise<Credit> {
    const history = this.#components.table.history(fullName(alias))
    const lowered = loweredBy(history, retention)
    if (lowered === undefined) return NO_CREDIT
    const obsolete = history.with([], givenRules(lowered)).obsolete(Date.now())
    return { bytes: await this.#costs.freedBy(history, history.without(obsolete)), pins: obsolete.length }
  }

  /** Adds advice on how to free quota in an alias to a quota error. Returns any other error unchanged. */
  withWayOut(alias: AliasName, error: unknown): unknown {
    const { versions, published, rules } = this.#components.table.history(fullName(alias))
    const oldest = versions.findLast((version) => isLive(version) && version !== published)
    if (!(error instanceof QuotaError) || oldest === undefined) return error
    const flags = RETENTION_RULES.filter((rule) => rules[rule] > 0).map((rule) => `--${RETENTION_OPTIONS[rule]}`)
    return new ClusterError(
      'ERR_QUOTA',
      `${error.message}. To free space in the alias, its owner can repeat the command with a lower ${flags.join(', ')}, ` +
        `or run "ipfs-cluster-ctl alias rm ${fullName(alias)}@${versionId(oldest)}"`
    )
  }

  /**
   * Adds a version, or repeats the newest one if it has the same content. If the content is replicated already, the run
   * is confirmed when the call resolves.
   *
   * @returns a warning if the result differs from the request
   * @throws ClusterError `ERR_BAD_REQUEST` for an upload that a gateway cannot serve, `ERR_PLAINTEXT`,
   *   `ERR_SHRUNKEN`, and the errors of {@link prepare}
   */
  async deploy(alias: AliasName, cid: CID, deployment: Deployment, put: DeployOptions): Promise<string | undefined> {
    const content = await this.#examine(alias, cid, deployment, put)
    if (deployment.refusesShrink === true) await this.#checkSize(alias, content, deployment, put)
    const warning = await this.#changes.run(alias.owner, async () => {
      const options = await this.prepare(alias, deployment, put)
      const refusal = content.isEncrypted ? undefined : await this.plaintextRefusal(alias, deployment.author)
      if (refusal !== undefined) throw refusal
      const store = (): Promise<string | undefined> => this.#store(alias, content, { ...deployment, options }, put)
      return store().catch(async (error: unknown) => {
        if (!(error instanceof QuotaError) || !(await this.#pruneForQuota(alias, content, deployment, put))) throw error
        return store()
      })
    })
    // The version is stored, so the request has succeeded. The controller retries, and logs errors.
    await this.#reconcileBriefly(alias, put)
    return warning
  }

  /** Describes the alias as it would be once a deployment is replicated. Throws the errors of {@link prepare}. */
  async preview(alias: AliasName, cid: CID, deployment: Deployment, abort: AbortOptions): Promise<Alias> {
    const options = await this.prepare(alias, deployment, abort)
    const content = await this.#examine(alias, cid, deployment, abort)
    const history = this.#components.table.history(fullName(alias))
    const created = Time.now()
    const repeated = repeatedBy(history, cid, deployment)
    const tag = { ...(await this.#newTag(alias, content, deployment)), order: history.nextOrder(Date.now()) }
    const added = {
      ...emptyPin(cid),
      ...labelsOfVersion(options),
      id: 'dryrun',
      owner: alias.owner,
      created,
      failure: '',
      alias: tag
    }
    const version = withTag(repeated ?? added, { readyAt: created, isRepeated: false, isRestored: false })
    return this.#describe(alias, history.with([version], givenRules(deployment.retention)))
  }

  /**
   * Changes the rules of an alias at once.
   *
   * @returns the alias before its pruning, so that it shows which versions the new rules remove
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist, `ERR_BAD_REQUEST` if a rule is out of range
   */
  async change(
    alias: AliasName,
    settings: AliasSettings,
    { dryRun = false, ...abort }: AbortOptions & { dryRun?: boolean | undefined }
  ): Promise<Alias> {
    const { records, table } = this.#components
    const name = fullName(alias)
    checkRetention(settings)
    checkMaxAge(settings.maxAge)
    const changed = await this.#changes.run(alias.owner, async () => {
      const history = await this.#existing(alias, abort)
      const { encrypt = history.rules.encrypt, maxAge = history.rules.maxAge } = settings
      const result = history.with([], { ...givenRules(settings), encrypt, maxAge })
      if (dryRun) return result
      await this.#pruning.cancelLowering(name, settings)
      await records.change(table.rules.set(name, result.rules))
      return result
    })
    const described = await this.#describe(alias, changed)
    if (!dryRun) await this.#reconcileBriefly(alias, abort)
    return described
  }

  /**
   * Gives another user access to the alias of a user, or withdraws it.
   *
   * @param access - undefined to withdraw it
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist, `ERR_UNKNOWN_USER` if the user does not
   *   exist, `ERR_BAD_REQUEST` if the alias belongs to no user or to `user`, `ERR_QUOTA` if the alias has too many
   *   shares
   */
  share(alias: AliasName, user: string, access: AliasAccess | undefined, abort: AbortOptions): Promise<void> {
    const { records, table, users } = this.#components
    const name = fullName(alias)
    return this.#changes.run(alias.owner, async () => {
      await this.#existing(alias, abort)
      if (alias.owner === CLUSTER_OWNER || alias.owner === user)
        throw new ClusterError('ERR_BAD_REQUEST', 'only the alias of a user can be shared, and only with another user')
      const isNew = table.shares.accessOf(name, user) === undefined
      if (isNew) await users.get(user)
      if (access === undefined) return records.change([await this.#revoke(name, user)])
      if (isNew && table.shares.usersOf(name).length >= MAX_SHARES)
        throw new ClusterError(
          'ERR_QUOTA',
          `the alias is shared with the maximum of ${MAX_SHARES} users. Unshare it with one`
        )
      const ended = access.write ? undefined : await this.#asFormerWriter(name, user)
      await records.change([table.shares.grant(name, user, access, ended)])
    })
  }

  /** Cancels each share that lets a user write. Call it before the user is removed, with their public keys. */
  async cancelWriter(user: string): Promise<void> {
    const { records, table } = this.#components
    await table.loaded()
    const names = table.shares.aliasesOf(user).filter((name) => table.shares.isWriter(name, user))
    if (names.length > 0) await records.change(await Promise.all(names.map((name) => this.#revoke(name, user))))
  }

  async #revoke(name: string, user: string): Promise<Change> {
    return this.#components.table.shares.revoke(name, user, await this.#asFormerWriter(name, user))
  }

  /** @returns undefined unless the user is a writer of the alias now */
  async #asFormerWriter(name: string, user: string): Promise<FormerWriter | undefined> {
    const { table, users } = this.#components
    if (!table.shares.isWriter(name, user)) return undefined
    const publicKeys = (await users.find(user)) === undefined ? [] : await users.publicKeys(user)
    return formerWriterOf(user, table.history(name), publicKeys)
  }

  /**
   * Runs an action while this peer makes no other change of an alias.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist
   */
  exclusively<T>(alias: AliasName, abort: AbortOptions, action: () => Promise<T>): Promise<T> {
    return this.#changes.run(alias.owner, () => this.#existing(alias, abort).then(action))
  }

  /**
   * Plans the deployment that rolls back to an earlier version.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist, `ERR_ALIAS_CONFLICT` if the version is
   *   missing, not replicated or ambiguous
   */
  async planRollback(
    alias: AliasName,
    to: string | undefined,
    abort: AbortOptions
  ): Promise<Deployment & { cid: CID }> {
    const history = await this.#existing(alias, abort)
    const target = history.rollbackTarget(to)
    if (target === undefined)
      throw conflict(alias, to === undefined ? 'has no previous version' : `has no replicated version ${quote(to)}`)
    const namesakes = history.named(to ?? '').filter((each) => isReady(each) && !each.cid.equals(target.cid))
    if (namesakes.length > 0) throw ambiguous(alias, [target, ...namesakes])
    const { isIncomplete } = target.alias
    return { cid: target.cid, options: optionsOf(target), isIncomplete, ifNewest: history.newest, isRollback: true }
  }

  /**
   * Moves an alias to the trash, and ends its shares.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist
   */
  remove(alias: AliasName, abort: AbortOptions = {}): Promise<void> {
    return this.#changes.run(alias.owner, async () => {
      await this.#existing(alias, abort)
      await this.#remove(fullName(alias))
    })
  }

  /** Like {@link remove} for all aliases of a removed user. */
  removeAllOf(owner: string): Promise<void> {
    return this.#changes.run(owner, async () => {
      for (const name of this.#components.table.names(owner)) await this.#remove(name)
    })
  }

  /**
   * Moves one version to the trash.
   *
   * @param text - the number or ID of the version
   * @throws ClusterError `ERR_UNKNOWN_ALIAS`; `ERR_ALIAS_CONFLICT` for the current version, and for an ambiguous number
   */
  removeVersion(alias: AliasName, text: string, abort: AbortOptions = {}): Promise<void> {
    const name = fullName(alias)
    return this.#changes.run(alias.owner, async () => {
      const history = await this.#existing(alias, abort)
      const [version, ...others] = history.named(text)
      if (version === undefined)
        throw new ClusterError(
          'ERR_UNKNOWN_ALIAS',
          `the alias has no version ${quote(text)}. List its versions with "ipfs-cluster-ctl alias show ${name}"`
        )
      if (others.length > 0) throw ambiguous(alias, [version, ...others])
      if (version === history.published)
        throw new ClusterError(
          'ERR_ALIAS_CONFLICT',
          `cannot remove the current version. First add another one or run "ipfs-cluster-ctl alias rollback ${name}", or remove the whole alias`
        )
      if (history.versions.length > 1) await this.#pruning.removeVersion(name, version, abort)
      else await this.#remove(name)
    })
  }

  /**
   * Merges saved versions into a history, as `merge.ts` describes. The caller restores their pins.
   *
   * @throws ClusterError `ERR_QUOTA` if a quota would be exceeded
   */
  restore(
    alias: AliasName,
    saved: SavedHistory,
    { sizes = new Map(), checksQuota = false, dryRun = false, ...abort }: RestoreHistoryOptions
  ): Promise<Merge & { isChanged: boolean }> {
    const { records, table, requests, removalGate } = this.#components
    const name = fullName(alias)
    return this.#changes.run(alias.owner, async () => {
      const live = table.history(name)
      const merged = merge(live, saved, Math.max(Date.now(), removalGate.now()))
      const { history, restored, spared } = merged
      const rules = history.newest === undefined ? [] : this.#ruleChanges(name, history.rules)
      const result = { ...merged, isChanged: restored.length + rules.length > 0 }
      if (checksQuota) await this.#checkRestoreQuota(alias, live, history, sizes)
      if (dryRun || !result.isChanged) return result
      // Each step only retains more versions, so that a peer which has merged some of them prunes nothing.
      await this.#pruning.cancelLowering(name, saved.rules)
      if (live.newest === undefined) await table.ipns.onRestore(name)
      for (const { alias: tag, ...request } of spared)
        await requests.update(request, (stored) =>
          isVersion(stored) ? withTag(stored, { sparedUntil: tag.sparedUntil }) : stored
        )
      const recorded = await records.getMany(SIZES, [...sizes.keys()])
      await records.change([
        ...rules,
        ...[...sizes].filter((_, i) => recorded[i] === undefined).map(([key, bytes]) => SIZES.put(key, { bytes })),
        ...restored.map((version) => REQUESTS.put(requestKey(version), version))
      ])
      await this.#costs.rebase(live, history, abort)
      return result
    })
  }

  /** True if {@link reconcile} has something to do or to wait for. */
  hasWork(name: string): boolean {
    return this.#components.table.history(name).unconfirmed.length > 0 || this.#pruning.isDue(name)
  }

  /** Marks the replicated versions of an alias as ready, and prunes it. Several peers can do so at the same time. */
  async reconcile(name: string, options: AbortOptions): Promise<void> {
    const errors: unknown[] = []
    for (const version of this.#components.table.history(name).unconfirmed) {
      // A version that cannot be read must neither hold up the others, nor its own removal.
      await this.#activation.activate(name, version, options).catch((err: unknown) => errors.push(err))
      options.signal?.throwIfAborted()
    }
    await this.#pruning.prune(name, options)
    if (errors.length > 0) throw errors[0]
  }

  /**
   * Returns the IDs of the ready versions that no peer stores. Polls the peers only if their last reports show such a
   * version.
   */
  async #findUnavailable({ versions }: History, options: AbortOptions): Promise<Set<string>> {
    const { state, holdings } = this.#components
    const ready = await Promise.all(
      versions.filter(isReady).map(async (each) => [each, await state.get(each.cid)] as const)
    )
    const find = (holders: Holders): string[] =>
      ready.flatMap(([version, pin]) =>
        pin?.type === 'pin' && replicationStateOf(holders.replicasOf(pin, pinKey(pin.cid)), true) === 'unavailable'
          ? versionId(version)
          : []
      )
    if (find(holdings.latest()).length === 0) return new Set()
    return new Set(find(await holdings.refresh(options)))
  }

  async #reconcileBriefly(alias: AliasName, abort: AbortOptions): Promise<void> {
    const reconcile = (signal: AbortSignal): Promise<void> => this.reconcile(fullName(alias), { signal })
    await withDeadline(CONFIRM_TIMEOUT, abort.signal, reconcile).catch(() => {})
  }

  /**
   * Inspects and measures the content of a new version. An upload is checked before it is acknowledged. Other content
   * is checked when it has arrived, unless it must be encrypted.
   */
  async #examine(alias: AliasName, cid: CID, deployment: Deployment, put: DeployOptions): Promise<Content> {
    const name = fullName(alias)
    const isUpload = put.allocations !== undefined
    const refusal = await this.plaintextRefusal(alias, deployment.author)
    const inspecting = isUpload || refusal !== undefined ? this.#activation.inspect(name, cid, put) : undefined
    const inspection = await inspecting?.catch((cause: unknown) => {
      if (refusal === undefined) return undefined
      const message = `cannot verify that ${cidToText(cid)} is encrypted: ${messageOf(cause)}. Make it available, or upload it`
      throw new ClusterError('ERR_PLAINTEXT', message, { cause })
    })
    const { isEncrypted = false, encryptedSize = '', problem } = inspection ?? {}
    if (refusal !== undefined && !isEncrypted) throw refusal
    if (problem !== undefined) throw new ClusterError('ERR_BAD_REQUEST', `the alias is unchanged: ${problem}`)
    const history = this.#components.table.history(name)
    if (repeatedBy(history, cid, deployment) !== undefined) return { cid, isEncrypted, encryptedSize, bytes: put.bytes }
    // Without a quota, the result is only shown, so it must not delay a switch to stored content.
    const signal = isUpload || alias.owner !== CLUSTER_OWNER ? put.signal : withTimeout(CONFIRM_TIMEOUT, put.signal)
    const { base, bytes = put.bytes, margin } = await this.#costs.compare(history, cid, { ...put, signal })
    return { cid, isEncrypted, encryptedSize, base, bytes, margin }
  }

  /** @throws ClusterError `ERR_SHRUNKEN`; `ERR_BLOCKS_MISSING` if the new content cannot be measured */
  async #checkSize(
    alias: AliasName,
    { cid, bytes }: Content,
    deployment: Deployment,
    put: DeployOptions
  ): Promise<void> {
    const history = this.#components.table.history(fullName(alias))
    if (repeatedBy(history, cid, deployment) !== undefined) return
    // A complete version pushes out complete ones, however small the incomplete versions between them are.
    const lastComplete = history.versions.find((each) => isReady(each) && !each.alias.isIncomplete)
    const baselines = new Set([history.current ?? history.intended, deployment.isIncomplete ? undefined : lastComplete])
    let added = bytes
    for (const version of baselines) {
      if (version === undefined) continue
      // A version that has no recorded size, and that no peer stores, must not block its successors.
      const replaced = await this.#costs.sizeOf(version.cid, { signal: put.signal }).catch(() => 0)
      added ??= await this.#costs.sizeOf(cid, put)
      checkNotCollapsed(version, { added, replaced })
    }
  }

  /** Writes the version of a checked deployment. @returns a warning if the result differs from the request */
  async #store(
    alias: AliasName,
    content: Content,
    deployment: Deployment,
    put: DeployOptions
  ): Promise<string | undefined> {
    const { peerId: peer, table, requests, records } = this.#components
    const name = fullName(alias)
    const { options, retention, follow, start, source, keyIds } = deployment
    const history = table.history(name)
    const next = history.nextOrder(Date.now())
    const order = start !== undefined && compareRuns(start, next) < 0 ? start : next
    const winner = history.versions.find((each) => isLive(each) && compareRuns(each.alias.order, order) > 0)
    const lowered = loweredBy(history, retention)
    const { replicationFactorMin, replicationFactorMax } = options
    const origin = { ...(source !== undefined && { source }), ...(keyIds !== undefined && { keyIds: [...keyIds] }) }
    const run = { peer, follow, replicationFactorMin, replicationFactorMax, ...origin }
    // The rules of a later run must not be lowered by an earlier one, so they are lowered only if this run wins.
    const due = winner === undefined ? lowered : undefined
    const added = { ...(await this.#newTag(alias, content, deployment)), ...run, order, lowered: due }
    if (winner === undefined) added.parents = parentsFor(history.versions, content.cid)
    const tagFor = (repeated: AliasTag | undefined): AliasTag => {
      if (repeated === undefined) return added
      const renewed = { ...repeated, isRepeated: true, renewedAt: Time.now() }
      if (winner !== undefined) return renewed
      return { ...renewed, ...run, order, lowered: withoutRules({ ...repeated.lowered, ...due }) }
    }
    const encrypt = history.rules.encrypt || content.isEncrypted
    const rules = this.#ruleChanges(name, {
      ...history.rules,
      ...givenRules(withoutRules(retention, lowered)),
      encrypt
    })
    await this.#pruning.cancelLowering(name, retention)
    const repeats = repeatedBy(history, content.cid, deployment)
    const version = { repeats: repeats?.id, tagFor, related: rules }
    // After a failure, the rules stay, because a peer beyond a partition can store versions that rely on them.
    const { pin } = await requests.put(
      alias.owner,
      content.cid,
      (previous) => (winner && previous) ?? labelsOfVersion(options),
      {
        ...put,
        bytes: content.bytes,
        margin: content.margin,
        isReplacement: history.newest !== undefined,
        version
      }
    )
    if (repeats?.alias.follow !== undefined) await records.change([FOLLOW_FAILURES.delete(name)])
    const notice = winner && !repeats ? lateNotice(winner, lowered !== undefined) : undefined
    const notices = [notice, takeOverNotice(history, deployment), loweringNotice(history, due), pin.warning]
    return notices.filter(Boolean).join('; ') || undefined
  }

  /**
   * Returns the record changes that store the rules. A new alias writes all of its rules, which replace the rules of a
   * removed alias with that name.
   */
  #ruleChanges(name: string, rules: AliasRules): Change[] {
    const { table } = this.#components
    return table.history(name).newest === undefined ? table.rules.replace(name, rules) : table.rules.set(name, rules)
  }

  /** Builds the fields of a tag that stay the same when a run repeats the version. */
  async #newTag(
    alias: AliasName,
    { cid, base, isEncrypted, encryptedSize }: Content,
    deployment: Deployment
  ): Promise<AliasTag> {
    const { records, table } = this.#components
    const name = fullName(alias)
    const removed = (await records.get(VERSION_NUMBERS, name))?.value ?? 0
    const history = table.history(name)
    const { versions, highestNumber } = history
    const { author = '', isEdit = false } = deployment
    const importOptions = deployment.importOptions ?? modelOf(history, cid, deployment)?.alias.importOptions ?? ''
    const hasBase = versions.some((version) => version.id === base?.id && isLive(version))
    const number = Math.max(highestNumber, removed, (await records.get(REMOVED_ALIASES, name))?.number ?? 0) + 1
    return {
      ...AliasTag.zero(),
      name: alias.name,
      number,
      author,
      isEncrypted,
      encryptedSize,
      isEdit,
      isIncomplete: isIncompleteIn(history, cid, deployment),
      importOptions,
      keyIds: versions.find((version) => version.cid.equals(cid))?.alias.keyIds ?? [],
      base: hasBase ? base : undefined
    }
  }

  /**
   * Applies the lower retention of a deployment before its version exists.
   *
   * @returns false if that would not make the version fit the quota
   */
  async #pruneForQuota(
    alias: AliasName,
    { base, bytes }: Content,
    deployment: Deployment,
    abort: AbortOptions
  ): Promise<boolean> {
    const { table, users } = this.#components
    const credit = await this.creditFor(alias, deployment)
    if (credit.pins === 0) return false
    const demand = { isNewRequest: true, isReplacement: true, isNewContent: true, bytes: base?.addedBytes ?? bytes }
    checkQuotas(withCredit(await users.get(alias.owner), credit), demand)
    return this.#pruning.prune(fullName(alias), abort, loweredBy(table.history(fullName(alias)), deployment.retention))
  }

  async #checkRestoreQuota(alias: AliasName, live: History, merged: History, known: Sizes): Promise<void> {
    const { table, users } = this.#components
    if (live.newest === undefined) checkAliasCount(alias, table.names(alias.owner).length)
    const sizes = await this.#costs.sizesOf(merged, known)
    const bytes = costOf(merged, sizes) - costOf(live, sizes)
    checkRestore(await users.get(alias.owner), { bytes, pins: merged.versions.length - live.versions.length })
  }

  async #remove(name: string): Promise<void> {
    const { records, table } = this.#components
    await records.change(await Promise.all(table.shares.usersOf(name).map((user) => this.#revoke(name, user))))
    await table.ipns.onRemoval(name)
    await this.#pruning.removeAll(name)
    await records.change([FOLLOW_FAILURES.delete(name)])
  }

  async #describe(alias: AliasName, history: History): Promise<Alias> {
    const described = await this.#components.table.describeHistory(fullName(alias), history)
    if (described === undefined) throw unknownAlias(alias)
    const reasons = history.reasons(Date.now())
    const sizes = versionSizes(history, await this.#costs.sizesOf(history))
    const details = history.versions.map((version) => ({
      ...sizes.get(version),
      ...(this.#components.holdings.latest().hasAcceptedLoss(pinKey(version.cid)) && { hasAcceptedLoss: true }),
      keptBy: isLive(version) ? reasons.get(version) : []
    }))
    return { ...described, versions: described.versions.map((version, i) => ({ ...version, ...details[i] })) }
  }

  async #existing(alias: AliasName, options: AbortOptions): Promise<History> {
    const history = await this.#latest(alias, options)
    if (history.newest === undefined) throw unknownAlias(alias)
    return history
  }

  /**
   * Returns the history once the records are up to date. A run that starts from an outdated history could lose against
   * the older versions that are missing.
   */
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

/** The version that a run with this content repeats, instead of adding one. Its mark as incomplete never changes. */
function repeatedBy(history: History, cid: CID, deployment: Deployment): Version | undefined {
  const { newest } = history
  if (newest === undefined || !isLive(newest) || !newest.cid.equals(cid)) return undefined
  return newest.alias.isIncomplete === isIncompleteIn(history, cid, deployment) ? newest : undefined
}

/** A version never expires, because only the retention rules remove it. */
function labelsOfVersion(options: PinOptions): RequestLabels {
  return { ...normalizeLabels(options), expireAt: Time.ZERO }
}

function ambiguous(alias: AliasName, versions: readonly Version[]): ClusterError {
  return conflict(
    alias,
    `has several versions ${versions[0]?.alias.number}, so use an ID: ${versions.map(versionId).join(', ')}`
  )
}

function lateNotice(winner: Version, isLowered: boolean): string {
  const notice = `a run that started later has added version ${versionId(winner)}, so this content is stored as a previous version`
  return isLowered ? `${notice}, and the retention is not lowered` : notice
}
