import { FakeIpfs, IPFS_ID, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { ClusterError } from '@ipfs-cluster/api'
import type { IpfsRepoStat } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { sizeOf } from '@ipfs-cluster/dag'
import { Capacity } from '../../../src/ipfs/watch/capacity.ts'
import type { CapacityInit } from '../../../src/ipfs/watch/capacity.ts'
import type { Block, IpfsConnector } from '../../../src/ipfs/interface.ts'
import { KuboError } from '../../../src/ipfs/kubo-error.ts'

const MIB = 1 << 20
const NO_SPACE = new KuboError('block/put', 500, 'write /ipfs/blocks/x: no space left on device')
const FULL = { code: 'ERR_STORAGE_FULL' }
const PIN = testPin(testCid(1))

class Node extends FakeIpfs {
  readonly stored = new Set<string>()
  size = 0
  storageMax = 100 * MIB
  writeError: Error | undefined
  writes = 0

  async repoStat(): Promise<IpfsRepoStat> {
    return { repoSize: BigInt(this.size), storageMax: BigInt(this.storageMax) }
  }

  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>): Promise<void> {
    this.writes++
    if (this.writeError !== undefined) throw this.writeError
    for await (const block of blocks) {
      this.size += sizeOf(block)
      this.stored.add(block.cid.toString())
    }
  }

  async removeBlocks(cids: readonly CID[]): Promise<void> {
    for (const cid of cids) this.stored.delete(cid.toString())
  }
}

let running: Capacity | undefined
afterEach(async () => {
  await running?.stop()
  jest.restoreAllMocks()
})

function setUp(init?: CapacityInit): { node: Node; capacity: Capacity; ipfs: IpfsConnector; changes: boolean[] } {
  const node = new Node()
  const changes: boolean[] = []
  const onChange = (isFull: boolean): void => void changes.push(isFull)
  running = new Capacity({ log: nullLogger.forComponent(''), ipfs: node as unknown as IpfsConnector, onChange }, init)
  return { node, capacity: running, ipfs: running.ipfs, changes }
}

/** Makes each reading of the clock a second later than the last, so that no cached size is used. */
function speedUpClock(): void {
  let now = performance.now()
  jest.spyOn(performance, 'now').mockImplementation(() => (now += 1000))
}

function blocks(mebibytes: number): Block[] {
  const data = new Uint8Array(MIB)
  return Array.from({ length: mebibytes }, (_, n) => ({ cid: testCid(n), data }))
}

async function failPin(node: Node, ipfs: IpfsConnector, error: Error): Promise<void> {
  jest.spyOn(node, 'pin').mockRejectedValueOnce(error)
  await expect(ipfs.pin(PIN)).rejects.toBe(error)
}

