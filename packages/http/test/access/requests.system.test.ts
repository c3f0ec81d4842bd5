import { randomBytes } from 'node:crypto'
import { parseCid } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { code as RAW } from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import { sha256 } from 'multiformats/hashes/sha2'

const served = new ServedPeer()

const ANY_STATUS = 'status=queued,pinning,pinned,failed'

const available = (): string => CID.createV1(RAW, identity.digest(randomBytes(8))).toString()
const unavailable = async (): Promise<string> => CID.createV1(RAW, await sha256.digest(randomBytes(8))).toString()
const sharedPin = (cid: string): Promise<Pin | undefined> => served.cluster.state.get(parseCid(cid))
const expires = async (cid: string): Promise<boolean> => (await sharedPin(cid))?.expireAt.isZero === false

describe('isolation', () => {
  it('shows a user nothing of other users or of the operator', async () => {
    const alice = await served.user()
    const bob = await served.user()
    const events = (await bob.open('rest', 'GET /events')).body!.pipeThrough(new TextDecoderStream())
    const marked = 'name=MARKED&meta-MARKED=MARKED'
    const foreign = (await alice.add('foreign', marked)).lines[0].cid
    const common = available()
    const operators = available()
    await alice.rest(`POST /pins/${common}?${marked}`)
    await served.root.rest(`POST /pins/${operators}?${marked}`)
    const results = []
    for (const cid of [common, operators]) {
      results.push(await bob.rest('POST /pins/batch', { cid }), await bob.rest(`POST /pins/${cid}?keep=true`))
      results.push(
        await bob.rest(`PATCH /pins/${cid}`, { name: 'own' }),
        await bob.pinsvc(`GET /pins?cid=${cid}&${ANY_STATUS}`)
      )
      for (const local of [true, false]) {
        results.push(
          await bob.rest(`GET /pins/${cid}?local=${local}`),
          await bob.rest(`POST /pins/${cid}/recover?local=${local}`)
        )
      }
    }
    for (const path of ['pins?', 'pins?local=true&', 'allocations?', 'requests?']) {
      for (const query of ['', 'limit=9', 'limit=9&order=newest', 'name=own']) {
        results.push(await bob.rest(`GET /${path}${query}`))
        expect(
          results
            .at(-1)!
            .lines.map(({ cid }) => cid)
            .sort()
        ).toEqual([common, operators].sort())
      }
    }
    results.push(await bob.rest(`DELETE /pins/${operators}`))
    expect(results.filter(({ status }) => status !== 200)).toEqual([])
    let seen = results.map(({ text }) => text).join()
    for await (const text of events) {
      seen += text
      if (seen.includes('event: pin:delete')) break
    }
    expect(seen).toContain('event: pin:put')
    expect(seen).not.toMatch(new RegExp(`MARKED|${alice.name}|${foreign}`))
    expect((await bob.rest('GET /allocations?name=MARKED')).status).toBe(204)
    expect(await sharedPin(common)).toMatchObject({ name: '', metadata: { 'ipfs-cluster.requested': 'true' } })
  })

  it.each([
    'GET /pins/CID',
    'GET /pins/CID?local=true',
    'GET /pins/CID?explain=true',
    'GET /pins?cids=CID',
    'GET /allocations/CID',
    'GET /requests?cid=CID',
    'GET /content/CID',
    'HEAD /content/CID',
    'GET /content/CID?format=tar',
    'GET /erasure/CID',
    'POST /pins/CID/recover',
    'POST /pins/bafkqaalb?pin-update=CID',
    'DELETE /pins/CID',
    'DELETE /pins/ipfs/CID'
  ])('responds to %s for a foreign CID as for an absent one', async (request) => {
    const alice = await served.user()
    const bob = await served.user()
    const foreign: string = (await alice.add('private', 'cid-version=1')).lines[0].cid
    const respond = async (cid: string): Promise<string> => {
      const { status, text } = await bob.rest(request.replace('CID', cid))
      return `${status} ${text.replaceAll(cid, 'CID').replaceAll(/"timestamp":".*?"/g, '')}`
    }
    expect(await respond(foreign)).toBe(await respond(await unavailable()))
    expect((await alice.rest(`GET /content/${foreign}`)).text).toBe('private')
  })

  it('treats the two CID versions of a block as separate pins', async () => {
    const alice = await served.user()
    const bob = await served.user()
    const v0 = parseCid((await alice.add('versions')).lines[0].cid)
    for (const request of ['GET /content', 'DELETE /pins'])
      expect((await bob.rest(`${request}/${v0.toV1().toString()}`)).status).toBe(404)
  })

  it.each([
    'replication=1',
    'replication-min=-1',
    `user-allocations=${PEER}`,

    'shard=true',
    'no-pin=true',
    'redundancy=standard'
  ])('refuses the option %s', async (option) => {
    const user = await served.user()
    expect((await user.add('refused', option)).status).toBe(403)
    expect((await user.rest('GET /requests')).status).toBe(204)
  })

  it('does not pass private origins to the IPFS node', async () => {
    const user = await served.user()
    const cid = available()
    const origins = ['/ip4/127.0.0.1', '/ip6/::1', '/ip6/::ffff:127.0.0.1', '/dns4/localhost'].map(
      (host) => `${host}/tcp/1/p2p/${PEER}`
    )
    expect((await user.pinsvc('POST /pins', { cid, origins })).status).toBe(202)
    expect((await sharedPin(cid))!.origins ?? []).toEqual([])
  })

  it('does not let an add-only token change an existing request', async () => {
    const user = await served.user()
    const { token } = (await user.rest('POST /tokens', { scope: 'add-only' })).lines[0]
    await user.add('kept', 'name=kept')
    const before = (await user.rest('GET /requests')).text
    expect((await served.session(`Bearer ${token}`).add('kept', 'name=other&expire-in=1s')).status).toBe(200)
    expect((await user.rest('GET /requests')).text).toBe(before)
  })
})

