/**
 * Every surface gives the same answer to "is this pin stored?". A pin is stored if its minimum number of intact replicas
 * are on distinct IPFS nodes of peers that are up, and one of those peers is trusted. A sharded pin needs every shard.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { parseCid } from '@ipfs-cluster/api'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { replicasOf } from '../../packages/console/src/logic/replicas.ts'
import { clientOf } from '../harness/client.ts'
import { printed } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { call } from '../harness/public-network.ts'
import { until, untilEqual } from '../harness/until.ts'
import { SituationBed, statusOf } from './situation-bed.shared.ts'
import type { PeerStatus, Role, Row, Situation, Status } from './situation-bed.shared.ts'

// prettier-ignore
export const SITUATIONS: readonly Situation[] = [
  { name: 'healthy',                  isStored: true,  min: 2, holders: ['main', 'second'] },
  { name: 'too few replicas',         isStored: false, min: 2, holders: ['main', 'isolated'] },
  { name: 'a failed spare replica',   isStored: true,  min: 1, holders: ['main', 'isolated'] },
  { name: 'a shared node',            isStored: false, min: 2, holders: ['second', 'twin'] },
  { name: 'damage',                   isStored: false, min: 1, holders: ['main'], fault: 'damage' },
  { name: 'an accepted loss',         isStored: false, min: 1, holders: ['main'], fault: 'accepted loss' },
  { name: 'only an untrusted holder', isStored: false, min: 1, holders: ['follower', 'isolated'] },
  { name: 'a needed peer is down',    isStored: false, min: 2, holders: ['main', 'down'] },
  { name: 'a spare peer is down',     isStored: true,  min: 1, holders: ['main', 'down'] },
  { name: 'healthy shards',           isStored: true,  min: 1, holders: ['main'], isSharded: true },
  { name: 'a damaged shard',          isStored: false, min: 1, holders: ['main'], isSharded: true, fault: 'damage' },
  { name: 'a Go holder',              isStored: true,  min: 2, holders: ['main', 'go'] },
  { name: 'too few with a Go holder', isStored: false, min: 2, holders: ['go', 'isolated'] }
]

/** The states of `pin ls --replicas` in which a pin is not known to be stored. */
const ALARMS = ['under_replicated', 'unavailable', 'never_stored', 'uncertain'] as const

/** Time limit of a wait for a pin that is not stored. A pin that is stored gets as long as it needs. */
const timeoutOf = ({ isStored }: Situation): string => `--wait-timeout=${isStored ? '2m' : '10s'}`

/** Only requests refuse an accepted loss. Health, moves and releases treat it like a stored pin. */
const isTolerated = ({ isStored, fault }: Situation): boolean => isStored || fault === 'accepted loss'

const canFetch = (role: Role): boolean => role !== 'isolated' && role !== 'down'

