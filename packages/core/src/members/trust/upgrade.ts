/**
 * The explicit step of an upgrade (docs/dev/spec/formats.md#required-features). Nothing else adds a required feature.
 */
import { ClusterError, UPGRADE_FEATURES, VERSION } from '@ipfs-cluster/api'
import type { ClusterUpgrade, PeerId } from '@ipfs-cluster/api'
import { plainLine, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { OVERVIEW_TIMEOUT } from '../defaults.ts'
import type { PeerDirectory } from '../directory.ts'
import type { PeerTable } from '../peer-table.ts'
import type { RemovalGate } from '../removal-gate.ts'
import type { Facts } from './facts.ts'

export interface UpgradeComponents {
  facts: Pick<Facts, 'current' | 'add'>
  peerTable: Pick<PeerTable, 'members' | 'get'>
  peers: Pick<PeerDirectory, 'nameOf' | 'member'>
  removalGate: Pick<RemovalGate, 'whyOutdated'>
}

export interface UpgradeOptions extends AbortOptions {
  /** Only checks the peers. @default false */
  dryRun?: boolean | undefined
}

/**
 * Makes the features of this version mandatory for all peers. A peer that is down counts with its last declaration.
 *
 * @throws ClusterError `ERR_UPGRADE_BLOCKED` if a trusted peer that is neither a Go peer nor a follower lacks a feature
 */
export async function upgradeCluster(
  { facts, peerTable, peers, removalGate }: UpgradeComponents,
  { dryRun = false, signal }: UpgradeOptions = {}
): Promise<ClusterUpgrade> {
  const added = UPGRADE_FEATURES.filter((name) => !Object.hasOwn(facts.current.requiredFeatures, name))
  if (added.length === 0) {
    // An earlier attempt may have failed to save the required features, so this empty change saves them again.
    if (!dryRun) await facts.add({})
    return { version: VERSION, added }
  }
  const outdated = await removalGate.whyOutdated({ signal })
  if (outdated !== undefined) throw blocked(`${outdated}. Start any peers that are down, and try again`)
  // A production cluster revokes the peers that it removes, so a trusted peer that this peer has never met can return.
  const { requiresInvitation, trusted } = facts.current
  const ids = new Set([...peerTable.members().map(({ id }) => id), ...(requiresInvitation ? trusted : [])])
  const writers = Array.from(ids, (id) => peerTable.get(id)).filter(
    ({ trust, role }) => trust === 'trusted' && role !== 'go'
  )
  const lacking = writers.filter(({ features }) => !added.every((name) => features.includes(name)))
  if (lacking.length > 0) {
    const names = await Promise.all(lacking.map(({ id }) => nameWithVersion(peers, id, { signal })))
    throw blocked(
      `${names.join(', ')} must first run version ${VERSION} or later. Upgrade and start each, or remove it`
    )
  }
  if (!dryRun) await facts.add({ requiredFeatures: Object.fromEntries(added.map((name) => [name, VERSION])) })
  return { version: VERSION, added }
}

async function nameWithVersion(
  peers: UpgradeComponents['peers'],
  peer: PeerId,
  options: AbortOptions
): Promise<string> {
  const detail = await withDeadline(OVERVIEW_TIMEOUT, options.signal, (signal) =>
    peers.member(peer).id({ signal })
  ).then(
    ({ version }) => `version ${plainLine(version)}`,
    () => 'unreachable'
  )
  return `${peers.nameOf(peer)} (${detail})`
}

function blocked(reason: string): ClusterError {
  return new ClusterError('ERR_UPGRADE_BLOCKED', `cannot upgrade the cluster: ${reason}`)
}
