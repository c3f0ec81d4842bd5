import { TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { collect, IPFS_ID, OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { MemoryNetwork } from '@ipfs-cluster/testing/p2p/memory-streams'
import type { CID } from 'multiformats/cid'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { defaultPinOptions, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PeerId, PinInfo } from '@ipfs-cluster/api'
import { EXTENSION_PROTOCOL, rpcClient, rpcServer } from '@ipfs-cluster/gorpc'
import type { MethodName, RpcClient, RpcServer, ServedService } from '@ipfs-cluster/gorpc'
import { RemoteMember } from '../../../src/members/rpc/remote-member.ts'
import { extensionServices, rpcServices } from '../../../src/peer/rpc-services.ts'
import { pinKey } from '../../../src/state/codec/index.ts'
import { infoOf } from '../../../src/tracker/listing/status-entry.ts'
import { SERVICES } from '../../../src/network/rpc/services.ts'

let peer: TestPeer
let server: RpcServer
let client: RpcClient
let member: RemoteMember
let trusted: PeerId[]

async function startServer(closed: MethodName[] = []): Promise<void> {
  const network = new MemoryNetwork()
  trusted = [OTHER_PEER]
  server = rpcServer({ closed })({
    logger: memoryLogger().logger,
    network: network.of(PEER),
    services: rpcServices(peer.useCases),
    isTrusted: (each) => trusted.includes(each)
  })
  await server.start()
  client = rpcClient()({ peerId: OTHER_PEER, network: network.of(OTHER_PEER) })
  member = new RemoteMember(client, PEER)
}

beforeEach(async () => {
  peer = await new TestPeer().start()
  await startServer()
})

afterEach(async () => {
  await server.stop()
  await peer.stop()
})

describe('RemoteMember', () => {
  it('returns the ID and the peers of a member', async () => {
    const own = await peer.cluster.local.id()
    expect(await member.id()).toEqual(own)
    expect(await collect(member.peers())).toEqual([own])
    expect(await collect(client.stream(PEER, SERVICES.Cluster.IDStream, []))).toEqual([own])
    expect(await client.call(PEER, SERVICES.Cluster.Version, {})).toEqual({ version: peer.cluster.local.version() })
  })

  it('returns the status of one or all pins, with and without a filter', async () => {
    peer.consensus.state.put(testPin(testCid(1), { name: 'one' }))
    peer.consensus.state.put(testPin(testCid(2)))
    peer.ipfs.held.set(testCid(1).toString(), 'recursive')
    expect(await member.status(testCid(1))).toMatchObject({ name: 'one', peer: PEER, status: 'pinned' })
    const statuses = async (filter: number): Promise<string[]> =>
      (await collect(member.statusAll(filter))).map(({ status }) => status)
    expect(await statuses(0)).toEqual(['pinned', 'unexpectedly_unpinned'])
    expect(await statuses(16)).toEqual(['pinned'])
    const unfiltered = await collect(client.stream(PEER, SERVICES.PinTracker.StatusAll, []))
    expect(unfiltered.map(({ status }) => status)).toEqual(['pinned', 'unexpectedly_unpinned'])
  })

  it('recovers one or all pins', async () => {
    peer.consensus.state.put(testPin(testCid(2)))
    expect((await member.recover(testCid(2))).status).toMatch(/^pin/)
    peer.consensus.state.put(testPin(testCid(3)))
    expect((await collect(member.recoverAll())).map(({ cid }) => cid.toString())).toContain(testCid(3).toString())
  })

  it('stores blocks, and collects garbage', async () => {
    const blocks = [1, 2, 3].map((n) => ({ cid: testCid(n), data: new Uint8Array(100_000).fill(n) }))
    await member.putBlocks(blocks)
    expect([...peer.ipfs.blocks.values()].map((data) => [data.length, data[0]])).toEqual([
      [100_000, 1],
      [100_000, 2],
      [100_000, 3]
    ])
    const [result] = await Array.fromAsync(member.repoGc())
    expect([result?.peer, result?.keys.length]).toEqual([PEER, 3])
    expect(await client.call(PEER, SERVICES.IPFSConnector.RepoStat, {})).toEqual({ repoSize: 1000n, storageMax: 5000n })
  })

  it('does not ask a Go peer to collect garbage while its IPFS node lacks a pin', async () => {
    const repoGc = jest.spyOn(peer.ipfs, 'repoGc')
    peer.consensus.state.put(testPin(testCid(1)))
    await expect(collect(member.repoGc())).rejects.toThrow(
      `${testCid(1).toString()}, which is unexpectedly_unpinned on this Go peer`
    )
    expect(repoGc).not.toHaveBeenCalled()
    peer.ipfs.held.set(testCid(1).toString(), 'recursive')
    expect(await collect(member.repoGc())).toMatchObject([{ error: '' }])
  })

  it('throws the error of the member that could not store blocks', async () => {
    peer.ipfs.down = 'connection refused'
    const putting = member.putBlocks([{ cid: testCid(1), data: new Uint8Array(1) }])
    await expect(putting).rejects.toMatchObject({ code: 'ERR_RPC_REMOTE', message: 'connection refused' })
  })

  it('throws if the member ends the call before it has received all blocks', async () => {
    peer.ipfs.putBlocks = async () => {}
    const hanging = Promise.withResolvers<never>()
    async function* blocks(): AsyncGenerator<{ cid: ReturnType<typeof testCid>; data: Uint8Array }> {
      yield { cid: testCid(1), data: new Uint8Array(1) }
      yield await hanging.promise
    }
    await expect(member.putBlocks(blocks())).rejects.toMatchObject({ code: 'ERR_BLOCK_PUT' })
  })

  it('returns the IPFS node of a member, and the peers that it is connected to', async () => {
    peer.ipfs.swarmPeers = async () => [IPFS_ID]
    expect(await member.swarmPeers()).toEqual([IPFS_ID])
    expect((await member.id()).ipfs.id).toBe(IPFS_ID)
  })

  it('throws if the member does not trust the caller', async () => {
    trusted = []
    await expect(member.status(testCid(1))).rejects.toMatchObject({ code: 'ERR_NOT_TRUSTED' })
    await expect(collect(member.statusAll(0))).rejects.toMatchObject({ code: 'ERR_NOT_TRUSTED' })
    await expect(member.putBlocks([])).rejects.toMatchObject({ code: 'ERR_NOT_TRUSTED' })
    expect((await member.id()).id).toBe(PEER)
  })

  it('throws if the member is a follower and does not collect garbage for others', async () => {
    await server.stop()
    await startServer([SERVICES.Cluster.RepoGCLocal])
    await expect(Array.fromAsync(member.repoGc())).rejects.toMatchObject({ code: 'ERR_NOT_TRUSTED' })
  })

  it('has a timeout for a status', async () => {
    let given: AbortSignal | undefined
    const unexpected = (): never => {
      throw new Error('unexpected call')
    }
    const never: RpcClient = {
      call: (_peer, _method, _argument, options) => {
        given = options?.signal
        return new Promise((_, reject) =>
          options?.signal?.addEventListener('abort', () => reject(options.signal?.reason as Error))
        )
      },
      stream: unexpected,
      streamBatches: unexpected
    }
    const controller = new AbortController()
    const status = new RemoteMember(never, PEER).status(testCid(1), { signal: controller.signal })
    expect(given).toBeDefined()
    expect(given).not.toBe(controller.signal)
    controller.abort(new Error('canceled'))
    await expect(status).rejects.toThrow('canceled')
  })
})

describe('the extension protocol', () => {
  let extensions: RpcServer
  let isOffered: boolean
  let extended: RemoteMember

  let network: MemoryNetwork

  const syncFrom = async (heads: readonly CID[], from: PeerId): Promise<boolean> =>
    from === OTHER_PEER && heads.every((head) => head.equals(testCid(1)))

  async function serveExtensions(services: ServedService[]): Promise<void> {
    extensions = rpcServer({ protocol: EXTENSION_PROTOCOL })({
      logger: memoryLogger().logger,
      isTrusted: (each: PeerId) => trusted.includes(each),
      network: network.of(PEER),
      services
    })
    await extensions.start()
  }

  beforeEach(async () => {
    network = new MemoryNetwork()
    await serveExtensions(extensionServices({ ...peer.useCases, consensus: { syncFrom } }))
    isOffered = true
    extended = new RemoteMember(client, PEER, {
      rpc: rpcClient({ protocol: EXTENSION_PROTOCOL })({ peerId: OTHER_PEER, network: network.of(OTHER_PEER) }),
      offeredBy: async () => isOffered
    })
    for (const n of [1, 2, 3, 4, 5]) peer.consensus.state.put(testPin(testCid(n), { name: `pin ${n}` }))
    peer.ipfs.held.set(testCid(1).toString(), 'recursive')
    peer.ipfs.immediate = false
    peer.tracker.track(testPin(testCid(5)))
  })

  afterEach(() => extensions.stop())

  const infosOf = async (each: RemoteMember, filter: number): Promise<PinInfo[]> =>
    (await collect(each.list(filter, { withPins: true }))).flat().map(infoOf)

  it('reports that a peer is behind if it lacks the heads of the caller', async () => {
    peer.ipfs.up()
    await peer.cluster.ready()
    expect(await extended.holdings({ heads: [testCid(1)] })).toMatchObject({ node: 'up', isBehind: false })
    expect(await extended.holdings({ heads: [testCid(1), testCid(2)] })).toMatchObject({ node: 'up', isBehind: true })
  })

  it('is not needed for the repository size, but for the operations of a member', async () => {
    const repoStat = { repoSize: 1000n, storageMax: 5000n }
    const operations = { inProgress: 1, failed: 0, retained: 0 }
    expect(await extended.report()).toEqual({
      ...operations,
      repoStat,
      failedRepairs: 0,
      ipfsAgent: undefined,
      problems: {},
      isScrubbed: true,
      settings: {}
    })
    isOffered = false
    expect(await extended.report()).toEqual({ repoStat, retained: 0 })
  })

  it('lists the same statuses as the protocol of the Go release, which is used if it is not offered', async () => {
    const summary = (infos: readonly PinInfo[]): unknown[] =>
      infos.map(({ cid, detail: _, created, timestamp, ...info }) => {
        return { ...info, cid: cid.toString(), created: created.seconds, timestamp: timestamp.seconds }
      })
    for (const filter of [0, TrackerStatusBits.pinned, TrackerStatusBits.pinning, TrackerStatusBits.remote]) {
      const ours = summary(await infosOf(extended, filter))
      expect(ours).toEqual(summary(await collect(member.statusAll(filter))))
      isOffered = false
      expect(summary(await infosOf(extended, filter))).toEqual(ours)
      isOffered = true
    }
    expect((await infosOf(extended, 0)).map(({ status }) => status)).toEqual(
      expect.arrayContaining(['pinned', 'unexpectedly_unpinned', 'pinning'])
    )
  })

  const keysOf = (...numbers: number[]): string[] => numbers.map((n) => pinKey(testCid(n)))
  const statusesOf = async (each: RemoteMember, keys: readonly string[], filter = 0): Promise<[string, string][]> =>
    (await collect(each.list(filter, { keys, withPins: true }))).flat().map((pin) => [pin.key, infoOf(pin).status])

  it('lists some pins, as a Go peer does', async () => {
    const [one = '', two = '', five = ''] = keysOf(1, 2, 5)
    const expected = [
      [one, 'pinned'],
      [two, 'unexpectedly_unpinned'],
      [five, 'pinning']
    ]
    const keys = keysOf(1, 2, 5, 9)
    expect(await statusesOf(extended, keys)).toEqual(expected)
    expect(peer.ipfs.calls).toContain('findPins recursive 2')
    expect(await statusesOf(extended, keys, TrackerStatusBits.pinned)).toEqual([[one, 'pinned']])
    expect(await statusesOf(extended, [])).toEqual([])
    isOffered = false
    expect(await statusesOf(extended, keys)).toEqual(expected)
  })

  it('lists operations sorted by key, also those of a Go peer', async () => {
    for (let n = 0; n < 300; n++)
      peer.tracker.track(peer.consensus.state.put(testPin(testCid(Math.imul(n, 0x9e3779b1) >>> 0))))
    const filter = TrackerStatusBits.pin_queued | TrackerStatusBits.pinning
    const keys = async (): Promise<string[]> => (await collect(extended.list(filter))).flat().map(({ key }) => key)
    const expected = await keys()
    expect(expected).toHaveLength(301)
    expect(expected).toEqual([...expected].sort())
    isOffered = false
    expect(await keys()).toEqual(expected)
  })

  it('is required for blocks, which only trusted peers receive', async () => {
    peer.ipfs.blocks.set(testCid(1).toString(), Buffer.from('one'))
    expect(Buffer.from(await extended.getBlock(testCid(1))).toString()).toBe('one')
    await expect(extended.getBlock(testCid(2))).rejects.toThrow('block was not found locally')
    isOffered = false
    await expect(extended.getBlock(testCid(1))).rejects.toMatchObject({ code: 'ERR_RPC_SERVER' })
    isOffered = true
    trusted = []
    await expect(extended.getBlock(testCid(1))).rejects.toMatchObject({ code: 'ERR_NOT_TRUSTED' })
  })

  it('returns no list to peers that are not trusted', async () => {
    trusted = []
    await expect(collect(extended.list(0))).rejects.toMatchObject({ code: 'ERR_NOT_TRUSTED' })
  })

  it('returns the error of a failed list', async () => {
    peer.ipfs.down = 'connection refused'
    await expect(collect(extended.list(0))).rejects.toMatchObject({
      code: 'ERR_RPC_REMOTE',
      message: 'could not get pinset from IPFS: connection refused'
    })
  })
})

describe('RPC calls', () => {
  it('of trusted peers change the pinset and the members', async () => {
    const { Cluster, Consensus } = SERVICES
    const pin = testPin(testCid(9), { ...defaultPinOptions(), name: 'theirs' })
    await client.call(PEER, Consensus.LogPin, pin)
    expect((await peer.cluster.pinGet(testCid(9))).name).toBe('theirs')
    await client.call(PEER, Consensus.LogUnpin, pin)
    await expect(peer.cluster.pinGet(testCid(9))).rejects.toMatchObject({ code: 'ERR_NOT_PINNED' })
    await client.call(PEER, Consensus.AddPeer, OTHER_PEER)
    for (const method of [Consensus.RmPeer, Cluster.PeerRemove]) {
      await expect(client.call(PEER, method, OTHER_PEER)).rejects.toMatchObject({
        code: 'ERR_RPC_REMOTE',
        message: 'crdt consensus component cannot remove peers'
      })
    }
    await expect(client.call(PEER, Cluster.RecoverLocal, testCid(9))).rejects.toMatchObject({
      message: 'pin is not part of the pinset'
    })
    // The new member is called back, which is impossible here.
    await expect(client.call(PEER, Cluster.PeerAdd, OTHER_PEER)).rejects.toMatchObject({
      message: 'failed to find any peer in table'
    })
  })

  it('to methods without a handler are refused', async () => {
    const { Cluster, PeerMonitor } = SERVICES
    for (const call of [
      client.call(PEER, Cluster.Pin, testPin(testCid(1))),
      client.call(PEER, PeerMonitor.MetricNames, {})
    ]) {
      await expect(call).rejects.toMatchObject({ code: 'ERR_NOT_TRUSTED' })
    }
  })
})

it('lets an untrusted peer add only itself, and does not call it back', async () => {
  Object.assign(peer.consensus, { isTrusted: () => false })
  const { PeerAdd } = SERVICES.Cluster
  await expect(client.call(PEER, PeerAdd, PEER)).rejects.toThrow('can add only itself')
  expect(await client.call(PEER, PeerAdd, OTHER_PEER)).toMatchObject({ id: OTHER_PEER, error: '' })
})
