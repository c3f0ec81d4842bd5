import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { defaultAddParams, defaultPinOptions, emptyPin, parseCid } from '@ipfs-cluster/api'
import type { AddParams } from '@ipfs-cluster/api'
import { rawBlock } from '@ipfs-cluster/dag'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { stopAll } from '@ipfs-cluster/runtime'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { until } from '../../../until.ts'
import { ipfsHttp } from '../../../../packages/core/src/ipfs/index.ts'
import type { IpfsConnector } from '../../../../packages/core/src/ipfs/index.ts'
import { createPeer } from '../../../../packages/core/src/peer/index.ts'
import type { Cluster, Peer } from '../../../../packages/core/src/peer/index.ts'
import { PEER } from '../../tracker/fakes.ts'
import { carOf, falseRoot, randomBlock } from './dags.ts'

const INLINE = { cid: parseCid('bafkqaa3inefa') }

/** Compares the recorded sizes with `dag/stat` of a real IPFS node. */
export function dagStatSuite(startNode: () => Promise<{ api: string; stop(): Promise<void> }>): void {
  let node: Awaited<ReturnType<typeof startNode>>
  let ipfs: IpfsConnector
  let peer: Peer
  let user: Cluster

  beforeAll(async () => {
    node = await startNode()
    ipfs = ipfsHttp({ nodeMultiaddress: node.api })({})
    const overrides = { datastore: () => memoryDatastore(), ipfs: () => ipfs }
    peer = createPeer({ peerId: PEER, cluster: { peername: 'peer0' }, overrides })
    await peer.start()
    await peer.cluster.ready()
    await peer.cluster.access.addUser('alice', {})
    user = peer.cluster.as({ api: 'library', role: 'user', user: 'alice' })
  })
  afterAll(() => stopAll([node, peer]))

  const sizeOf = async (cid: CID): Promise<number | undefined> =>
    (await peer.cluster.sizes.attach([emptyPin(cid)]))[0]!.size

  async function expectDagStat(cid: CID): Promise<void> {
    await until(async () => (await sizeOf(cid)) !== undefined)
    const url = `http://127.0.0.1:${node.api.split('/')[4]}/api/v0/dag/stat?progress=false&arg=${cid.toString()}`
    expect(await (await fetch(url, { method: 'POST' })).json()).toMatchObject({ TotalSize: await sizeOf(cid) })
  }

  /** @returns the roots */
  async function add(cluster: Cluster, params: Partial<AddParams>, ...files: Buffer[]): Promise<CID[]> {
    const entries = files.map((file, i) => ({ path: `file${i}`, kind: 'file', content: Readable.from([file]) }))
    const outputs = await Array.fromAsync(cluster.add(Readable.from(entries), { ...defaultAddParams(), ...params }))
    return outputs
      .filter(({ name }) => (params.wrap === true ? name === '' : /^file\d$/.test(name)))
      .map(({ cid }) => cid!)
  }

  const repetitive = (): Buffer => Buffer.alloc(1_000_000, randomBytes(16))

  it('counts adds with repeated blocks, several roots, inline blocks and shards', async () => {
    const roots = [
      ...(await add(peer.cluster, {}, repetitive(), randomBytes(300_000))),
      ...(await add(peer.cluster, { wrap: true, inline: true, cidVersion: 1 }, repetitive(), randomBytes(3))),
      ...(await add(peer.cluster, { shard: true, shardSize: 300_000 }, repetitive()))
    ]
    expect(roots).toHaveLength(4)
    await Promise.all(roots.map(expectDagStat))
  })

  it('counts a pin by CID with a false root, repeated blocks and inline blocks', async () => {
    const leaf = randomBlock(1000)
    const root = falseRoot([leaf, leaf, INLINE, INLINE])
    await ipfs.putBlocks([leaf, root])
    await peer.cluster.pin(root.cid, defaultPinOptions())
    await expectDagStat(root.cid)
  })

  it.each(['operator', 'user'])('counts complete, partial and padded CARs of the %s', async (role) => {
    const leaf = randomBlock(1000)
    const other = randomBlock(500)
    const complete = falseRoot([leaf, leaf, INLINE])
    const partial = falseRoot([leaf, other])
    const padded = falseRoot([leaf])
    for (const car of [carOf(complete, leaf, leaf), carOf(partial, other), carOf(padded, leaf, other)]) {
      await add(role === 'user' ? user : peer.cluster, { format: 'car' }, car)
      if (role === 'user') expect(await sizeOf(complete.cid)).toBeDefined()
    }
    await Promise.all([complete, partial, padded].map(({ cid }) => expectDagStat(cid)))
  })

  it('measures content that the node had pinned already', async () => {
    const requested = randomBlock(10)
    const old = randomBlock(20)
    const empty = rawBlock(Buffer.alloc(0))
    await ipfs.putBlocks([requested, old, empty].map((block) => ({ ...block, pin: true })))
    for (const { cid } of [requested, old]) await peer.cluster.pin(cid, defaultPinOptions())
    await ipfs.pin(emptyPin(INLINE.cid))
    for (const { cid } of [requested, empty, INLINE]) await user.pin(cid, defaultPinOptions())
    await until(async () => (await user.requests!.usage()).inProgress === 0)
    expect(await Promise.all([requested, empty, INLINE].map(({ cid }) => sizeOf(cid)))).toEqual([10, 0, 3])
    await until(async () => (await sizeOf(old.cid)) === 20)
    expect((await peer.cluster.members.overview()).size?.unknown).toBe(0)
    expect(await Array.fromAsync(peer.cluster.sizes.measure(undefined))).toEqual([])
  })

  it('does not take the root of a direct pin for its size', async () => {
    const leaf = randomBlock(1000)
    const root = falseRoot([leaf])
    await ipfs.putBlocks([leaf, root])
    const pin = await peer.cluster.pin(root.cid, { ...defaultPinOptions(), mode: 'direct' })
    await until(async () => (await ipfs.pinStatus(pin)) === 'direct')
    await peer.cluster.pin(root.cid, defaultPinOptions())
    await user.pin(root.cid, defaultPinOptions())
    await expectDagStat(root.cid)
  })
}