/** Declares one test for each surface. Their failures name the situations that differ. */
export function testSituations(situations: readonly Situation[]): void {
  const bed = new SituationBed()
  beforeAll(() => bed.arrange(situations), 600_000)
  afterAll(() => bed[Symbol.asyncDispose]())
  const main = (): Peer => bed.peer('main')

  async function column<T>(cell: (row: Row) => T | Promise<T>): Promise<Record<string, T>> {
    return Object.fromEntries(await Promise.all(bed.rows.map(async (row) => [row.name, await cell(row)] as const)))
  }

  const stored = (): Promise<Record<string, boolean>> => column(({ isStored }) => isStored)

  it('the bytes in the nodes', async () => {
    expect(await column(({ observed, min }) => bed.hasBytes(observed, min))).toEqual(await stored())
  })

  it('health', async () => {
    const listed = async (states: string): Promise<string[]> =>
      (await printed<Status>(main(), `pin ls --replicas ${states}`)).map(({ cid }) => cid)
    await untilEqual(
      async () => {
        const alarms = await listed(ALARMS.join())
        return column(({ observed: { cid, shards } }) => ![cid, ...shards].some((each) => alarms.includes(each)))
      },
      await column(isTolerated)
    )

    for (const report of ['overview', 'safety']) {
      const differences = async (): Promise<string[]> => {
        const { stdout } = await main().ctl('--enc=json', report)
        const { pins } = JSON.parse(stdout) as { pins: Record<string, number> }
        const counts = await Promise.all(ALARMS.map(async (state) => (await listed(state)).length))
        return ALARMS.flatMap((state, i) =>
          pins[state] === counts[i] ? [] : `${report} counts ${pins[state]} ${state}, but ${counts[i]} are listed`
        )
      }
      await untilEqual(differences, [])
    }
  })

  it('the status of one CID', async () => {
    const reported = async ({ observed: { cid, shards }, holders, isSharded }: Row): Promise<string[]> => {
      const requests = (isSharded ? shards : [cid]).map((each) => printed<Status>(main(), `status ${each}`))
      const statuses = (await Promise.all(requests)).flat()
      return holders.filter((role) => statuses.every((each) => each.peer_map[bed.peer(role).id]?.status === 'pinned'))
    }
    const intact = async ({ observed, holders }: Row): Promise<string[]> => {
      const storing = await bed.storing(observed.cid)
      return holders.filter((role) => storing.includes(role))
    }
    expect(await column(reported)).toEqual(await column(intact))
  })

  const hasGoPeer = situations.some(({ holders }) => holders.includes('go'))
  it.each(hasGoPeer ? (['main', 'go'] as const) : (['main'] as const))('the status listings of %s', async (role) => {
    const asked = bed.peer(role)
    const differences = async (): Promise<string[]> => {
      const found: string[] = []
      const [all, pinned, failed] = await Promise.all(
        ['status', 'status --filter pinned', 'status --filter pin_error'].map((each) => printed<Status>(asked, each))
      )
      for (const { name, observed, holders, isSharded } of bed.rows) {
        // As in the Go release, the root of shards is `remote` by itself, and `sharded` in listings.
        for (const cid of isSharded ? observed.shards : [observed.cid]) {
          const [own, ours] = await Promise.all([statusOf(asked, cid), statusOf(main(), cid)])
          for (const { id } of holders.filter((each) => each !== 'down').map((each) => bed.peer(each))) {
            const { status } = ours[id]!
            const listedIn = (listing?: Status[]): string | undefined =>
              listing?.find((each) => each.cid === cid)?.peer_map[id]?.status
            const actual = [own[id]?.status, listedIn(all), listedIn(pinned), listedIn(failed)]
            const expected = [
              status,
              status,
              ...['pinned', 'pin_error'].map((each) => (each === status ? each : undefined))
            ]
            if (!isDeepStrictEqual(actual, expected)) found.push(`${name}: ${status}, but ${JSON.stringify(actual)}`)
          }
        }
      }
      return found
    }
    // The retries of a failed pin change its status between two requests.
    await untilEqual(differences, [])
  })

  it('an accepted loss is a pin_error with its own field, and is not retried', async () => {
    const { observed } = bed.rows.find(({ fault }) => fault === 'accepted loss')!
    const accepted = async (): Promise<PeerStatus> => (await statusOf(main(), observed.cid))[main().id]!
    const before = await accepted()
    expect(before).toMatchObject({ status: 'pin_error', accepted_loss: 1 })
    const listing = await printed<Status>(main(), 'status --filter error')
    const withLoss = listing.filter(({ peer_map: peers }) => peers[main().id]?.accepted_loss !== undefined)
    expect(withLoss.map(({ cid }) => cid)).toContain(observed.cid)
    const damaged = bed.rows.find(({ fault, isSharded }) => fault === 'damage' && !isSharded)!
    expect(withLoss.map(({ cid }) => cid)).not.toContain(damaged.observed.cid)

    // The retries of a pin that really fails measure the time.
    const failing = bed.rows.find(({ holders }) => holders.includes('isolated'))!
    const attempts = async (): Promise<number> =>
      (await statusOf(main(), failing.observed.cid))[bed.peer('isolated').id]!.attempt_count
    const first = await attempts()
    await until(async () => (await attempts()) >= first + 2)
    expect(await accepted()).toMatchObject({ status: 'pin_error', attempt_count: before.attempt_count })
  })

  it('pin add --wait', async () => {
    const results = await column(async (row) => {
      const { min, holders, requested } = row
      const flags = [
        `--rmin=${min}`,
        `--rmax=${holders.length}`,
        `--allocations=${holders.map((role) => bed.peer(role).id).join()}`
      ]
      const { code, stdout, stderr } = await main().ctl('pin', 'add', '--wait', timeoutOf(row), ...flags, requested.cid)
      // As in the Go release, a request by CID cannot repeat a sharded upload.
      if (row.isSharded) expect(stdout + stderr).toContain('cannot repin CID with different tracking method')
      return { isStored: code === 0, hasBytes: await bed.hasBytes(requested, min) }
    })
    // The request replaces a peer that is down, which may or may not complete the pin.
    const expected = await column(({ name, isStored, holders, isSharded }) => {
      const hasBytes = holders.includes('down') ? results[name]!.hasBytes : isStored
      return { isStored: hasBytes && !isSharded, hasBytes }
    })
    expect(results).toEqual(expected)
  })

  it('pin import --wait', async () => {
    const isComplete = async (row: Row): Promise<boolean> => {
      const file = join(bed.directory, row.observed.cid)
      writeFileSync(file, row.observed.cid)
      const { code, stdout } = await main().ctl('--enc=json', 'pin', 'import', '--from', file, '--wait', timeoutOf(row))
      expect([row.name, JSON.parse(stdout)]).toMatchObject([row.name, { listed: 1, complete: code === 0 ? 1 : 0 }])
      return code === 0
    }
    expect(await column(isComplete)).toEqual(await stored())
  })

  it('the IPFS proxy with wait_for_pins', async () => {
    const read = async (): Promise<Record<string, unknown>> => {
      const listing = String(await call(main().ipfsProxy, 'pin/ls'))
      return column(async ({ observed: { cid } }) => ({
        one: (await fetch(`${main().ipfsProxy}/pin/ls?arg=${cid}`, { method: 'POST' })).ok,
        listing: listing.includes(cid)
      }))
    }
    // The proxy omits a pin while a holder is slow to respond.
    await untilEqual(read, await column(({ isStored }) => ({ one: isStored, listing: isStored })))
  })

  it('the Pinning Service API', async () => {
    const get = async <T>(path: string): Promise<T> => (await (await fetch(`${bed.pinningService}${path}`)).json()) as T
    const listed = async (statuses: string): Promise<string[]> => {
      const { results } = await get<{ results: { pin: { cid: string } }[] }>(`/pins?limit=1000&status=${statuses}`)
      return results.map(({ pin }) => pin.cid)
    }
    const read = async (): Promise<Record<string, unknown>> => {
      const [pinned, others] = await Promise.all([listed('pinned'), listed('queued,pinning,failed')])
      return column(async ({ observed: { cid } }) => ({
        isPinned: (await get<{ status?: string }>(`/pins/${cid}`)).status === 'pinned',
        listings: [pinned.includes(cid), others.includes(cid)]
      }))
    }
    // Shards without parity are not pins of this API.
    const expected = await column(({ isStored, isSharded }) =>
      isSharded
        ? { isPinned: false, listings: [false, false] }
        : { isPinned: isStored, listings: [isStored, !isStored] }
    )
    expect(await read()).toEqual(expected)
  })

  it('the page of a pin in the console', async () => {
    const isShownAsStored = async ({ observed, min }: Row): Promise<boolean> => {
      const info = await clientOf(main()).explain(parseCid(observed.cid), { counted: true })
      if (info.shards !== undefined) return info.shards.state === 'stored'
      return replicasOf(info).filter(({ state }) => state === 'there').length >= min
    }
    expect(await column(isShownAsStored)).toEqual(await stored())
  })

  it('a move releases the former holder', async () => {
    const former = bed.peer('former')
    const read = async (): Promise<Record<string, boolean>> => {
      await call(former.ipfsRpc, 'repo/gc')
      return column(async ({ moved }) => !(await bed.storing(moved.witness)).includes('former'))
    }
    // A replica can stay only for the right reason once the holders have fetched all that they can.
    for (const { moved, holders, fault } of bed.rows) {
      const able = holders.filter((role) => canFetch(role) && fault !== 'damage')
      await untilEqual(
        async () => (await bed.storing(moved.witness)).filter((role) => able.includes(role)).sort(),
        able.toSorted()
      )
    }
    // A move is stricter than the minimum: it waits for every replica of the new policy.
    await untilEqual(read, await column((row) => isTolerated(row) && row.holders.every(canFetch)))
  })
}
