import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { serve } from '@ipfs-cluster/testing/http/serve'
import type { Served } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'
import type { CodedStatusInfo } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'

const ROOT = CID.parse('bafkqabtimvwgy3yk')
const SHARD = CID.parse('bafyreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy')
const PLACE = { cid: ROOT, shard: SHARD, group: 0, index: 2, peer: PEER, peername: 'peer0' }
const TEXTS = { ...PLACE, cid: ROOT.toString(), shard: SHARD.toString() }

function coded(name: string, state: string): CodedStatusInfo {
  const holder = { peer: PEER, peername: 'peer0', domain: '', status: 'pinned', detail: '', damaged: 0 }
  const shard = { shard: SHARD, group: 0, index: 0, kind: 'data', size: 5, state: 'healthy', holders: [holder] }
  const code = { data: 4, parity: 2, size: 20, margin: 1 }
  return { cid: ROOT, name, ...code, state, toleratedPeers: 1, promisedPeers: 2, shards: [shard] }
}

async function lines(served: Served, method: string, path: string): Promise<unknown[]> {
  const response = await served.send({ method, path })
  expect(response.status).toBe(200)
  return response.body.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as unknown]))
}

describe('erasure-coded pins', () => {
  it('are listed, all or only those at risk', async () => {
    await using served = await serve()
    served.cluster.erasure.known.push(coded('a', 'healthy'), coded('b', 'endangered'))
    const first = {
      cid: ROOT.toString(),
      name: 'a',
      data: 4,
      parity: 2,
      size: 20,
      margin: 1,
      tolerated_peers: 1,
      promised_peers: 2,
      state: 'healthy'
    }
    expect(await lines(served, 'GET', '/erasure')).toEqual([first, { ...first, name: 'b', state: 'endangered' }])
    expect(await lines(served, 'GET', '/erasure?at-risk=true')).toMatchObject([{ name: 'b' }])
  })

  it.each(['crowded', 'repairing', 'lost', 'unknown'])('are at risk in the state %s', async (state) => {
    await using served = await serve()
    served.cluster.erasure.known.push(coded('a', 'healthy'), coded('b', state))
    expect(await lines(served, 'GET', '/erasure?at-risk=true')).toMatchObject([{ name: 'b', state }])
  })

  it('have a status with their shards', async () => {
    await using served = await serve()
    const path = `/erasure/${ROOT.toString()}`
    expect(await served.send({ method: 'GET', path })).toMatchObject({ status: 404 })
    served.cluster.erasure.known.push(coded('a', 'healthy'))
    const { body } = await served.send({ method: 'GET', path })
    expect(JSON.parse(body)).toMatchObject({
      tolerated_peers: 1,
      shards: [{ kind: 'data', holders: [{ peer: PEER }] }]
    })
  })

  it('are repaired, one or all', async () => {
    await using served = await serve()
    const { erasure } = served.cluster
    erasure.repairs.push({ ...PLACE, reason: 'damaged', read: 20, written: 5, state: 'planned', error: '' })
    const done = { ...TEXTS, reason: 'damaged', read: 20, written: 5, state: 'planned' }
    const one = `/erasure/${ROOT.toString()}`
    expect(await lines(served, 'POST', `${one}/repair?dry-run=true`)).toEqual([done])
    expect(await lines(served, 'POST', '/erasure/repair')).toEqual([done])
    expect(served.cluster.calls).toEqual([`erasure.repair ${ROOT.toString()} true`, 'erasure.repair all false'])
  })
})
