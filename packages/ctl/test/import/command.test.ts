import type { Pin } from '@ipfs-cluster/api'
import { cborBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedPeer, CannedResponse } from '@ipfs-cluster/testing/ctl/canned-peer'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { ctlAt, run } from '../run.ts'
import { carOf, newLeaf } from './cars.ts'

const served = new ServedPeer()
const SECRET = 'secret-of-the-source'
const DAY = 86_400_000

let serial = 0
/** An inline CID, which a node pins without a provider. */
const newCid = (): string => String(CID.createV1(0x55, identity.digest(Buffer.from(`inline ${serial++}`))))
const urlOf = ({ port }: CannedPeer): string => `http://127.0.0.1:${port}`
const pinOf = (cid: CID | string): Promise<Pin> => served.cluster.pinGet(CID.parse(String(cid)))
const expires = async (cid: string): Promise<boolean> => !(await pinOf(cid)).expireAt.isZero

function ctlWithInput(words: string, lines: readonly (CID | string)[] = [], token = ''): ReturnType<typeof run> {
  const env = {
    CLUSTER_CREDENTIALS: 'root:secret',
    ...(token && { CLUSTER_TOKEN: token }),
    CLUSTER_IMPORT_AUTH: SECRET
  }
  return ctlAt(served, words.trim(), { login: ['--force-http'], env, terminal: { stdin: lines.join('\n') } })
}

/** Imports lines, or the source in the flags. Returns the JSON summary with the outcome. */
async function imported(flags: string, lines: readonly (CID | string)[] = [], token = ''): Promise<object> {
  const from = flags.includes('--from') ? '' : '--from - '
  const { stdout, stderr, status } = await ctlWithInput(`--enc json pin import ${from}${flags}`, lines, token)
  expect(stdout + stderr).not.toContain(SECRET)
  return { status, stderr, ...JSON.parse(stdout || '{}') }
}

const failure = (status: number, text: string): Record<string, unknown> => ({
  status,
  stderr: expect.stringContaining(text)
})
const reply =
  (status: number, body: string | Uint8Array, headers = {}): CannedResponse =>
  (_, response) =>
    void response.writeHead(status, headers).end(body)