describe('the shared pin', () => {
  it('expires after its last request ends, unless it belongs to an operator', async () => {
    const alice = await served.user()
    const bob = await served.user()
    const [common, operators, takenOver, removed, timed, replaced] = Array.from({ length: 6 }, available) as [
      string,
      string,
      string,
      string,
      string,
      string
    ]
    await served.root.rest(`POST /pins/${operators}`)
    await bob.rest(`POST /pins/${common}`)
    for (const cid of [common, operators, takenOver, removed, replaced]) await alice.rest(`POST /pins/${cid}`)
    await served.root.rest(`POST /pins/${takenOver}?keep=true`)
    for (const cid of [common, operators, takenOver, removed]) await alice.rest(`DELETE /pins/${cid}`)
    await alice.rest(`POST /pins/${timed}?expire-in=2s`)
    await alice.rest(`POST /pins/${available()}?pin-update=${replaced}&unpin=true`)
    await bob.rest(`POST /pins/${await unavailable()}?pin-update=${common}&unpin=true`)
    for (const cid of [removed, timed, replaced]) await until(() => expires(cid))
    await bob.rest(`POST /pins/${removed}`)
    for (const cid of [common, operators, takenOver, removed])
      expect((await sharedPin(cid))?.expireAt.isZero).toBe(true)
  })

  it('outlives the expiry of an operator while a user wants it', async () => {
    const user = await served.user()
    const cid = available()
    await user.rest(`POST /pins/${cid}`)
    await served.root.rest(`POST /pins/${cid}?expire-in=2s`)
    await until(async () => (await sharedPin(cid))?.metadata?.['ipfs-cluster.requested'] === 'true')
    expect(await expires(cid)).toBe(false)
  })

  it('fails its requests when an operator forces its removal', async () => {
    const user = await served.user()
    const cid = available()
    await user.rest(`POST /pins/${cid}`)
    await served.root.rest(`DELETE /pins/${cid}?force=true`)
    const info = { status_details: 'an operator removed the pin' }
    expect((await user.pinsvc('GET /pins?status=failed')).lines).toMatchObject([{ count: 1, results: [{ info }] }])
    expect((await user.rest('GET /pins?filter=error')).text).toContain(info.status_details)
  })
})

