/**
 * Invitations for new peers. The inviting peer alone stores the hash of a code and redeems it, so it is used once
 * without any agreement between peers. A used or expired invitation is kept for a while, to explain its refusal.
 *
 * Until it is used, an invitation is also a token with the scope `join`, so that any peer can list and revoke it.
 */
import { hash, randomBytes } from 'node:crypto'
import { ClusterError, ClusterFacts, Time } from '@ipfs-cluster/api'
import type { Invitation, InvitationSettings, Multiaddr, PeerId } from '@ipfs-cluster/api'
import { KeyedQueue, messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { AuditLog } from '../access/admission/index.ts'
import type { Creations } from '../access/creations.ts'
import type { TokenOrigin, Tokens } from '../access/tokens.ts'
import { EVERYBODY } from '../consensus/crdt/index.ts'
import type { Consensus } from '../consensus/interface.ts'
import type { PeerDirectory } from '../members/directory.ts'
import { checkTags } from '../members/trust/facts.ts'
import type { Facts } from '../members/trust/facts.ts'
import { addressesOfInviter, CODE_BYTES, formatInvitation } from '../members/trust/invitation-token.ts'
import { isReachable } from '../members/ipfs-identity.ts'
import type { ClusterNetwork } from '../members/member.ts'
import type { PeerTable } from '../members/peer-table.ts'
import type { RemovalGate } from '../members/removal-gate.ts'
import type { JoinReply } from '../members/rpc/join-messages.ts'
import { splitPeer } from '../network/index.ts'
import { Ledger } from '../state/ledger.ts'
import type { LedgerStore } from '../state/ledger.ts'

/** Lifetime of an invitation in seconds. */
const LIFETIME = { default: 3600, max: 7 * 24 * 3600 }

/** Milliseconds after its expiry for which an invitation is kept. */
const RETENTION = 24 * 3_600_000

const MAX_INVITATIONS = 10_000

/** The maximum number of addresses of one peer in a token or a reply. */
const MAX_ADDRESSES = 32

export interface InvitationsComponents {
  log: Logger
  datastore: LedgerStore
  facts: Facts
  consensus: Pick<Consensus, 'isTrusted' | 'quorum' | 'peers'>
  tokens: Pick<Tokens, 'addInvitation' | 'checkInvitation' | 'removeInvitation'>
  creations: Pick<Creations, 'recordPeer'>
  removalGate: Pick<RemovalGate, 'sync' | 'joinIfAlone'>
  audit?: AuditLog | undefined
  network: Pick<ClusterNetwork, 'addresses' | 'addressesOf'>
  peerTable: Pick<PeerTable, 'trustedGoPeers'>
  peers: Pick<PeerDirectory, 'peerId' | 'isTrusted' | 'nameOf'>
}

/** The settings that this peer passes on to an invited peer. */
export interface InvitationsInit {
  secret?: Uint8Array | undefined
  /** Returns a service.json with the shared settings. */
  sharedConfig(): string
  clusterName: string
  /** True if the IPFS node of this peer has a `swarm.key`. */
  hasSwarmKey: boolean
  /** True if this peer would send no content to an invited peer, unless that has the `private` profile. */
  isPrivate: boolean
}

interface StoredInvitation extends Pick<InvitationSettings, 'tags' | 'follower'> {
  /** The ID of the invitation's token. */
  readonly id: string
  readonly epoch: number
  /** The expiry time, in Unix milliseconds. */
  readonly expires: number
  readonly usedBy?: PeerId
}

export class Invitations {
  readonly #components: InvitationsComponents
  readonly #init: InvitationsInit | undefined
  readonly #ledger: Ledger
  readonly #redemptions = new KeyedQueue<string>()

  /** @param init - undefined for a peer without a service.json, which cannot invite */
  constructor(components: InvitationsComponents, init: InvitationsInit | undefined) {
    this.#components = components
    this.#init = init
    this.#ledger = new Ledger(components.datastore, 'invitations')
  }

  /** @throws ClusterError `ERR_NOT_SUPPORTED` if this cluster cannot support such a peer, `ERR_BAD_REQUEST` */
  async create(settings: InvitationSettings, origin: TokenOrigin): Promise<Invitation> {
    const { consensus, facts, network, peers, tokens } = this.#components
    const { tags, follower, expiresIn = LIFETIME.default } = settings
    const { secret, clusterName = '' } = this.#init ?? {}
    if (secret === undefined) throw notSupported('a peer: the cluster has no secret. Set cluster.secret on all peers')
    if (follower && (consensus.quorum !== undefined || consensus.isTrusted(EVERYBODY)))
      throw notSupported('a follower: the secret would let it change pins. Use CRDT, with peer IDs in trusted_peers')
    if (expiresIn < 1 || expiresIn > LIFETIME.max)
      throw new ClusterError('ERR_BAD_REQUEST', 'the lifetime of an invitation must be between one second and one week')
    checkTags(tags)
    const own = bestOf(network.addresses()).flatMap((address) => splitPeer(address)?.addresses ?? [])
    const given = addressesOfInviter(peers.peerId, settings.addresses)
    if (given.length > MAX_ADDRESSES)
      throw new ClusterError('ERR_BAD_REQUEST', `use at most ${MAX_ADDRESSES} addresses`)
    const addresses = [...new Set([...given, ...own])]
    if ((await this.#prune()) >= MAX_INVITATIONS) throw notSupported('more peers today. Invite through another peer')
    const code = randomBytes(CODE_BYTES)
    const expires = Math.min(Date.now() + 1000 * expiresIn, origin.notAfter ?? Infinity)
    const name = `invitation of a ${follower ? 'follower' : 'peer'} by ${peers.nameOf(peers.peerId)}`
    const id = await tokens.addInvitation(name, expires, origin)
    const { epoch } = facts.current
    const isPrivate = facts.current.isPrivate || this.#init?.isPrivate === true
    await this.#put(keyOf(code), { id, epoch, tags, follower, expires })
    const token = formatInvitation({ peer: peers.peerId, addresses, secret, code, isFollower: follower, isPrivate })
    return {
      id,
      addresses,
      token,
      command: follower
        ? `ipfs-cluster-follow ${clusterName.replaceAll(/[^\w-]/g, '_')} init ${token}`
        : `ipfs-cluster-service init --join ${token}`,
      expires: Time.fromDate(new Date(expires)).truncate(),
      notes: this.#notes(follower)
    }
  }

  /**
   * Redeems an invitation, and trusts the caller unless it was invited as a follower. The same caller can repeat the
   * call.
   */
  redeem(code: Uint8Array, caller: PeerId): Promise<JoinReply> {
    const { facts, audit } = this.#components
    const key = keyOf(code)
    return this.#redemptions.run(key, async () => {
      const text = await this.#ledger.get(key)
      if (text === undefined) return refuse('the inviting peer has no such invitation: it is too old, or was lost')
      const stored = JSON.parse(text) as StoredInvitation
      const isRepeated =
        stored.usedBy === caller && (stored.follower ? !facts.isRevoked(caller) : facts.isListed(caller))
      const error = isRepeated ? undefined : await this.#accept(key, stored, caller)
      const outcome = error === undefined ? { status: 200 } : { status: 403, error }
      audit?.({ operation: 'redeem-invitation', target: `${stored.id}/${caller}`, ...outcome }, { api: 'rpc' })
      if (error !== undefined) return refuse(error)
      const config = this.#init?.sharedConfig() ?? ''
      // The configuration of this peer need not list its own ID, so it adds itself to the trusted peers in the facts.
      await facts.change(this.#components.peers.peerId, { trust: true })
      return {
        refusal: '',
        config,
        facts: ClusterFacts.toText(facts.current),
        addresses: await this.#addresses(caller)
      }
    })
  }

  /** @returns why the invitation is invalid; undefined if it was accepted */
  async #accept(key: string, stored: StoredInvitation, caller: PeerId): Promise<string | undefined> {
    const { log, facts, tokens, creations, removalGate } = this.#components
    const { id, usedBy = caller, expires, epoch, follower, tags } = stored
    if (facts.isRevoked(caller)) return 'this identity was revoked. Delete the peer directory to get a new one'
    if (facts.unsupported !== undefined) return `the inviting peer refuses changes: ${facts.unsupported.reason}`
    if (usedBy !== caller) return 'another peer has already used the invitation'
    if (Date.now() > expires) return `the invitation expired at ${new Date(expires).toISOString()}`
    if (epoch !== facts.current.epoch) return 'the invitation is from an earlier epoch of the cluster'
    // The sync fetches a revocation that another peer has just accepted.
    await removalGate.sync()
    const token = await tokens.checkInvitation(id).catch(messageOf)
    if (typeof token === 'string') return token
    await removalGate.joinIfAlone()
    await this.#put(key, { ...stored, usedBy })
    if (!follower) await creations.recordPeer(caller, token)
    await facts.change(caller, { trust: !follower, isFollower: follower, tags })
    await tokens.removeInvitation(id)
    log.info(`${caller} has accepted an invitation${follower ? ' as a follower' : ''}`)
    return undefined
  }

  async #addresses(caller: PeerId): Promise<Multiaddr[]> {
    const { consensus, facts, network, peers } = this.#components
    const members = new Set([...(await consensus.peers()).filter(peers.isTrusted), ...facts.listedPeers])
    members.delete(caller)
    return [...members].flatMap((peer) => bestOf(network.addressesOf([peer])))
  }

  #notes(isFollower: boolean): string[] {
    const { consensus, peerTable, peers } = this.#components
    const needsList = !isFollower && consensus.quorum === undefined && !consensus.isTrusted(EVERYBODY)
    const names = needsList ? peerTable.trustedGoPeers().map((id) => peers.nameOf(id)) : []
    const notes: string[] = []
    if (names.length > 0)
      notes.push(`On ${names.join(', ')} (Go release), add the ID of the new peer to trusted_peers, and restart.`)
    if (this.#init?.hasSwarmKey === true)
      notes.push('Copy swarm.key to the IPFS repository of the new peer before you start it.')
    return notes
  }

  #put(key: string, invitation: StoredInvitation): Promise<void> {
    return this.#ledger.put(key, JSON.stringify(invitation))
  }

  /** Deletes old invitations. @returns the number of remaining invitations */
  async #prune(): Promise<number> {
    let count = 0
    for await (const [key, text] of this.#ledger.entries()) {
      if ((JSON.parse(text) as StoredInvitation).expires + RETENTION < Date.now()) await this.#ledger.delete(key)
      else count++
    }
    return count
  }
}

/** Omits loopback addresses, which lead to the wrong peer on another machine, unless there are no others. */
function bestOf(addresses: readonly Multiaddr[]): Multiaddr[] {
  const reachable = addresses.filter(isReachable)
  return (reachable.length > 0 ? reachable : addresses).slice(0, MAX_ADDRESSES)
}

function keyOf(code: Uint8Array): string {
  return hash('sha256', code)
}

function refuse(refusal: string): JoinReply {
  return { refusal, config: '', facts: '', addresses: [] }
}

function notSupported(reason: string): ClusterError {
  return new ClusterError('ERR_NOT_SUPPORTED', `cannot invite ${reason}`)
}
