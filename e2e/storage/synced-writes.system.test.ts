/**
 * A killed process leaves its writes in the page cache, so crash tests pass without any sync. These tests read the
 * system calls instead: a change is written, a sync of that file completes, and only then the response is sent.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer, PeerOptions } from '../harness/peer.ts'
import { durableAt, SyncTrace } from '../harness/sync-trace.ts'
import { until } from '../harness/until.ts'

const DATASTORE = /\/peer\/leveldb\/\d+\.log$/
const RAFT_LOG = /\/peer\/raft\/raft\.db$/
const RECORDS = /\/peer\/records\/\d+\.log$/
const FACTS = /\/peer\/facts\.json\.\w+\.tmp$/
const SEGMENT = /\/blocks\/\d+\.car$/
const NODE_DATABASE = /\/index\/\d+\.log$/

/** A streamed response can still report an error until its last chunk. */
const END_OF_STREAM = /(^|\r\n)0\r\n/
const AUTHORIZATION = { authorization: `Basic ${btoa('root:secret')}` }
const RAFT = { init: ['--consensus', 'raft'] }

const unique = (): string => `n${randomBytes(8).toString('hex')}`
const binary = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1')
const hashOf = (cid: string): string => binary(CID.parse(cid).multihash.bytes)
const blockRow = (cid: string): string => `b${hashOf(cid)}`
const pinRow = (cid: string): string => `pr${binary(CID.parse(cid).bytes)}`

/** New content of one raw block. */
function newFile(): { content: string; cid: string; form: FormData } {
  const content = unique()
  return { content, cid: rawCid(content).toString(), form: formOf(content) }
}

function formOf(content: string | Uint8Array<ArrayBuffer>): FormData {
  const form = new FormData()
  form.append('file', new Blob([content]), 'file')
  return form
}

/** Expects bytes of the change in the synced data, because background tasks sync the same files. */
function expectIn(durable: Map<string, string>, file: RegExp, bytes: string): void {
  // LevelDB inserts a header of 7 bytes at each block boundary of its log.
  const pattern = Array.from(Buffer.from(bytes, 'latin1'), (byte) => `\\x${byte.toString(16).padStart(2, '0')}`)
  // A Bolt transaction takes effect with the meta page that follows it.
  const commit = file === RAFT_LOG ? String.raw`.*\xed\xda\x0c\xed` : ''
  const change = new RegExp(pattern.join('(?:.{7})?') + commit, 's')
  if (durable.entries().some(([path, data]) => file.test(path) && change.test(data))) return
  const synced = [...durable].map(([path, data]) => `${path}: ${data.replaceAll(/[^ -~]+/g, '.').slice(0, 200)}`)
  throw new Error(
    `The response was sent before ${JSON.stringify(bytes)} was synced to ${file}. Synced by then:\n${synced.join('\n')}`
  )
}

interface Acknowledgment {
  readonly body: string
  /** Expects that the request has written these bytes to a file, and synced them before its response. */
  expectSynced(file: RegExp, bytes: string): Acknowledgment
}

/** A peer with an embedded node, under strace. */
class TracedPeer {
  readonly peer: Peer
  readonly trace: SyncTrace

  constructor(peer: Peer, delay = 20) {
    this.peer = peer
    this.trace = new SyncTrace(join(peer.directory, 'trace'))
    peer.wrapper = this.trace.wrapper(delay)
  }

  /**
   * Sends a request that must succeed.
   *
   * @param line - method, URL and an optional token; a path belongs to the REST API
   * @param success - the part of the response that acknowledges the change
   */
  async send(line: string, content?: object, success = /^HTTP\/1.1 2/): Promise<Acknowledgment> {
    const [method, url = '', token] = line.split(' ')
    const payload =
      content instanceof FormData || content instanceof Blob || content === undefined
        ? new Response(content)
        : Response.json(content)
    const bytes = await payload.bytes()
    const target = new URL(url, this.peer.rest)
    const credentials = token === undefined ? AUTHORIZATION : { authorization: `Bearer ${token}` }
    const headers = { ...Object.fromEntries(payload.headers), ...(url.startsWith('/') && credentials) }
    const recorded = this.trace.record()
    const sent = request(target, { method, headers, agent: false }).end(bytes)
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    const socket = `:${target.port}->127.0.0.1:${response.socket.localPort}]`
    const body = await text(response)
    if (response.statusCode! >= 300) throw new Error(`${line}: ${response.statusCode} ${body}`)
    expect(response.trailers['x-stream-error'] ?? '').toBe('')
    const calls = recorded()
    const reply = calls.find((call) => call.target.endsWith(socket) && success.test(call.data))
    if (reply === undefined)
      throw new Error(`The trace has no acknowledgment of ${line}: ${response.statusCode} ${body}`)
    const durable = durableAt(calls, reply.start)
    return {
      body,
      expectSynced(this: Acknowledgment, file, change) {
        expectIn(durable, file, change)
        return this
      }
    }
  }
}