describe('import', () => {
  it('copies names, modes and metadata, without shards and reserved metadata', async () => {
    const named = newCid()
    const direct = newCid()
    const both = newCid()
    const sharded = newCid()
    const shard = newCid()
    const metadata = { app: 'x', 'ipfs-cluster.requested': 'true', policy: 'gold', 'imported-from:old': 'listed' }
    const lines = [
      `${named} two words`,
      `${direct} direct`,
      `${both} direct`,
      `${both} recursive`,
      `${newCid()} indirect`,
      JSON.stringify({ cid: sharded, type: 'meta-pin', mode: 'direct', replication_factor_min: 9, metadata }),
      JSON.stringify({ cid: shard, type: 'shard-pin' })
    ]
    expect((await ctlWithInput('pin import --from - --dry-run', lines)).stdout).toContain(
      `would add ${named} two words\n`
    )
    expect(await imported('--wait', lines)).toMatchObject({ status: 0, listed: 4, added: 4, complete: 4 })
    expect(await Promise.all([named, direct, both, sharded].map(pinOf))).toMatchObject([
      { name: 'two words' },
      { mode: 'direct' },
      { mode: 'recursive' },
      { type: 'pin', mode: 'recursive' }
    ])
    expect(Object.keys((await pinOf(sharded)).metadata!).sort()).toEqual(['app', 'imported', 'imported-from:stdin'])
    const audited = served.audited.length
    expect(await ctlWithInput('pin import --from - --quiet', lines)).toEqual({ status: 0, stdout: '', stderr: '' })
    expect(served.audited).toHaveLength(audited)
    expect(await imported('', [direct])).toMatchObject({ status: 0, updated: 1 })
    expect(await pinOf(direct)).toMatchObject({ mode: 'recursive' })
  })

  it('prints a few short errors for a file with many invalid lines', async () => {
    const { status, stderr } = await ctlWithInput('pin import --from -', [
      newCid(),
      ...Array<string>(50).fill('x'.repeat(1000))
    ])
    expect({ status, stderr }).toMatchObject(failure(1, '50 invalid entries'))
    expect(stderr.length).toBeLessThan(2000)
  })

  it('keeps a pin that is created during the listing', async () => {
    const cid = newCid()
    await using source = await cannedPeer((request) => {
      if (!request.includes('recursive')) return request.endsWith('/id') ? { document: {} } : { stream: [] }
      return (_, response) =>
        void served.root.rest(`POST /pins/${cid}?name=mine`).then(() => response.end(`{"Cid":"${cid}"}`))
    })
    expect(await imported(`--from kubo=${urlOf(source)}/api/v0/`)).toMatchObject({ status: 0, listed: 1, added: 0 })
    expect(await pinOf(cid)).toMatchObject({ name: 'mine' })
  })

  it('reports existing pins that do not protect the content', async () => {
    const direct = newCid()
    const expiring = newCid()
    await served.root.rest(`POST /pins/${direct}?mode=direct`)
    await served.root.rest(`POST /pins/${expiring}?expire-in=1h`)
    expect(await imported('', [direct, expiring])).toMatchObject({
      ...failure(2, 'direct pin'),
      missing: 1,
      temporary: 1
    })
  })

  it('imports and prunes the requests of a user, with the token of another user for the source', async () => {
    const alice = await served.user()
    const bob = await served.user()
    const kept = newCid()
    const dropped = newCid()
    expect(await imported('--label u --wait', [kept, dropped], alice.token)).toMatchObject({ status: 0, complete: 2 })
    expect(await imported('--label u --prune --force', [kept], alice.token)).toMatchObject({ status: 0, pruned: 1 })
    expect(await imported('--label u', [kept, dropped], alice.token)).toMatchObject({ status: 0, updated: 1 })
    for (const from of [`cluster=${alice.url('rest')}`, `pinning-service=${alice.url('pinsvc')}`]) {
      const env = { CLUSTER_TOKEN: bob.token, CLUSTER_IMPORT_AUTH: alice.token }
      const outcome = await run(['--host', served.restAddress, 'pin', 'import', '--wait', '--from', from], env)
      expect(outcome).toMatchObject({ status: 0, stderr: '', stdout: expect.stringContaining(' 2 complete') })
    }
    expect((await bob.rest('GET /allocations')).text).not.toContain(alice.token)
  })

  it.each([
    [`--from kubo=http://me:${SECRET}@127.0.0.1`, 'Set CLUSTER_IMPORT_AUTH'],
    [`--from pinata=http://127.0.0.1?key=${SECRET}`, 'set --from to'],
    ['--from /no/such/file', 'no such file'],
    ['--gateway ftp://127.0.0.1', 'invalid URL'],
    ['--prune', '--label'],
    ['--force', 'requires --prune'],
    ['--concurrency 0', 'between 1 and']
  ])('rejects %s', async (flags, message) => {
    expect(await imported(flags)).toMatchObject(failure(1, message))
  })
})

