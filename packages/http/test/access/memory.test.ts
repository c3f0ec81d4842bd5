import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { request } from 'node:http'
import type { ClientRequest } from 'node:http'
import { memoryBudget } from '@ipfs-cluster/runtime'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { ApiName, Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it } from '@jest/globals'

const MIB = 1 << 20
const budgets = { tenants: memoryBudget(24 * MIB, 10 * MIB), operators: memoryBudget(200 * MIB) }
const served = new ServedPeer({}, { budgets })

afterEach(() => until('all memory is freed', () => budgets.tenants.used + budgets.operators.used === 0))

function filesOf(count: number, name: (i: number) => string, type = ''): FormData {
  const form = new FormData()
  for (let i = 0; i < count; i++) form.append('file', new Blob([], { type }), encodeURIComponent(name(i)))
  return form
}

/** Sends a request, and reads none of the response. */
function idle(session: Session, api: ApiName, line: string): ClientRequest {
  const [method, path] = line.split(' ')
  const headers = { authorization: session.authorization }
  return request(session.url(api) + path, { method, headers, agent: false }, (response) =>
    response.on('error', () => {})
  )
    .on('error', () => {})
    .end()
}

it.each([
  ['nested directories', () => filesOf(20, (i) => `root/${i}${'/a'.repeat(700)}`, 'application/x-directory')],
  ['long names', () => filesOf(500, (i) => `root/${i}${'a'.repeat(7000)}`)],
  ['one wide directory', () => filesOf(6000, (i) => `root/${i}`, 'application/x-directory')]
])('refuses %s above the memory of a user, but not from an operator', async (_, form) => {
  const alice = await served.user()
  const { status, text } = await alice.rest('POST /add?stream-channels=false', form())
  expect([status, text]).toEqual([429, expect.stringContaining('limit of 10 MiB of memory')])
  expect((await alice.rest('GET /requests')).status).toBe(204)
  expect((await served.root.rest('POST /add?stream-channels=false', form())).status).toBe(200)
})

it.each<[ApiName, string]>([
  ['rest', 'GET /content/CID'],
  ['rest', 'GET /content/CID?format=tar'],
  ['proxy', 'POST /api/v0/cat?arg=CID'],
  ['proxy', 'POST /api/v0/get?arg=CID']
])('makes a user wait behind their idle download by %s %s, but nobody else', async (api, line) => {
  const alice = await served.user()
  const bob = await served.user()
  const [{ cid }] = (await alice.add('a'.repeat(24 * MIB))).lines
  const first = idle(alice, api, line.replace('CID', cid))
  expect((await once(first, 'response'))[0].statusCode).toBe(200)
  let hasEnded = false
  const second = alice.rest('GET /allocations').finally(() => (hasEnded = true))
  expect([(await bob.add('b')).status, (await alice.rest('GET /whoami')).status, hasEnded]).toEqual([200, 200, false])
  first.destroy()
  expect((await second).status).toBe(200)
})

it('ends a page early if its pins are large, and continues on the next', async () => {
  const alice = await served.user()
  const metadata = { text: 'a'.repeat(15_000) }
  const cids = await Promise.all(
    Array.from({ length: 80 }, async () => (await served.root.add(randomBytes(8).toString('hex'))).lines[0].cid)
  )
  await alice.rest('POST /pins/batch', cids.map((cid) => JSON.stringify({ cid, metadata })).join('\n'))
  const [{ count, results }] = (await alice.pinsvc('GET /pins?limit=1000&status=queued,pinning,pinned')).lines
  expect([count, results.length < 80]).toEqual([80, true])
  const first = await alice.open('rest', 'GET /allocations?limit=1000')
  const size = (await first.text()).trim().split('\n').length
  const rest = await alice.rest(`GET /allocations?limit=1000&cursor=${first.headers.get('x-next-cursor')}`)
  expect([size < 80, size + rest.lines.length]).toEqual([true, 80])
})
