import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { parseCid } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { nodeClient } from '@ipfs-cluster/client/node'
import { nullLogger } from '@ipfs-cluster/runtime'
import { ApiHandler } from '../../packages/http/src/server/api-handler.ts'
import { restErrorBody } from '../../packages/http/src/reply/failure.ts'
import { HttpServer } from '../../packages/http/src/server/http-server.ts'
import type { HttpRequest } from '../../packages/http/src/routing/request.ts'
import { lines } from '../../packages/http/src/reply/reply.ts'
import type { Reply } from '../../packages/http/src/reply/reply.ts'
import { EventFeed, restRoutes } from '../../packages/http/src/rest/index.ts'
import { mapStream } from '../../packages/http/src/rest/streams.ts'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { runNginx } from '../harness/nginx.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'

const INLINE = 'bafkqabtimvwgy3yk'
const CID = parseCid(INLINE)

/** A call of the client for each route that streams lines. */
const CALLS: Record<string, (client: ClusterClient) => AsyncIterable<unknown>> = {
  peers: (client) => client.peers(),
  add: (client) => client.add([{ type: 'file', name: 'a', content: Buffer.from('a') }]),
  convert: (client) => client.convert(CID, 'standard'),
  allocations: (client) => client.allocations(),
  statusAll: (client) => client.statusAll(),
  recoverAll: (client) => client.recoverAll(),
  pinBatch: (client) => client.pinBatch([]),
  backup: (client) => client.backup(),
  backupRestore: (client) => client.restore(Readable.from([Buffer.from('{}\n')])),
  trash: (client) => client.trash.list(),
  untracked: (client) => client.untracked(),
  users: (client) => client.access.users(),
  async *userRemove(client) {
    yield* await client.access.removeUser('alice')
  },
  async *userTokensRevoke(client) {
    yield* await client.access.revokeUserTokens('alice')
  },
  tokens: (client) => client.access.tokens(),
  pinRequests: (client) => client.access.requests(),
  denylist: (client) => client.denylist.list(),
  codedPins: (client) => client.codedPins(),
  measure: (client) => client.measure(CID),
  measureAll: (client) => client.measure(),
  verifyPins: (client) => client.verify(undefined),
  verifyPin: (client) => client.verify(CID),
  repairCodedPins: (client) => client.repairShards(undefined),
  repairCodedPin: (client) => client.repairShards(CID),
  content: (client) => client.contentList(INLINE),
  logs: (client) => client.logs()
}
const archive = (client: ClusterClient): AsyncIterable<unknown> => client.contentArchive(INLINE)

/** Starts nginx with a plain `proxy_pass`, which uses HTTP/1.0 and drops trailers. @returns its port */
function startNginx(upstreamPort: number, resources: AsyncDisposableStack): Promise<number> {
  return runNginx(
    (listen) => `server { listen ${listen}; location / { proxy_pass http://127.0.0.1:${upstreamPort}; } }`,
    resources
  )
}

