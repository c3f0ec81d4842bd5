/**
 * The text of an invitation: the prefix, and in base64url a checksum (4 bytes), flags (1), the cluster secret (32), the
 * code (16), and the ID and the addresses of the inviting peer, separated by spaces.
 */
import { hash } from 'node:crypto'
import { ClusterError, INVITATION_PREFIX, parseMultiaddr, VERSION } from '@ipfs-cluster/api'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { splitPeer } from '../../network/index.ts'

export const CODE_BYTES = 16
const CHECKSUM_BYTES = 4
const SECRET_END = 1 + 32
const CODE_END = SECRET_END + CODE_BYTES
const FLAGS = { isFollower: 1, isPrivate: 2 } as const
/** Any other flag is a requirement or a layout of a newer version. */
const KNOWN_FLAGS = FLAGS.isFollower | FLAGS.isPrivate

/** The content of an invitation token. */
export interface InvitationToken {
  /** The inviting peer, which alone can redeem the code. */
  readonly peer: PeerId
  /** The addresses of the inviting peer, without `/p2p/`. */
  readonly addresses: readonly Multiaddr[]
  readonly secret: Uint8Array
  readonly code: Uint8Array
  readonly isFollower: boolean
  /** True if the new peer needs a private IPFS node, so that it can check its options before it uses up the code. */
  readonly isPrivate: boolean
}

export function formatInvitation(token: InvitationToken): string {
  const flags = (token.isFollower ? FLAGS.isFollower : 0) | (token.isPrivate ? FLAGS.isPrivate : 0)
  const inviter = Buffer.from([token.peer, ...token.addresses].join(' '))
  const body = Buffer.concat([Uint8Array.of(flags), token.secret, token.code, inviter])
  return INVITATION_PREFIX + Buffer.concat([checksumOf(body), body]).toString('base64url')
}

/** @throws ClusterError `ERR_BAD_INVITATION`, whose message does not contain the token */
export function parseInvitation(text: string): InvitationToken {
  if (!text.startsWith(INVITATION_PREFIX))
    throw new ClusterError('ERR_BAD_INVITATION', `this is not an invitation: it must start with ${INVITATION_PREFIX}`)
  const bytes = Buffer.from(text.slice(INVITATION_PREFIX.length), 'base64url')
  const body = bytes.subarray(CHECKSUM_BYTES)
  if (body.length <= CODE_END || !checksumOf(body).equals(bytes.subarray(0, CHECKSUM_BYTES)))
    throw new ClusterError('ERR_BAD_INVITATION', 'the invitation is incomplete or mistyped. Copy all of it')
  const flags = body.readUInt8()
  if ((flags & ~KNOWN_FLAGS) !== 0)
    throw new ClusterError(
      'ERR_BAD_INVITATION',
      `the invitation needs a newer version than ${VERSION}. Install the version that "ipfs-cluster-ctl id" shows on the inviting peer`
    )
  const [peer = '', ...addresses] = body.subarray(CODE_END).toString().split(' ')
  return {
    peer,
    addresses,
    secret: body.subarray(1, SECRET_END),
    code: body.subarray(SECRET_END, CODE_END),
    isFollower: (flags & FLAGS.isFollower) !== 0,
    isPrivate: (flags & FLAGS.isPrivate) !== 0
  }
}

/**
 * Removes the ID of the inviting peer from its addresses.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if an address cannot be dialed, or names another peer
 */
export function addressesOfInviter(peer: PeerId, addresses: readonly Multiaddr[]): Multiaddr[] {
  return addresses.map((address) => {
    const { peer: named = peer, addresses: [bare = ''] = [address] } = splitPeer(address) ?? {}
    if (named === peer && isDialable(bare)) return bare
    const message = `${address} is not an address of the inviting peer. Use a form such as /ip4/203.0.113.4/tcp/9096`
    throw new ClusterError('ERR_BAD_REQUEST', message)
  })
}

function isDialable(address: Multiaddr): boolean {
  try {
    const parts = parseMultiaddr(address)
    const hasPort = parts.some(({ protocol }) => ['tcp', 'udp', 'dnsaddr'].includes(protocol))
    return hasPort && !/\s/.test(address) && !['0.0.0.0', '::'].includes(parts[0]?.value ?? '')
  } catch {
    return false
  }
}

function checksumOf(body: Uint8Array): Buffer {
  return hash('sha256', body, 'buffer').subarray(0, CHECKSUM_BYTES)
}
