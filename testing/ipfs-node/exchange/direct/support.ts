import { linksOf } from '@ipfs-cluster/dag/read'
import { createYamux } from '@ipfs-cluster/p2p/muxer'
import { noise } from '@libp2p/noise'
import { identify } from '@libp2p/identify'
import type { Libp2p, Stream, StreamHandler } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { CID } from 'multiformats/cid'
import { digest } from '../../../../packages/ipfs-node/src/store/hashes.ts'
import { BLOCKS_PROTOCOL, DirectExchange } from '../../../../packages/ipfs-node/src/exchange/direct/index.ts'
import type { DirectInit } from '../../../../packages/ipfs-node/src/exchange/direct/exchange.ts'
import { BlockServer } from '../../../../packages/ipfs-node/src/exchange/direct/block-server.ts'
import type { ServedStore } from '../../../../packages/ipfs-node/src/exchange/direct/block-server.ts'
import { keyOf } from '../../../../packages/ipfs-node/src/store/block-store.ts'
import { after, startNode, until } from '../../support.ts'
import type { TestNode } from '../../support.ts'
import { Neighbors } from '../neighbors.ts'

/** Starts a host without Bitswap, whose streams of the protocol are handled by the test. */
export async function testHost(onStream?: StreamHandler): Promise<Libp2p> {
  const host = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [createYamux()],
    services: { identify: identify() }
  })
  after(async () => host.stop())
  if (onStream !== undefined) await host.handle(BLOCKS_PROTOCOL, onStream)
  return host
}

/** Host that serves blocks like a node, and records them. */
export class ServingHost {
  readonly blocks = new Map<string, Uint8Array>()
  /** Keys of the served blocks, in their order. */
  readonly served: string[] = []
  readonly neighbors = new Neighbors()
  readonly store: ServedStore = {
    locate: () => undefined,
    size: async (multihash) => this.blocks.get(keyOf(multihash))?.length,
    get: async (multihash) => {
      this.served.push(keyOf(multihash))
      return this.blocks.get(keyOf(multihash))
    }
  }

  async start(maxServed?: number): Promise<Libp2p> {
    const { members, log } = this.neighbors
    const server = new BlockServer({ members, log, store: this.store }, { maxServed })
    return testHost((stream, { remotePeer }) => void server.serve(stream, remotePeer.toString()))
  }
}

/** Connects a node to a host, and waits until identify has completed. */
export async function connect(node: TestNode, host: Libp2p): Promise<void> {
  const [address] = host.getMultiaddrs()
  await node.client.swarm.connect(address as never)
  for (;;) {
    const { Protocols } = (await (await node.post(`id?arg=${host.peerId.toString()}`)).json()) as {
      Protocols?: string[]
    }
    if (Protocols?.includes(BLOCKS_PROTOCOL) === true) return
  }
}

/** Starts an exchange, connects it to hosts in their order, and waits until it knows them. */
export async function exchangeWith(
  hosts: readonly Libp2p[],
  { reputation, log }: Neighbors,
  init: DirectInit = {}
): Promise<DirectExchange> {
  const libp2p = await testHost()
  const exchange = new DirectExchange({ libp2p, store: new ServingHost().store, reputation, log }, init)
  await exchange.start()
  after(() => exchange.stop())
  const known = new Set<string>()
  await libp2p.register(BLOCKS_PROTOCOL, { onConnect: (id) => void known.add(id.toString()) })
  for (const host of hosts) {
    await libp2p.dial(host.getMultiaddrs())
    await until(async () => known.has(host.peerId.toString()))
  }
  return exchange
}

/** Opens a stream of the protocol to a node. */
export async function dial(host: Libp2p, node: TestNode): Promise<Stream> {
  return host.dialProtocol(multiaddr(node.node.swarmMultiaddrs[0]), BLOCKS_PROTOCOL)
}

/** Adds a file to a temporary node. @returns its blocks by key, root first */
export async function dagOf(content: Uint8Array): Promise<{ root: CID; blocks: Map<string, Uint8Array> }> {
  const source = await startNode()
  const { cid } = await source.client.add(content, { cidVersion: 1, rawLeaves: true })
  const root = CID.parse(cid.toString())
  const blocks = new Map<string, Uint8Array>()
  for (const next of [root]) {
    const bytes = await source.client.block.get(next)
    blocks.set(keyOf(next.multihash.bytes), bytes)
    for (const link of linksOf(next, bytes)) {
      blocks.set(keyOf(link.cid.multihash.bytes), await source.client.block.get(link.cid))
    }
  }
  return { root, blocks }
}

export function rawBlock(text: string): { cid: CID; bytes: Uint8Array } {
  const bytes = Buffer.from(text)
  return { cid: CID.createV1(0x55, digest(bytes, 0x12)), bytes }
}
