import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { everyPin, shardPins, TWO_TO_THREE_REPLICAS } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

const ENV = { ...TWO_TO_THREE_REPLICAS, CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s' }
const CONTENT = randomBytes(6 * 1024 * 1024 + 1234)
const SHARDS = 5

/** Milliseconds within which a reader hears that content is lost: less than peers that do not answer are waited for. */
const SOON = 10_000

/** Each peer has an embedded IPFS node, and a shard: three of them are enough to read the file. */
describe('an erasure-coded file that tolerates losing two of five peers', () => {
  const directory = temporaryDirectory()
  const copy = join(directory.path, 'copy')
  const cluster = new TestCluster({ env: ENV })
  let root: string
  let shards: string[]
  /** On as many peers as are enough to find the others when two are lost. */
  let index: string

  beforeAll(async () => {
    for (let i = 0; i < SHARDS; i++) await cluster.make(OUR_BINS, { ipfsPort: undefined })
    await cluster.joinAll(cluster.peers)
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('is added with one shard per peer', async () => {
    const path = join(directory.path, 'file')
    writeFileSync(path, CONTENT)
    const { code, stdout, stderr } = await cluster
      .at(0)
      .ctl('add', '--quieter', '--name=file', '--redundancy=standard', path)
    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining('tolerates the loss of any 2 peers') })
    root = stdout.trim()
    const pins = await shardPins(cluster.at(0))
    const single = pins.filter(({ allocations }) => allocations.length === 1)
    expect(new Set(single.flatMap(({ allocations }) => allocations)).size).toBe(SHARDS)
    shards = single.map(({ cid }) => cid)
    index = pins.find(({ allocations }) => allocations.length === 3)?.cid ?? ''
    await until(async () => (await shardPins(cluster.at(4))).length === SHARDS + 1)
  })

  it('reports its fault tolerance and is verified by its peers', async () => {
    const list = await cluster.at(1).ctl('ec', 'ls')
    expect(list).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^CID .*\n\S+ +healthy +2 +3\+2 .* file\n$/)
    })
    const check = await cluster.at(1).ctl('verify', root)
    expect(check).toMatchObject({
      code: 0,
      stdout: '',
      stderr: expect.stringMatching(/^\d+ replicas read, .*: no damage\n$/)
    })
  })

  it.each([4, 3])(
    'is read without peer %d, is rebuilt, and reports that it tolerates fewer lost peers',
    async (killed) => {
      const { id } = cluster.at(killed)
      await cluster.at(killed).kill()
      expect(await cluster.at(0).ctl('get', root, '-o', copy)).toMatchObject({ code: 0 })
      expect(CONTENT.equals(readFileSync(copy))).toBe(true)
      expect(CONTENT.equals((await readByProxy('cat')).bytes)).toBe(true)
      const view = { peers: cluster.peers, asked: cluster.at(0) }
      await everyPin(shards, view, ({ allocations, live }) => allocations.length === 1 && live === 1)
      await everyPin([index], view, ({ allocations, live }) => allocations.length === 3 && live === 3)
      const pins = await shardPins(cluster.at(0))
      expect(pins.map(({ cid }) => cid).toSorted()).toEqual([...shards, index].toSorted())
      expect(pins.flatMap(({ allocations }) => allocations)).not.toContain(id)
      const status = await cluster.at(0).ctl('ec', 'show', root)
      expect(status).toMatchObject({
        code: 2,
        stdout: expect.stringMatching(/crowded\s+tolerates the loss of 1 peer instead of 2/)
      })
      expect(status.stdout.match(/ healthy /g)).toHaveLength(6)
    }
  )

  it('is readable from the surviving IPFS nodes', async () => {
    await discardUnpinned(cluster.peers)
    const answer = await fetch(`${cluster.at(0).ipfsRpc}/cat?arg=${root}`, { method: 'POST' })
    expect(CONTENT.equals(Buffer.from(await answer.arrayBuffer()))).toBe(true)
  })

  it('fails reads quickly after two of the three remaining peers are lost', async () => {
    for (const index of [1, 2]) await cluster.at(index).kill()
    const told = /can be read, and 3 are needed: restart \w+ of these peers: .*peer[12] /
    const begun = performance.now()
    const { code, stderr } = await cluster.at(0).ctl('get', root, '-o', `${copy}2`)
    expect([code, stderr]).toEqual([2, expect.stringMatching(told)])
    expect(performance.now() - begun).toBeLessThan(SOON)
    for (const command of ['cat', 'get', 'dag/export']) {
      const asked = performance.now()
      expect(await readByProxy(command)).toMatchObject({ error: expect.stringMatching(told) })
      expect(performance.now() - asked).toBeLessThan(SOON)
    }
  })

  /** What clients of Kubo get: a failure is told before the first byte, or behind the last. */
  async function readByProxy(command: string): Promise<{ bytes: Buffer; error: string }> {
    const sent = request(`${cluster.at(0).ipfsProxy}/${command}?arg=${root}`, { method: 'POST' }).end()
    const [answer] = (await once(sent, 'response')) as [IncomingMessage]
    const bytes = await buffer(answer)
    const { 'x-stream-error': late = '' } = answer.trailers
    return { bytes, error: answer.statusCode === 200 ? late : bytes.toString() }
  }
})
