import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { send, targetOf } from '@ipfs-cluster/testing/http/raw-client'
import { serve } from '@ipfs-cluster/testing/http/serve'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { ClusterError } from '@ipfs-cluster/api'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { ipfsProxy, restApi } from '../../src/index.ts'
import type { HttpApi } from '../../src/index.ts'
import { FakeNode } from '../proxy/fake-node.ts'

const CID = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const LISTEN = ['/ip4/127.0.0.1/tcp/0']

describe('the errors in the log', () => {
  let cluster: FakeCluster
  let errors: string[]
  let logger: ComponentLogger

  beforeEach(() => {
    cluster = new FakeCluster()
    errors = []
    const ignore = (): void => {}
    const error = (message: string): void => void errors.push(message)
    logger = { forComponent: () => ({ error, warn: ignore, info: ignore, debug: ignore }) }
  })

  /** Pins a malformed CID, one that must not be pinned, and one that the peer fails to pin. */
  async function failToPin(api: HttpApi, path: string): Promise<number[]> {
    await api.start()
    const pin = async (cid: string, failure: Error): Promise<number> => {
      cluster.failures.set('pin', failure)
      return (await send(targetOf(api.addresses[0]!), { method: 'POST', path: `${path}${cid}` })).status
    }
    const statuses = [
      await pin('a', new Error('not called')),
      await pin(CID, new ClusterError('ERR_PIN_CONFLICT', 'pinned in another way')),
      await pin(CID, new Error('it broke'))
    ]
    await api.stop()
    return statuses
  }

  it('include server errors but not client errors', async () => {
    const api = restApi({ httpListenMultiaddress: LISTEN })({ cluster, logger })
    expect(await failToPin(api, '/pins/')).toEqual([400, 500, 500])
    expect(errors).toEqual(['sending error response: 500: it broke'])
  })

  it('are the same for the IPFS proxy', async () => {
    await using node = await FakeNode.start()
    const api = ipfsProxy({ listenMultiaddress: LISTEN, nodeMultiaddress: node.multiaddr })({ cluster, logger })
    expect(await failToPin(api, '/api/v0/pin/add?arg=')).toEqual([500, 500, 500])
    expect(errors).toEqual(['sending error response: it broke'])
  })
})

describe("a client's mistake", () => {
  it.each([
    ['ERR_EXPIRED', 400],
    ['ERR_FOLLOWER_MODE', 403],
    ['ERR_NOT_ENOUGH_PEERS', 409],
    ['ERR_DATASTORE', 500]
  ] as const)('%s is %i on our routes, and 500 on those of the Go release', async (code, status) => {
    await using served = await serve()
    for (const call of ['pin', 'changePin']) served.cluster.failures.set(call, new ClusterError(code, 'no'))
    const path = `/pins/${CID}`
    expect((await served.send({ method: 'PATCH', path, body: '{"name":"a"}' })).status).toBe(status)
    expect((await served.send({ method: 'POST', path })).status).toBe(500)
  })

  it('is 404 for a peer that is not known', async () => {
    await using served = await serve()
    served.cluster.members.retained = () => Promise.reject(new ClusterError('ERR_PEER_UNREACHABLE', 'no'))
    const statusFor = async (peer: string): Promise<number> =>
      (await served.send({ path: `/retained?peer=${peer}` })).status
    expect(await statusFor('12D3KooWC8TqHYDAgLBrVp9Fq3zXRccGQW5ubVdmPkozoewTiNEx')).toBe(404)
    expect(await statusFor(served.cluster.peerId)).toBe(500)
  })

  it('is 404 for the log of an unknown peer', async () => {
    await using served = await serve()
    served.cluster.members.logs = () => Promise.reject(new ClusterError('ERR_RPC_SERVER', 'no'))
    const path = '/logs?peer=12D3KooWC8TqHYDAgLBrVp9Fq3zXRccGQW5ubVdmPkozoewTiNEx'
    expect((await served.send({ path })).status).toBe(404)
  })

  it('does not block the connection if it is a body that is too large', async () => {
    await using served = await serve()
    const first = `PATCH /pins/${CID} HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n${'x'.repeat(1e6)}`
    const { status, body } = await served.send({
      raw: `${first}GET /health HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`
    })
    expect([status, body]).toEqual([400, expect.stringContaining('HTTP/1.1 204')])
  })

  it('has its status if it ends a stream before the first line', async () => {
    await using served = await serve()
    served.cluster.erasure.repair = async function* () {
      yield await Promise.reject(new ClusterError('ERR_NOT_CODED', 'no'))
    }
    const { status, headers } = await served.send({ method: 'POST', path: `/erasure/${CID}/repair` })
    expect(status).toBe(404)
    expect(headers).toContainEqual(['Content-Type', 'application/json'])
  })
})