it('gives each request of the Pinning Service API its own ID, and paginates them', async () => {
  const user = await served.user()
  const other = await served.user()
  const cid = available()
  const added = []
  for (let i = 0; i < 6; i++) added.unshift((await user.pinsvc('POST /pins', { cid, name: `n${i}` })).lines[0])
  const ids = added.map(({ requestid }) => ({ requestid }))
  await user.pinsvc('POST /pins', { cid: await unavailable() })
  await until(async () => (await user.pinsvc(`GET /pins/${ids[0]!.requestid}`)).lines[0].status === 'pinned')
  const list = async (query: string): Promise<unknown> =>
    (await user.pinsvc(`GET /pins?status=pinned&limit=2&${query}`)).lines[0]
  expect(await list('')).toMatchObject({ count: 6, results: ids.slice(0, 2) })
  expect(await list(`before=${encodeURIComponent(added[1].created)}`)).toMatchObject({
    count: 4,
    results: ids.slice(2, 4)
  })
  expect((await other.pinsvc(`DELETE /pins/${ids[0]!.requestid}`)).status).toBe(404)
  await user.pinsvc(`DELETE /pins/${ids[0]!.requestid}`)
  expect((await user.rest(`GET /allocations/${cid}`)).lines).toMatchObject([{ name: 'n4' }])
  expect((await user.rest('GET /allocations')).lines).toHaveLength(2)
})

it.each([
  ['pinsvc', 0],
  ['rest', 1]
] as const)('hides a replaced request but keeps its content until %s removes the successor', async (api, left) => {
  const user = await served.user()
  const old = available()
  const cid = await unavailable()
  const [{ requestid }] = (await user.pinsvc('POST /pins', { cid: old })).lines
  const [successor] = (await user.pinsvc(`POST /pins/${requestid}`, { cid })).lines
  for (let i = 0; i < 3; i++) await user.pinsvc('POST /pins', { cid: available() })
  const counts = (): Promise<number[]> =>
    Promise.all(
      [1, 9].map(async (limit) => (await user.pinsvc(`GET /pins?${ANY_STATUS}&limit=${limit}`)).lines[0].count)
    )
  for (const method of ['GET', 'DELETE']) expect((await user.pinsvc(`${method} /pins/${requestid}`)).status).toBe(404)
  expect(await counts()).toEqual([4, 4])
  expect((await user.rest(`GET /requests?cid=${old}`)).lines).toMatchObject([{ replaced_by: cid }])
  await user.send(api, `DELETE /pins/${api === 'rest' ? cid : successor.requestid}`)
  expect(await counts()).toEqual([3 + left, 3 + left])
  expect((await user.rest(`GET /requests?cid=${old}`)).lines).toHaveLength(left)
})

