import { existsSync } from 'node:fs'
import { rm, rmdir } from 'node:fs/promises'
import { ClusterError, directoryFormatOf, findUnsupported } from '@ipfs-cluster/api'
import type { ClusterFacts, Multiaddr } from '@ipfs-cluster/api'
import {
  makeDirectory,
  parseServiceConfig,
  raiseFormat,
  saveFacts,
  saveIdentity,
  sharedConfig
} from '@ipfs-cluster/config'
import type { Identity, PeerDirectory, ServiceConfig } from '@ipfs-cluster/config'
import { EXTENSION_PROTOCOL, rpcClient } from '@ipfs-cluster/gorpc'
import { messageOf, nullLogger, withTimeout } from '@ipfs-cluster/runtime'
import { network } from '../../network/index.ts'
import type { Network } from '../../network/index.ts'
import { addressesOfInviter } from './invitation-token.ts'
import type { InvitationToken } from './invitation-token.ts'
import { EXTENSIONS } from '../rpc/extensions.ts'
import { parseFacts } from './facts.ts'

/** Milliseconds to dial one address of the inviting peer, and for its reply. */
const DIAL_TIMEOUT = 5000
const REPLY_TIMEOUT = 30_000

/** The settings of a peer that has joined. */
export interface Joined {
  /** A default configuration with the secret and the shared settings of the cluster. */
  readonly config: ServiceConfig
  readonly facts: ClusterFacts
  /** Addresses of the trusted peers, each ending in `/p2p/<id>`. */
  readonly addresses: readonly Multiaddr[]
}

/**
 * Redeems an invitation, and saves the identity and the cluster facts in the directory of the new peer. The identity is
 * on disk before the code is sent, so an interrupted call can be repeated with it. If the inviting peer refuses the
 * code, the files that this call has created are removed. After any other error, a saved identity stays.
 *
 * @param options - `addresses` lists addresses of the inviting peer, which are tried before the addresses in the token
 * @throws ClusterError `ERR_BAD_INVITATION` if the invitation is expired, used or unknown, `ERR_BAD_REQUEST` if an
 *   address is not one of the inviting peer, `ERR_INVITER_UNREACHABLE` if that peer is unreachable, `ERR_FILE_ACCESS`
 *   if the directory is not writable, `ERR_NEWER_FORMAT` if a newer version is required
 */
export async function redeemInvitation(
  token: InvitationToken,
  {
    directory,
    identity,
    addresses = []
  }: { directory: PeerDirectory; identity: Identity; addresses?: readonly Multiaddr[] }
): Promise<Joined> {
  const candidates = [...new Set([...addressesOfInviter(token.peer, addresses), ...token.addresses])]
  const init = { secret: token.secret, listenMultiaddress: [], dialPeerTimeout: DIAL_TIMEOUT }
  const net = network(init)({ privateKey: identity.privateKey, logger: nullLogger })
  await using stack = new AsyncDisposableStack()
  await net.start?.()
  stack.defer(async () => net.stop?.())
  const reached = await connect(net, { ...token, addresses: candidates })
  const hadDirectory = existsSync(directory.path)
  const hadIdentity = existsSync(directory.identity)
  const rpc = rpcClient({ protocol: EXTENSION_PROTOCOL })({ peerId: identity.id, network: net })
  const unreachable = (cause: unknown): never => {
    const message = `the inviting peer at ${reached} did not respond: ${messageOf(cause)}`
    throw new ClusterError('ERR_INVITER_UNREACHABLE', message, { cause })
  }
  // The admission uses up the invitation, so the required features are checked before it. A peer that repeats the call
  // may be admitted already, and skips this check.
  if (!hadIdentity) {
    const asked = rpc.call(token.peer, EXTENSIONS.Cluster.Facts, 0, { signal: withTimeout(REPLY_TIMEOUT) })
    checkSupported(parseFacts(await asked.catch(unreachable)))
  }
  await makeDirectory(directory.path)
  if (!hadIdentity) await saveIdentity(directory.identity, identity)
  const reply = await rpc
    .call(token.peer, EXTENSIONS.Cluster.Join, token.code, { signal: withTimeout(REPLY_TIMEOUT) })
    .catch(unreachable)
  if (reply.refusal !== '') {
    if (!hadIdentity) await rm(directory.identity)
    if (!hadDirectory) await rmdir(directory.path)
    throw new ClusterError('ERR_BAD_INVITATION', reply.refusal)
  }
  const config = sharedConfig(parseServiceConfig(reply.config, 'the configuration of the inviting peer'))
  config.cluster.secret = token.secret
  const facts = parseFacts(reply.facts)
  // The identity stays, so the invitation can be repeated.
  checkSupported(facts)
  const { crdt } = config.consensus
  // The trusted peers are also written to the configuration, so that the peer can get lost facts back from them.
  if (crdt !== undefined && crdt.trustedPeers !== '*')
    crdt.trustedPeers = [...new Set([...crdt.trustedPeers, ...facts.trusted]).difference(new Set(facts.revoked))]
  await raiseFormat(directory, directoryFormatOf(facts.requiredFeatures))
  await saveFacts(directory.facts, facts)
  return { config, facts, addresses: [...new Set([reached, ...reply.addresses])] }
}

function checkSupported(facts: ClusterFacts): void {
  const unsupported = findUnsupported(facts)
  if (unsupported !== undefined)
    throw new ClusterError('ERR_NEWER_FORMAT', `${unsupported.reason}, and repeat the command`)
}

/** Connects to the inviting peer, and returns the address at which it was reached. */
async function connect(net: Network, { peer, addresses }: InvitationToken): Promise<Multiaddr> {
  const failures: unknown[] = []
  for (const address of addresses.map((each) => `${each}/p2p/${peer}`)) {
    try {
      await net.connect(address, { signal: withTimeout(DIAL_TIMEOUT) })
      return address
    } catch (err) {
      failures.push(err)
    }
  }
  if (failures.length > 0 && failures.every((err) => err instanceof ClusterError && err.code === 'ERR_WRONG_SECRET')) {
    const message = 'the invitation is for another cluster: the peer at its address has a different secret'
    throw new ClusterError('ERR_BAD_INVITATION', message)
  }
  const tried = addresses.map((address, i) => `${address} (${messageOf(failures[i])})`)
  const message = `cannot reach the inviting peer at ${tried.join(', ')}`
  throw new ClusterError('ERR_INVITER_UNREACHABLE', message, { cause: failures[0] })
}
