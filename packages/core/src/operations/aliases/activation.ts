import { Time } from '@ipfs-cluster/api'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Denials } from '../../access/denylist/index.ts'
import { SIZES, USERS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { ClusterContent } from '../../content/content.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Confirmations, Unconfirmed } from '../pin/confirmations.ts'
import type { Placements } from '../pin/placements.ts'
import type { PinRequests } from '../requests/index.ts'
import type { AliasTable } from './alias-table.ts'
import { inspect } from './inspection.ts'
import type { Inspection } from './inspection.ts'
import { compareRuns, isUnconfirmed, isVersion, wasReady, withTag } from './version.ts'
import type { Version } from './version.ts'

/** Milliseconds for which a request waits for confirmations. */
export const CONFIRM_TIMEOUT = 2000

export type Obstacle = Pick<Unconfirmed, 'reason' | 'hasError'>

export interface ActivationComponents {
  content: Pick<ClusterContent, 'open'>
  records: Records
  table: AliasTable
  requests: Pick<PinRequests, 'update'>
  state: Pick<PinState, 'get'>
  denials: Pick<Denials, 'denies'>
  placements: Pick<Placements, 'replicasFor'>
  confirmations: Pick<Confirmations, 'confirm'>
}

/** Marks versions as ready once they are replicated. Several peers can do so at the same time. */
export class Activation {
  readonly #components: ActivationComponents

  constructor(components: ActivationComponents) {
    this.#components = components
  }

  /** Confirms the latest run of a version, unless an obstacle remains. @throws if the content cannot be read */
  async activate(name: string, version: Version, options: AbortOptions): Promise<void> {
    const { requests, records, table } = this.#components
    if ((await this.#findObstacle(version, options)) !== undefined) return
    const { isEncrypted, encryptedSize = '', problem } = await this.inspect(name, version.cid, options)
    // Content that was given by its CID is read here for the first time, so only now can it mark the alias as
    // encrypted.
    if (isEncrypted && !version.alias.isEncrypted && table.history(name).newest?.id === version.id)
      await records.change(table.rules.set(name, { encrypt: true }))
    await requests.update(version, (stored) => {
      // A later run may have requested more replicas, so the result applies only to the run that was checked.
      if (!isVersion(stored) || !isUnconfirmed(stored) || compareRuns(stored.alias.order, version.alias.order) !== 0)
        return stored
      if (problem !== undefined) return { ...stored, failure: problem }
      const now = Time.now()
      const readyAt = wasReady(stored) ? stored.alias.readyAt : now
      // No restore, edit or incomplete run advances `succeededAt`. Otherwise, they would hide that a job fails.
      const isRun = stored.alias.isRepeated || !(wasReady(stored) || stored.alias.isEdit)
      const succeededAt = isRun && !stored.alias.isIncomplete ? now : stored.alias.succeededAt
      return withTag(stored, { readyAt, succeededAt, isRepeated: false, isRestored: false, isEncrypted, encryptedSize })
    })
  }

  /** @returns why a version is still unconfirmed; undefined if it is about to switch or to fail */
  async explain(name: string, version: Version, { signal }: AbortOptions): Promise<Obstacle | undefined> {
    const obstacle = await withDeadline(CONFIRM_TIMEOUT, signal, (end) =>
      this.#findObstacle(version, { signal: end })
    ).catch((err: unknown): Obstacle => ({ reason: `could not count the replicas: ${messageOf(err)}` }))
    if (obstacle !== undefined) return obstacle
    try {
      await withDeadline(CONFIRM_TIMEOUT, signal, (end) => this.inspect(name, version.cid, { signal: end }))
      return undefined
    } catch (err) {
      // A slow read is no error yet.
      const hasError = !(err instanceof DOMException)
      return { reason: `could not read the content to check it: ${messageOf(err)}`, hasError }
    }
  }

  /**
   * Inspects the content of a version. Content that has been ready is not read again, so that a rollback depends on no
   * IPFS node.
   *
   * @throws if the content cannot be read
   */
  async inspect(name: string, cid: CID, options: AbortOptions): Promise<Inspection> {
    const { table, content } = this.#components
    const known = table.history(name).versions.find((each) => each.cid.equals(cid) && wasReady(each))
    if (known === undefined) return inspect(content, cid, options)
    return { isEncrypted: known.alias.isEncrypted, encryptedSize: known.alias.encryptedSize }
  }

  /** @returns undefined if a version has the replicas that it requests, and can become current */
  async #findObstacle(version: Version, options: AbortOptions): Promise<Obstacle | undefined> {
    const { state, confirmations, records, denials, placements } = this.#components
    const { cid, owner } = version
    if (await denials.denies(cid)) return { reason: 'the CID is on a denylist', hasError: true }
    const pin = await state.get(cid, options)
    if (pin === undefined || (pin.type === 'pin' && pin.maxDepth === 0))
      return { reason: 'the pinset has no recursive pin for the CID' }
    const unconfirmed = await confirmations.confirm(pin, { ...options, replicas: placements.replicasFor(version, pin) })
    if (unconfirmed !== undefined) return { ...unconfirmed, reason: `too few replicas: ${unconfirmed.reason}` }
    // The size must be recorded first, or a version above the quota could prune its predecessors before it fails.
    const hasQuota = ((await records.get(USERS, owner))?.maxBytes ?? 0) > 0
    return hasQuota && !(await records.has(SIZES, pinKey(cid))) ? { reason: 'the size is being measured' } : undefined
  }
}
