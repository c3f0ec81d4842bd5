import { LONG_DEADLINES } from '@ipfs-cluster/testing/http/deadlines'
import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { open, send, targetOf } from '@ipfs-cluster/testing/http/raw-client'
import type { RawResponse, RawRequest } from '@ipfs-cluster/testing/http/raw-client'
import { until } from '@ipfs-cluster/testing/http/serve'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { createHash } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createPeer } from '@ipfs-cluster/core'
import type { Peer } from '@ipfs-cluster/core'
import { exportState } from '@ipfs-cluster/core/internal-do-not-import/state'
import { nullLogger } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { restApi } from '../../src/index.ts'
import type { HttpApi } from '../../src/index.ts'
import { DescribedApi } from './described-api.ts'

const OTHER = '12D3KooWQ4gyJHKpUJXkaHt6BcyyGz9vuyZ7Ws61ApmaUHX7cTZc'
const COUNT = 500

let directory: string
let ipfs: Server
let peer: Peer
let api: HttpApi

/** A real peer with an IPFS node that only returns errors. */
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'ipfs-cluster-rest-'))
  ipfs = createServer((_, response) => response.writeHead(500).end('{"Message":"broken","Code":0}'))
  await new Promise<void>((resolve) => ipfs.listen(0, '127.0.0.1', resolve))
  const { port } = ipfs.address() as AddressInfo
  peer = createPeer({
    peerId: PEER,
    cluster: { peername: 'peer0' },
    datastore: { location: join(directory, 'leveldb') },
    ipfsHttp: { nodeMultiaddress: `/ip4/127.0.0.1/tcp/${port}` },
    logger: nullLogger
  })
  await peer.start()
  api = restApi({ ...LONG_DEADLINES, httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0'] })({
    cluster: peer.cluster,
    logger: nullLogger
  })
  await api.start()
})

afterAll(async () => {
  await api.stop()
  await peer.stop()
  ipfs.closeAllConnections()
  ipfs.close()
  await rm(directory, { recursive: true, force: true })
})

function sendToApi(request: RawRequest): Promise<RawResponse> {
  return send(targetOf(api.addresses[0]!), request)
}

async function json(path: string, method: string = 'GET'): Promise<unknown> {
  const response = await sendToApi({ path, method })
  expect([path, response.status]).toEqual([path, 200])
  return JSON.parse(response.body)
}

function cidOf(number: number): string {
  return CID.createV1(0x55, create(0x12, createHash('sha256').update(String(number)).digest())).toString()
}

function lines({ body }: RawResponse): { cid: string; name: string }[] {
  return body
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { cid: string; name: string })
}

describe('the API of a real peer', () => {
  it('pins a batch, emits events, lists pages and exports the pinset', async () => {
    const listener = open(targetOf(api.addresses[0]!))
    let received = ''
    listener.on('data', (chunk: Buffer) => (received += chunk.toString()))
    listener.write('GET /events?types=pin:put HTTP/1.1\r\nHost: a\r\n\r\n')
    await until(() => received.includes('retry: '))

    const body = Array.from({ length: COUNT }, (_, i) => `{"cid":"${cidOf(i)}","name":"pin ${i}"}`).join('\n')
    const results = await sendToApi({ method: 'POST', path: '/pins/batch', body })
    expect(results.body.split('"pin":')).toHaveLength(COUNT + 1)
    expect(await peer.cluster.state.count()).toBe(COUNT)
    await until(() => received.split('event: pin:put').length === COUNT + 1)
    listener.destroy()

    const seen: string[] = []
    let cursor = ''
    do {
      const page = await sendToApi({ path: `/allocations?limit=99&cursor=${cursor}` })
      seen.push(...lines(page).map(({ cid }) => cid))
      cursor = page.headers.find(([name]) => name === 'X-Next-Cursor')?.[1] ?? ''
    } while (cursor !== '')
    expect(seen).toHaveLength(COUNT)
    expect(new Set(seen).size).toBe(COUNT)
    const states = await sendToApi({ path: '/pins?limit=5&name=pin+7' })
    expect(lines(states)).toMatchObject([{ cid: cidOf(7), name: 'pin 7' }])

    let file = ''
    for await (const { bytes } of exportState(peer.cluster.state)) file += bytes.toString()
    expect((await sendToApi({ path: '/allocations' })).body).toBe(file)
  })

  it('serves explanations, scheduling states, plans and progress', async () => {
    expect(await json(`/pins/${cidOf(1)}?explain=true`)).toMatchObject({
      peer_map: { [PEER]: { detail: { reason: expect.stringMatching(/./) } } }
    })
    expect(await json(`/peers/${OTHER}/maintenance?for=1h`, 'POST')).toMatchObject({ peer: OTHER, kind: 'maintenance' })
    expect(await json('/peers/scheduling')).toMatchObject([{ peer: OTHER }])
    expect(await json(`/peers/${OTHER}/drain`, 'POST')).toMatchObject({ peer: OTHER, kind: 'drain' })
    // This peer has no replica, so the other one may have the last.
    expect(await json(`/peers/${OTHER}/drain`)).toMatchObject({ peer: OTHER, left: COUNT, moving: 0, everywhere: 0 })
    const end = (kind: string) => sendToApi({ method: 'DELETE', path: `/peers/${OTHER}/scheduling?kind=${kind}` })
    for (const kind of ['maintenance', 'cordon'])
      expect(await end(kind)).toMatchObject({ status: 409, body: expect.stringContaining('peers drain --cancel') })
    expect((await end('')).status).toBe(400)
    expect((await end('drain')).status).toBe(204)
    expect(await json('/peers/scheduling')).toEqual([])
    expect(await json('/repair')).toMatchObject({ down: [], failed: 0 })
    expect(await json('/rebalance')).toMatchObject({ state: 'idle' })
    expect(await json('/sync')).toMatchObject({ state: 'complete' })
    expect(await json('/pins/counts')).toMatchObject({ peer: PEER, compared_at: expect.any(String) })
    expect(await json('/overview')).toMatchObject({ peer: PEER, peers: [{ peername: 'peer0', state: 'up' }] })
    expect(await json('/openapi.json')).toMatchObject({ openapi: '3.1.0' })
  })

  it('keeps a replaced pin, and cancels the replacement when it is pinned again', async () => {
    const from = cidOf(COUNT)
    const to = cidOf(COUNT + 1)
    await json(`/pins/${from}`, 'POST')
    await json(`/pins/${to}?pin-update=${from}&unpin=true`, 'POST')
    expect(await json('/replacements')).toMatchObject([{ from, to }])
    expect(await json(`/allocations/${from}`)).toMatchObject({ cid: from })
    await json(`/pins/${from}`, 'POST')
    expect(await json('/replacements')).toEqual([])
  })

  it('retains nothing without other peers', async () => {
    expect(await json('/retained')).toEqual([])
    expect(await json(`/peers/${PEER}/retained`, 'DELETE')).toEqual({ released: 0 })
  })

  it('responds to any request as documented', async () => {
    const described = await DescribedApi.read(sendToApi)
    for (const operation of described.operations) {
      // The event stream has no end. Routes that need the IPFS node may fail.
      if (operation.operationId !== 'events') await described.tryOut(operation, { runs: 6, mayFail: true })
    }
    expect((await sendToApi({ path: '/version' })).status).toBe(200)
  })
})