const CONSENSUS: { name: string; options: Partial<PeerOptions>; log: RegExp; removal: (cid: string) => string }[] = [
  { name: 'CRDT', options: {}, log: DATASTORE, removal: (cid) => `/s/k/${pinKey(CID.parse(cid))}` },
  {
    name: 'CRDT with batching',
    options: { env: { CLUSTER_CRDT_BATCHING_MAXBATCHSIZE: '1000', CLUSTER_CRDT_BATCHING_MAXBATCHAGE: '300ms' } },
    log: DATASTORE,
    removal: (cid) => pinKey(CID.parse(cid))
  },
  { name: 'Raft', options: RAFT, log: RAFT_LOG, removal: hashOf }
]

needs('strace').describe('a change is synced before its response', () => {
  describe.each(CONSENSUS)('$name', ({ options, log, removal }) => {
    let cluster: TestCluster
    let peer: Peer
    let send: TracedPeer['send']

    beforeAll(async () => {
      cluster = new TestCluster({ intervals: 'default', env: { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'root:secret' } })
      peer = await cluster.make(OUR_BINS, { ipfsPort: undefined, ...options })
      const traced = new TracedPeer(peer)
      send = traced.send.bind(traced)
      await peer.start()
      await waitFor('/monitor/metrics/freespace', peer.id)
    })
    afterAll(async () => {
      await peer.killWithNode()
      await cluster[Symbol.asyncDispose]()
    })

    async function waitFor(path: string, part: string): Promise<void> {
      await until(async () => (await (await fetch(peer.rest + path, { headers: AUTHORIZATION })).text()).includes(part))
    }

    async function stored(): Promise<string> {
      const { cid, form } = newFile()
      await send(`POST ${peer.ipfsRpc}/block/put`, form)
      return cid
    }

    async function pinned(): Promise<string> {
      const cid = await stored()
      await send(`POST /pins/${cid}`)
      await waitFor(`/pins/${cid}`, '"pinned"')
      return cid
    }

    /** Sends a request, and expects these bytes in the file. @returns the body of the response */
    async function change(file: RegExp, bytes: string, ...args: Parameters<typeof send>): Promise<string> {
      return (await send(...args)).expectSynced(file, bytes).body
    }

    it.each(['', 'stream-channels=false', 'local=true', 'shard=true&shard-size=1000000&replication=1', 'proxy'])(
      'add %s',
      async (query) => {
        const { content, cid, form } = newFile()
        const name = unique()
        const url = query === 'proxy' ? `${peer.ipfsProxy}/add?` : `/add?${query}&`
        const success = query === 'stream-channels=false' ? undefined : END_OF_STREAM
        const added = await send(`POST ${url}cid-version=1&name=${name}`, form, success)
        added.expectSynced(SEGMENT, content).expectSynced(NODE_DATABASE, blockRow(cid)).expectSynced(log, name)
      }
    )

    it.each(['/pins', '/pins/ipfs'])('pin and unpin at %s', async (path) => {
      const name = unique()
      const cid = await pinned()
      await change(log, name, `POST ${path}/${await stored()}?name=${name}`)
      await change(log, removal(cid), `DELETE ${path}/${cid}`)
    })

    it('options of a pin', async () => {
      const name = unique()
      await change(log, name, `PATCH /pins/${await pinned()}`, { name })
    })

    it('lines of a batch', async () => {
      const name = unique()
      const cid = await pinned()
      await change(log, name, 'POST /pins/batch', { op: 'add', cid: await stored(), name }, /"cid"/)
      await change(log, removal(cid), 'POST /pins/batch', { op: 'rm', cid }, /"cid"/)
    })

    it('pins of the IPFS proxy', async () => {
      const added = await stored()
      const from = await pinned()
      const to = await stored()
      const removed = await pinned()
      await change(log, hashOf(added), `POST ${peer.ipfsProxy}/pin/add?arg=${added}`)
      await change(log, hashOf(to), `POST ${peer.ipfsProxy}/pin/update?arg=${from}&arg=${to}`)
      await change(log, removal(removed), `POST ${peer.ipfsProxy}/pin/rm?arg=${removed}`)
      for (const command of ['block/put?', 'dag/put?input-codec=raw&store-codec=raw&']) {
        const { content, cid, form } = newFile()
        const put = await send(`POST ${peer.ipfsProxy}/${command}pin=true`, form, END_OF_STREAM)
        put.expectSynced(SEGMENT, content).expectSynced(log, hashOf(cid))
      }
    })

    it('pins of the Pinning Service API', async () => {
      const url = `http://127.0.0.1:${peer.env['CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS']?.split('/')[4]}/pins`
      const name = unique()
      const replacement = unique()
      const cid = await pinned()
      await change(log, name, `POST ${url}`, { cid: await stored(), name })
      await change(log, replacement, `POST ${url}/${await pinned()}`, { cid: await stored(), name: replacement })
      await change(log, removal(cid), `DELETE ${url}/${cid}`)
    })

    it('users and tokens', async () => {
      const user = unique()
      const name = unique()
      await change(RECORDS, user, 'POST /users', { name: user })
      await change(RECORDS, 'viewer', `PATCH /users/${user}`, { role: 'viewer' })
      const { id } = JSON.parse(await change(RECORDS, name, 'POST /tokens', { user, name })) as { id: string }
      await change(RECORDS, id, `DELETE /tokens/${id}`)
      await send('POST /tokens', { user })
      await change(RECORDS, 'revoked-family:', `DELETE /users/${user}/tokens`)
      await change(RECORDS, user, `DELETE /users/${user}`)
    })

    it('entries of a restore', async () => {
      const user = unique()
      const name = unique()
      const otherUser = unique()
      const cid = await stored()
      await send('POST /users', { name: user })
      await send(`POST /pins/${cid}?name=${name}`)
      await waitFor(`/pins/${cid}`, '"pinned"')
      const backup = (await send('GET /backup')).body.replaceAll(user, otherUser)
      await send(`DELETE /pins/${cid}`)
      await waitFor(`/allocations/${cid}`, '"code":404')
      await change(log, name, `POST /backup/restore?cids=${cid}`, new Blob([backup]), /"restored"/)
      await change(RECORDS, otherUser, `POST /backup/restore?users=${otherUser}`, new Blob([backup]), /"restored"/)
    })

    it('pin requests of a user', async () => {
      const user = unique()
      const name = unique()
      const cid = await stored()
      await send('POST /users', { name: user })
      const { token } = JSON.parse((await send('POST /tokens', { user })).body) as { token: string }
      await change(RECORDS, name, `POST /pins/${cid}?name=${name} ${token}`)
      await change(RECORDS, `/s/k/request:${user}`, `DELETE /pins/${cid} ${token}`)
    })

    it('aliases', async () => {
      const name = unique()
      for (const target of [await pinned(), await pinned()]) {
        await change(RECORDS, target, `PUT /aliases/${name}`, { target })
        await until(
          async () => (JSON.parse((await send(`GET /aliases/${name}`)).body) as { cid?: string }).cid === target
        )
      }
      await change(RECORDS, name, `POST /aliases/${name}/rollback`, {})
      await change(RECORDS, `put ${name}`, `PUT /aliases/${name}-edited/files?path=${name}`, {})
      await change(RECORDS, `${name}:keepDaily`, `PATCH /aliases/${name}`, { keep_daily: 7 })
      await change(RECORDS, '/s/k/request:', `DELETE /aliases/${name}/versions/1`)
      await change(RECORDS, '/s/k/request:', `DELETE /aliases/${name}`)
    })

    it('policies', async () => {
      const name = unique()
      await change(RECORDS, name, `PUT /policies/${name}`, { name, replicas: { min: 1, max: 1 } })
      await change(RECORDS, name, 'PUT /default-policy', { name })
      await change(RECORDS, 'default', 'PUT /default-policy', { name: '' })
      await change(RECORDS, name, `DELETE /policies/${name}`)
    })

    it('denials', async () => {
      const reason = unique()
      const cid = await pinned()
      const denied = await send(`PUT /denylist/${cid}?reason=${reason}&unpin=true`)
      denied.expectSynced(RECORDS, reason).expectSynced(log, removal(cid))
      await change(RECORDS, '/s/k/deny:', `DELETE /denylist/${cid}`)
    })

    it('webhooks', async () => {
      const name = unique()
      const added = await change(RECORDS, name, 'POST /webhooks', { name, url: peer.gateway })
      const { id } = JSON.parse(added) as { id: string }
      await change(RECORDS, id, `DELETE /webhooks/${id}`)
    })

    it.each(['cordon', 'maintenance'])('%s of a peer', async (state) => {
      const set = await send(`POST /peers/${peer.id}/${state}`)
      // The sync of the directory makes the rename durable.
      set.expectSynced(FACTS, `"kind": "${state}"`).expectSynced(/\/peer$/, '')
      await change(FACTS, '"kind": "none"', `DELETE /peers/${peer.id}/scheduling?kind=${state}`)
    })
  })

  it('blocks and pins of the embedded node', async () => {
    await using cluster = new TestCluster({ intervals: 'default' })
    const node = new TracedPeer(await cluster.make(OUR_BINS, { ipfsPort: undefined }))
    await node.peer.start()
    const call = (command: string, form?: FormData, success?: RegExp): Promise<Acknowledgment> =>
      node.send(`POST ${node.peer.ipfsRpc}/${command}`, form, success)

    const first = newFile()
    const second = newFile()
    const created = await call('block/put', first.form, END_OF_STREAM)
    // The first block creates a segment, which also changes the directory.
    created.expectSynced(SEGMENT, first.content).expectSynced(/\/blocks$/, '')
    await call('block/put', second.form)
    for (const [command, cid] of [
      ['pin/add?', first.cid],
      [`pin/update?arg=${first.cid}&`, second.cid],
      ['pin/rm?', second.cid]
    ] as const) {
      const changed = await call(`${command}arg=${cid}`, undefined, /"Pins"/)
      changed.expectSynced(NODE_DATABASE, pinRow(cid))
    }

    const car = await buffer(
      (await fetch(`${node.peer.ipfsRpc}/dag/export?arg=${first.cid}`, { method: 'POST' })).body!
    )
    const removed = await call(`block/rm?arg=${first.cid}`, undefined, /"Hash"/)
    removed.expectSynced(NODE_DATABASE, blockRow(first.cid))
    for (const [command, { content, cid, form }] of [
      ['add?cid-version=1', newFile()],
      ['block/put?pin=true', newFile()],
      ['dag/put?pin=true&input-codec=raw&store-codec=raw', newFile()],
      ['dag/import', { ...first, form: formOf(new Uint8Array(car)) }]
    ] as const) {
      const added = await call(command, form, END_OF_STREAM)
      added.expectSynced(SEGMENT, content)
      added.expectSynced(NODE_DATABASE, blockRow(cid)).expectSynced(NODE_DATABASE, pinRow(cid))
    }
  })

  it('also on the other peer of a Raft quorum, which stores the only replica', async () => {
    await using cluster = new TestCluster({ intervals: 'default' })
    const leader = await cluster.make(OUR_BINS, { ipfsPort: undefined, ...RAFT })
    const { peer, trace } = new TracedPeer(await cluster.make(OUR_BINS, { ipfsPort: undefined, ...RAFT }), 100)
    await cluster.joinAll([leader, peer])
    const { content, cid, form } = newFile()
    const name = unique()
    const recorded = trace.record()
    const query = `cid-version=1&stream-channels=false&replication=1&user-allocations=${peer.id}&name=${name}`
    const response = await fetch(`${leader.rest}/add?${query}`, { method: 'POST', body: form })
    const durable = durableAt(recorded(), Infinity)
    expect(await response.text()).toContain(cid)
    expectIn(durable, SEGMENT, content)
    expectIn(durable, NODE_DATABASE, blockRow(cid))
    expectIn(durable, RAFT_LOG, name)
  })
})