describe('a storage limit', () => {
  it.each([
    [0, 100],
    [10, 10],
    [200, 100]
  ])('of %d MiB leaves %d MiB of the 100 MiB that the node reports', async (limit, reported) => {
    const { ipfs } = setUp({ storage: limit * MIB })
    expect(await ipfs.repoStat()).toEqual({ repoSize: 0n, storageMax: BigInt(reported * MIB) })
  })

  it('refuses pins and adds when it is reached, until space is freed', async () => {
    const { node, capacity, ipfs, changes } = setUp({ storage: 1000 })
    speedUpClock()
    node.size = 1000
    await expect(ipfs.pin(PIN)).rejects.toMatchObject(FULL)
    await expect(ipfs.putBlocks(blocks(1))).rejects.toMatchObject(FULL)
    expect(capacity.fullReason).toContain('1 kB of 1 kB')
    expect([node.calls, node.writes]).toEqual([[], 0])
    node.size = 999
    await ipfs.pin(PIN)
    expect([node.held.size, capacity.fullReason, changes]).toEqual([1, undefined, [true, false]])
  })

  it('below the stored size still accepts pins that the node holds, unpins and other calls', async () => {
    const { node, ipfs } = setUp({ storage: 1000 })
    node.size = 5000
    node.held.set(PIN.cid.toString(), 'recursive')
    await ipfs.pin(PIN)
    expect((await ipfs.id()).id).toBe(IPFS_ID)
    await ipfs.unpin(PIN.cid)
    expect(node.held.size).toBe(0)
  })

  it('aborts a pin that exceeds it', async () => {
    const { node, ipfs } = setUp({ storage: 1000 })
    speedUpClock()
    node.immediate = false
    const onProgress = jest.fn()
    const pinning = ipfs.pin(PIN, { onProgress })
    await until('the call has been made', () => node.isWaiting('pin', PIN.cid))
    node.size = 2000
    node.progress(PIN.cid, 7)
    await expect(pinning).rejects.toMatchObject(FULL)
    expect(onProgress).toHaveBeenCalledWith(7)
  })

  it('aborts an add within 4 MiB after it is reached', async () => {
    const { node, ipfs } = setUp({ storage: 10 * MIB })
    speedUpClock()
    await expect(ipfs.putBlocks(blocks(50))).rejects.toMatchObject(FULL)
    expect(node.size).toBe(12 * MIB)
  })

  it('requests the size once for concurrent pins', async () => {
    const { node, ipfs } = setUp({ storage: 1000 })
    jest.spyOn(performance, 'now').mockReturnValue(0)
    const stats = jest.spyOn(node, 'repoStat')
    await Promise.all([1, 2, 3].map((n) => ipfs.pin(testPin(testCid(n)))))
    expect(stats).toHaveBeenCalledTimes(1)
  })
})

describe('a full disk', () => {
  it('is not concluded from an error that quotes content, however often it occurs', async () => {
    const { node, ipfs, changes } = setUp()
    jest.spyOn(performance, 'now').mockReturnValue(0)
    const quoting = new KuboError('pin/add', 500, 'cannot repeat map key "no space left on device"')
    for (let i = 0; i < 5; i++) await failPin(node, ipfs, quoting)
    expect([changes, node.writes, node.stored.size]).toEqual([[], 1, 0])
  })

  it('leaves no free space from the failed write until a probe succeeds', async () => {
    const { node, capacity, ipfs, changes } = setUp({ probeInterval: 1 })
    node.size = 5
    node.writeError = NO_SPACE
    await expect(ipfs.putBlocks(blocks(1))).rejects.toBe(NO_SPACE)
    capacity.start()
    await until('probes have failed', () => node.writes > 2)
    expect(capacity.fullReason).toContain('no space left on device')
    expect(await ipfs.repoStat()).toEqual({ repoSize: 5n, storageMax: 5n })
    await expect(ipfs.pin(PIN)).rejects.toMatchObject(FULL)
    node.writeError = undefined
    await until('a probe has succeeded', () => capacity.fullReason === undefined)
    expect([changes, node.stored.size]).toEqual([[true, false], 0])
    expect((await ipfs.repoStat()).storageMax).toBe(BigInt(node.storageMax))
  })

  it.each([
    [true, new KuboError('pin/add', 200, 'pin: disk quota exceeded')],
    [false, new KuboError('pin/add', 200, 'context deadline exceeded')],
    [false, new ClusterError('ERR_IPFS_UNAVAILABLE', 'connection refused')],
    [false, new Error('the client has no space left on device')]
  ])('is %s after "%s"', async (isFull, error) => {
    const { node, capacity, ipfs } = setUp()
    node.writeError = NO_SPACE
    await failPin(node, ipfs, error)
    expect([capacity.fullReason !== undefined, node.writes]).toEqual([isFull, Number(isFull)])
  })

  it.each([true, false])(
    'is probed once when Kubo fails to fetch blocks without a cause (full: %s)',
    async (isFull) => {
      const { node, capacity, ipfs } = setUp({ probeInterval: 3_600_000 })
      if (isFull) node.writeError = NO_SPACE
      const error = new KuboError('pin/add', 200, 'pin: failed to fetch all nodes')
      await failPin(node, ipfs, error)
      if (!isFull) await failPin(node, ipfs, error)
      expect([capacity.fullReason !== undefined, node.writes, node.stored.size]).toEqual([isFull, 1, 0])
    }
  )
})
