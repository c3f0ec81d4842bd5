import { formatServiceConfig, withIpv6, writeFileAtomic } from '@ipfs-cluster/config'
import { openInvitation } from '@ipfs-cluster/daemon'
import type { Io } from '@ipfs-cluster/cli-kit'
import { doing } from './command.ts'
import { isPrivate, onFreePorts } from './ipfs/node.ts'
import { saveNodeOrigin } from './ipfs/node-origin.ts'
import type { FollowerDirectory } from './directory.ts'

/**
 * Creates a follower from an invitation. Its service.json is the configuration itself.
 *
 * @throws ExitError if the invitation is invalid or cannot be redeemed
 */
export async function join(
  token: string,
  {
    cluster,
    directory,
    io,
    peers
  }: { cluster: string; peers?: string | undefined; directory: FollowerDirectory; io: Io }
): Promise<void> {
  const invitation = await openInvitation(token, { isFollower: true, env: io.env, peers })
  const { config, addresses } = await invitation.redeem(directory)
  const isPublic = !invitation.isPrivate && !isPrivate(config)
  // A Kubo on this machine would publish private content, so it must not be chosen by default.
  const ipfsNode = isPublic ? undefined : { ...(await onFreePorts()), profile: 'private' as const }
  config.cluster.peerAddresses = [...addresses]
  config.cluster.listenMultiaddress = withIpv6(config.cluster.listenMultiaddress)
  config.cluster.followerMode = true
  const text = formatServiceConfig({ ...config, ipfsNode, api: {}, access: undefined })
  await doing(`saving ${directory.nodeOrigin}`, () => saveNodeOrigin(directory, isPublic ? 'invitation' : 'requested'))
  await doing(`saving ${directory.service}`, () => writeFileAtomic(directory.service, text, 0o600))
  io.stdout.write(`Configuration written to ${directory.service}.\nCluster "${cluster}" follower peer initialized.\n`)
}
