import { defaultAddParams, emptyPin } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { adder } from '@ipfs-cluster/core/adder'
import { decodeManifest, planRepair, readIndex, readLists, rebuildBlocks } from '@ipfs-cluster/erasure'
import type { Manifest, ShardBlock } from '@ipfs-cluster/erasure'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { openGroup, openSink } from '../../../../../packages/core/src/operations/add/adding.ts'
import type { AddingComponents } from '../../../../../packages/core/src/operations/add/adding.ts'
import { NO_NETWORK } from '../../../../../packages/core/src/members/member.ts'
import { blockKey } from '@ipfs-cluster/dag'
import { file, noise, runAdd, toAsync } from '../support.ts'
import type { TestNode } from '../../../kubo.ts'
import { memoryLogger } from '../../../../memory-logger.ts'

const CODE = { data: 4, parity: 2 }
const SIZE = 8 * 1024 * 1024
/** Overhead of a repository with its first pins, such as the log of its datastore. */
const OVERHEAD_BYTES = 64 * 1024

/** An IPFS node without connections to others. */
interface Holder extends Pick<TestNode, 'stop'> {
  ipfs: IpfsConnector
  /** Size of the empty repository. */
  initialSize: number
}

async function holderOf({ api, stop }: Omit<TestNode, 'repo'>): Promise<Holder> {
  const ipfs = ipfsHttp({ nodeMultiaddress: api })({})
  return { ipfs, initialSize: await repoSize(ipfs), stop }
}

/** Size of a repository after garbage collection. */
async function repoSize(ipfs: IpfsConnector): Promise<number> {
  await Array.fromAsync(ipfs.repoGc())
  return Number((await ipfs.repoStat()).repoSize)
}

/** Gets a block from any of these nodes. */
async function getBlock(cid: CID, from: readonly Holder[]): Promise<Uint8Array> {
  const signal = AbortSignal.timeout(5000)
  return Promise.any(from.map(({ ipfs }) => ipfs.getBlock(cid, { signal })))
}

/** Adds an erasure-coded file to a cluster of these nodes. */
async function addCoded(holders: ReadonlyMap<PeerId, Holder>): Promise<Manifest> {
  let manifest: Manifest | undefined
  const ipfsOf = (peer: PeerId): IpfsConnector => holders.get(peer)!.ipfs
  const cluster: AddingComponents = {
    groupsOf: () => [],
    peerId: 'a',
    canPin: () => true,
    livePeers: () => ['a'],
    ipfs: { id: async () => ({ id: '', addresses: null, error: '' }) },
    log: memoryLogger().logger.forComponent('adder'),
    metrics: { latest: () => [], names: () => [] } as unknown as AddingComponents['metrics'],
    pinning: { allocate: async () => [...holders.keys()] },
    canRebuild: () => true,
    isExposed: () => false,
    confirmRecipient: async () => {},
    isTrustedToStore: () => true,
    onCutOff: () => {},
    member: (peer) => ({
      ...NO_NETWORK.member(peer),
      putBlocks: async (blocks, options) => ipfsOf(peer).putBlocks(blocks, options)
    })
  }
  const component = adder()({
    openSink: (params, options) => openSink(cluster, params, options),
    pin: async () => expect('a pin of the whole').toBe('none'),
    shards: {
      openGroup: (params, options) => openGroup(cluster, params, options),
      relocate: async () => [],
      putLocal: async ([block]) => {
        manifest = decodeManifest(block!.data)
      },
      pinChild: async (pin) => {
        if (pin.type === 'shard-pin') for (const peer of pin.allocations ?? []) await ipfsOf(peer).pin(pin)
        return true
      },
      pinRootPins: async () => {},
      unpinChildren: async () => {}
    }
  })
  await Array.fromAsync(
    component.add(toAsync([file('f', noise(SIZE))]), defaultAddParams(), {
      redundancy: { code: CODE, tolerates: { peers: 2, domains: 0 }, text: '' }
    })
  )
  return manifest!
}

/** Declares the tests of an erasure-coded file in six nodes of one kind. */
export function testCodedFile(startNode: () => Promise<Omit<TestNode, 'repo'>>): void {
  const holders = new Map<PeerId, Holder>()
  let manifest: Manifest

  beforeAll(async () => {
    for (const peer of ['a', 'b', 'c', 'd', 'e', 'f']) holders.set(peer, await holderOf(await startNode()))
    manifest = await addCoded(holders)
  })

  afterAll(async () => {
    for (const { ipfs, stop } of holders.values()) {
      await ipfs.stop?.()
      await stop()
    }
  })

  /** Rebuilds the shards of lost nodes from the others. */
  async function rebuild(lost: readonly number[]): Promise<ShardBlock[]> {
    const nodes = [...holders.values()]
    const left = nodes.filter((_, shard) => !lost.includes(shard))
    const get = (cid: CID): Promise<Uint8Array> => getBlock(cid, left)
    const lists = await readLists(await readIndex(manifest.groups[0]!.at(-1)!, get), get)
    const states = nodes.map((_, shard) => (lost.includes(shard) ? 'lost' : 'healthy'))
    const { rebuild: shards, read: sources } = planRepair(CODE, states)
    const wanted = shards.map((shard) => ({ shard, first: 0, end: lists[shard]!.length }))
    const readBlock = async (shard: number, cid: CID): Promise<Uint8Array> => getBlock(cid, [nodes[shard]!])
    return Array.fromAsync(rebuildBlocks({ code: CODE, lists, wanted, sources, readBlock }))
  }

  it('takes one and a half times its size, equally distributed over the nodes', async () => {
    const used = await Promise.all(
      Array.from(
        holders.values(),
        async ({ ipfs, initialSize }) => (await repoSize(ipfs)) - initialSize - OVERHEAD_BYTES
      )
    )
    expect(used.reduce((a, b) => a + b) / SIZE).toBeLessThan(1.52)
    expect(Math.max(...used) / SIZE).toBeLessThan(0.3)
  })

  it('can be rebuilt when two nodes are lost', async () => {
    const { sink } = await runAdd([file('f', noise(SIZE))])
    for (const lost of [
      [0, 3],
      [1, 4],
      [4, 5]
    ]) {
      const rebuilt = new Map((await rebuild(lost)).map(({ block }) => [blockKey(block.cid), block.data]))
      const left = [...holders.values()].filter((_, shard) => !lost.includes(shard))
      for (const { cid, data } of sink.blocks) {
        const found = rebuilt.get(blockKey(cid)) ?? (await getBlock(cid, left))
        expect(Buffer.compare(found, data)).toBe(0)
      }
    }
  })

  it('has shards that can be rebuilt and pinned on another node', async () => {
    const node = manifest.groups[0]![0]!
    const { ipfs } = holders.get('d')!
    const blocks = (await rebuild([0, 4])).filter(({ shard }) => shard === 0).map(({ block }) => block)
    await ipfs.putBlocks([...blocks, { cid: node, data: await getBlock(node, [holders.get('b')!]) }])
    await ipfs.pin(emptyPin(node), { signal: AbortSignal.timeout(5000) })
    expect(await ipfs.pinStatus(emptyPin(node))).toBe('recursive')
  })
}
