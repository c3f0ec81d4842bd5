/**
 * Activates and prunes the versions of aliases, and follows names.
 *
 * States: a version is *pending* until its content is replicated, then *ready*, and *obsolete* once no retention rule
 * keeps it. The newest ready version is *current*. A version that its owner has removed can be restored for a while. An
 * alias that follows a name gets a new version when two lookups in a row agree on another CID. The peer that created
 * the newest version acts first: it receives the version first, and its IPFS node can resolve the name.
 *
 * Invariant: the current version is never pruned, and only replicated content that a gateway can serve becomes current.
 *
 * Restart: the versions are records. Only the result of the previous lookup is lost.
 */
import type { FollowedName, RemovedVersion } from '@ipfs-cluster/api'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { FOLLOW_FAILURES, REMOVED_VERSIONS, removedVersionKey, REQUESTS } from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'
import type { RemovalGate } from '../members/removal-gate.ts'
import { optionsOf } from '../operations/aliases/deployment.ts'
import { fullName, parseAliasName } from '../operations/aliases/index.ts'
import type { Aliases, AliasTable } from '../operations/aliases/index.ts'
import { isVersion, versionId } from '../operations/aliases/version.ts'
import type { Version } from '../operations/aliases/version.ts'
import { RELEASE_RETENTION } from '../operations/pin/defaults.ts'
import type { Pinning } from '../operations/pin/pinning.ts'
import type { PinRequests } from '../operations/requests/index.ts'
import type { Controller } from './runtime/index.ts'

/** Maximum milliseconds until the first lookup after a start, and until the lookup that confirms a change. */
const MAX_LOOKUP_DELAY = 30_000
const LOOKUP_TIMEOUT = 60_000

const MAX_ERROR_LENGTH = 500

/** Capacity of the queue. Followed aliases stay in it, so it must fit the aliases of the cluster and of many users. */
const MAX_FOLLOWED = 100_000

/** Milliseconds that the peer that removes a version gets to finish the removal. */
const REMOVAL_DELAY = 3000

export interface AliasComponents {
  records: Records
  table: AliasTable
  aliases: Pick<Aliases, 'hasWork' | 'reconcile' | 'deploy'>
  pinning: Pick<Pinning, 'resolve'>
}

export interface RemovedVersionComponents extends Pick<AliasComponents, 'records' | 'table'> {
  requests: Pick<PinRequests, 'update'>
  removalGate: Pick<RemovalGate, 'allows'>
}

export function aliasController({ table, aliases }: Pick<AliasComponents, 'table' | 'aliases'>): Controller {
  const hasWork = (name: string): boolean => aliases.hasWork(name)
  const backoff = { initial: 50, max: 10_000 }
  return {
    name: 'aliases',
    needs: ['records'],
    takeoverAfter: 3000,
    backoff,
    watch: (queue) => table.changes.on('change', (name) => void (hasWork(name) && queue.add(name, backoff.initial))),
    keys: () => table.names().filter(hasWork),
    async reconcile(name, { signal, age, coordinates }) {
      const { newest } = table.history(name)
      if (newest === undefined) return
      // A new version resets the backoff.
      age(`${newest.id} ${newest.alias.order.started}`)
      if (coordinates(newest.cid, [newest.alias.peer])) await aliases.reconcile(name, { signal })
      return hasWork(name) ? 'wait' : undefined
    }
  }
}

/**
 * Completes the removals of versions. A peer can stop during a removal, and a concurrent change of a version, such as
 * its activation, wins over the removal. Deletes the record of a removal when its content has long left the trash.
 */
