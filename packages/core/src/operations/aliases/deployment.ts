/** The settings of a new version, and their checks against a history. Pure. */
import {
  cidToText,
  ClusterError,
  defaultPinOptions,
  describeCollapse,
  hasFactors,
  LIMITS,
  MAX_KEEP,
  MAX_KEY_IDS,
  quote,
  RETENTION_OPTIONS,
  RETENTION_RULES,
  retentionChanges
} from '@ipfs-cluster/api'
import type { FollowedName, PinOptions, RetentionChanges, RunOrder } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { CLUSTER_OWNER } from '../../consensus/records/index.ts'
import { policyNameOf, withPolicyName } from '../../state/index.ts'
import type { History } from './history.ts'
import { fullName } from './names.ts'
import type { AliasName } from './names.ts'
import { isLive, versionId } from './version.ts'
import type { Version } from './version.ts'

/**
 * The maximum number of aliases, and the shortest interval between lookups in seconds. Every peer holds all aliases in
 * memory.
 */
const ALIAS_LIMITS = { cluster: { aliases: 10_000, interval: 1 }, user: { aliases: 100, interval: 60 } }

/** The longest interval between lookups, in seconds. Timers cannot wait for more than 24 days. */
const MAX_INTERVAL = 7 * 86_400

const SOURCE = /^[\w.-]{1,64}$/

const KEY_ID = /^[0-9a-f]{32}$/

/** The maximum number of versions of one alias that can wait for their replicas. */
export const MAX_PENDING = 10

/** Highest maximum age, in seconds. */
const MAX_AGE = 3650 * 86_400

/**
 * The maximum number of versions of one alias. It exceeds the number that all rules together keep of each kind of
 * version, so an alias reaches it only while it cannot be pruned.
 */
const MAX_VERSIONS = 8500

/** The settings of a new version. */
export interface Deployment {
  readonly options: PinOptions
  /** @default the rules stay as they are */
  readonly retention?: RetentionChanges
  /** True to refuse a lower retention, which would remove versions. @default false */
  readonly keepsVersions?: boolean
  /** Name of the calling user. @default none */
  readonly author?: string | undefined
  /** The start of the run. This value can only make the version older. @default the time of the call */
  readonly start?: RunOrder | undefined
  /** The IPNS name that the alias follows. @default none */
  readonly follow?: FollowedName | undefined
  /** See `NewAliasVersion.ifCid`. @default no condition */
  readonly ifCid?: CID | undefined
  /** See `AliasTarget.ifSeen`. @default no condition */
  readonly ifSeen?: string | undefined
  /** See `AliasTarget.source`. @default none */
  readonly source?: string | undefined
  /** See `AliasTarget.takeOver`. @default another source is refused */
  readonly takeOver?: string | undefined
  /** The version that must still be the newest. @default no condition */
  readonly ifNewest?: Version | undefined
  /**
   * True if the content changes one path of `ifCid`. Without `ifCid`, the alias must have no content.
   *
   * @default false
   */
  readonly isEdit?: boolean | undefined
  /** See `AliasTarget.isIncomplete`. @default the mark of a version with the same content, or of the edited version */
  readonly isIncomplete?: boolean | undefined
  /** See `AliasTarget.keyIds`. @default those of a version with the same content */
  readonly keyIds?: readonly string[] | undefined
  /** See `AliasTarget.refusesShrink`. @default false */
  readonly refusesShrink?: boolean | undefined
  /** See `AliasTag.importOptions`. @default the options of a version with the same content, or of the edited version */
  readonly importOptions?: string | undefined
  /**
   * True for a rollback, which is exempt from {@link MAX_PENDING} because it is also the way to cancel pending
   * versions.
   *
   * @default false
   */
  readonly isRollback?: boolean
}

/** The options with which a version was deployed. */
export function optionsOf({
  name,
  metadata,
  alias: { replicationFactorMin, replicationFactorMax }
}: Version): PinOptions {
  return { ...defaultPinOptions(), name, metadata, replicationFactorMin, replicationFactorMax }
}

export function inheritPlacement(options: PinOptions, previous: Version | undefined): PinOptions {
  if (previous === undefined || hasFactors(options) || policyNameOf(options) !== undefined) return options
  const { replicationFactorMin, replicationFactorMax } = previous.alias
  return withPolicyName({ ...options, replicationFactorMin, replicationFactorMax }, policyNameOf(previous))
}

