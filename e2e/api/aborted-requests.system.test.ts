/** Aborts each streaming route of the REST API and of the proxy, and checks that no call stays open in any Kubo. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { encodeCarHeader, rawBlock } from '@ipfs-cluster/dag'
import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { varint } from 'multiformats'
import { ipfsProxyRoutes } from '../../packages/http/src/proxy/routes.ts'
import { EventFeed } from '../../packages/http/src/rest/events/index.ts'
import { restRoutes } from '../../packages/http/src/rest/routes.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import { untilEqual } from '../harness/until.ts'

const PHASES = ['before its first block', 'midway', 'at its end'] as const
type Phase = (typeof PHASES)[number] | 'after its response'

/** Milliseconds between the start of a request and its abort. They cover the opening of the streams to other peers. */
const DELAYS = [0, 1, 2, 4, 8, 16]

const UPLOAD_BYTES = 1_500_000
const BOUNDARY = 'boundary'
const PREAMBLE = `--${BOUNDARY}\r\nContent-Disposition: form-data; name="file"; filename="file"\r\n\r\n`

interface Call {
  method: string
  /** `{cid}` stands for a stored file. */
  path: string
  /** Creates the content of the uploaded file. */
  file?: () => Buffer
  /** Creates a JSON body. */
  json?: (cid: string) => string
}

const random = (): Buffer => randomBytes(UPLOAD_BYTES)

function car(): Buffer {
  const blocks = Array.from({ length: 6 }, () => rawBlock(randomBytes(UPLOAD_BYTES / 6)))
  const sections = blocks.flatMap(({ cid, data }) => {
    const length = cid.bytes.length + data.length
    return [varint.encodeTo(length, new Uint8Array(varint.encodingLength(length))), cid.bytes, data]
  })
  return Buffer.concat([encodeCarHeader([blocks[5]!.cid]), ...sections])
}

const block = (): Buffer => randomBytes(500_000)
const dagJson = (): Buffer => Buffer.from(JSON.stringify(block().toString('hex')))

/** The queries and bodies of the routes that need some, and their variants. */
const VARIANTS: Readonly<Record<string, readonly (Pick<Call, 'file' | 'json'> & { query?: string })[]>> = {
  '/add': [
    { file: random },
    { file: random, query: '?local=true' },
    { file: random, query: '?shard=true&shard-size=600000&replication=1' },
    { file: car, query: '?format=car' }
  ],
  '/aliases/{name}/files': [{ file: random, query: '?path=file' }],
  '/aliases/{name}/edits': [{ json: (cid) => JSON.stringify({ action: 'link', path: 'link', source: cid }) }],
  '/pins/batch': [{ json: (cid) => `${JSON.stringify({ op: 'add', cid })}\n`.repeat(20) }],
  '/backup/restore': [{ json: () => '{}\n' }],
  '/content/{path...}': [{}, { query: '?format=car' }, { query: '?format=tar' }],
  '/logs': [{ query: '?follow=true' }],
  '/api/v0/add': [{ file: random }],
  '/api/v0/block/put': [{ file: block, query: '?pin=true' }],
  '/api/v0/dag/put': [{ file: dagJson, query: '?pin=true' }],
  '/api/v0/dag/import': [{ file: car }],
  '/api/v0/pin/add': [{ query: '?arg={cid}&progress=true' }]
}

/** Streaming routes that are not marked as such. */
const UNMARKED = ['/ipfs/gc', '/events', '/api/v0/repo/gc', '/api/v0/pin/add']

/** Requests that have nothing to work on in this cluster. */
const REFUSED = [
  '/backup/restore',
  '/erasure/{cid}/convert',
  '/erasure/{cid}/repair',
  '/users/site',
  '/users/site/tokens'
]

/** Commands that the proxy relays to Kubo. */
const RELAYED: Call[] = [
  ...['cat', 'get', 'refs', 'dag/export'].map((command) => ({ method: 'POST', path: `/api/v0/${command}?arg={cid}` })),
  { method: 'POST', path: '/api/v0/files/write?arg=/file&create=true', file: random }
]

const CALLS: Call[] = [...restRoutes(new EventFeed(new FakeCluster())), ...ipfsProxyRoutes]
  .filter(
    ({ isBulk, responses, path }) => isBulk || responses.some(({ form }) => form === 'lines') || UNMARKED.includes(path)
  )
  .filter(({ name }) => !name.endsWith('Slash'))
  .flatMap(({ method, path, body }) => {
    if (body !== undefined && VARIANTS[path] === undefined) throw new Error(`${path} needs a body`)
    const filled = path.replace('{path...}', '{cid}').replace(/\{(name|user)\}/, 'site')
    return (VARIANTS[path] ?? [{}]).map(({ query = '', ...content }) => ({ method, path: filled + query, ...content }))
  })