export function removedVersionController({
  records,
  table,
  requests,
  removalGate
}: RemovedVersionComponents): Controller {
  const deadlineOf = ({ at }: RemovedVersion): number => at.toMilliseconds() + RELEASE_RETENTION
  const isBack = ({ version }: RemovedVersion): boolean =>
    isVersion(version) && table.history(nameOf(version)).versions.some((stored) => isSameRun(stored, version))
  return {
    name: 'removed-versions',
    needs: ['records'],
    takeoverAfter: REMOVAL_DELAY,
    watch: (queue) =>
      records.events.on('change', ({ key, after }) => {
        const version = REQUESTS.decode(key, after) ?? REMOVED_VERSIONS.decode(key, after)?.version
        if (isVersion(version)) queue.add(removedVersionKey(version), REMOVAL_DELAY)
      }),
    async *keys({ signal }) {
      for await (const batch of records.list(REMOVED_VERSIONS, { signal }))
        yield* batch.filter(([, each]) => deadlineOf(each) <= Date.now() || isBack(each)).map(([id]) => id)
    },
    async reconcile(id, { signal, coordinates }) {
      const removed = await records.get(REMOVED_VERSIONS, id)
      if (removed === undefined || !isVersion(removed.version)) return
      const { version } = removed
      if (isBack(removed)) {
        if (!coordinates(version.cid) || !(await removalGate.allows({ signal }))) return 'wait'
        if (!(await records.has(REMOVED_VERSIONS, id))) return
        return requests.update(version, (stored) =>
          isVersion(stored) && isSameRun(stored, version) ? undefined : stored
        )
      }
      const deadline = deadlineOf(removed)
      if (deadline <= Date.now() && coordinates(version.cid) && (await removalGate.allows({ deadline, signal })))
        await records.change([REMOVED_VERSIONS.delete(id)])
    }
  }
}

/** True unless a run or a restore has renewed a version. */
function isSameRun(a: Version, b: Version): boolean {
  return a.id === b.id && a.alias.renewedAt.toString() === b.alias.renewedAt.toString()
}

function nameOf({ owner, alias }: Version): string {
  return fullName({ owner, name: alias.name })
}

/** Looks up the followed names. This controller has its own queue, so that slow lookups cannot delay a deployment. */
export function aliasLookupController({ records, table, aliases, pinning }: AliasComponents): Controller {
  /**
   * Changed CIDs that await a second lookup. A lookup returns no sequence number, so a stale record looks like a
   * change.
   */
  const candidates = new WeakMap<Version, CID>()

  async function lookUp(name: string, newest: Version, follow: FollowedName, signal: AbortSignal): Promise<void> {
    const previous = candidates.get(newest)
    candidates.delete(newest)
    const cid = await withDeadline(LOOKUP_TIMEOUT, signal, (end) => pinning.resolve(follow.path, { signal: end }))
    if (cid.equals(newest.cid)) return
    candidates.set(newest, cid)
    const deployment = { options: optionsOf(newest), author: newest.alias.author, follow, ifNewest: newest }
    if (cid.equals(previous)) await aliases.deploy(parseAliasName(name), cid, deployment, { signal })
  }

  return {
    name: 'alias-lookups',
    capacity: MAX_FOLLOWED,
    watch(queue) {
      const schedule = (name: string): void => {
        const follow = table.history(name).newest?.alias.follow
        if (follow !== undefined) queue.add(name, Math.min(follow.interval * 1000, MAX_LOOKUP_DELAY))
      }
      for (const name of table.names()) schedule(name)
      return table.changes.on('change', schedule)
    },
    keys: () => table.names().filter((name) => table.history(name).newest?.alias.follow !== undefined),
    async reconcile(name, { signal, coordinates }) {
      const { newest } = table.history(name)
      if (newest?.alias.follow === undefined) return
      const interval = newest.alias.follow.interval * 1000
      if (!coordinates(newest.cid, [newest.alias.peer])) return { after: interval }
      const hadCandidate = candidates.has(newest)
      const error = await lookUp(name, newest, newest.alias.follow, signal).catch((err: unknown) =>
        messageOf(err).slice(0, MAX_ERROR_LENGTH)
      )
      signal.throwIfAborted()
      // A record lets every peer report the failure. It is written once, however long the failure lasts.
      const recorded = await records.get(FOLLOW_FAILURES, name)
      const version = versionId(newest)
      if (error === undefined && recorded !== undefined) await records.change([FOLLOW_FAILURES.delete(name)])
      if (error !== undefined && recorded?.version !== version)
        await records.change([FOLLOW_FAILURES.put(name, { version, error })])
      return { after: candidates.has(newest) && !hadCandidate ? Math.min(interval / 4, MAX_LOOKUP_DELAY) : interval }
    }
  }
}