/** Returns the changes that lower a rule, and so would remove versions. Returns undefined if there are none. */
export function loweredBy({ rules, newest }: History, changes: RetentionChanges = {}): RetentionChanges | undefined {
  if (newest === undefined) return undefined
  const lowered = retentionChanges((rule) => ((changes[rule] ?? Infinity) < rules[rule] ? changes[rule] : undefined))
  return nonEmpty(lowered)
}

/** Warns of lowered rules, because a job with fixed flags undoes a rule that was raised by hand. */
export function loweringNotice({ rules }: History, lowered: RetentionChanges | undefined): string | undefined {
  const changes = RETENTION_RULES.flatMap((rule) =>
    lowered?.[rule] === undefined ? [] : `${RETENTION_OPTIONS[rule]} from ${rules[rule]} to ${lowered[rule]}`
  )
  return changes.length === 0 ? undefined : `this run lowers ${changes.join(', ')}, which can remove versions`
}

/** The changes of `a` whose rules `b` does not set. Undefined if there are none. */
export function withoutRules(a: RetentionChanges = {}, b: RetentionChanges = {}): RetentionChanges | undefined {
  return nonEmpty(retentionChanges((rule) => (b[rule] === undefined ? a[rule] : undefined)))
}

/** Returns only the rules that the changes set, so that spreading the result overwrites no other rule. */
export function givenRules(changes: RetentionChanges = {}): Partial<Record<keyof RetentionChanges, number>> {
  return Object.fromEntries(
    RETENTION_RULES.flatMap((rule) => (changes[rule] === undefined ? [] : [[rule, changes[rule]]]))
  )
}

/** The text form of the start of a run. See `AliasRun`. */
export function formatRun({ epoch, started }: RunOrder): string {
  return `${epoch}-${started}`
}

/** @throws ClusterError `ERR_BAD_REQUEST` if the text is not of the form `EPOCH-STARTED` */
export function parseRun(text: string): RunOrder {
  const [, epoch, started] = /^(\d{1,15})-([1-9]\d{0,14})$/.exec(text) ?? []
  if (epoch !== undefined) return { epoch: Number(epoch), started: Number(started) }
  throw invalid('the parameter run is invalid. Use the value from POST /aliases/{name}/runs, or omit it')
}

/** @throws ClusterError `ERR_BAD_REQUEST` if a count is not an integer in the range of its rule */
export function checkRetention(changes: RetentionChanges = {}): void {
  for (const rule of RETENTION_RULES) {
    const count = changes[rule]
    if (count === undefined) continue
    const lowest = rule === 'keep' ? 1 : 0
    if (Number.isInteger(count) && count >= lowest && count <= MAX_KEEP) continue
    throw invalid(
      rule === 'keep'
        ? `cannot keep ${count} versions. Use a number from 1 to ${MAX_KEEP}, which includes the current version`
        : `cannot set ${RETENTION_OPTIONS[rule]} to ${count}. Use a number up to ${MAX_KEEP}, or 0 to turn the rule off`
    )
  }
}

/** @throws ClusterError `ERR_BAD_REQUEST` if the age is not an integer from 0 to {@link MAX_AGE} */
export function checkMaxAge(seconds = 0): void {
  if (!(Number.isInteger(seconds) && seconds >= 0 && seconds <= MAX_AGE))
    throw invalid(`cannot set the maximum age to ${seconds}s. Use up to 10 years, or 0 for no limit`)
}

/**
 * Checks the settings that do not depend on the history.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if a setting is invalid
 */
export function checkSettings(alias: AliasName, { options, retention, follow, source, keyIds = [] }: Deployment): void {
  const { interval: minInterval } = limitsOf(alias)
  checkRetention(retention)
  if (source !== undefined && !SOURCE.test(source))
    throw invalid('the source is invalid. Use up to 64 letters, digits, dots, hyphens and underscores')
  if (keyIds.length > MAX_KEY_IDS || !keyIds.every((id) => KEY_ID.test(id)))
    throw invalid(`the key IDs are invalid. Use up to ${MAX_KEY_IDS}, each of 32 hex digits`)
  if (follow?.path.startsWith('/ipns/') === false)
    throw invalid('cannot follow a CID, because it never changes. Use a target of the form /ipns/NAME')
  if (
    follow &&
    !(Number.isInteger(follow.interval) && follow.interval >= minInterval && follow.interval <= MAX_INTERVAL)
  )
    throw invalid(`cannot follow a name every ${follow.interval}s. Use an interval from ${minInterval}s to 7 days`)
  const labels = JSON.stringify([options.name, options.metadata, options.origins, follow?.path])
  if (Buffer.byteLength(labels) > LIMITS.versionLabels)
    throw invalid(
      `the name, metadata, origins and path of the version exceed ${LIMITS.versionLabels} bytes. Shorten --name or --metadata`
    )
}

