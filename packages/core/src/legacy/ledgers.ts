/**
 * Migrates the ledgers of the mains up to dc76407a. Each step deletes an entry only after its successor is on disk, and
 * changes nothing if it is repeated.
 */
import { isPeerId, SchedulingFact } from '@ipfs-cluster/api'
import type { JsonObject, PeerId } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { Facts } from '../members/trust/facts.ts'
import { ledgerPrefix } from '../state/ledger.ts'

/** The scheduling states by peer ID: `marks` up to 564076a1, and `scheduling` afterwards. */
const SCHEDULING_PREFIXES = [`${OWN_PREFIX}/marks/`, `${OWN_PREFIX}/scheduling/`]

/** The known members of 564076a1 and fe4d6e92. */
const MEMBERS_KEY = `${OWN_PREFIX}/members`

export interface LedgerMigrationComponents {
  log: Logger
  datastore: Datastore
  /** Undefined on a follower, which gets all facts from the trusted peers. */
  facts: Pick<Facts, 'add'> | undefined
}

/** Never rejects, because a full disk must not prevent a start. The next start repeats a step that has failed. */
export async function migrateLedgers(components: LedgerMigrationComponents): Promise<void> {
  for (const migrate of [migrateScheduling, migrateMembers])
    await migrate(components).catch((err: unknown) =>
      components.log.error(`could not convert a ledger of an earlier version: ${messageOf(err)}. Restart the peer`)
    )
}

/** Moves cordons, drains and maintenance into the cluster facts, where a later change wins by its version. */
async function migrateScheduling({ log, datastore, facts }: LedgerMigrationComponents): Promise<void> {
  if (facts === undefined) return
  for (const prefix of SCHEDULING_PREFIXES) {
    const entries = (await Array.fromAsync(datastore.entries({ prefix }))).flat()
    if (entries.length === 0) continue
    const scheduling: Record<PeerId, SchedulingFact> = {}
    for (const { key, value } of entries) {
      const peer = key.slice(prefix.length)
      const fact = isPeerId(peer) ? readSchedulingState(value) : undefined
      if (fact === undefined) log.warn(`ignored the malformed scheduling state of ${peer}`)
      else scheduling[peer] = fact
    }
    await facts.add({ scheduling })
    await datastore.batch(
      entries.map(({ key }) => ({ type: 'del', key })),
      { sync: true }
    )
  }
}

function readSchedulingState(value: Uint8Array): SchedulingFact | undefined {
  try {
    const { kind, at, until, toMinimum, pins } = JSON.parse(Buffer.from(value).toString()) as JsonObject
    const fact = SchedulingFact.fromJSON({ version: at, kind, at, until, to_minimum: toMinimum, pins })
    return fact.at > 0 ? fact : undefined
  } catch {
    return undefined
  }
}

/** Moves the members into their ledger, and turns the `role` that dc76407a stored into a declaration. */
async function migrateMembers({ datastore }: LedgerMigrationComponents): Promise<void> {
  const key = `${ledgerPrefix('members')}all`
  const [current, earlier] = await datastore.getMany([key, MEMBERS_KEY])
  const text = Buffer.from(current ?? earlier ?? []).toString()
  if (earlier === undefined && !text.includes('"role"')) return
  const members = JSON.parse(text) as JsonObject[]
  if (earlier === undefined && members.every(({ role }) => role === undefined)) return
  const declared = members.map(({ role, ...member }) => ({ ...(role && { declaration: { role } }), ...member }))
  await datastore.batch(
    [
      { type: 'put', key, value: Buffer.from(JSON.stringify(declared)) },
      { type: 'del', key: MEMBERS_KEY }
    ],
    { sync: true }
  )
}
