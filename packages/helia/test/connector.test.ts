import { parseCid, emptyPin } from '@ipfs-cluster/api'
import { isOutOfSpace, KuboError } from '@ipfs-cluster/core/ipfs'
import type { Block, IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { until } from '@ipfs-cluster/testing/until'
import * as dagCbor from '@ipld/dag-cbor'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { MemoryBlockstore } from 'blockstore-core'
import { MemoryDatastore } from 'datastore-core'
import { createHeliaLight } from 'helia'
import { importer } from 'ipfs-unixfs-importer'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { cborBlock, rawAlias } from '@ipfs-cluster/dag'
import { ipfsConnectorSuite, rawBlock } from '../../core/test-suites/ipfs-connector.ts'
import { ClusterBlockstore, heliaConnector } from '../src/index.ts'
import type { HeliaConnectorInit, HeliaNode } from '../src/index.ts'
import { startHelia } from './node.ts'

ipfsConnectorSuite('heliaConnector', async () => {
  const datastore = new MemoryDatastore()
  const blockstore = new ClusterBlockstore(new MemoryBlockstore(), datastore)
  const helia = await startHelia(blockstore, datastore)
  const connector = heliaConnector(helia, { blockstore })()
  const close = async (): Promise<void> => {
    await connector.stop?.()
    await helia.stop()
  }
  return { connector, close }
})

/** A blockstore whose writes can fail. */
class Disk extends MemoryBlockstore {
  error: Error | undefined

  override put(...args: Parameters<MemoryBlockstore['put']>): CID | Promise<CID> {
    if (this.error !== undefined) throw this.error
    return super.put(...args)
  }
}

interface Node {
  helia: HeliaNode
  ipfs: IpfsConnector
  disk: Disk
  datastore: MemoryDatastore
  /** Blocks that the node can fetch. */
  offer: (...blocks: Block[]) => void
  wanted: Set<string>
}

const stops: (() => unknown)[] = []

afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

/** Starts Helia with a block broker in place of a network. */
async function start(
  init: Partial<HeliaConnectorInit> = {},
  { disk = new Disk(), datastore = new MemoryDatastore() } = {}
): Promise<Node> {
  const blockstore = new ClusterBlockstore(disk, datastore)
  const wanted = new Set<string>()
  const offers = new Map<string, PromiseWithResolvers<Uint8Array>>()
  const offerOf = (cid: CID): PromiseWithResolvers<Uint8Array> => {
    const key = rawAlias(cid).toString()
    return offers.get(key) ?? offers.set(key, Promise.withResolvers()).get(key)!
  }
  const retrieve = (cid: CID, { signal }: { signal?: AbortSignal } = {}): Promise<Uint8Array> =>
    new Promise((resolve, reject) => {
      wanted.add(cid.toString())
      signal?.addEventListener('abort', () => reject(new Error('aborted')))
      void offerOf(cid).promise.then(resolve)
    })
  const blockBrokers = [{ name: 'test', retrieve }]
  const helia = (await createHeliaLight({
    blockstore,
    datastore,
    blockBrokers,
    codecs: [dagCbor]
  }).start()) as HeliaNode
  const ipfs = heliaConnector(helia, { blockstore, ...init })()
  stops.push(
    () => helia.stop(),
    () => ipfs.stop?.()
  )
  const offer = (...blocks: Block[]): void => blocks.forEach(({ cid, data }) => offerOf(cid).resolve(data))
  return { helia, ipfs, disk, datastore, offer, wanted }
}

function parentOf(...children: Block[]): Block {
  return cborBlock(children.map(({ cid }) => cid))
}

function stored({ disk }: Node, ...blocks: Block[]): unknown[] {
  return blocks.map(({ cid }) => disk.has(cid))
}

async function collect({ ipfs }: Node): Promise<void> {
  await Array.fromAsync(ipfs.repoGc())
}

const x = rawBlock('x')
const y = rawBlock('y')
const z = rawBlock('z')
const a = parentOf(x, y)
const b = parentOf(x, z)

it('follows links that the codecs of Helia cannot read', async () => {
  const node = await start()
  const { cid, data } = cborBlock({ payload: x.cid.bytes })
  const jws = { cid: parseCid(`f018501${Buffer.from(cid.multihash.bytes).toString('hex')}`), data, pin: true }
  await node.ipfs.putBlocks([x, y, jws])
  await collect(node)
  expect(stored(node, x, y)).toEqual([true, false])
})

describe('helia.pins', () => {
  /** Leaves `a` pinned, without a record of the block `x` that it shares with `b`. */
  async function loseRecord({ helia }: Node): Promise<void> {
    for (const { cid, data } of [x, y, z, a, b]) await helia.blockstore.put(cid, data)
    const steps = [
      ['add', a],
      ['add', b],
      ['rm', a],
      ['add', a],
      ['rm', b]
    ] as const
    for (const [method, { cid }] of steps) await Array.fromAsync(helia.pins[method](cid))
  }

  it('loses a shared block in helia.gc(), which is why the connector does not use it', async () => {
    const node = await start()
    await loseRecord(node)
    await node.helia.gc()
    expect(await node.helia.pins.isPinned(a.cid)).toBe(true)
    expect(stored(node, a, x)).toEqual([true, false])
  })

  it('keeps all its blocks in a collection of the connector, even those without a record', async () => {
    const node = await start()
    await node.ipfs.putBlocks([x, y, z, a, b])
    await loseRecord(node)
    await collect(node)
    expect(stored(node, a, x, y, b, z)).toEqual([true, true, true, false, false])
    await expect(node.ipfs.removeBlocks([x.cid])).rejects.toMatchObject({ code: 'ERR_IPFS' })
  })

  it('keeps the blocks of a pin that is still being added', async () => {
    const node = await start()
    await node.ipfs.putBlocks([a, x, y])
    const adding = node.helia.pins.add(a.cid)
    await adding.next()
    await collect(node)
    expect(stored(node, a)).toEqual([true])
    await adding.return(undefined)
  })

  it('is left to helia.gc() after it was removed', async () => {
    const node = await start()
    await node.helia.blockstore.put(x.cid, x.data)
    await Array.fromAsync(node.helia.pins.add(x.cid))
    await collect(node)
    await Array.fromAsync(node.helia.pins.rm(x.cid))
    await node.helia.gc()
    expect(stored(node, x)).toEqual([false])
  })
})

describe('garbage collection', () => {
  it('keeps a shared block through the sequence that breaks helia.pins', async () => {
    const node = await start()
    await node.ipfs.putBlocks([x, y, z, { ...a, pin: true }, { ...b, pin: true }])
    await node.ipfs.unpin(a.cid)
    await node.ipfs.pin(emptyPin(a.cid))
    await node.ipfs.unpin(b.cid)
    await node.helia.gc()
    await collect(node)
    expect(stored(node, a, x, y, b, z)).toEqual([true, true, true, false, false])
  })

  it('protects pins from Helia after a restart, without a running connector', async () => {
    const before = await start()
    await before.ipfs.putBlocks([x, y, { ...a, pin: true }])
    const node = await start({}, before)
    await node.helia.blockstore.put(z.cid, z.data)
    await node.helia.gc()
    await node.helia.blockstore.delete(x.cid)
    expect(stored(node, a, x, y, z)).toEqual([true, true, true, false])
    await collect(node)
    expect(stored(node, a, x, y)).toEqual([true, true, true])
    expect(await node.ipfs.pinStatus(emptyPin(a.cid))).toBe('recursive')
  })

  it('leaves unpinned blocks of the application alone', async () => {
    const node = await start()
    await node.helia.blockstore.put(x.cid, x.data)
    await collect(node)
    expect(stored(node, x)).toEqual([true])
  })

  it('spares a running add, in both collections', async () => {
    const node = await start()
    async function* blocks(): AsyncGenerator<Block> {
      yield* [x, y]
      await collect(node)
      await node.helia.gc()
      expect(stored(node, x, y)).toEqual([true, true])
      yield { ...a, pin: true }
    }
    await node.ipfs.putBlocks(blocks())
  })

  it('spares a running pin without waiting for it, and deletes its blocks after an abort', async () => {
    const node = await start()
    await node.ipfs.putBlocks([z])
    node.offer(a, x)
    const abort = new AbortController()
    const pinned = node.ipfs.pin(emptyPin(a.cid), abort)
    await until(async () => node.disk.has(x.cid))
    await collect(node)
    expect(stored(node, a, x, z)).toEqual([true, true, false])
    abort.abort(new Error('canceled'))
    await expect(pinned).rejects.toThrow('canceled')
    await collect(node)
    expect(stored(node, a, x)).toEqual([false, false])
  })

  it('spares pins that end or begin during the sweep, and blocks that are read', async () => {
    const node = await start()
    const first = rawBlock('first')
    const read = rawBlock('read')
    const late = rawBlock('late')
    await node.ipfs.putBlocks([first, read, late, a, x])
    const pinned = node.ipfs.pin(emptyPin(a.cid))
    await until(() => node.wanted.has(y.cid.toString()))
    for await (const _ of node.ipfs.repoGc()) {
      node.offer(y)
      await pinned
      await node.ipfs.pin(emptyPin(late.cid))
      await Array.fromAsync(node.helia.blockstore.get(read.cid))
    }
    expect(stored(node, first, read, late, a, x, y)).toEqual([false, true, true, true, true, true])
  })

  it('keeps only the root of a direct pin', async () => {
    const node = await start()
    await node.ipfs.putBlocks([a, x, y])
    await node.ipfs.pin({ ...emptyPin(a.cid), mode: 'direct', maxDepth: 0 })
    await collect(node)
    expect(stored(node, a, x, y)).toEqual([true, false, false])
  })

  it('follows links below a raw alias of the same block, and below an inline block', async () => {
    const node = await start()
    const inline = CID.createV1(dagCbor.code, identity.digest(parentOf(z).data))
    const root = cborBlock([rawAlias(a.cid), a.cid, inline])
    node.offer(root, a, x, y, z)
    await node.ipfs.pin(emptyPin(root.cid))
    await collect(node)
    expect(stored(node, x, y, z)).toEqual([true, true, true])
  })

  it('refuses to pin an inline block of more than 128 bytes', async () => {
    const node = await start()
    const inline = CID.createV1(dagCbor.code, identity.digest(dagCbor.encode('x'.repeat(127))))
    const root = cborBlock([inline])
    node.offer(root)
    for (const cid of [inline, root.cid]) await expect(node.ipfs.pin(emptyPin(cid))).rejects.toThrow('digest too large')
  })

  it.each(['missing', 'corrupt'])('deletes nothing if a block with links is %s', async (damage) => {
    const node = await start()
    await node.ipfs.putBlocks([x, y, z, a, { ...parentOf(a), pin: true }])
    await (damage === 'missing' ? node.disk.delete(a.cid) : node.disk.put(a.cid, b.data))
    await expect(collect(node)).rejects.toThrow('nothing was deleted')
    expect(stored(node, x, y, z)).toEqual([true, true, true])
  })

  it('drops pins that were collected by a Helia without the wrapper', async () => {
    const before = await start()
    await before.ipfs.putBlocks([x, y, { ...a, pin: true }])
    await createHeliaLight({ blockstore: before.disk }).gc()
    const node = await start({}, before)
    expect(await node.ipfs.pinStatus(emptyPin(a.cid))).toBe('unpinned')
    node.offer(a, x, y)
    await node.ipfs.pin(emptyPin(a.cid))
    expect(stored(node, a, x, y)).toEqual([true, true, true])
  })

  it('refuses a Helia that does not use the blockstore', async () => {
    const { ipfs } = await start({ blockstore: new ClusterBlockstore(new MemoryBlockstore(), new MemoryDatastore()) })
    await expect(ipfs.start?.()).rejects.toMatchObject({ code: 'ERR_CONFIG' })
  })
})

describe('pin', () => {
  it('reports each distinct block once, also if the DAG has 2^40 paths', async () => {
    const { ipfs, offer } = await start()
    const blocks = [x]
    for (let level = 0; level < 40; level++) blocks.unshift(parentOf(blocks[0]!, blocks[0]!))
    offer(...blocks)
    const progress: number[] = []
    let size = 0
    await ipfs.pin(emptyPin(blocks[0]!.cid), {
      onProgress: (count) => progress.push(count),
      onBytes: (bytes) => (size = bytes)
    })
    expect(size).toBe(blocks.reduce((sum, { data }) => sum + data.length, 0))
    expect(progress).toEqual(blocks.map((_, index) => index + 1))
  })

  it('times out without progress, but not with it', async () => {
    const { ipfs, offer } = await start({ pinTimeout: 200 })
    const chain = [x]
    for (let level = 0; level < 12; level++) chain.unshift(parentOf(chain[0]!))
    offer(chain[0]!)
    const onProgress = (count: number): void => void setTimeout(() => offer(...chain.slice(count, count + 1)), 25)
    await ipfs.pin(emptyPin(chain[0]!.cid), { onProgress })
    offer(a)
    await expect(ipfs.pin(emptyPin(a.cid))).rejects.toMatchObject({ code: 'ERR_IPFS_TIMEOUT' })
    expect(await ipfs.pinStatus(emptyPin(a.cid))).toBe('unpinned')
  })

  it('rejects wrong bytes from a provider, an add, and the disk', async () => {
    const node = await start()
    node.offer({ cid: x.cid, data: y.data })
    await expect(node.ipfs.pin(emptyPin(x.cid))).rejects.toMatchObject({ code: 'ERR_IPFS' })
    await expect(node.ipfs.putBlocks([{ cid: x.cid, data: y.data }])).rejects.toThrow('does not match its hash')
    expect(stored(node, x)).toEqual([false])
    await node.disk.put(z.cid, y.data)
    await expect(node.ipfs.pin(emptyPin(z.cid))).rejects.toThrow('does not match its hash')
  })

  it('repeats a request that Helia has dropped', async () => {
    const { ipfs, wanted } = await start()
    jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate', 'performance'] })
    stops.push(() => jest.useRealTimers())
    const pinned = ipfs.pin(emptyPin(x.cid))
    await jest.advanceTimersByTimeAsync(1000)
    expect([...wanted]).toEqual([x.cid.toString()])
    await ipfs.putBlocks([x])
    await jest.advanceTimersByTimeAsync(6000)
    await pinned
    expect(await ipfs.pinStatus(emptyPin(x.cid))).toBe('recursive')
  })

  it('does not downgrade a recursive pin', async () => {
    const { ipfs } = await start()
    await ipfs.putBlocks([{ ...x, pin: true }])
    await expect(ipfs.pin({ ...emptyPin(x.cid), maxDepth: 0 })).rejects.toThrow('already pinned recursively')
    expect(await ipfs.pinStatus(emptyPin(x.cid))).toBe('recursive')
  })
})

describe('errors', () => {
  it('is unavailable while Helia is stopped', async () => {
    const { helia, ipfs, wanted } = await start()
    const pinned = ipfs.pin(emptyPin(x.cid)).catch((err: unknown) => err)
    await until(() => wanted.size > 0)
    await helia.stop()
    expect(await pinned).toMatchObject({ code: 'ERR_IPFS_UNAVAILABLE' })
    await expect(ipfs.repoStat()).rejects.toMatchObject({ code: 'ERR_IPFS_UNAVAILABLE' })
    await Promise.all([ipfs.ready(), helia.start()])
    await ipfs.repoStat()
  })

  it('reports a missing block and a full disk in the way that the peer recognizes', async () => {
    const { ipfs, disk } = await start()
    await expect(ipfs.getBlock(x.cid, { isLocal: true })).rejects.toBeInstanceOf(KuboError)
    disk.error = new Error('ENOSPC: no space left on device, write')
    const error = (await ipfs.putBlocks([x]).catch((err: unknown) => err)) as KuboError
    expect([error.code, isOutOfSpace(error.message)]).toEqual(['ERR_IPFS', true])
  })

  it('rejects unpins with unpinDisable', async () => {
    const { ipfs } = await start({ unpinDisable: true })
    await expect(ipfs.unpin(x.cid)).rejects.toMatchObject({ code: 'ERR_UNPIN_DISABLED' })
  })
})

it('counts each block once, across restarts and collections', async () => {
  const before = await start()
  before.offer(y)
  await before.ipfs.putBlocks([x, x, z, { ...a, pin: true }])
  const node = await start({ storageMax: 1000 }, before)
  expect(await node.ipfs.repoStat()).toEqual({ repoSize: BigInt(a.data.length + 3), storageMax: 1000n })
  await collect(node)
  expect((await node.ipfs.repoStat()).repoSize).toBe(BigInt(a.data.length + 2))
})

it.each([1, 1 << 20])('resolves paths in directories that are sharded from %d bytes', async (threshold) => {
  const { helia, ipfs } = await start()
  const files = [{ path: 'top/sub/file', content: Buffer.from('text') }]
  const options = { shardSplitThresholdBytes: threshold, rawLeaves: false }
  const entries = await Array.fromAsync(importer(files, helia.blockstore, options))
  const root = `/ipfs/${entries.at(-1)!.cid.toString()}`
  expect((await ipfs.resolve(`${root}/sub/file`)).toString()).toBe(entries[0]!.cid.toString())
  for (const path of [`${root}/none`, `${root}/sub/file/below`, '/ipns/example.org']) {
    await expect(ipfs.resolve(path)).rejects.toMatchObject({ code: 'ERR_IPFS' })
  }
})

it('leaves out relayed nodes when asked for direct connections', async () => {
  const datastore = new MemoryDatastore()
  const blockstore = new ClusterBlockstore(new MemoryBlockstore(), datastore)
  const helia = await startHelia(blockstore, datastore)
  stops.push(() => helia.stop())
  const connections = [
    { remotePeer: 'near', direct: true },
    { remotePeer: 'far', direct: false }
  ]
  jest
    .spyOn(helia.libp2p, 'getConnections')
    .mockReturnValueOnce(connections as never)
    .mockReturnValueOnce(connections as never)
  const ipfs = heliaConnector(helia, { blockstore })()
  expect([await ipfs.swarmPeers(), await ipfs.swarmPeers({ isDirect: true })]).toEqual([['near', 'far'], ['near']])
})

it('connects to the origins of a pin, and fails to connect only if no address works', async () => {
  const [source, target] = await Promise.all(
    [0, 1].map(async () => {
      const datastore = new MemoryDatastore()
      const blockstore = new ClusterBlockstore(new MemoryBlockstore(), datastore)
      const helia = await startHelia(blockstore, datastore)
      stops.push(() => helia.stop())
      return heliaConnector(helia, { blockstore })()
    })
  )
  const { id, addresses } = await source!.id()
  await source!.putBlocks([a, x, y])
  await expect(target!.swarmConnect(['/ip4/127.0.0.1/udp/1', 'bad'])).rejects.toMatchObject({ code: 'ERR_IPFS' })
  await target!.pin({ ...emptyPin(a.cid), origins: addresses })
  expect(await target!.swarmPeers()).toEqual([id])
  await target!.swarmConnect(['bad', ...addresses!])
})

it('replaces corrupt and missing blocks of a pin, but only with intact copies', async () => {
  const { ipfs, disk } = await start()
  const leaf = rawBlock('leaf')
  const root = cborBlock([leaf.cid])
  await ipfs.putBlocks([leaf, { ...root, pin: true }])
  const { repoSize } = await ipfs.repoStat()
  await disk.put(root.cid, root.data.subarray(1))
  await disk.delete(leaf.cid)
  await ipfs.replaceBlocks?.([root, leaf])
  await expect(ipfs.replaceBlocks?.([{ cid: root.cid, data: leaf.data }])).rejects.toThrow('does not match its hash')
  for (const { cid, data } of [root, leaf])
    expect(await ipfs.getBlock(cid, { isLocal: true })).toEqual(Buffer.from(data))
  expect(await ipfs.pinStatus(emptyPin(root.cid))).toBe('recursive')
  expect(await ipfs.repoStat()).toMatchObject({ repoSize })
})
