import { FakeConsensus, FakeIpfsNode } from '@ipfs-cluster/testing/core/peer/fakes'
import { collect, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { defaultPinOptions } from '@ipfs-cluster/api'
import { createIdentity } from '@ipfs-cluster/config'
import { createPeer, memoryDatastore, network, pinTracker } from '../../src/index.ts'
import type { Network, Peer, PeerInit } from '../../src/index.ts'

const CID = testCid(1)
const peers: Peer[] = []
let directory: string

beforeEach(async () => {
  directory = await temporaryDirectory()
})

afterEach(async () => {
  for (const peer of peers.splice(0)) await peer.stop()
  await removeDirectory(directory)
})

/** Starts a peer whose datastore and IPFS node are in memory. */
async function start({
  overrides,
  ...init
}: Partial<PeerInit>): Promise<{ peer: Peer; untilHeld: () => Promise<unknown> }> {
  const { id: peerId, privateKey } = await createIdentity()
  const ipfs = new FakeIpfsNode()
  ipfs.up()
  const peer = createPeer({
    peerId,
    cluster: { peername: 'custom' },
    crdt: { trustedPeers: ['*'], rebroadcastInterval: 500 },
    ...(overrides?.network && { connections: { privateKey, clusterName: 'custom' } }),
    ...init,
    overrides: { datastore: () => memoryDatastore(), ipfs: () => ipfs, ...overrides }
  })
  peers.push(peer)
  await peer.start()
  await peer.cluster.ready()
  const isHeld = async (): Promise<boolean> => (await ipfs.pinStatus(testPin(CID))) === 'recursive'
  return { peer, untilHeld: () => until('the IPFS node has the pin', isHeld) }
}

it.each(['crdt', 'raft'])('keeps the pinset of %s in a custom datastore', async (consensus) => {
  const datastore = memoryDatastore()
  const raft = { dataFolder: directory, heartbeatTimeout: 20, electionTimeout: 20 }
  const { peer, untilHeld } = await start({
    ...(consensus === 'raft' && { raft }),
    overrides: { datastore: () => datastore }
  })
  await peer.cluster.pin(CID, { ...defaultPinOptions(), name: 'stored here' })
  await untilHeld()
  const entries = (await collect(datastore.entries({}))).flat()
  expect(entries.some(({ value }) => Buffer.from(value).includes('stored here'))).toBe(true)
  expect(await peer.cluster.local.diskUsage()).toBeUndefined()
})

it('connects a custom consensus to a custom pin tracker', async () => {
  const consensus = new FakeConsensus()
  const { peer, untilHeld } = await start({
    overrides: {
      consensus: ({ hooks }) => ({ consensus: Object.assign(consensus, { hooks }) }),
      tracker: (components) => pinTracker()({ ...components, peername: 'replaced' })
    }
  })
  await peer.cluster.pin(CID, defaultPinOptions())
  await untilHeld()
  expect(await consensus.state.has(CID)).toBe(true)
  expect(await peer.cluster.local.status(CID)).toMatchObject({ peername: 'replaced' })
})

it('replicates over a custom network', async () => {
  const networks: Network[] = []
  const overrides: PeerInit['overrides'] = {
    network: (components) => {
      const init = {
        listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'],
        pubsub: { heartbeatInterval: 200 },
        dialPeerTimeout: 20_000
      }
      networks.unshift(network(init)(components))
      return networks[0]!
    }
  }
  const a = await start({ overrides })
  const b = await start({ overrides })
  await networks[0]!.connect(networks[1]!.addresses()[0]!)
  await a.peer.cluster.pin(CID, defaultPinOptions())
  await b.untilHeld()
})

it('names the setting that a peer lacks', () => {
  const init = { peerId: 'peer', cluster: { peername: 'custom' } }
  expect(() => createPeer(init)).toThrow('set datastore or overrides.datastore')
  expect(() => createPeer({ ...init, overrides: { network: network() } })).toThrow(
    'pass it in the "connections" option'
  )
})
