import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'
import { untilPinsetsMatch, pinMany } from '../harness/pins.ts'
import { until } from '../harness/until.ts'
import { INVALID_KEY, UNREADABLE, cidsOf, giveEntries } from './invalid-entries.shared.ts'

let cluster: TestCluster
let host: Peer
let member: Peer
let pins: readonly string[]

/** Two peers, of which one has brought entries that no peer makes. */
beforeAll(async () => {
  cluster = new TestCluster()
  host = await cluster.add()
  pins = await pinMany(host, 'good', 3)
  member = await cluster.make()
  await giveEntries(member)
  await cluster.join(member)
  await host.daemon.waitFor(/\tWARN\tcrdt\t-\tignored the invalid pinset entry ".*forged/)
  await untilPinsetsMatch([host, member], pins, 20_000)
})

afterAll(async () => cluster[Symbol.asyncDispose]())

it('invalid pinset entries do not hide valid pins and can be removed', async () => {
  for (const path of ['/allocations', '/pins']) {
    expect(await cidsOf(host, path)).toEqual([...pins].sort())
  }
  expect(await cidsOf(host, '/pins?limit=10')).toEqual([...pins, ...UNREADABLE.map(String)].sort())
  const { statuses } = (await (await fetch(`${host.rest}/pins/counts`)).json()) as { statuses: object }
  expect(statuses).toEqual({ pinned: 3, cluster_error: 3 })
  expect(
    host.daemon.stderr.split('\n').filter((line) => line.startsWith('{') || line.startsWith('2026-01-01'))
  ).toEqual([])

  const file = join(host.directory, 'backup.json')
  const exported = await host.ctl('backup', 'export', file)
  expect(exported).toMatchObject({ code: 2, stdout: '' })
  for (const cid of UNREADABLE) expect(exported.stderr).toContain(cid.toString())
  expect(readFileSync(file, 'utf8')).toContain('"pins":3,')

  const [unpinned = '', pinned = '', batched = ''] = UNREADABLE.map(String)
  expect((await host.ctl('status', unpinned)).stdout).toMatch(/CLUSTER_ERROR: the stored pin of .* cannot be read/)
  expect(await host.ctl('pin', 'ls', unpinned)).toMatchObject({ code: 2, stderr: expect.stringContaining('unpin it') })
  expect((await host.ctl('pin', 'rm', '--no-status', unpinned)).code).toBe(0)
  expect((await host.ctl('pin', 'add', '--no-status', pinned)).code).toBe(0)
  const batch = await fetch(`${host.rest}/pins/batch`, { method: 'POST', body: JSON.stringify({ cid: batched }) })
  expect(await batch.text()).toContain('"pin":')
  await untilPinsetsMatch([host, member], [...pins, pinned, batched], 20_000)
  expect(await host.ctl('backup', 'export', file)).toMatchObject({ code: 0, stderr: '' })

  // One peer removes the entry for all.
  await member.stop()
  const pruned = await member.service(['state', 'crdt', 'prune'])
  expect(pruned).toMatchObject({ code: 0, stdout: `${JSON.stringify(INVALID_KEY)}\n` })
  await cluster.join(member)
  await untilPinsetsMatch([host, member], await pinMany(member, 'on top of that', 1), 20_000)
  await until(async () => ((await (await fetch(`${host.rest}/sync`)).json()) as { missing: number }).missing === 0)
  await host.stop()
  expect(await host.service(['state', 'crdt', 'prune', '--dry-run'])).toMatchObject({ code: 0, stdout: '' })
  expect((await host.service(['state', 'export', '-f', file])).code).toBe(0)
  expect((await host.service(['state', 'import', '-f', file])).code).toBe(0)
})
