import { INVITATION_PREFIX } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { createIdentity, loadIdentity, overrideIdentity } from '@ipfs-cluster/config'
import type { PeerDirectory } from '@ipfs-cluster/config'
import type { InvitationToken, Joined } from '@ipfs-cluster/core'
import { fileOrStdin, isEncodingError, readUserText } from '@ipfs-cluster/runtime'
import { during } from './failure.ts'

const STEP = 'joining the cluster'
const TOKEN = new RegExp(`${INVITATION_PREFIX}[\\w-]*`)

/**
 * An invitation that has not been redeemed yet. The methods throw ExitError, whose message never contains the token.
 */
export interface PendingInvitation extends Pick<InvitationToken, 'isPrivate'> {
  /** Joins with the identity in the directory, or with a new one. Repeatable until service.json is written. */
  redeem(directory: PeerDirectory): Promise<Joined>
}

/**
 * Finds the token of an invitation.
 *
 * @param given - the token, the path of a file that contains it, or `-` for standard input
 * @returns undefined if there is no token
 * @throws ExitError if the file has an invalid encoding
 */
export async function findInvitation(given: string, io: Pick<Io, 'stdin'>): Promise<string | undefined> {
  if (given.startsWith(INVITATION_PREFIX)) return given.trim()
  const text = await readUserText(fileOrStdin(given, io)).catch((error: unknown) => {
    if (isEncodingError(error)) throw ExitError.during(STEP, error)
    return ''
  })
  return TOKEN.exec(text)?.[0]
}

/**
 * Checks a token, without contacting the cluster.
 *
 * @param options.peers - further addresses of the inviting peer, separated by commas
 * @throws ExitError if the token is malformed, or meant for another kind of peer or another cluster
 */
export async function openInvitation(
  tokenText: string,
  { isFollower, env, peers = '' }: Pick<Io, 'env'> & { isFollower: boolean; peers?: string | undefined }
): Promise<PendingInvitation> {
  // This import loads libp2p, which the other commands do not need.
  const { parseInvitation, redeemInvitation } = await import('@ipfs-cluster/core/internal-do-not-import/peer')
  const token = await during(STEP, () => parseInvitation(tokenText))
  if (token.isFollower !== isFollower) {
    const other = isFollower
      ? 'a trusted peer. Use "ipfs-cluster-service init --join INVITATION"'
      : 'a follower. Use "ipfs-cluster-follow NAME init INVITATION"'
    throw ExitError.during(STEP, `the invitation is for ${other}`)
  }
  const secret = env['CLUSTER_SECRET']?.toLowerCase()
  if (secret !== undefined && secret !== Buffer.from(token.secret).toString('hex'))
    throw ExitError.during(STEP, 'the invitation is for another cluster than CLUSTER_SECRET. Unset that variable')
  return {
    isPrivate: token.isPrivate,
    redeem: (directory) =>
      during(STEP, async () => {
        const identity = overrideIdentity((await loadIdentity(directory.identity)) ?? (await createIdentity()), env)
        return redeemInvitation(token, {
          directory,
          identity,
          addresses: peers.split(',').flatMap((each) => each.trim() || [])
        })
      })
  }
}