needs('nginx').describe('streamed responses behind nginx', () => {
  const resources = new AsyncDisposableStack()
  const cluster = new FakeCluster()
  const routes = restRoutes(new EventFeed(cluster)).filter(({ responses }) =>
    responses.some(({ form }) => form === 'lines')
  )
  let fault: 'early' | 'late' | 'crash'
  let lastRoute = ''
  let client: ClusterClient
  let url: string

  async function* failing({ raw }: HttpRequest): AsyncGenerator<string> {
    // Behind a proxy, the response starts only after the upload.
    await finished(raw.resume())
    if (fault !== 'early') yield '\n'
    if (fault === 'crash') {
      // After the line has been flushed. For nginx, a closed connection is the regular end of the response.
      await new Promise(setImmediate)
      await new Promise<void>((resolve) => raw.socket.end(resolve))
      raw.socket.destroy()
    }
    throw new Error('disk is full')
  }

  function failingReply(name: string, request: HttpRequest): Reply {
    lastRoute = name
    if (request.raw.url?.includes('format=tar') !== true) return lines(failing(request))
    return { kind: 'bytes', status: 200, bytes: mapStream(failing(request), (text) => Buffer.from(text)) }
  }

  beforeAll(async () => {
    const init = { httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0'] }
    const api = {
      name: 'restapi',
      routes: routes.map((route) => ({
        ...route,
        handle: (_: unknown, request: HttpRequest) => failingReply(route.name, request)
      })),
      cluster,
      contextFor: () => cluster,
      errorBody: restErrorBody
    }
    const server = new HttpServer(init, new ApiHandler(init, api, nullLogger.forComponent('')), { logger: nullLogger })
    await server.start()
    resources.defer(() => server.stop())
    const port = await startNginx(Number(server.addresses[0]?.split('/').at(-1)), resources)
    url = `http://127.0.0.1:${port}`
    client = resources.adopt(nodeClient({ hosts: [`/ip4/127.0.0.1/tcp/${port}`] }), (each) => each.close())
  })
  afterAll(() => resources.disposeAsync())

  it('covers every route that streams lines', () => {
    expect(Object.keys(CALLS).sort()).toEqual(routes.map(({ name }) => name).sort())
  })

  describe.each([...Object.entries(CALLS), ['content', archive] as const])('the client of %s', (name, call) => {
    it.each([
      ['early', 'disk is full'],
      ['late', 'disk is full'],
      ['crash', 'unexpected EOF']
    ] as const)('detects the fault %p', async (kind, message) => {
      fault = kind
      await expect(Array.fromAsync(call(client))).rejects.toThrow(message)
      expect(lastRoute).toBe(name)
    })
  })

  it.each(routes)('sends other clients of $name an error status, and no closing record', async ({ method, path }) => {
    const request = (): Promise<Response> => fetch(url + path.replace(/\{.*\}/, INLINE), { method })
    fault = 'early'
    const response = await request()
    expect([response.status, await response.json()]).toEqual([500, { code: 500, message: 'disk is full' }])
    fault = 'late'
    expect(await (await request()).text()).toBe('\n')
  })

  it('does not let an incomplete archive look complete to other clients', async () => {
    fault = 'late'
    const download = async (): Promise<boolean> => {
      const response = await fetch(`${url}/content/${INLINE}?format=tar`)
      await response.bytes()
      return response.ok
    }
    expect(await download().catch(() => false)).toBe(false)
  })

  it('completes an upload that has results before its end', async () => {
    const peers = resources.use(new TestCluster())
    const peer = await peers.add(undefined, { ipfsPort: undefined })
    await peers.settled()
    const port = await startNginx(peer.restPort, resources)
    const { path } = resources.use(temporaryDirectory())
    for (let n = 0; n < 60; n++) writeFileSync(join(path, `${n}`), Buffer.alloc(1 << 20, n))
    const args = ['--host', `/ip4/127.0.0.1/tcp/${port}`, 'add', '-r', '-q', '--no-pin', path]
    const { code, stdout } = await runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), args)
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringMatching(/^(Qm\w+\n){61}$/) })
  })

  it('reports an add that a real peer refuses', async () => {
    const peer = await resources.use(new TestCluster()).add()
    const port = await startNginx(peer.restPort, resources)
    const args = ['--host', `/ip4/127.0.0.1/tcp/${port}`, 'add', '-Q', '--rmin=99', '--rmax=99', import.meta.filename]
    const { code, stdout, stderr } = await runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), args)
    expect(code).toBeGreaterThan(0)
    expect(stdout + stderr).toContain('not enough peers')
    const body = new FormData()
    body.append('file', new Blob(['a']), 'a')
    expect((await fetch(`http://127.0.0.1:${port}/add?replication=99`, { method: 'POST', body })).status).toBe(500)
  })
})