it.each(['', '&order=newest', '&order=oldest', '&order=newest&name=n'])(
  'paginates the pins of a user with "%s"',
  async (query) => {
    const user = await served.user()
    const cids = Array.from({ length: 5 }, available)
    for (const cid of cids) await user.rest(`POST /pins/${cid}?name=n`)
    const listed: string[] = []
    for (let cursor: string | null = ''; cursor !== null;) {
      const response = await user.open('rest', `GET /allocations?limit=2${query}${cursor && `&cursor=${cursor}`}`)
      listed.push(...((await response.text()).match(/(?<="cid":")\w+/g) ?? []))
      cursor = response.headers.get('x-next-cursor')
    }
    expect(listed.sort()).toEqual(cids.sort())
  }
)

it.each([{ maxPins: 2 }, { maxInProgress: 2 }])(
  'enforces the quota %j on concurrent requests, and audits each',
  async (quota) => {
    const user = await served.user(quota)
    const cids = await Promise.all(Array.from({ length: 10 }, unavailable))
    const { lines } = await user.rest('POST /pins/batch', cids.map((cid) => JSON.stringify({ cid })).join('\n'))
    expect(lines.filter(({ error }) => error?.code === 403)).toHaveLength(8)
    expect(
      served.audited
        .filter(({ caller }) => caller.user === user.name)
        .map(({ target }) => target)
        .sort()
    ).toEqual(cids.sort())
    expect(await user.pinsvc('POST /pins', { cid: available() })).toMatchObject({
      status: 409,
      text: expect.stringContaining('INSUFFICIENT_FUNDS')
    })
  }
)

describe('a replacement', () => {
  it('can exceed the quota on pins by one request', async () => {
    const user = await served.user({ maxPins: 1 })
    const [first] = (await user.pinsvc('POST /pins', { cid: available() })).lines
    const second = await user.pinsvc(`POST /pins/${first.requestid}`, { cid: await unavailable() })
    expect(second.status).toBe(202)
    const third = await user.pinsvc(`POST /pins/${second.lines[0].requestid}`, { cid: await unavailable() })
    expect(third.text).toContain('2 of 1 pins')
  })

  it('ends when an add-only token uploads the old content again', async () => {
    const user = await served.user()
    const { token } = await served.cluster.access.createToken({ user: user.name, scope: 'add-only' })
    const { cid } = (await user.add('uploaded twice')).lines[0]
    await user.rest(`POST /pins/${await unavailable()}?pin-update=${cid}&unpin=true`)
    await served.session(`Bearer ${token}`).add('uploaded twice')
    const requests = await Array.fromAsync(served.cluster.access.requests({ cid: parseCid(cid) }))
    expect(requests.map(({ replacedBy }) => replacedBy)).toEqual([undefined])
  })

  it('by an operator leaves the old content to the users who want it', async () => {
    const user = await served.user()
    const cid = available()
    const expired: Pin[] = []
    const unsubscribe = served.cluster.events.on('pin:put', ({ pin }) => {
      if (!pin.expireAt.isZero && pin.expireAt.toMilliseconds() <= Date.now()) expired.push(pin)
    })
    await served.root.rest(`POST /pins/${cid}?name=site`)
    await user.rest(`POST /pins/${cid}`)
    await served.root.rest(`POST /pins/${available()}?pin-update=${cid}&unpin=true`)
    await until(async () => (await sharedPin(cid))?.name !== 'site')
    expect(await sharedPin(cid)).toMatchObject({ metadata: { 'ipfs-cluster.requested': 'true' } })
    expect(await expires(cid)).toBe(false)
    await user.rest(`DELETE /pins/${cid}`)
    await until(() => expires(cid))
    unsubscribe()
    expect(expired).toEqual([])
    expect(await sharedPin(cid)).toMatchObject({ name: '', metadata: { 'ipfs-cluster.requested': 'true' } })
  })
})

it.each(['an operator', 'a user'])('%s cannot set control state', async (role) => {
  const client = role === 'a user' ? await served.user() : served.root
  const cid = available()
  const query = 'meta-ipfs-cluster.replicas=1'
  const metadata = { 'ipfs-cluster.replicas': '1' }
  await client.rest(`POST /pins/${cid}`)
  const replies = {
    pin: await client.rest(`POST /pins/${cid}?${query}`),
    keep: await client.rest(`POST /pins/${cid}?keep=true&${query}`),
    batch: await client.rest('POST /pins/batch', { cid, metadata }),
    change: await client.rest(`PATCH /pins/${cid}`, { metadata }),
    add: await client.add('reserved', query),
    alias: await client.rest('PUT /aliases/reserved', { target: cid, metadata }),
    service: await client.pinsvc('POST /pins', { cid, meta: metadata })
  }
  expect(Object.entries(replies).filter(([, { text }]) => !text.includes('is reserved'))).toEqual([])
})
