/** Whatever an API accepts has to survive the stores, a backup and a restore into another cluster. */
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

const source = new ServedPeer()
const target = new ServedPeer()

const PEER = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'
const text = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 8 }),
  fc.constantFrom(
    '',
    '__proto__',
    'constructor',
    '\ud800',
    '\udfff',
    '\u0000',
    '\u2028',
    '\ufeff',
    '"\\',
    'a'.repeat(9000)
  )
)
const rarely = <T, U>(usual: fc.Arbitrary<T>, odd: fc.Arbitrary<U>): fc.Arbitrary<T | U> =>
  fc.oneof({ arbitrary: usual, weight: 5 }, { arbitrary: odd, weight: 1 })
const inline = (min: number, max: number): fc.Arbitrary<string> =>
  fc
    .uint8Array({ minLength: min, maxLength: max })
    .map((bytes) => CID.createV1(0x55, Digest.create(0, bytes)).toString())
const cid = rarely(
  inline(4, 20),
  fc.oneof(inline(127, 130), inline(20_000, 20_000), fc.constantFrom('f0155800000', 'f01ffffffffffffffff7f0000'))
)
const origin = rarely(
  fc.constant(`/ip4/1.2.3.4/tcp/1/p2p/${PEER}`),
  fc.constantFrom(
    null,
    '',
    '/',
    '/unknown/1',
    '/ip4/1.2.3.4/tcp/70000',
    '/unix/a',
    '/dns4/\ud800',
    `/ip6/::0:1/tcp/01/ipfs/${PEER}`
  )
)
const labels = { cid, name: text, origins: fc.array(origin, { maxLength: 2 }) }
const metadata = fc.dictionary(text, text, { maxKeys: 3, noNullPrototype: true })
const expiry = fc.constantFrom(
  '9999-12-31T23:59:59Z',
  '9999-12-31T23:59:59-12:00',
  '2999-01-01T00:00:00.123456789+05:30'
)
const number = fc.constantFrom(0, 1, 2 ** 31, 2 ** 32 + 1, 2 ** 53 - 1, 2 ** 63, 1e30, -1, 0.5)

type Send = (session: Session, user: string) => Promise<unknown>

const call: fc.Arbitrary<Send> = fc.oneof(
  fc.record({ ...labels, metadata, expire_at: expiry }, { requiredKeys: ['cid'] }).map(
    (pin): Send =>
      (session) =>
        session.rest('POST /pins/batch', pin)
  ),
  fc.record({ cid, replication_factor_min: fc.constant(1), replication_factor_max: number, shard_size: number }).map(
    (pin): Send =>
      (session) =>
        session.rest('POST /pins/batch', pin)
  ),
  fc.record({ ...labels, meta: metadata }, { requiredKeys: ['cid'] }).map(
    (pin): Send =>
      (session) =>
        session.pinsvc('POST /pins', pin)
  ),
  fc.record({ target: cid, name: text, metadata }).map(
    (version): Send =>
      (session) =>
        session.rest('PUT /aliases/site', version)
  ),
  fc.record({ name: text, expires_in: number }, { requiredKeys: [] }).map(
    (token): Send =>
      (session, user) =>
        session.rest('POST /tokens', { ...token, user })
  ),
  fc.record({ max_in_progress: number }).map(
    (settings): Send =>
      (session, user) =>
        session.rest(`PATCH /users/${user}`, settings)
  ),
  fc.tuple(cid, text).map(
    ([each, reason]): Send =>
      (session) =>
        session.rest(`PUT /denylist/${each}?reason=${encodeURIComponent(reason.toWellFormed())}`)
  ),
  text.map(
    (path): Send =>
      (session) =>
        session.rest('POST /webhooks', { url: `http://127.0.0.1:1/${path}` })
  )
)

/** The entries of a backup, without header and footer, and without the creator that a restore adds. */
async function entriesOf({ root }: ServedPeer): Promise<unknown[]> {
  const { lines } = await root.rest('GET /backup')
  expect(lines.at(-1).warnings).toBeUndefined()
  return lines
    .slice(1, -1)
    .filter(({ versions }) => versions === undefined)
    .map(({ key, value, pin, requests }) => [
      key,
      value?.replace(',"created_via":["root"]', ''),
      pin?.cid,
      pin?.name,
      requests
    ])
}

it('stores only what it can list, back up and restore', async () => {
  const alice = await source.user({ maxInProgress: 0 })
  const { name: subject } = await source.user()
  await fc.assert(
    fc.property(call, fc.boolean(), async (send, isUser) => {
      await (isUser ? send(alice, alice.name) : send(source.root, subject))
    }),
    { numRuns: 400, endOnFailure: true }
  )
  const requests = (await alice.rest('GET /requests')).lines
  const pins = (await source.root.rest('GET /allocations')).lines
  expect(Math.min(requests.length, pins.length)).toBeGreaterThan(20)
  expect((await source.cluster.access.user(alice.name)).usage.pins).toBe(requests.length)
  for (const line of ['GET /allocations', 'GET /pins'])
    expect((await alice.rest(line)).lines).toHaveLength(new Set(requests.map((each) => each.cid)).size)
  // Every pin has an owner or an end.
  const isHeld = async ({ cid: each, metadata: control, expire_at: end }: (typeof pins)[number]): Promise<boolean> =>
    !Object.keys(control ?? {}).some((key) => key.endsWith('requested')) ||
    !end.startsWith('0001') ||
    (await source.cluster.owners([CID.parse(each)])).flat().length > 0
  await until(
    async () => !(await Promise.all((await source.root.rest('GET /allocations')).lines.map(isHeld))).includes(false)
  )

  const results = await target.root.rest(
    'POST /backup/restore?webhooks=true',
    (await source.root.rest('GET /backup')).text
  )
  expect(results.lines.filter(({ outcome }) => outcome === 'failed')).toEqual([])
  const isLasting = (entry: unknown): boolean => !JSON.stringify(entry).includes('\\"expires\\"')
  expect((await entriesOf(target)).filter(isLasting)).toEqual((await entriesOf(source)).filter(isLasting))
})
