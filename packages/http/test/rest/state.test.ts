import { describe, expect, it } from '@jest/globals'
import { emptyPin } from '@ipfs-cluster/api'
import { encodePin, pinKey } from '@ipfs-cluster/core/codec'
import { exportState } from '@ipfs-cluster/core/state'
import { CID } from 'multiformats/cid'
import { serve } from '../serve.ts'

const HELLO = CID.parse('bafkqabtimvwgy3yk')
const OTHER = CID.parse('bafkqaalb')

describe('the export of the state', () => {
  it('equals the output of the command, byte for byte', async () => {
    await using served = await serve()
    const metadata = { b: '2', a: '<1>' }
    served.cluster.put({ ...emptyPin(HELLO), name: 'a "name"', metadata, replicationFactorMin: -1 })
    served.cluster.put({ ...emptyPin(OTHER), type: 'meta-pin', reference: HELLO, mode: 'direct', maxDepth: 0 })
    let file = ''
    for await (const { bytes } of exportState(served.cluster.state)) file += bytes.toString()
    const response = await served.send({ path: '/state/export' })
    expect(response).toMatchObject({ status: 200, body: file })
    expect(response.headers).toContainEqual(['Content-Type', 'application/x-ndjson'])
  })

  it('is 204 for an empty pinset', async () => {
    await using served = await serve()
    expect(await served.send({ path: '/state/export' })).toMatchObject({ status: 204, body: '' })
  })

  it('leaves out damaged pins, and names them in the trailer', async () => {
    await using served = await serve()
    served.cluster.streams.set('listStored', async function* () {
      yield [{ key: pinKey(OTHER), value: Uint8Array.of(0xff) }]
      yield [{ key: pinKey(HELLO), value: encodePin(emptyPin(HELLO)) }]
    })
    const { body, trailers } = await served.send({ path: '/state/export' })
    expect(body.split('\n').map((line) => line && (JSON.parse(line) as { cid: string }).cid)).toEqual([
      String(HELLO),
      ''
    ])
    expect(trailers).toEqual([
      ['X-Stream-Error', expect.stringMatching(`^the stored pin of ${String(OTHER)} cannot be read: `)]
    ])
  })

  it('is reset if it fails in the middle', async () => {
    await using served = await serve()
    served.cluster.streams.set('listStored', async function* () {
      yield [{ key: pinKey(HELLO), value: encodePin(emptyPin(HELLO)) }]
      await new Promise((resolve) => setImmediate(resolve))
      throw new Error('the disk failed')
    })
    await expect(served.send({ path: '/state/export' })).rejects.toThrow()
    served.cluster.streams.set('listStored', async function* () {
      yield* []
      throw new Error('the disk failed')
    })
    expect(await served.send({ path: '/state/export' })).toMatchObject({ status: 500 })
  })
})

describe('GET /sync', () => {
  it('returns the progress', async () => {
    await using served = await serve()
    const progressOf = async (): Promise<unknown> => JSON.parse((await served.send({ path: '/sync' })).body)
    expect(await progressOf()).toMatchObject({ state: 'complete', missing: 0 })
    const progress = { height: 1, reached: 5, highestHeight: 9, merged: 3, missing: 2, unavailable: 1, rate: 1.5 }
    served.cluster.syncing = { state: 'syncing', ...progress }
    const { highestHeight, ...rest } = progress
    expect(await progressOf()).toEqual({ state: 'syncing', ...rest, highest_height: highestHeight })
  })

  it('reports when the leader was lost, also in a header of every GET response', async () => {
    await using served = await serve()
    const missing = ['12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF']
    served.cluster.lostLeader = { since: Date.UTC(2026, 0, 2, 3, 4, 5), missing }
    const response = await served.send({ path: '/sync' })
    expect(JSON.parse(response.body)).toMatchObject({ no_leader_since: '2026-01-02T03:04:05Z', missing_peers: missing })
    const since = ['X-No-Leader-Since', '2026-01-02T03:04:05.000Z']
    expect((await served.send({ path: '/version' })).headers).toContainEqual(since)
    served.cluster.lostLeader = undefined
    expect((await served.send({ path: '/version' })).headers).not.toContainEqual(since)
  })

  it('can stop retrying changes that no peer has', async () => {
    await using served = await serve()
    const { status, body } = await served.send({ method: 'DELETE', path: '/sync/missing' })
    expect([status, JSON.parse(body)]).toMatchObject([200, { state: 'complete', unavailable: 0 }])
    expect(served.cluster.calls).toEqual(['giveUpUnavailable'])
  })
})