/** Sends a request, and closes its connection in the given phase. @returns the status, if it has arrived */
async function abort(
  url: string,
  { method, file, json }: Call,
  cid: string,
  phase: Phase,
  delay: number
): Promise<number | undefined> {
  const content = file?.() ?? Buffer.from(json?.(cid) ?? '')
  const [start, end] = file === undefined ? ['', ''] : [PREAMBLE, `\r\n--${BOUNDARY}--\r\n`]
  const type = file === undefined ? 'application/json' : `multipart/form-data; boundary=${BOUNDARY}`
  const call = request(url, { method, agent: false, headers: content.length === 0 ? {} : { 'content-type': type } })
  const closed = new Promise((resolve) => call.on('error', () => {}).once('close', resolve))
  const send = (data: Buffer | string): Promise<unknown> =>
    Promise.race([closed, new Promise((resolve) => call.write(data, resolve))])
  const responded = new Promise<IncomingMessage>((resolve) => call.once('response', resolve))
  let status: number | undefined
  void responded.then(({ statusCode }) => (status = statusCode))
  if (content.length === 0) {
    await once(call.end(), 'finish')
    if (phase !== 'before its first block') {
      const response = (await responded).on('error', () => {})
      // A stream of events has no end.
      const event = phase === 'midway' ? 'data' : 'end'
      await Promise.race([closed, sleep(1000), new Promise((resolve) => response.resume().once(event, resolve))])
    }
  } else if (phase === 'before its first block') await send(`${start} `)
  else if (phase === 'midway') await send(Buffer.concat([Buffer.from(start), content.subarray(0, content.length / 2)]))
  else {
    await send(Buffer.concat([Buffer.from(start), content, Buffer.from(end)]))
    call.end()
    await (phase === 'at its end' ? sleep(4 * delay) : responded)
  }
  if (delay > 0) await sleep(delay)
  call.destroy()
  return status
}

async function openCalls({ rpc }: Kubo): Promise<string[]> {
  const calls = (await (await fetch(`${rpc}/diag/cmds`, { method: 'POST' })).json()) as Record<string, unknown>[]
  return calls.filter(({ Active, Command }) => Active && Command !== 'diag/cmds').map(({ Command }) => String(Command))
}

needs('kubo', 'namespaces').describe('an aborted request', () => {
  const resources = new AsyncDisposableStack()
  const kubos: Kubo[] = []
  let cluster: TestCluster
  let cid: string

  beforeAll(async () => {
    const directory = resources.use(temporaryDirectory())
    const namespace = resources.use(await Namespace.open())
    for (const name of ['a', 'b']) {
      mkdirSync(join(directory.path, name))
      const kubo = await startKubo(pathOf('kubo'), join(directory.path, name), namespace)
      kubos.push(resources.adopt(kubo, () => kubo.stop()))
    }
    cluster = resources.use(new TestCluster({ namespace, env: { CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s' } }))
    for (const { port } of kubos) await cluster.add(OUR_BINS, { ipfsPort: port })
    await cluster.settled()
    mkdirSync(join(directory.path, 'site'))
    writeFileSync(join(directory.path, 'site', 'file'), randomBytes(12_000_000))
    cid = await ctl(cluster.at(0), ['add', '-Q', '--wait', join(directory.path, 'site', 'file')])
    await ctl(cluster.at(0), ['add', '-r', '--wait', '--alias', 'site', join(directory.path, 'site')])
  })
  afterAll(() => resources.disposeAsync())

  async function expectNothingOpen(): Promise<void> {
    for (const kubo of kubos) await untilEqual(() => openCalls(kubo), [], 20_000)
    const signal = AbortSignal.timeout(20_000)
    const response = await fetch(`${cluster.at(0).rest}/ipfs/gc`, { method: 'POST', signal })
    const { peer_map } = (await response.json()) as { peer_map: Record<string, { error?: string }> }
    expect(Object.values(peer_map).map(({ error = '' }) => error)).toEqual(['', ''])
  }

  it.each([...CALLS, ...RELAYED])('to $method $path leaves no call open', async (call) => {
    const peer = cluster.at(0)
    const path = call.path.replace('{cid}', cid)
    const url = new URL(path, path.startsWith('/api/v0/') ? peer.ipfsProxy : peer.rest).href
    for (const phase of PHASES) {
      const delays = call.file !== undefined || phase === 'before its first block' ? DELAYS : [0]
      for (const delay of delays) await abort(url, call, cid, phase, delay)
    }
    await expectNothingOpen()
    // A request that is refused at once would prove nothing.
    if (!REFUSED.includes(call.path)) expect(await abort(url, call, cid, 'after its response', 0)).toBeLessThan(400)
  })

  it('for a URL that cannot be read leaves no call open', async () => {
    for (let i = 0; i < 3; i++) expect((await cluster.at(0).ctl('add', 'http://127.0.0.1:9/file')).code).not.toBe(0)
    await expectNothingOpen()
  })
})
