import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { ClusterError } from '@ipfs-cluster/api'
import type { IpfsRepoGc } from '@ipfs-cluster/api'
import { abortable, nullLogger, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { LONG_COLLECTION, PROBE_TIMES, STORAGE_PROBE_GAP } from '../../../src/ipfs/defaults.ts'
import { NodeWatch } from '../../../src/ipfs/index.ts'
import type { Block, CheckPinningOptions, IpfsBucketStat, IpfsConnector, IpfsPin } from '../../../src/ipfs/index.ts'
import { KuboError } from '../../../src/ipfs/kubo-error.ts'
import { isProbeCid, probeCidOf } from '../../../src/ipfs/probe.ts'
import { elapse, useFakeClock } from '../../helpers/fake-clock.ts'

/** Milliseconds within which a peer notices a fault of its node. */
const NOTICE = PROBE_TIMES.interval + PROBE_TIMES.timeout + PROBE_TIMES.retry
const PIN = testPin(testCid(1))

type Call = (options?: AbortOptions) => Promise<void>
const succeed: Call = async () => {}
const hang: Call = (options = {}) => abortable(new Promise(() => {}), options)
const failWith =
  (message: string): Call =>
  () =>
    Promise.reject(new KuboError('pin/add', 500, message))

/** A node whose calls a test can replace. */
class Node {
  onPin = succeed
  onCheck = succeed
  onStatus = succeed
  onCollect = succeed
  onWrite = succeed
  onRead: (cid: CID, options: AbortOptions) => Promise<void> = async () => {}
  /** The last block that the probe has written. */
  written: Uint8Array = new Uint8Array(0)
  writes = 0
  bucket: IpfsBucketStat | undefined
  collections = 0
  readonly suspicions: boolean[] = []

  pin(_: unknown, options: AbortOptions): Promise<void> {
    return this.onPin(options)
  }

  async putBlocks([block]: Block[], options: AbortOptions): Promise<void> {
    if (block === undefined) return this.onPin(options)
    await this.onWrite(options)
    this.written = block.data
    this.writes++
  }

  async getBlock(cid: CID, options: AbortOptions): Promise<Uint8Array> {
    await this.onRead(cid, options)
    return this.written
  }

  checkPinning(options: CheckPinningOptions): Promise<void> {
    this.suspicions.push(options.isSuspect)
    return this.onCheck(options)
  }

  pinStatus(_: unknown, options: AbortOptions): Promise<void> {
    return this.onStatus(options)
  }

  /** Lists one batch each second, without an end. */
  async *pins(): AsyncGenerator<IpfsPin[]> {
    for (;;) yield await new Promise((resolve) => setTimeout(resolve, 1000, []))
  }

  async *repoGc(options: AbortOptions): AsyncGenerator<IpfsRepoGc> {
    this.collections++
    await this.onCollect(options)
    yield { key: null, error: '' }
  }

  bucketStat(): IpfsBucketStat | undefined {
    return this.bucket
  }
}

let node: Node
let watch: NodeWatch
let changes: string[]
let isFull: boolean

beforeEach(() => {
  useFakeClock()
  ;[node, changes, isFull] = [new Node(), [], false]
  watch = new NodeWatch({
    log: nullLogger.forComponent('ipfshttp'),
    ipfs: node as unknown as IpfsConnector,
    isFull: () => isFull,
    onChange: (pinning) => changes.push(pinning)
  })
  watch.start()
})

afterEach(async () => {
  await watch.stop()
  jest.useRealTimers()
})

describe('the state', () => {
  it.each([
    ['onCheck', hang, 'it does not respond in time'],
    ['onCheck', failWith('input/output error'), 'input/output error'],
    ['onStatus', hang, 'it does not respond in time']
  ] as const)('is failing while a call fails, although its replicas count: %s, %#', async (name, call, reason) => {
    node[name] = call
    await elapse(NOTICE)
    expect(watch.state).toEqual({ node: 'up', pinning: 'failing', reason: expect.stringContaining(reason) })
    node[name] = succeed
    await elapse(NOTICE)
    expect(changes).toEqual(['failing', 'ok'])
  })

  it('tolerates a short failure', async () => {
    node.onCheck = failWith('restarting')
    await elapse(PROBE_TIMES.timeout)
    node.onCheck = succeed
    await elapse(NOTICE)
    expect(changes).toEqual([])
  })

  it('does not blame the node for a pin that nobody provides, but probes it thoroughly', async () => {
    node.onPin = hang
    void watch.ipfs.pin(PIN)
    await elapse(3 * NOTICE)
    expect(changes).toEqual([])
    expect(node.suspicions).toContain(true)
  })

  it('leaves few test blocks behind while a pin stalls', async () => {
    node.onPin = hang
    void watch.ipfs.pin(PIN)
    await elapse(2 * STORAGE_PROBE_GAP)
    expect(node.writes).toBe(2)
  })

  it.each<[string, () => unknown]>([
    ['refuses writes', () => (node.onWrite = failWith('read-only file system'))],
    ['hangs on writes', () => (node.onWrite = hang)],
    ['fails reads', () => (node.onRead = () => failWith('input/output error')())]
  ])('is failing while the disk of a suspect node %s', async (_, fail) => {
    fail()
    watch.suspect()
    await elapse(NOTICE)
    expect(watch.state).toMatchObject({ node: 'up', pinning: 'failing' })
    Object.assign(node, { onWrite: succeed, onRead: async () => {} })
    await elapse(NOTICE)
    expect(changes).toEqual(['failing', 'ok'])
  })

  it.each<[string, (cid: CID) => boolean, IpfsBucketStat | undefined, string]>([
    ['all blocks', () => true, undefined, 'unresponsive'],
    ['one block', (cid) => cid.equals(PIN.cid), undefined, 'up'],
    ['a slow bucket', () => true, { bucketBacklog: 0, bucketFault: undefined, isUnreadable: false }, 'up']
  ])('handles reads that hang for %s', async (_, hangs, bucket, availability) => {
    node.bucket = bucket
    node.onRead = (cid, options) => (hangs(cid) ? hang(options) : succeed())
    const read = (signal: AbortSignal): Promise<unknown> => watch.ipfs.getBlock(PIN.cid, { signal, isLocal: true })
    withDeadline(1000, undefined, read).catch(() => {})
    await elapse(PROBE_TIMES.interval + 1000)
    void watch.ipfs.getBlock(testCid(2), { isLocal: true })
    await elapse(PROBE_TIMES.timeout)
    expect(watch.state.node).toBe(availability)
    node.onRead = async () => {}
    await elapse(NOTICE)
    expect(watch.state).toMatchObject({ node: 'up', pinning: 'ok' })
  })

  it.each<[string, () => unknown]>([
    ['a full disk', () => (node.onCheck = failWith('no space left on device'))],
    ['a storage limit', () => (isFull = true)],
    ['a bucket outage', () => (node.bucket = { bucketBacklog: 0, bucketFault: 'unreachable', isUnreadable: true })]
  ])('leaves %s to its own check', async (_, cause) => {
    node.onCheck = failWith('input/output error')
    cause()
    await elapse(2 * NOTICE)
    expect(changes).toEqual([])
  })

  it('is busy while a long listing makes progress and blocks all other calls', async () => {
    node.onCheck = hang
    node.onStatus = hang
    void Array.fromAsync(watch.ipfs.pins(['recursive']))
    for (let round = 0; round < 5; round++) {
      await elapse(NOTICE)
      await watch.read(() => Promise.reject(new ClusterError('ERR_IPFS_TIMEOUT', 'late')))
      expect(watch.state).toMatchObject({ node: 'busy', pinning: 'ok' })
    }
  })
})

it('fails a status at once while the node hangs on listings', async () => {
  node.onStatus = hang
  await elapse(NOTICE)
  await expect(watch.ipfs.pinStatus(PIN)).rejects.toThrow('hangs when it lists pins')
})

it('restarts a pin that a fault has stalled, once the node has recovered', async () => {
  node.onCheck = hang
  node.onPin = hang
  const pin = watch.ipfs.pin(PIN).catch((error: unknown) => error)
  await elapse(NOTICE)
  node.onCheck = succeed
  await elapse(NOTICE)
  expect(await pin).toMatchObject({ code: 'ERR_IPFS_UNAVAILABLE' })
})

it('ends an upload to a failing node, so that its other destinations continue', async () => {
  node.onCheck = hang
  node.onPin = hang
  const upload = watch.ipfs.putBlocks([]).catch(String)
  await elapse(NOTICE)
  expect(await upload).toContain('cannot change pins')
})

it('probes with a CID that only its secret determines', () => {
  const [first, again, other] = [1, 1, 2].map((byte) => probeCidOf(Uint8Array.of(byte)))
  expect([first!.equals(again), first!.equals(other), isProbeCid(first!)]).toEqual([true, false, true])
})

describe('a collection', () => {
  it('reaches the node only after the running pins, and never if its client leaves before', async () => {
    const pinned = Promise.withResolvers<void>()
    node.onPin = hang
    // This one has not even found its root, and blocks nothing.
    void watch.ipfs.pin(PIN)
    node.onPin = () => pinned.promise
    void watch.ipfs.pin({ ...PIN, pinUpdate: testCid(2) })
    const client = new AbortController()
    const canceled = Array.fromAsync(watch.ipfs.repoGc(client)).catch(() => 'canceled')
    const completed = Array.fromAsync(watch.ipfs.repoGc())
    await elapse(LONG_COLLECTION.check)
    expect([node.collections, watch.collections.isOverdue]).toEqual([0, true])
    client.abort()
    pinned.resolve()
    expect([await canceled, (await completed).length]).toEqual(['canceled', 1])
    expect([node.collections, watch.collections.isOverdue]).toEqual([1, false])
  })

  it('is still named as the cause if the node blocks pins after its client has left', async () => {
    node.onCollect = hang
    node.onCheck = hang
    const client = new AbortController()
    void Array.fromAsync(watch.ipfs.repoGc(client)).catch(() => {})
    await elapse()
    client.abort()
    await elapse(2 * NOTICE)
    expect(changes).toEqual(['collecting'])
  })

  it('that blocks pins is no failure of the node', async () => {
    const collected = Promise.withResolvers<void>()
    node.onCheck = (options = {}) => abortable(collected.promise, options)
    node.onCollect = (options = {}) => abortable(collected.promise, options)
    void Array.fromAsync(watch.ipfs.repoGc())
    await elapse(3 * NOTICE)
    collected.resolve()
    await elapse(NOTICE)
    expect(changes).toEqual(['collecting', 'ok'])
  })
})