describe('--prune', () => {
  it('sets an expiry of a week on at most 10%, and clears it when the pin reappears', async () => {
    const cids = Array.from({ length: 10 }, newCid)
    const flags = '--label tenth --prune'
    await imported(flags, cids)
    expect(await imported(flags, cids.slice(2))).toMatchObject({ ...failure(2, '2 of 10 pins'), pruned: 0 })
    expect(await imported(`${flags} --force`)).toMatchObject({ ...failure(2, 'lists no pins'), pruned: 0 })
    expect(await imported(flags, [...cids.slice(1), 'bafy'])).toMatchObject({ ...failure(1, 'line 10'), pruned: 0 })
    expect(await imported(`${flags} --dry-run`, cids.slice(1))).toMatchObject({ status: 0, pruned: 1 })
    expect(await expires(cids[0]!)).toBe(false)
    expect(await imported(flags, cids.slice(1))).toMatchObject({ status: 0, pruned: 1 })
    expect(((await pinOf(cids[0]!)).expireAt.toMilliseconds() - Date.now()) / DAY).toBeCloseTo(7)
    expect(await imported(flags, cids.slice(1))).toMatchObject({ status: 0, pruned: 0 })
    expect(await imported(flags, cids)).toMatchObject({ status: 0, updated: 1 })
    expect(await expires(cids[0]!)).toBe(false)
  })

  it('spares the pins of operators and of other sources', async () => {
    const kept = newCid()
    const earlier = newCid()
    const adopted = newCid()
    const derived = newCid()
    const shared = newCid()
    await served.root.rest(`POST /pins/${earlier}`)
    await imported('--label a', [kept, earlier, adopted, shared])
    await imported('--label b', [kept, shared])
    await served.root.rest(`POST /pins/${derived}?pin-update=${adopted}`)
    await ctlWithInput(`pin set --metadata imported- ${adopted}`)
    expect(await imported('--label a --prune --force', [kept])).toMatchObject({ status: 0, pruned: 0, updated: 1 })
    expect(await imported('--label b --prune --force', [kept])).toMatchObject({ status: 0, pruned: 1 })
    expect(await Promise.all([earlier, adopted, derived, shared].map(expires))).toEqual([false, false, false, true])
    await ctlWithInput(`pin set --expire-in 1h ${shared}`)
    await imported('--label a', [shared])
    expect(await expires(shared)).toBe(true)
  })

  it('keeps the content of an expired pin that a user has requested', async () => {
    const kept = newCid()
    const requested = newCid()
    const dropped = newCid()
    await imported('--label short', [kept, requested, dropped])
    await (await served.user()).rest(`POST /pins/${requested}`)
    expect(await imported('--label short --prune --force --prune-after 2s', [kept])).toMatchObject({ pruned: 2 })
    await until(
      'the pins have expired',
      async () => !(await served.cluster.state.has(CID.parse(dropped))) && !(await expires(requested))
    )
  })

  it('imports from a cluster that is not ready, but prunes nothing', async () => {
    await imported('--label behind', [newCid()])
    await using source = await cannedPeer((request) =>
      request.endsWith('/ready') ? reply(503, 'not ready', { 'retry-after': '0' }) : { stream: [{ cid: newCid() }] }
    )
    const outcome = await imported(`--from cluster=${urlOf(source)} --label behind --prune --force`)
    expect(outcome).toMatchObject({ ...failure(1, 'not ready'), added: 1, pruned: 0 })
  })

  it('does nothing if Kubo shuts down during a listing, which then ends without an error', async () => {
    const listed = newCid()
    const omitted = newCid()
    await imported('--label closing', [listed, omitted])
    let isClosed = false
    await using source = await cannedPeer((request) => {
      if (request.endsWith('/id')) return { document: {} }
      if (isClosed) return reply(500, '{"Message":"pinner closed"}')
      isClosed = request.includes('recursive')
      return { stream: isClosed ? [{ Cid: listed }] : [] }
    })
    const outcome = await imported(`--from kubo=${urlOf(source)} --label closing --prune --force`)
    expect(outcome).toMatchObject({ ...failure(1, 'pinner closed'), listing_complete: false })
    expect(await expires(omitted)).toBe(false)
  })

  const cid = newCid()
  const line = `{"Cid":"${cid}"}\n`
  const result = { requestid: '1', created: new Date().toISOString(), pin: { cid } }
  const html = reply(200, '<html>Sign in</html>', { 'content-type': 'text/html' })
  it.each<[string, string, CannedResponse]>([
    ['kubo', 'in a trailer', { stream: [{ Cid: cid }], error: 'in a trailer' }],
    ['kubo', 'in a line', { stream: [{ Cid: cid }, { Message: 'in a line', Type: 'error' }] }],
    ['kubo', 'no progress', (_, response) => void response.write(line)],
    ['kubo', 'EOF', ({ socket }, response) => void response.write(line, () => socket.end())],
    ['kubo', 'no length', ({ socket }) => void socket.end(`HTTP/1.0 200 OK\r\n\r\n${line}`)],
    ['kubo', 'invalid character', html],
    ['cluster', 'in a trailer', { stream: [{ cid }], error: 'in a trailer' }],
    ['cluster', 'no CID', { stream: [{ cid }, {}] }],
    ['cluster', 'no leader', reply(200, `{"cid":"${cid}"}`, { 'x-no-leader-since': result.created })],
    ['pinning-service', 'repeats a page', { document: { count: 1, results: [result] } }],
    ['pinning-service', 'status 429', reply(429, '', { 'retry-after': '0' })],
    ['pinning-service', 'bad REDACTED', reply(401, `bad ${SECRET}`)],
    ['pinning-service', 'an HTML page', html],
    ['pinning-service', 'not a list of pins', { document: {} }]
  ])('does nothing after a %s listing fails with "%s"', async (kind, message, response) => {
    const pin = newCid()
    await imported('--label broken', [pin])
    await using source = await cannedPeer((request) =>
      /\/(id|peers|ready)$/.test(request) ? reply(404, '') : response
    )
    const stall = message === 'no progress' ? '--stall-timeout 3s' : ''
    const outcome = await imported(`--from ${kind}=${urlOf(source)} --label broken --prune --force ${stall}`)
    expect(outcome).toMatchObject({ ...failure(1, message), listing_complete: false })
    expect(await expires(pin)).toBe(false)
  })
})