/** @throws ClusterError `ERR_ALIAS_CONFLICT` if the alias is not in the state that the deployment expects */
export function checkConditions(
  alias: AliasName,
  { intended, current, newest }: History,
  { ifCid, ifNewest, isEdit }: Deployment
): void {
  if (ifNewest !== undefined && ifNewest.id !== newest?.id) throw conflict(alias, 'was changed by another request')
  if (isEdit === true && ifCid === undefined && intended !== undefined)
    throw conflict(alias, 'was created by another request')
  if (ifCid === undefined || ifCid.equals(intended?.cid)) return
  if (intended === undefined) throw conflict(alias, `has no content, but the request expects ${cidToText(ifCid)}`)
  const verb = intended === current ? 'points' : 'is switching'
  throw conflict(alias, `${verb} to ${cidToText(intended.cid)}, but the request expects ${cidToText(ifCid)}`)
}

/**
 * Checks that an upload displaces no work of another writer or source.
 *
 * @param isShared - true if the alias has several writers
 * @throws ClusterError `ERR_UNSEEN_VERSION` if the upload would displace a version that its source has not received,
 *   `ERR_OTHER_SOURCE` if the versions come from another source
 */
export function checkOtherWork(history: History, deployment: Deployment, isShared: boolean): void {
  const unseen = unseenRefusal(history, deployment, isShared)
  const otherSource = sourceRefusal(history, deployment)
  // A download is the right advice for a copy of the alias, but an unrelated directory needs another alias.
  const isCopy = isShared || deployment.ifSeen !== 'none'
  const refusal = isCopy ? (unseen ?? otherSource) : (otherSource ?? unseen)
  if (refusal !== undefined) throw refusal
}

/**
 * Refuses content that has collapsed. An unmounted volume with one stray file would otherwise push out all snapshots.
 *
 * @param bytes - the size of the new content, and of the version that it replaces
 * @throws ClusterError `ERR_SHRUNKEN`
 */
export function checkNotCollapsed(replaced: Version, bytes: { added: number; replaced: number }): void {
  const problem = describeCollapse(versionId(replaced), bytes)
  if (problem !== undefined) throw new ClusterError('ERR_SHRUNKEN', problem)
}

/** Returns the version from which a new one inherits its import options and its mark as incomplete. */
export function modelOf({ versions, intended }: History, cid: CID, { isEdit }: Deployment): Version | undefined {
  return isEdit === true ? intended : versions.find((version) => version.cid.equals(cid))
}

/** True if a new version counts as incomplete. */
export function isIncompleteIn(history: History, cid: CID, deployment: Deployment): boolean {
  return deployment.isIncomplete ?? modelOf(history, cid, deployment)?.alias.isIncomplete ?? false
}

/** Warns that a forced upload has replaced the source of the alias. */
export function takeOverNotice(history: History, deployment: Deployment): string | undefined {
  const former = deployment.takeOver === 'always' ? otherSourceOf(history, deployment) : undefined
  return former && `this run replaces the source ${former.alias.source}, whose versions will age out`
}

/** @throws ClusterError `ERR_FORBIDDEN` if the deployment must keep versions, but lowers a retention rule */
export function checkKept(history: History, { retention, keepsVersions = false }: Deployment): void {
  const lowered = keepsVersions ? loweredBy(history, retention) : undefined
  const rule = RETENTION_RULES.find((each) => lowered?.[each] !== undefined)
  if (rule === undefined) return
  throw new ClusterError(
    'ERR_FORBIDDEN',
    `this token cannot lower ${RETENTION_OPTIONS[rule]} from ${history.rules[rule]} to ${lowered?.[rule]}. Omit it, or use a token of the owner with the scope "full"`
  )
}

/** @throws ClusterError `ERR_ALIAS_CONFLICT` if a history cannot take another version */
export function checkCapacity(
  alias: AliasName,
  { pendingAhead: pending, versions }: History,
  { isRollback = false }: Deployment
): void {
  const oldest = pending.at(-1)
  if (oldest !== undefined && pending.length >= MAX_PENDING && !isRollback)
    throw new ClusterError(
      'ERR_ALIAS_CONFLICT',
      `${pending.length} versions of the alias still wait for their replicas. Find the cause with "ipfs-cluster-ctl alias show ${fullName(alias)}", ` +
        `or remove one with "ipfs-cluster-ctl alias rm ${fullName(alias)}@${versionId(oldest)}"`
    )
  if (versions.length >= MAX_VERSIONS)
    throw new ClusterError(
      'ERR_ALIAS_CONFLICT',
      `the alias has the maximum of ${MAX_VERSIONS} versions, because old ones cannot be removed now. Run "ipfs-cluster-ctl health checks"`
    )
}

