import { ClusterError } from '@ipfs-cluster/api'
import type { Id, Multiaddr, PeerId } from '@ipfs-cluster/api'
import { createIdentity } from '@ipfs-cluster/config'
import { network, parsePeerstore, splitPeer } from '@ipfs-cluster/core/network'
import type { KnownPeer, Network } from '@ipfs-cluster/core/network'
import { SERVICES } from '@ipfs-cluster/core/internal-do-not-import/network/rpc'
import { adviceFor } from '@ipfs-cluster/daemon'
import { isRefusal, rpcClient } from '@ipfs-cluster/gorpc'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import { messageOf, nullLogger, startAll, stopAll, withTimeout } from '@ipfs-cluster/runtime'
import { knownAddresses } from '../known-addresses.ts'
import { isOwnAddress } from '../own-address.ts'
import { fail, ok, warn } from './finding.ts'
import type { Finding, CheckContext } from './finding.ts'
import { quorumFindings } from './quorum.ts'
import { trustFindings } from './trust.ts'

/** Milliseconds after which a call to a peer fails. */
const TIMEOUT = 5000

/** The maximum number of peers to call. All calls are concurrent. */
const MAX_PEERS = 32

/** Result of calling a peer. */
interface Call {
  readonly finding: Finding
  /** The ID document of the peer, if it responded. */
  readonly id?: Id
}

/** Checks that the known peers respond and have the same secret, and that the peers trust each other. */
export async function checkPeers(context: CheckContext): Promise<Finding[]> {
  try {
    return await withNetwork(context, (net) => callPeers(net, context))
  } catch (err) {
    return [fail('peers', `cannot contact the other peers: ${messageOf(err)}`, adviceFor(err))]
  }
}

async function callPeers(net: Network, context: CheckContext): Promise<Finding[]> {
  const { isRunning, loaded, health } = context
  const rpc = rpcClient()({ peerId: net.peerId, network: net })
  const self = isRunning ? (await callPeer(net, rpc, ownAddresses(context))).id : undefined
  const dials = await Promise.all((await addressesWithoutId(context)).map((address) => identifyPeer(net, address)))
  const unreached = dials.flatMap(({ finding }) => finding ?? [])
  const seen = [...(self?.clusterPeersAddresses ?? []), ...dials.flatMap(({ address }) => address ?? [])]
  const peers = await knownPeers(context, seen)
  if (peers.length === 0 && unreached.length === 0) {
    const message = 'no other peers are known. To add one, run "ipfs-cluster-ctl peers invite"'
    return [ok('peers', message), ...quorumFindings({ loaded, self, ids: [] })]
  }
  const calls = await Promise.all(peers.slice(0, MAX_PEERS).map((peer) => callPeer(net, rpc, peer)))
  const relevant = calls.filter(({ finding }, i) => finding.level === 'ok' || isExpected(context, peers[i]?.peer ?? ''))
  const findings = [...relevant.map(({ finding }) => finding), ...unreached]
  if (peers.length > MAX_PEERS) {
    findings.push(ok('peers', `${peers.length - MAX_PEERS} additional peers were not checked`))
  }
  const ids = calls.flatMap(({ id }) => id ?? [])
  findings.push(...quorumFindings({ loaded, self, ids }))
  // The health checks of a running peer cover trust.
  if (health.members !== undefined) return findings
  // If the peer is not running, the doctor calls with its identity, so a refusal concerns the peer.
  const refusing = isRunning ? (self?.refusedBy ?? []) : await refusingPeers(rpc, ids)
  return [
    ...findings,
    ...trustFindings({
      own: loaded.identity.id,
      isRaft: loaded.config.consensus.crdt === undefined,
      isTrusted: (peer) => isTrusted(context, peer),
      ids,
      refusing
    })
  ]
}

/** False for followers and former peers, whose addresses stay in the peerstore. */
function isExpected(context: CheckContext, peer: PeerId): boolean {
  const { loaded, facts, health } = context
  if (facts.revoked.includes(peer)) return false
  if (loaded.config.cluster.peerAddresses.some((address) => address.endsWith(peer))) return true
  // A peer that has reached no other peer cannot determine which peers are members, so trust decides instead.
  const { members } = health
  return members !== undefined && members.size > 1 ? members.has(peer) : isTrusted(context, peer)
}

