import { readdir } from 'node:fs/promises'
import type { Multiaddr } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { defaultAccess, defaultServiceConfig } from '@ipfs-cluster/config'
import type { PeerDirectory, ServiceConfig } from '@ipfs-cluster/config'
import { findInvitation, GO_ENGINES, openInvitation } from '@ipfs-cluster/daemon'
import { listenOnIpv6, protectNode, refuseOtherOrigins } from './presets.ts'

const STEP = 'joining the cluster'

/** The entries that show that a directory contains a peer. An interrupted join leaves none of them. */
const TRACES = new Set(['service.json', 'stores.json', 'leveldb', 'raft', 'records', ...GO_ENGINES])

export interface JoinInit {
  readonly directory: PeerDirectory
  readonly io: Io
  /** True for the embedded IPFS node. If undefined, the peer uses the same kind of node as the inviting peer. */
  readonly isEmbedded: boolean | undefined
  /** The value of `--peers`. */
  readonly peers: string
  /** Applies the settings of this machine. */
  readonly configure: (base: ServiceConfig, requiresCredentials: boolean) => Promise<ServiceConfig>
}

/**
 * Redeems an invitation. Makes all possible checks beforehand, so that a mistake does not use up the invitation.
 *
 * @param given - see `findInvitation`
 * @returns the configuration of the new peer, the addresses of the others, and whether the cluster has users
 * @throws ExitError if the directory already contains a peer, or the invitation is invalid or cannot be redeemed
 */
export async function join(
  given: string,
  { directory, io, isEmbedded, peers, configure }: JoinInit
): Promise<{ config: ServiceConfig; addresses: readonly Multiaddr[]; requiresCredentials: boolean }> {
  const token = await findInvitation(given, io)
  if (token === undefined)
    throw ExitError.during(
      STEP,
      '--join needs a token from "ipfs-cluster-ctl peers invite", or a readable file with it'
    )
  if ((await readdir(directory.path).catch(() => [])).some((name) => TRACES.has(name)))
    throw ExitError.during(STEP, `${directory.path} already contains a peer. Choose another directory with --config`)
  const invitation = await openInvitation(token, { isFollower: false, env: io.env, peers })
  const local = (): ServiceConfig => {
    const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb', ipfsNode: isEmbedded ?? true })
    if (invitation.isPrivate && config.ipfsNode !== undefined) config.ipfsNode.profile = 'private'
    return config
  }
  const trial = await configure(local(), false)
  if (invitation.isPrivate && trial.ipfsNode?.profile === 'online')
    throw ExitError.during(STEP, 'the cluster is private, but the profile "online" would publish its content. Omit it')

  const { config: shared, facts, addresses } = await invitation.redeem(directory)
  if (isEmbedded !== undefined) shared.ipfsNode = isEmbedded ? (shared.ipfsNode ?? local().ipfsNode) : undefined
  if (shared.consensus.raft !== undefined) shared.consensus.raft.join = true
  const { requiresCredentials } = facts
  if (requiresCredentials) shared.access ??= defaultAccess()
  else shared.cluster.protectApis ||= shared.ipfsNode !== undefined
  refuseOtherOrigins(shared)
  listenOnIpv6(shared)
  const config = await configure(shared, requiresCredentials)
  if (requiresCredentials || config.cluster.protectApis) protectNode(config)
  return { config, addresses, requiresCredentials }
}
