import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { createIdentity } from '@ipfs-cluster/config'
import { send } from '../raw-client.ts'
import type { Target } from '../raw-client.ts'
import { until } from '../serve.ts'
import { PEER_DIFFERENCES } from './differences.ts'
import { PINSVC_DIFFERENCES } from './pinsvc-differences.ts'
import { PROXY_DIFFERENCES, isOfNode } from './proxy-differences.ts'
import { replayCase, requestOf } from './replay.ts'
import type { Difference } from './replay.ts'
import { replayPeer } from './replay-peer.ts'
import type { ReplayNode, ReplayPeer, ReplayPeerInit } from './replay-peer.ts'
import { LATER, TRANSCRIPTS } from './transcripts.ts'
import type { ReplayOptions, ReplayPeers } from './transcripts.ts'
import { loadTranscript } from './vectors.ts'
import type { Case } from './vectors.ts'

const DIFFERENCES: Readonly<Record<Case['api'], readonly Difference[]>> = {
  rest: PEER_DIFFERENCES,
  pinsvc: PINSVC_DIFFERENCES,
  proxy: PROXY_DIFFERENCES
}

/** Actions on the peers in the middle of a transcript. */
const ACTIONS: Readonly<Record<string, (peers: ReplayPeers) => Promise<void>>> = {
  'kill the Kubo daemon of peer 2': async ([first, , third]) => {
    await first.give(LATER)
    await third?.stopNode()
  },
  'kill -9 peer 2': async ([, , third]) => third?.stop(),
  'kill -9 the second of two members, wait 8 s': async ([, second]) => second?.stop()
}

/**
 * Replays a transcript. Its cases depend on one another, so they run in the order in which they were recorded.
 *
 * @param makeNode - creates the IPFS node of a peer; by default the embedded one
 */
export function replayTranscript(name: keyof typeof TRANSCRIPTS, makeNode?: () => Promise<ReplayNode>): void {
  const { init, raft, prepare, withoutWaiting = [], retryTimeout = 0 }: ReplayOptions = TRANSCRIPTS[name]

  describe(`responses are those of the Go release: ${name}`, () => {
    const { cases, vars } = loadTranscript(name)
    const differencesOf = (api: Case['api']): readonly Difference[] =>
      DIFFERENCES[api].filter(({ isOfEmbeddedNode }) => makeNode === undefined || isOfEmbeddedNode !== true)
    let peers: ReplayPeers
    let ours: ReadonlyMap<string, Case>

    beforeAll(async () => {
      const [{ id, ipfs = '' } = { id: '' }] = vars.peers
      peers =
        vars.peers.length === 1
          ? [await replayPeer({ peerId: id, makeNode, ...init?.(ipfs) })]
          : await joinedPeers(vars.peers.length, { makeNode, raft, ...init?.(ipfs) })
      const ids = identities(vars.peers, peers, init === undefined)
      const substitutes = { ...ids, ...(await prepare?.(peers)) }
      ours = new Map(loadTranscript(name, substitutes).cases.map((recorded) => [recorded.name, recorded]))
    }, 180_000)
    afterAll(async () => {
      await Promise.all(peers.map((peer) => peer[Symbol.asyncDispose]()))
    }, 60_000)

    for (const { name: title, api } of cases) {
      it(
        title,
        async () => {
          const { before = [], ...recorded } = ours.get(title)!
          const given = withoutWaiting.includes(title) ? recorded : { ...recorded, before }
          const peer = peers[given.peer] ?? peers[0]
          const expected = api === 'proxy' && isOfNode(given) ? await withNodeResponse(peer, given) : given
          const differences = await replayCase(targetOf(peer, api), expected, differencesOf(api), {
            rest: peers[0].target,
            act: async (what) => ACTIONS[what]?.(peers),
            retryTimeout
          })
          expect(differences).toEqual([])
        },
        60_000 + retryTimeout
      )
    }
  })
}

/** Starts a cluster, and waits until each peer has the metrics of all others. */
export async function joinedPeers(
  count: number,
  { makeNode, raft, overrides }: Pick<ReplayPeerInit, 'makeNode' | 'overrides'> & Pick<ReplayOptions, 'raft'>
): Promise<ReplayPeers> {
  const bootstrap: string[] = []
  const join = async (): Promise<ReplayPeer> => {
    const { id: peerId, privateKey } = await createIdentity()
    const peer = await replayPeer({
      peerId,
      makeNode,
      ...(overrides && { overrides }),
      cluster: {
        peername: `peer${bootstrap.length}`,
        disableRepinning: true,
        monitorPingInterval: raft === undefined ? 6000 : 30_000
      },
      informers: { disk: { metricTtl: 4000 }, tags: { metricTtl: 4000, tags: { group: 'default' } }, pinqueue: {} },
      monitor: { checkInterval: 2000 },
      crdt: { trustedPeers: ['*'] },
      ...(raft && { raft: { ...raft, isStaging: bootstrap.length > 0 } }),
      connections: {
        privateKey,
        clusterName: 'ipfs-cluster',
        secret: new Uint8Array(32).fill(9),
        listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'],
        bootstrap: [...bootstrap]
      }
    })
    bootstrap.push((await peer.addresses())[0] ?? '')
    return peer
  }
  const peers: [ReplayPeer, ...ReplayPeer[]] = [await join()]
  while (peers.length < count) peers.push(await join())
  if (overrides?.ipfs === undefined) for (const peer of peers.slice(1)) await peer.connectNode(peers[0])
  for (const { target } of peers) {
    for (const metric of ['ping', 'freespace', 'tag:group']) await until(() => hasMetrics(target, metric, count))
  }
  return peers
}

async function hasMetrics(target: Target, name: string, count: number): Promise<boolean> {
  const { body } = await send(target, { path: `/monitor/metrics/${name}` })
  return (JSON.parse(body) as unknown[]).length === count
}

/**
 * Our peer IDs by the recorded ones.
 *
 * @param withNodes - includes the IDs of the IPFS nodes
 */
function identities(
  recorded: readonly { id: string; ipfs?: string }[],
  peers: ReplayPeers,
  withNodes: boolean
): Record<string, string> {
  const pairs = peers.flatMap((peer, i): [string, string][] => [
    [recorded[i]?.id ?? '', peer.id],
    ...(withNodes ? [[recorded[i]?.ipfs ?? '', peer.ipfsPeerId] satisfies [string, string]] : [])
  ])
  return Object.fromEntries(pairs)
}

function targetOf(peer: ReplayPeer, api: Case['api']): Target {
  switch (api) {
    case 'rest':
      return peer.target
    case 'pinsvc':
      return peer.pinsvc
    case 'proxy':
      return peer.proxy
  }
}

/** Replaces the recorded response by that of the node, which the proxy must relay. */
async function withNodeResponse(peer: ReplayPeer, recorded: Case): Promise<Case> {
  const { status, headers, framing, body, trailers } = await send(peer.node, requestOf(recorded))
  return { ...recorded, response: { status, headers, framing, body_kind: 'text', body, trailers } }
}