function isTrusted({ loaded: { config }, facts }: CheckContext, peer: PeerId): boolean {
  const listed = config.consensus.crdt?.trustedPeers ?? '*'
  if (facts.revoked.includes(peer)) return false
  if (facts.epoch > 0) return facts.trusted.includes(peer)
  return facts.trusted.includes(peer) || (listed === '*' ? !facts.requiresInvitation : listed.includes(peer))
}

/** Returns the peers in the configuration and the peerstore, and the peers at the addresses in `seen`. */
async function knownPeers({ loaded }: CheckContext, seen: readonly Multiaddr[]): Promise<KnownPeer[]> {
  const addresses = [await knownAddresses(loaded), ...seen].join('\n')
  return parsePeerstore(addresses).filter(({ peer }) => peer !== loaded.identity.id)
}

/** Configured addresses of other machines that contain no peer ID. */
async function addressesWithoutId({ loaded: { config } }: CheckContext): Promise<Multiaddr[]> {
  const { peerAddresses, listenMultiaddress } = config.cluster
  const unnamed = peerAddresses.filter((address) => splitPeer(address) === undefined)
  const areOwn = await Promise.all(unnamed.map((address) => isOwnAddress(address, listenMultiaddress)))
  return unnamed.filter((_, i) => areOwn[i] !== true)
}

/** Dials an address to learn the peer ID. Returns the address with the ID, or the error as a finding. */
async function identifyPeer(net: Network, address: Multiaddr): Promise<{ address?: Multiaddr; finding?: Finding }> {
  try {
    const peer = await net.connect(address, { signal: withTimeout(TIMEOUT) })
    return { address: `${address}/p2p/${peer}` }
  } catch (err) {
    return { finding: unreachable(address, [err]) }
  }
}

/** The checked peer, with addresses that are reachable from this machine. */
function ownAddresses({ loaded: { config, identity } }: CheckContext): KnownPeer {
  const addresses = config.cluster.listenMultiaddress.map((address) =>
    address.replace('/ip4/0.0.0.0/', '/ip4/127.0.0.1/').replace('/ip6/::/', '/ip6/::1/')
  )
  return { peer: identity.id, addresses }
}

/** Starts a libp2p host with the identity of the peer, or a new identity if the peer is running. */
async function withNetwork<T>(
  { loaded: { config, identity }, isRunning }: CheckContext,
  work: (net: Network) => Promise<T>
): Promise<T> {
  const { privateKey } = isRunning ? await createIdentity() : identity
  const init = { secret: config.cluster.secret, listenMultiaddress: [], mdnsInterval: 0, dialPeerTimeout: TIMEOUT }
  const net = network(init)({ privateKey, logger: nullLogger })
  await startAll([net])
  try {
    return await work(net)
  } finally {
    await stopAll([net])
  }
}

async function callPeer(net: Network, rpc: RpcClient, { peer, addresses }: KnownPeer): Promise<Call> {
  const failures: unknown[] = []
  const signal = withTimeout(TIMEOUT)
  for (const address of addresses) {
    try {
      await net.connect(`${address}/p2p/${peer}`, { signal })
      const id = await rpc.call(peer, SERVICES.Cluster.ID, {}, { signal }).catch(() => undefined)
      return { finding: ok('peers', `${peer} is reachable at ${address}`), ...(id && { id }) }
    } catch (err) {
      failures.push(err)
    }
  }
  return { finding: unreachable(peer, failures) }
}

/** Peers that do not trust the caller. */
async function refusingPeers(rpc: RpcClient, ids: readonly Id[]): Promise<PeerId[]> {
  const signal = withTimeout(TIMEOUT)
  const refusals = ids.map(async ({ id }) => {
    try {
      await rpc.call(id, SERVICES.IPFSConnector.SwarmPeers, {}, { signal })
      return []
    } catch (err) {
      return isRefusal(err) ? [id] : []
    }
  })
  return (await Promise.all(refusals)).flat()
}

/** @param who - peer ID, or an address without one */
function unreachable(who: string, failures: readonly unknown[]): Finding {
  const secret = failures.find((err) => err instanceof ClusterError && err.code === 'ERR_WRONG_SECRET')
  if (secret instanceof ClusterError) return fail('peers', `${who} uses a different cluster secret`, secret.next)
  const reason = failures.length === 0 ? 'no known address' : messageOf(failures[0])
  const advice = 'Check that the peer is running, that its address is correct, and that no firewall blocks the port.'
  return warn('peers', `${who} is unreachable: ${reason}`, advice)
}
