import { defineService, rpcClient, rpcServer, streaming, unary } from '@ipfs-cluster/gorpc'
import type { RpcMethod, StreamingMethod } from '@ipfs-cluster/gorpc'
import { collect, OTHER_PEER, PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { TwoPeers } from '@ipfs-cluster/testing/gorpc/support'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { MemoryNetwork } from '@ipfs-cluster/testing/p2p/memory-streams'
import { describe, expect, it } from '@jest/globals'
import type { Endpoint } from '../../../../lib/gorpc/src/handlers.ts'
import { EXTENSIONS } from '../../../src/members/rpc/extensions.ts'
import { msgpack } from '../../../src/state/codec/index.ts'
import { SERVICES } from '../../../src/network/rpc/services.ts'

/** The policies of the Go release v1.1.6, repeated here so that a change of the table is noticed. */
const POLICY: Record<'open' | 'trusted' | 'closed', string[]> = {
  open: ['Cluster.ID', 'Cluster.IDStream', 'Cluster.PeerAdd', 'Cluster.Version'],
  trusted: [
    ...[
      'Cluster.PeerRemove',
      'Cluster.Peers',
      'Cluster.RecoverAllLocal',
      'Cluster.RecoverLocal',
      'Cluster.RepoGCLocal'
    ],
    ...['PinTracker.Recover', 'PinTracker.Status', 'PinTracker.StatusAll'],
    ...['IPFSConnector.BlockStream', 'IPFSConnector.RepoStat', 'IPFSConnector.SwarmPeers'],
    ...['Consensus.AddPeer', 'Consensus.LogPin', 'Consensus.LogUnpin', 'Consensus.RmPeer']
  ],
  closed: [
    ...['Cluster.Alerts', 'Cluster.BandwidthByProtocol', 'Cluster.BlockAllocate', 'Cluster.ConnectGraph'],
    ...[
      'Cluster.IPFSID',
      'Cluster.Join',
      'Cluster.PeersWithFilter',
      'Cluster.Pin',
      'Cluster.PinGet',
      'Cluster.PinPath'
    ],
    ...['Cluster.Pins', 'Cluster.Recover', 'Cluster.RecoverAll', 'Cluster.RepoGC', 'Cluster.SendInformerMetrics'],
    ...['Cluster.SendInformersMetrics', 'Cluster.Status', 'Cluster.StatusAll', 'Cluster.StatusAllLocal'],
    ...['Cluster.StatusLocal', 'Cluster.Unpin', 'Cluster.UnpinPath'],
    ...['PinTracker.PinQueueSize', 'PinTracker.RecoverAll', 'PinTracker.Track', 'PinTracker.Untrack'],
    ...['IPFSConnector.BlockGet', 'IPFSConnector.ConfigKey', 'IPFSConnector.Pin', 'IPFSConnector.PinLs'],
    ...['IPFSConnector.PinLsCid', 'IPFSConnector.Resolve', 'IPFSConnector.Unpin'],
    ...['Consensus.Peers', 'PeerMonitor.LatestMetrics', 'PeerMonitor.MetricNames']
  ]
}

const methods = Object.values(SERVICES).flatMap((service) => Object.values(service as Record<string, RpcMethod>))
const nameOf = ({ service, method }: RpcMethod): string => `${service}.${method}`
const table = methods.map((method) => ({ name: nameOf(method), method }))

/** Arguments that every codec can encode. Some zero values cannot be decoded. */
const ARGUMENT_FOR = new Map<msgpack.MsgpackCodec<unknown>, unknown>([
  [msgpack.peerId, PEER],
  [msgpack.multiaddr, '/ip4/127.0.0.1/tcp/9096']
])

function argumentOf(method: RpcMethod): unknown {
  return ARGUMENT_FOR.get(method.argument) ?? method.argument.zero()
}

/** Responds to every method, including closed ones, with a zero reply, and records the caller. */
function everything(callers: string[]): Endpoint[] {
  return methods.map((method) => ({
    method,
    handler:
      method.kind === 'unary'
        ? (_: unknown, { caller }: { caller: string }) => {
            callers.push(caller)
            return method.reply.zero()
          }
        : async function* (args: AsyncIterable<unknown>, { caller }: { caller: string }) {
            callers.push(caller)
            for await (const _ of args) yield method.reply.zero()
          }
  }))
}

function ask(client: TwoPeers['client'], peer: string, method: RpcMethod): Promise<unknown> {
  const argument = argumentOf(method)
  if (method.kind === 'unary') return client.call(peer, method, argument)
  return collect(client.stream(peer, method as StreamingMethod<unknown, unknown>, [argument]))
}

describe('the RPC authorization policy', () => {
  it('matches the Go release for every method', () => {
    for (const policy of ['open', 'trusted', 'closed'] as const) {
      const ours = methods.filter((method) => method.policy === policy).map(nameOf)
      expect(ours.sort()).toEqual([...POLICY[policy]].sort())
    }
    expect(methods).toHaveLength(55)
  })

  it.each(table)('$name', async ({ method }) => {
    const callers: string[] = []
    const refusal = {
      code: 'ERR_NOT_TRUSTED',
      message: `client does not have permissions to call ${nameOf(method)}`
    }
    for (const isPersistent of [false, true]) {
      const peers = await new TwoPeers([everything(callers)], { isPersistent }).start()
      for (const isTrusted of [true, false]) {
        peers.isTrusted = isTrusted
        callers.length = 0
        const isAllowed = method.policy === 'open' || (method.policy === 'trusted' && isTrusted)
        const asking = ask(peers.client, PEER, method)
        if (isAllowed) await asking
        else await expect(asking).rejects.toMatchObject(refusal)
        expect(callers).toEqual(isAllowed ? [OTHER_PEER] : [])
      }
      await peers.stop()
    }

    // A peer calls itself without network and policy.
    callers.length = 0
    const network = new MemoryNetwork()
    const self = rpcClient()({ peerId: PEER, network: network.of(PEER), services: [everything(callers)] })
    await ask(self, PEER, method)
    await ask(self, '', method)
    expect(callers).toEqual([PEER, PEER])
    expect(network.streams).toEqual([])
  })

  it('a peer may close further methods, as followers do', async () => {
    const callers: string[] = []
    const closed = [SERVICES.Cluster.RepoGCLocal]
    const peers = await new TwoPeers([everything(callers)], { server: { closed } }).start()
    await expect(peers.client.call(PEER, SERVICES.Cluster.RepoGCLocal, {})).rejects.toMatchObject({
      code: 'ERR_NOT_TRUSTED'
    })
    await peers.client.call(PEER, SERVICES.Cluster.ID, {})
    expect(callers).toEqual([OTHER_PEER])
    await peers.stop()
  })

  it('a peer that does not serve a method cannot call itself', async () => {
    const client = rpcClient()({ peerId: PEER, network: new MemoryNetwork().of(PEER) })
    await expect(client.call(PEER, SERVICES.Cluster.ID, {})).rejects.toMatchObject({
      code: 'ERR_RPC_SERVER',
      message: "rpc: can't find method ID"
    })
  })

  it('trust is checked at each call', async () => {
    const asked: string[] = []
    const network = new MemoryNetwork()
    const server = rpcServer()({
      logger: memoryLogger().logger,
      network: network.of(PEER),
      services: [everything([])],
      isTrusted: (peer) => asked.push(peer) > 2
    })
    await server.start()
    const client = rpcClient()({ peerId: OTHER_PEER, network: network.of(OTHER_PEER) })
    await expect(client.call(PEER, SERVICES.IPFSConnector.RepoStat, {})).rejects.toThrow('permissions')
    await client.call(PEER, SERVICES.IPFSConnector.RepoStat, {})
    expect(new Set(asked)).toEqual(new Set([OTHER_PEER]))
    await server.stop()
  })
})

describe('an extension method', () => {
  const methods = Object.values(EXTENSIONS).flatMap((service): RpcMethod[] => Object.values(service))

  /** Calls a method without an argument. The server has no handlers, so it rejects each call for some reason. */
  async function call({ service, method, kind }: RpcMethod, cluster: string): Promise<unknown> {
    const served = methods.map((each) => ({ method: each }))
    const peers = await new TwoPeers([served], { server: { cluster: 'red' }, client: { cluster } }).start()
    const { one, many } = defineService(service, {
      one: unary(msgpack.empty, msgpack.empty, 'open'),
      many: streaming(msgpack.empty, msgpack.empty, 'open')
    })
    try {
      if (kind === 'unary') return await peers.client.call(PEER, { ...one, method }, undefined)
      return await collect(peers.client.stream(PEER, { ...many, method }, []))
    } finally {
      await peers.stop()
    }
  }

  it.each(methods)('is refused for another cluster: $service.$method', async (method) => {
    await expect(call(method, 'blue')).rejects.toThrow('belongs to the cluster "blue"')
    await expect(call(method, 'red')).rejects.not.toThrow('belongs to the cluster')
  })
})
