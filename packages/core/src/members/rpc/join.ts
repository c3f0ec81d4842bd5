import { setTimeout as sleep } from 'node:timers/promises'
import type { Id, Multiaddr, PeerId } from '@ipfs-cluster/api'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import { messageOf, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { Network } from '../../network/index.ts'
import { SERVICES } from '../../network/rpc/services.ts'

export interface JoinComponents {
  log: Logger
  peerId: PeerId
  network: Pick<Network, 'connect'>
  rpc: RpcClient
  /**
   * Called for each peer that was joined. That peer counts as a member before its first ping, and needs the metrics of
   * this peer.
   */
  onJoined: (peer: PeerId) => void
}

/** Milliseconds between two checks whether this peer has become a member. */
const CHECK_INTERVAL = 50

/** Milliseconds for a peer to add this peer. Raft replicates its log first, which continues if the call is repeated. */
const ADD_TIMEOUT = 120_000

/** Milliseconds for a peer to send its ID. */
const ID_TIMEOUT = 30_000

/** Maximum number of member addresses that are dialled. The other members are found later. */
const MAX_DIALLED = 400

/** Number of checks between two attempts to become a member: one attempt every 5 seconds. */
const CHECKS_PER_ATTEMPT = 100

/**
 * Joins the cluster through each of these peers, and repeats that until this peer is a member: with Raft, a member has
 * to add it.
 */
export async function joinThroughAll(
  components: JoinComponents & { isMember: () => Promise<boolean> },
  addresses: readonly Multiaddr[],
  options: AbortOptions = {}
): Promise<void> {
  const join = async (): Promise<unknown> =>
    Promise.all(addresses.map((address) => joinCluster(components, address, options)))
  if (addresses.length === 0) return
  await join()
  // Membership is checked more often than it is requested, so that a peer that was added and removed stays out.
  for (let checks = 1; !(await components.isMember()); checks++) {
    if (checks % CHECKS_PER_ATTEMPT === 0) await join()
    else await sleep(CHECK_INTERVAL, undefined, { ref: false, ...options })
  }
}

/**
 * Joins the cluster of another peer: connects, announces this peer, and connects to the members that the other peer
 * lists. Failures are only logged, since the other peer may be offline.
 */
export async function joinCluster(
  components: JoinComponents,
  address: Multiaddr,
  options: AbortOptions = {}
): Promise<void> {
  const { log, peerId, network, rpc, onJoined } = components
  try {
    const peer = await network.connect(address, options)
    if (peer === peerId) return
    await rpc.call(peer, SERVICES.Cluster.PeerAdd, peerId, { signal: withTimeout(ADD_TIMEOUT, options.signal) })
    onJoined(peer)
    const id = await rpc.call(peer, SERVICES.Cluster.ID, {}, { signal: withTimeout(ID_TIMEOUT, options.signal) })
    log.info(`joined the cluster of ${id.peername} (${peer})`)
    await connectToMembers(components, id, options)
  } catch (err) {
    options.signal?.throwIfAborted()
    log.error(`bootstrap to ${address} failed: ${messageOf(err)}`)
  }
}

/** Connects to all members that the ID names. Its addresses may be outdated, so failures are expected. */
async function connectToMembers(
  { peerId, network, log }: JoinComponents,
  id: Id,
  options: AbortOptions
): Promise<void> {
  const addresses = (id.clusterPeersAddresses ?? []).filter((address) => !address.endsWith(`/p2p/${peerId}`))
  await Promise.all(
    addresses.slice(0, MAX_DIALLED).map(async (address) => {
      try {
        await network.connect(address, options)
      } catch (err) {
        options.signal?.throwIfAborted()
        log.debug(`could not connect to a member at ${address}: ${messageOf(err)}`)
      }
    })
  )
}
