/**
 * Keeps the IPNS names of aliases alive.
 *
 * States: a record is *signed* after a change of the current version, and again long before it expires. The gateways
 * serve it from then on. It is *published* once an IPFS node has sent it to its network.
 *
 * Invariant: only a change raises the sequence number, so a stale peer or a restored backup cannot roll a name back.
 *
 * Restart: keys, signed records and the outcome of their publication are records, so any peer can continue.
 */
import type { PeerId } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'
import type { Records } from '../consensus/records/index.ts'
import type { RemovalGate } from '../members/removal-gate.ts'
import type { AliasTable, Publishing } from '../operations/aliases/index.ts'
import { RELEASE_RETENTION } from '../operations/pin/defaults.ts'
import type { Controller, Queue } from './runtime/index.ts'

/**
 * Capacity of the queues. Names stay queued between their renewals, so it must fit the names of the cluster and of many
 * users.
 */
const MAX_NAMES = 100_000

/** Milliseconds between two checks of whether a newer record in the network has expired. */
const RECHECK_INTERVAL = 10 * 60_000

export interface IpnsComponents {
  peerId: PeerId
  records: Records
  table: AliasTable
  publishing: Pick<Publishing, 'signingTime' | 'sign' | 'unannounced' | 'announce' | 'publishers'>
  removalGate: Pick<RemovalGate, 'allows'>
}

/** Signs records. Deletes the key of a removed alias when the alias has long left the trash. */
export function ipnsSigningController({ records, table, publishing, removalGate }: IpnsComponents): Controller {
  const deletionTime = (name: string): number | undefined => {
    const key = table.ipns.key(name)
    if (key === undefined || key.removedAt.isZero || table.history(key.alias).newest !== undefined) return undefined
    return key.removedAt.toMilliseconds() + RELEASE_RETENTION
  }
  return {
    name: 'ipns-signing',
    needs: ['records'],
    capacity: MAX_NAMES,
    takeoverAfter: 3000,
    backoff: { initial: 1000, max: 60_000 },
    watch: (queue) => watchNames(table, queue),
    keys: () => table.ipns.names(),
    async reconcile(name, { signal, age, coordinates }) {
      const deadline = deletionTime(name)
      const dueAt = deadline ?? publishing.signingTime(name)
      if (dueAt === undefined) return
      const after = dueAt - Date.now()
      // The time for a takeover starts when the work is due.
      age(after > 0 ? 'idle' : 'due')
      if (after > 0) return { after }
      const publishers = publishing.publishers()
      if (!coordinates(CID.parse(name), publishers === 'none' ? [] : publishers)) return 'wait'
      if (deadline === undefined) await publishing.sign(name)
      else if ((await removalGate.allows({ deadline, signal })) && deletionTime(name) === deadline)
        await records.change(table.ipns.delete(name))
      return 'wait'
    }
  }
}

/** Publishes signed records. This controller has its own queue, so that a slow network cannot delay the gateways. */
export function ipnsPublishingController({ peerId, table, publishing }: IpnsComponents): Controller {
  return {
    name: 'ipns-publishing',
    needs: ['records'],
    capacity: MAX_NAMES,
    takeoverAfter: 60_000,
    watch: (queue) => watchNames(table, queue),
    keys: () => table.ipns.names().filter((name) => publishing.unannounced(name) !== undefined),
    async reconcile(name, { signal, coordinates }) {
      const signed = publishing.unannounced(name)
      if (signed === undefined) return
      const publishers = publishing.publishers()
      if (publishers !== 'none' && !publishers.includes(peerId)) return 'wait'
      if (!coordinates(CID.parse(name), publishers === 'none' ? [] : publishers)) return 'wait'
      await publishing.announce(signed, { signal })
      return publishing.unannounced(name) && { after: RECHECK_INTERVAL }
    }
  }
}

function watchNames(table: AliasTable, queue: Queue): () => void {
  const subscriptions = [
    table.ipns.changes.on('change', (name) => queue.add(name)),
    table.changes.on('change', (alias) => {
      for (const { name } of table.ipns.keysOf(alias)) queue.add(name)
    })
  ]
  return () => subscriptions.forEach((unsubscribe) => unsubscribe())
}