/**
 * @param existing - number of aliases of the owner
 * @throws ClusterError `ERR_QUOTA` if the owner already has the maximum number of aliases
 */
export function checkAliasCount(alias: AliasName, existing: number): void {
  const { aliases } = limitsOf(alias)
  if (existing >= aliases)
    throw new ClusterError('ERR_QUOTA', `the maximum of ${aliases} aliases is in use. Remove an alias`)
}

export function conflict(alias: AliasName, problem: string): ClusterError {
  return new ClusterError(
    'ERR_ALIAS_CONFLICT',
    `the alias ${problem}. List its versions with "ipfs-cluster-ctl alias show ${fullName(alias)}"`
  )
}

export function unknownAlias(alias: AliasName): ClusterError {
  return new ClusterError(
    'ERR_UNKNOWN_ALIAS',
    `the alias ${quote(fullName(alias))} does not exist. List the aliases with "ipfs-cluster-ctl alias ls"`
  )
}

function unseenRefusal(
  history: History,
  { ifSeen, author = '' }: Deployment,
  isShared: boolean
): ClusterError | undefined {
  if (ifSeen === undefined) return undefined
  const isForeign = (version: Version): boolean => isShared && version.alias.author !== author
  // A rollback can bring the content of an edit back, so edits are recognized by their CID. It can also undo all edits,
  // so none counts if the client has seen the newest content.
  const isUndone = hasNewestContent(history, ifSeen)
  const isEdit = ({ cid }: Version): boolean =>
    !isUndone && history.versions.some((each) => each.alias.isEdit && each.cid.equals(cid))
  const other = unseenVersions(history, ifSeen).find((version) => isEdit(version) || isForeign(version))
  if (other === undefined) return undefined
  const change = isEdit(other) ? 'edited a path in' : 'added'
  return new ClusterError(
    'ERR_UNSEEN_VERSION',
    `${other.alias.author || 'an operator'} has ${change} version ${versionId(other)}, which this copy of the alias has not received${pendingNote(history)}`
  )
}

function sourceRefusal(history: History, deployment: Deployment): ClusterError | undefined {
  const { takeOver = '' } = deployment
  const other = otherSourceOf(history, deployment)
  if (other === undefined || takeOver === 'always' || hasNewestContent(history, takeOver)) return undefined
  return new ClusterError(
    'ERR_OTHER_SOURCE',
    `version ${versionId(other)} of the alias comes from another machine or directory. If both used this alias, its retention would remove the snapshots from there${pendingNote(history)}`
  )
}

/** Returns the newest live version that names a source, unless the deployment has the same source or none. */
function otherSourceOf({ versions }: History, { source }: Deployment): Version | undefined {
  const newest = versions.find((version) => isLive(version) && version.alias.source !== '')
  return source === undefined || newest?.alias.source === source ? undefined : newest
}

function hasNewestContent(history: History, id: string): boolean {
  return history.named(id).some(({ cid }) => cid.equals(history.intended?.cid))
}

/** A download gets the current version, so it does not help before the newest one is replicated. */
function pendingNote({ intended, current }: History): string {
  if (intended === undefined || intended === current) return ''
  return `. Version ${versionId(intended)} can be downloaded once it has its replicas`
}

function unseenVersions({ versions, highestNumber }: History, seen: string): Version[] {
  const position = versions.findIndex((version) => versionId(version) === seen)
  if (position >= 0) return versions.slice(0, position).filter(isLive)
  const number = Number.parseInt(seen, 10)
  // A client without state for this history, such as a container, is only checked against the newest version, so that
  // it cannot replace the work of another user.
  if (!(number <= highestNumber)) return versions.filter(isLive).slice(0, 1)
  return versions.filter((version) => isLive(version) && version.alias.number >= number)
}

function limitsOf({ owner }: AliasName): (typeof ALIAS_LIMITS)['user'] {
  return owner === CLUSTER_OWNER ? ALIAS_LIMITS.cluster : ALIAS_LIMITS.user
}

function nonEmpty(changes: RetentionChanges): RetentionChanges | undefined {
  return Object.keys(changes).length > 0 ? changes : undefined
}

function invalid(message: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', message)
}
