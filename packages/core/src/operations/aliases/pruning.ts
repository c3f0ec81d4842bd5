import { Time } from '@ipfs-cluster/api'
import type { AliasRules, PeerId, RetentionChanges } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { REMOVED_VERSIONS, removedVersionKey, VERSION_NUMBERS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { SETTLING_TIME } from '../../members/defaults.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { PinState } from '../../state/index.ts'
import type { PinRequests } from '../requests/index.ts'
import type { AliasTable } from './alias-table.ts'
import type { VersionCosts } from './costs.ts'
import { withoutRules } from './deployment.ts'
import { orphanedBy } from './forks.ts'
import type { History } from './history.ts'
import { isLive, isReady, isVersion, withTag } from './version.ts'
import type { Version } from './version.ts'

export interface PruningComponents {
  records: Records
  table: AliasTable
  costs: Pick<VersionCosts, 'rebase'>
  requests: Pick<PinRequests, 'update' | 'remove'>
  removalGate: Pick<RemovalGate, 'allows' | 'now'>
  state: Pick<PinState, 'get'>
  livePeers: () => readonly PeerId[]
  /** See `PeerDirectory.isDurable`. */
  isDurable: (peer: PeerId) => boolean
}

/** The only code that removes versions. Aliases are identified by their full names. */
export class Pruning {
  readonly #components: PruningComponents

  constructor(components: PruningComponents) {
    this.#components = components
  }

  /** True if {@link prune} has work, by the clock of this peer. */
  isDue(name: string): boolean {
    const { table } = this.#components
    const history = table.history(name)
    if (table.rules.hasUnknown(name)) return false
    return history.lowering.length > 0 || history.obsolete(Date.now()).length > 0
  }

  /**
   * Applies the lowered rules of the replicated versions, and removes the versions that no rule keeps. Several peers
   * can do so at the same time.
   *
   * @param lowered - further rules to lower first
   * @returns false if the removal gate is closed
   */
  async prune(name: string, options: AbortOptions, lowered?: RetentionChanges): Promise<boolean> {
    const { records, table, requests, costs, removalGate } = this.#components
    if (table.rules.hasUnknown(name) || (lowered === undefined && !this.isDue(name))) return true
    if (!(await removalGate.allows(options))) return false
    for (const { alias } of table.history(name).lowering) await this.#lower(name, alias.lowered ?? {})
    if (lowered !== undefined) await this.#lower(name, lowered)
    const now = removalGate.now()
    const history = table.history(name)
    const obsolete = await this.#removable(history, now, options)
    await costs.rebase(history, history.without(obsolete), options)
    await this.#supersedeParents(name, obsolete)
    await records.change(await this.#keepNumbers(name, obsolete))
    // The oldest version is removed first, because an edit that has lost its child looks like a fork.
    for (const version of obsolete.toReversed()) {
      const isObsolete = (): boolean => {
        const stillObsolete = table.history(name).obsolete(now)
        return stillObsolete.some(({ id }) => id === version.id)
      }
      await requests.update(version, (stored) => (isObsolete() ? undefined : stored))
    }
    return true
  }

  /** Cancels the pending lowering of `rules` in all versions, because a later request has set those rules. */
  async cancelLowering(name: string, rules: RetentionChanges | undefined): Promise<void> {
    const { table, requests } = this.#components
    for (const version of table.history(name).versions.filter(({ alias }) => alias.lowered !== undefined))
      await requests.update(version, (stored) =>
        isVersion(stored) ? withTag(stored, { lowered: withoutRules(stored.alias.lowered, rules) }) : stored
      )
  }

  /** Moves a version that is not the published one to the trash. */
  async removeVersion(name: string, version: Version, options: AbortOptions): Promise<void> {
    const { records, table, requests, costs } = this.#components
    const history = table.history(name)
    await costs.rebase(history, history.without([version]), options)
    await this.#supersedeParents(name, [version])
    await records.change([
      ...trashed([version].filter(isLive), undefined),
      ...(await this.#keepNumbers(name, [version]))
    ])
    await requests.remove([version])
  }

  /**
   * Moves all versions to the trash, with the rules. The rules stay in force for a version that was added concurrently.
   */
  async removeAll(name: string): Promise<void> {
    const { records, table, requests } = this.#components
    const { versions, published, rules } = table.history(name)
    const saved = versions.filter((version) => isLive(version) || version === published)
    await records.change([...trashed(saved, rules), ...(await this.#keepNumbers(name, versions))])
    // The published version goes last, so that an interruption cannot publish an older one.
    await requests.remove(versions.filter((version) => version !== published))
    await requests.remove(versions)
  }

  /** Returns the obsolete versions, except those that only a version with settling replicas has made obsolete. */
  async #removable(history: History, now: number, options: AbortOptions): Promise<Version[]> {
    const { state, livePeers, isDurable } = this.#components
    const obsolete = history.obsolete(now)
    const settling: Version[] = []
    for (const version of history.versions) {
      if (!isReady(version) || Math.abs(now - version.alias.readyAt.toMilliseconds()) >= SETTLING_TIME) continue
      const allocations = (await state.get(version.cid, options))?.allocations ?? []
      const holders = livePeers().filter((peer) => allocations.length === 0 || allocations.includes(peer))
      if (!holders.every(isDurable)) settling.push(version)
    }
    if (settling.length === 0) return obsolete
    const unneeded = new Set(history.without(settling).obsolete(now))
    return obsolete.filter((version) => unneeded.has(version))
  }

  async #supersedeParents(name: string, removed: readonly Version[]): Promise<void> {
    const { table, requests } = this.#components
    for (const parent of orphanedBy(table.history(name).versions, removed))
      await requests.update(parent, (stored) => (isVersion(stored) ? withTag(stored, { isSuperseded: true }) : stored))
  }

  async #lower(name: string, rules: RetentionChanges): Promise<void> {
    await this.#components.records.change(this.#components.table.rules.set(name, rules))
    await this.cancelLowering(name, rules)
  }

  async #keepNumbers(name: string, removed: readonly Version[]): Promise<Change[]> {
    const { records, table } = this.#components
    const { highestNumber: value } = table.history(name)
    if (!removed.some(({ alias }) => alias.number === value)) return []
    const stored = await records.get(VERSION_NUMBERS, name)
    return (stored?.value ?? 0) < value ? [VERSION_NUMBERS.put(name, { value })] : []
  }
}

/**
 * Records removed versions for the trash. A release record lists only the last owners of a CID, so the trash would
 * otherwise miss a version whose content has other owners.
 */
function trashed(versions: readonly Version[], rules: AliasRules | undefined): Change[] {
  const at = Time.now()
  return versions.map((version) => REMOVED_VERSIONS.put(removedVersionKey(version), { at, version, rules }))
}