describe('--gateway', () => {
  const car = (root: Block, ...blocks: Block[]): CannedResponse => reply(200, carOf(root.cid, blocks))
  const contentOf = async ({ cid }: Block): Promise<string> =>
    (await served.root.proxy(`block/get?offline=true&arg=${String(cid)}`)).text

  it.each(['operator', 'user'] as const)('uploads new and stuck pins once, with the role %s', async (role) => {
    const { token } = await served.user({ role })
    const leaves = [newLeaf(), newLeaf()]
    const lines = leaves.map(({ cid }) => `${String(cid)} name`)
    expect(await imported('--wait --wait-timeout 1ms', lines.slice(1), token)).toMatchObject({ status: 62, pending: 1 })
    let attempts = 0
    await using gateway = await cannedPeer((request) => {
      const leaf = leaves.find(({ cid }) => request.includes(String(cid)))!
      return attempts++ === 0 ? reply(429, '', { 'retry-after': '0' }) : car(leaf, leaf)
    })
    const flags = `--gateway ${urlOf(gateway)}`
    expect(await imported(`${flags} --wait`, lines, token)).toMatchObject({ stderr: '', added: 1, retried: 1 })
    expect(await imported(`${flags} --wait`, lines, token)).toMatchObject({ status: 0, complete: 2, bytes: 0 })
    for (const leaf of leaves) expect(await contentOf(leaf)).toBe(Buffer.from(leaf.data).toString())
  })

  it('fetches only the root of a direct pin, without the credentials of the source', async () => {
    const root = cborBlock([newLeaf().cid])
    await using gateway = await cannedPeer(
      () =>
        ({ headers }, response) =>
          void response.end(headers.authorization ?? carOf(root.cid, [root]))
    )
    expect(await imported(`--gateway ${urlOf(gateway)} --wait`, [`${String(root.cid)} direct`])).toMatchObject({
      status: 0,
      complete: 1
    })
    expect(await pinOf(root.cid)).toMatchObject({ mode: 'direct' })
  })

  it('keeps a pin that is created during the download', async () => {
    const leaf = newLeaf()
    await using gateway = await cannedPeer(
      () => (_, response) =>
        void served.root
          .rest(`POST /pins/${String(leaf.cid)}?name=mine`)
          .then(() => response.end(carOf(leaf.cid, [leaf])))
    )
    expect(await imported(`--gateway ${urlOf(gateway)}`, [leaf.cid])).toMatchObject(failure(2, 'another client'))
    expect(await pinOf(leaf.cid)).toMatchObject({ name: 'mine' })
  })

  const leaf = newLeaf()
  const root = cborBlock([leaf.cid])
  it.each<[string, CannedResponse]>([
    ['the response is text/plain instead of a CAR', reply(200, 'the file', { 'content-type': 'text/plain' })],
    ['the CAR has another root', car(leaf, leaf)],
    ['the CAR is incomplete', car(root, root)],
    ['mismatch in content integrity', car(root, root, { cid: leaf.cid, data: root.data })]
  ])('pins nothing after the error "%s"', async (message, response) => {
    await using gateway = await cannedPeer(() => response)
    const outcome = await imported(`--gateway ${urlOf(gateway)}`, [root.cid])
    expect(outcome).toMatchObject({ ...failure(2, `${String(root.cid)}: gateway: ${message}`), missing: 1 })
    for (const { cid } of [root, leaf]) expect(await served.cluster.state.has(cid)).toBe(false)
  })
})
