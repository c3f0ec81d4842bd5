import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Multiaddr } from '@ipfs-cluster/api'
import { createPeer } from '@ipfs-cluster/core'
import type { PeerInit } from '@ipfs-cluster/core'
import type { RaftInit } from '@ipfs-cluster/core/consensus/raft'
import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { nullLogger } from '@ipfs-cluster/runtime'
import { ipfsProxy, pinsvcApi, restApi } from '../../../packages/http/src/index.ts'
import { targetOf } from '../raw-client.ts'
import type { Target } from '../raw-client.ts'
import { LONG_DEADLINES } from '../deadlines.ts'

/** IPFS node of a peer. */
export interface ReplayNode {
  readonly peerId: string
  /** Address of its RPC API. */
  readonly apiMultiaddr: Multiaddr
  stop(): Promise<void>
}

/** A peer with its IPFS node in this process, and its HTTP APIs. */
export interface ReplayPeer extends AsyncDisposable {
  id: string
  /** The REST API. */
  target: Target
  pinsvc: Target
  proxy: Target
  node: Target
  ipfsPeerId: string
  /** Addresses for other peers. */
  addresses(): Promise<readonly Multiaddr[]>
  /** Adds files to the IPFS node without pinning them, by path; null is an empty directory. @returns CID of the root */
  give(files: Readonly<Record<string, string | null>>): Promise<string>
  /** Connects the IPFS node to that of another peer. */
  connectNode(other: Pick<ReplayPeer, 'node'>): Promise<void>
  stopNode(): Promise<void>
  /** Stops the peer and its APIs, but not the IPFS node. */
  stop(): Promise<void>
}

/** Options that differ from those of most transcripts. */
export interface ReplayPeerInit extends Partial<Omit<PeerInit, 'raft'>> {
  readonly peerId: string
  readonly raft?: Omit<RaftInit, 'dataFolder'>
  /** Creates the IPFS node. @default the embedded one */
  readonly makeNode?: (() => Promise<ReplayNode>) | undefined
}

export async function replayPeer({ makeNode, raft, ...init }: ReplayPeerInit): Promise<ReplayPeer> {
  const directory = await mkdtemp(join(tmpdir(), 'ipfs-cluster-replay-'))
  const node = await (makeNode ?? ((): Promise<ReplayNode> => embeddedNode(join(directory, 'ipfs'))))()
  const peer = createPeer({
    cluster: { peername: 'peer0', disableRepinning: true },
    datastore: { location: join(directory, 'leveldb') },
    ipfsHttp: { nodeMultiaddress: node.apiMultiaddr, pinTimeout: 2000 },
    informers: { disk: {}, tags: { tags: { group: 'default' } }, pinqueue: {} },
    logger: nullLogger,
    ...(raft && { raft: { ...raft, dataFolder: join(directory, 'raft') } }),
    ...init
  })
  await peer.start()
  await peer.cluster.ready()
  const settings = {
    ...LONG_DEADLINES,
    httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0'],
    corsAllowedOrigins: ['*'],
    corsAllowedMethods: ['GET'],
    corsAllowCredentials: true
  }
  const components = { cluster: peer.cluster, logger: nullLogger }
  const rest = restApi(settings)(components)
  const pinsvc = pinsvcApi(settings)(components)
  const proxy = ipfsProxy({
    listenMultiaddress: settings.httpListenMultiaddress,
    // Fake IPFS nodes of some transcripts have no RPC API.
    nodeMultiaddress: init.overrides?.ipfs === undefined ? node.apiMultiaddr : '/ip4/127.0.0.1/tcp/1'
  })(components)
  const surfaces = [rest, pinsvc, proxy]
  for (const surface of surfaces) await surface.start()
  const stopNode = once(() => node.stop())
  const stop = once(async () => {
    for (const surface of surfaces) await surface.stop()
    await peer.stop()
  })
  return {
    id: init.peerId,
    target: targetOf(rest.addresses[0]!),
    pinsvc: targetOf(pinsvc.addresses[0]!),
    proxy: targetOf(proxy.addresses[0]!),
    node: targetOf(node.apiMultiaddr),
    ipfsPeerId: node.peerId,
    addresses: async () => (await peer.cluster.local.id()).addresses ?? [],
    give: (files) => give(node.apiMultiaddr, files),
    connectNode: (other) => connectNodes(targetOf(node.apiMultiaddr), other.node),
    stopNode,
    stop,
    async [Symbol.asyncDispose]() {
      await stop()
      await stopNode()
      await rm(directory, { recursive: true, force: true })
    }
  }
}

async function connectNodes(node: Target, other: Target): Promise<void> {
  const { Addresses: addresses } = (await command(other, 'id')) as { Addresses: string[] }
  await command(node, `swarm/connect?arg=${encodeURIComponent(addresses[0] ?? '')}`)
}

async function command({ host, port }: Target, choices: string): Promise<unknown> {
  const response = await fetch(`http://${host}:${port}/api/v0/${choices}`, { method: 'POST' })
  const text = await response.text()
  if (!response.ok) throw new Error(`${choices}: ${text}`)
  return JSON.parse(text)
}

async function embeddedNode(repo: string): Promise<ReplayNode> {
  return ipfsNode({
    repo,
    profile: 'loopback',
    swarm: ['/ip4/127.0.0.1/tcp/0'],
    api: '/ip4/127.0.0.1/tcp/0',
    gateway: ''
  })
}

function once(work: () => Promise<void>): () => Promise<void> {
  let done: Promise<void> | undefined
  return () => (done ??= work())
}

async function give(api: string, files: Readonly<Record<string, string | null>>): Promise<string> {
  const { host, port } = targetOf(api)
  const form = new FormData()
  for (const [path, content] of Object.entries(files)) {
    const type = content === null ? 'application/x-directory' : 'application/octet-stream'
    form.append('file', new Blob([content ?? ''], { type }), encodeURIComponent(path))
  }
  const response = await fetch(`http://${host}:${port}/api/v0/add?pin=false&cid-version=0`, {
    method: 'POST',
    body: form
  })
  const text = await response.text()
  const last = text.trim().split('\n').at(-1) ?? ''
  return (JSON.parse(last) as { Hash: string }).Hash
}
