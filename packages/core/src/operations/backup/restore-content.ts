import { clientMetadata, Time, withControl } from '@ipfs-cluster/api'
import type {
  BackupContent,
  BackupEntry,
  PeerId,
  Pin,
  PinChanges,
  PinRequest,
  RestoreOptions,
  RestoreResult
} from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import type { Denials } from '../../access/denylist/index.ts'
import { RELEASES, REMOVED_USERS, requestKey, REQUESTS, SIZES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { isReadableFrom, readManifest } from '../../content/shards/manifest.ts'
import type { IpfsConnector } from '../../ipfs/index.ts'
import { IpfsContent } from '../../ipfs/ipfs-content.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import { pinKey } from '../../state/codec/index.ts'
import { asRequested, isChildPin, isRequested, policyNameOf, unreadablePin, withMove } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'
import { retentionOf, sharedPin, withRetention } from '../../state/retention.ts'
import { fullName } from '../aliases/index.ts'
import type { Aliases, AliasName, AliasTable } from '../aliases/index.ts'
import { lacks, mergeNotices, NOT_RESTORED } from '../aliases/merge.ts'
import { isLive, isVersion, versionId } from '../aliases/version.ts'
import type { Version } from '../aliases/version.ts'
import type { Pinning } from '../pin/pinning.ts'
import type { ChildPins } from '../pin/sharded/child-pins.ts'
import type { Owners } from '../removal/owners.ts'
import type { PinRequests } from '../requests/index.ts'
import { TAKEDOWN } from '../requests/request-view.ts'

/** Milliseconds in which the IPFS nodes must return the root of a shard, and the number of such reads at once. */
const PROBE = { timeout: 4000, concurrency: 64 }

const EXPIRED = 'it has expired. To restore it without an expiry, add --expired'
const AS_REPLICAS = 'restored as replicas, because its shards are not on the IPFS nodes'

export interface ContentRestoreComponents {
  state: Pick<PinState, 'get' | 'lookup'>
  records: Records
  ipfs: Pick<IpfsConnector, 'getBlock'>
  removalGate: Pick<RemovalGate, 'now'>
  denials: Pick<Denials, 'denies'>
  pinning: Pick<Pinning, 'restore' | 'change' | 'pinRequested'>
  childPins: Pick<ChildPins, 'restore'>
  requests: Pick<PinRequests, 'exclusively'>
  owners: Pick<Owners, 'exist'>
  table: Pick<AliasTable, 'history' | 'ipns'>
  aliases: Pick<Aliases, 'restore'>
  /** True for a peer that is online or expected to return. */
  isMember: (peer: PeerId) => boolean
}

export interface ContentRestoreInit extends AbortOptions, Pick<RestoreOptions, 'expired' | 'dryRun'> {
  /** False if only the content of users is restored. */
  includesOperator: boolean
  /** True if the backup contains a denial of the CID. */
  wasDenied: (cid: CID) => boolean
  /** True if the backup contains the removal of the user, whose pin requests were then kept on purpose. */
  wasRemoved: (user: string) => boolean
}

export interface Outcome {
  readonly outcome: RestoreResult['outcome']
  readonly reason?: string | undefined
}

/** The requests to write for an entry, and why others are left out. */
interface Missing {
  readonly requests: PinRequest[]
  readonly reason: string
}

/**
 * Restores pins with their owners. A pin precedes its requests, because another peer would otherwise pin the CID for
 * them with default options.
 */
export class ContentRestore {
  readonly #components: ContentRestoreComponents
  readonly #init: ContentRestoreInit
  readonly #options: AbortOptions
  readonly #probing = pLimit(PROBE.concurrency)

  constructor(components: ContentRestoreComponents, init: ContentRestoreInit) {
    this.#components = components
    this.#init = init
    this.#options = { signal: init.signal }
  }

  restorePin(cid: CID, content: BackupContent): Promise<Outcome> {
    return this.#components.requests.exclusively(pinKey(cid), async () => {
      const missing = await this.#missing(content.requests)
      const outcome = await this.#pin(cid, content, missing)
      if (outcome.outcome === 'restored') await this.#write(missing.requests)
      return outcome
    })
  }

  /** Merges the versions of an alias into its history. A version whose pin fails does not hold up the others. */
  async restoreAlias(alias: AliasName, { versions, rules }: Pick<BackupEntry, 'versions' | 'rules'>): Promise<Outcome> {
    const { aliases, table, requests } = this.#components
    if (await this.#isRemovedSince(alias.owner)) return { outcome: 'skipped', reason: removedSince(alias.owner) }
    const saved: Version[] = []
    const outcomes: Outcome[] = []
    for (const content of versions) {
      const [version] = content.requests
      if (!isVersion(version)) continue
      const isMissing = isLive(version) && lacks(table.history(fullName(alias)), version)
      const restorePin = (): Promise<Outcome> =>
        this.#pin(version.cid, content, { requests: isMissing ? [version] : [], reason: '' })
      const outcome: Outcome = isLive(version)
        ? await requests
            .exclusively(pinKey(version.cid), restorePin)
            .catch((err: unknown) => ({ outcome: 'failed', reason: messageOf(err) }))
        : { outcome: 'present' }
      this.#options.signal?.throwIfAborted()
      outcomes.push({ ...outcome, reason: outcome.reason && `version ${versionId(version)}: ${outcome.reason}` })
      saved.push(isMissing && outcome.outcome !== 'restored' ? { ...version, failure: NOT_RESTORED } : version)
    }
    const merged = await aliases.restore(
      alias,
      { versions: saved, rules },
      { ...this.#options, dryRun: this.#init.dryRun }
    )
    const find = (wanted: Outcome['outcome']): Outcome | undefined => outcomes.find(({ outcome }) => outcome === wanted)
    const failed = find('failed')
    const problem = failed?.reason ?? outcomes.find(({ reason }) => reason)?.reason
    const reason = [problem, ...mergeNotices(fullName(alias), merged)].filter(Boolean).join('; ')
    if (failed !== undefined) return { outcome: 'failed', reason }
    if (merged.isChanged) return { outcome: 'restored', reason }
    return { outcome: (find('restored') ?? find('skipped'))?.outcome ?? 'present', reason }
  }

  async #isRemovedSince(user: string): Promise<boolean> {
    return !this.#init.wasRemoved(user) && (await this.#components.records.has(REMOVED_USERS, user))
  }

  /** The requests that the cluster lacks, and those that an operator has ended. */
  async #missing(requests: readonly PinRequest[]): Promise<Missing> {
    const { records } = this.#components
    const stored = requests.length === 0 ? [] : await records.getMany(REQUESTS, requests.map(requestKey))
    const missing = { requests: [] as PinRequest[], reason: '' }
    for (const [i, saved] of requests.entries()) {
      const request = stored[i] ?? saved
      if (request !== saved && request.failure !== TAKEDOWN) continue
      const hasExpired = !request.expireAt.isZero && this.#hasPassed(request.expireAt.seconds)
      if (await this.#isRemovedSince(request.owner)) missing.reason = removedSince(request.owner)
      else if (hasExpired && this.#init.expired !== true) missing.reason = EXPIRED
      else
        missing.requests.push({
          ...request,
          failure: '',
          replacedBy: undefined,
          ...(hasExpired && { expireAt: Time.ZERO })
        })
    }
    return missing
  }

  /** Gives a CID the pin that its owners need. The outcome is `restored` if the missing requests can follow. */
  async #pin(cid: CID, content: BackupContent, missing: Missing): Promise<Outcome> {
    const { state, records, denials, owners, pinning } = this.#components
    const { pin, size } = content
    const key = pinKey(cid)
    const options = this.#options
    const found = await state.lookup(cid, options)
    const current = found === 'damaged' ? undefined : found
    const saved = pin !== undefined && this.#init.includesOperator ? retentionOf(pin).claim : -Infinity
    const hasExpired = saved > -Infinity && this.#hasPassed(saved)
    const expiredClaim = this.#init.expired === true ? Infinity : -Infinity
    const claim = hasExpired ? expiredClaim : saved
    const isShallower =
      current !== undefined && pin !== undefined && retentionOf(current).isDirect && !retentionOf(pin).isDirect
    const lacksClaim = claim > -Infinity && (current === undefined || isRequested(current) || isShallower)
    const hasOwners = missing.requests.length > 0 || (await owners.exist(key))
    // A requested pin is restored even if the backup lacks its owners, which is no evidence that it had none.
    const isOrphan =
      pin !== undefined && isRequested(pin) && content.requests.length === 0 && !(await records.has(RELEASES, key))
    const reason = hasExpired && claim < 0 && current === undefined ? EXPIRED : missing.reason
    const lacksPin = current === undefined && pin !== undefined && (hasOwners || isOrphan)
    if (!lacksClaim && !lacksPin && missing.requests.length === 0)
      return { outcome: reason === '' ? 'present' : 'skipped', reason }
    if (this.#init.wasDenied(cid) || (await denials.denies(cid))) return { outcome: 'skipped', reason: 'it is denied' }
    if (found === 'damaged') throw unreadablePin(cid)
    const shards = current === undefined && pin?.type === 'meta-pin' ? await this.#findShards(pin, content) : undefined
    const outcome: Outcome = { outcome: 'restored', reason: shards?.length === 0 ? AS_REPLICAS : reason }
    if (this.#init.dryRun === true) return outcome

    // The release record is deleted first. It would stop the fetch of a pin whose requests have not arrived yet.
    if (missing.requests.length > 0) await records.change([RELEASES.delete(key)])
    if (current === undefined && pin !== undefined) {
      const owned = lacksClaim ? withRetention(pin, { claim, end: claim }) : asRequested(pin, policyNameOf(pin))
      await this.#create(hasOwners ? sharedPin(owned, Infinity) : owned, shards)
    } else if (current !== undefined) {
      if (missing.requests.length > 0) await pinning.pinRequested(cid, options)
      if (lacksClaim && pin !== undefined) await this.#addClaim(pin, claim, current)
    }
    if (size !== undefined && !(await records.has(SIZES, key))) await records.change([SIZES.put(key, { bytes: size })])
    return outcome
  }

  /** @param shards - the child pins of a sharded pin; empty if it must become a replicated pin */
  async #create(saved: Pin, shards: readonly Pin[] | undefined): Promise<void> {
    const { pinning, childPins, isMember } = this.#components
    // A pending replacement is dropped, because the backup can be older than the re-pin that has canceled it.
    const pin = withControl(saved, { replacedBy: undefined })
    if (shards?.length) return childPins.restore(pin, shards)
    const replicated: Pin = shards ? { ...pin, type: 'pin', mode: 'recursive', maxDepth: -1, reference: null } : pin
    const members = (pin.allocations ?? []).filter(isMember)
    const placed =
      members.length === (pin.allocations ?? []).length
        ? replicated
        : withMove({ ...replicated, allocations: [], userAllocations: members }, {})
    if (!(await pinning.restore(placed, this.#options)))
      throw new Error('another client has pinned it at the same time. Repeat the restore')
  }

  /** Adds the claim of the operator to a requested or direct pin, which keeps any later expiry. */
  async #addClaim({ cid, name, metadata }: Pin, claim: number, current: Pin): Promise<void> {
    const end = Math.max(claim, retentionOf(current).claim, current.expireAt.seconds)
    const changes: PinChanges = {
      expireAt: end === Infinity ? Time.ZERO : new Time(end),
      ...(isRequested(current) ? { name, metadata: clientMetadata(metadata) ?? {} } : { mode: 'recursive' })
    }
    await this.#components.pinning.change(cid, changes, { ...this.#options, create: true })
  }

  /** Returns the child pins of a sharded pin if members still store enough of them, and an empty array otherwise. */
  async #findShards(root: Pin, { shards: saved }: BackupContent): Promise<Pin[]> {
    const { state, ipfs, isMember } = this.#components
    const shards = await Promise.all(saved.map(async (pin) => (await state.get(pin.cid, this.#options)) ?? pin))
    const [clusterDag] = shards
    const hasMember = ({ allocations }: Pin): boolean => !allocations?.length || allocations.some(isMember)
    const isHeld = (pin: Pin): Promise<boolean> =>
      this.#probing(async () => {
        const read = { ...this.#options, timeout: PROBE.timeout }
        return hasMember(pin) && new IpfsContent(ipfs).getBlock(pin.cid, read).then(Boolean, () => false)
      })
    if (clusterDag?.cid.equals(root.reference) !== true || !shards.every(isChildPin)) return []
    // The allocations are checked before any block is read, so that no read has to time out after a total loss.
    if (shards.filter(hasMember).length <= shards.length / 2 || !(await isHeld(clusterDag))) return []
    const found = await Promise.all(shards.map(isHeld))
    const held = new Set(shards.filter((_, i) => found[i]).map(({ cid }) => pinKey(cid)))
    const manifest = await readManifest(ipfs, root, this.#options)
    return isReadableFrom((cid) => held.has(pinKey(cid)), shards, manifest) ? shards : []
  }

  async #write(requests: readonly PinRequest[]): Promise<void> {
    if (this.#init.dryRun === true || requests.length === 0) return
    await this.#components.records.change(requests.map((request) => REQUESTS.put(requestKey(request), request)))
  }

  /** @param time - Unix seconds */
  #hasPassed(time: number): boolean {
    return 1000 * time <= this.#components.removalGate.now()
  }
}

function removedSince(user: string): string {
  return `the user ${user} was removed after the backup`
}
