/**
 * Tokens, users, roles, public keys, webhooks and trusted peers record their creator, and everyone who issued the creator's credentials.
 * The chain is copied into each object, because the tokens in between can be deleted.
 */
import { creatorsOf, redactUrl, Time } from '@ipfs-cluster/api'
import type { Creation, Creator, PeerId } from '@ipfs-cluster/api'
import {
  ASSIGNED_ROLES,
  PEER_CREATORS,
  PUBLIC_KEYS,
  REVOKED_CREATORS,
  TOKENS,
  USERS,
  WEBHOOKS
} from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'
import type { Caller } from './admission/index.ts'
import { NO_USER } from './tokens.ts'
import type { Tokens } from './tokens.ts'
import type { Users } from './users.ts'

/** Returns the creator to record in the objects that a caller creates. */
export function creatorFor({ user, token }: Caller): Creator {
  const via = creatorsOf(token ?? {}).filter((name) => name !== user)
  return { createdBy: user, createdVia: via.length > 0 ? via : undefined }
}

/** The peers that are trusted by their ID. */
export interface PeerList {
  isListed(peer: PeerId): boolean
}

/** Finds and revokes the objects that a user has created. Does not check permissions. */
export class Creations {
  readonly #records: Records
  readonly #users: Users
  readonly #tokens: Tokens
  readonly #trust: PeerList

  constructor(records: Records, users: Users, tokens: Tokens, trust: PeerList) {
    this.#trust = trust
    this.#records = records
    this.#users = users
    this.#tokens = tokens
  }

  /** Lists the active objects that name a user as a creator. */
  async list(creator: string): Promise<Creation[]> {
    const found: Creation[] = []
    const add = (kind: string, id: string, description: string, { createdBy, createdVia }: Creator = {}): void => {
      if (creatorsOf({ createdBy, createdVia }).includes(creator))
        found.push({ kind, id, description, createdBy, createdVia })
    }
    for await (const user of this.#users.list()) {
      const { name } = user
      const assigned = await this.#records.get(ASSIGNED_ROLES, name)
      add('user', name, `role ${user.role}`, assigned && creatorsOf(assigned).includes(creator) ? assigned : user)
      const keys = await this.#records.get(PUBLIC_KEYS, name)
      if (keys?.keys.length) add('keys', name, 'public keys', keys)
      for (const token of await this.#tokens.listValid(name))
        add('token', token.id, `${name} (${user.role}) ${token.name}`.trim(), token)
    }
    for (const token of await this.#tokens.listValid(NO_USER)) add('token', token.id, token.name, token)
    for await (const batch of this.#records.list(WEBHOOKS))
      for (const [id, webhook] of batch) add('webhook', id, redactUrl(webhook.url), webhook)
    for await (const batch of this.#records.list(PEER_CREATORS))
      for (const [id, record] of batch)
        if (this.#trust.isListed(id)) add('peer', id, `trusted since ${record.at.truncate().toString()}`, record)
    return found
  }

  /** Records who makes a peer trusted. Call it first, so that no trusted peer lacks the record. */
  async recordPeer(peer: PeerId, { createdBy, createdVia }: Creator): Promise<void> {
    // A peer that is trusted already keeps its record. Otherwise, a thief could hide it by trusting it again with other
    // credentials.
    if (createdBy !== undefined && !this.#trust.isListed(peer))
      await this.#records.change([PEER_CREATORS.put(peer, { at: Time.now(), createdBy, createdVia })])
  }

  /**
   * Revokes all tokens of a user, and the invitations that they could have created with the tokens of others. The name
   * can also belong to an administrator in service.json.
   *
   * @returns the trusted peers that name the user as a creator
   * @throws ClusterError `ERR_UNKNOWN_USER` if the user does not exist, `ERR_RECORDS_INCOMPLETE` if this peer may lack
   *   records
   */
  async revokeTokens(user: string): Promise<Creation[]> {
    await this.#tokens.checkRecords()
    // An administrator from service.json has no tokens, and can be configured on another peer.
    const isConfigured =
      !(await this.#records.has(USERS, user)) && (this.#users.isReserved(user) || (await this.list(user)).length > 0)
    if (!isConfigured) await this.#tokens.revokeAll(user)
    const found = await this.list(user)
    for (const { kind, id } of found) {
      const token = kind === 'token' ? await this.#records.get(TOKENS, id) : undefined
      if (token?.scope === 'join') await this.#tokens.revoke(id, undefined)
    }
    return found.filter(({ kind }) => kind === 'peer')
  }

  /** Revokes the invitations of a user who has lost the role `admin`, so that a later promotion does not revive them. */
  async revokeInvitations(user: string): Promise<void> {
    for (const { id, scope } of await this.#tokens.listValid(user))
      if (scope === 'join') await this.#tokens.revoke(id, user)
  }

  /**
   * Revokes tokens, and deletes webhooks and keys. Users keep their accounts, and the tokens that others have issued.
   * Peers stay trusted, because they can store the only replicas.
   *
   * @returns the objects that {@link list} found
   * @throws ClusterError `ERR_RECORDS_INCOMPLETE` if this peer may have missed some objects
   */
  async revoke(creator: string): Promise<Creation[]> {
    await this.#tokens.checkRecords()
    const found = await this.list(creator)
    const ids = (kind: string): string[] => found.filter((each) => each.kind === kind).map(({ id }) => id)
    await this.#records.change([
      // This record also revokes the tokens that are being created on other peers.
      REVOKED_CREATORS.put(creator, { at: Time.now() }),
      ...ids('webhook').map((id) => WEBHOOKS.delete(id)),
      ...ids('keys').map((name) => PUBLIC_KEYS.delete(name))
    ])
    return found
  }
}
