/**
 * Tokens, users, roles, public keys and webhooks record their creator, and everyone who issued the creator's credentials.
 * The chain is copied into each object, because the tokens in between can be deleted.
 */
import { creatorsOf, redactUrl, Time } from '@ipfs-cluster/api'
import type { Creation, Creator } from '@ipfs-cluster/api'
import { ASSIGNED_ROLES, PUBLIC_KEYS, REVOKED_CREATORS, WEBHOOKS } from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'
import type { Caller } from './admission/index.ts'
import type { Tokens } from './tokens.ts'
import type { Users } from './users.ts'

/** The creator of the objects that a caller makes. */
export function creatorFor({ user, token }: Caller): Creator {
  const via = creatorsOf(token ?? {}).filter((name) => name !== user)
  return { createdBy: user, createdVia: via.length > 0 ? via : undefined }
}

/** Finds and revokes what a removed user has left behind. Does not check permissions. */
export class Creations {
  readonly #records: Records
  readonly #users: Users
  readonly #tokens: Tokens

  constructor(records: Records, users: Users, tokens: Tokens) {
    this.#records = records
    this.#users = users
    this.#tokens = tokens
  }

  /** The objects in effect that name a user as a creator. */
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
    for await (const batch of this.#records.list(WEBHOOKS))
      for (const [id, webhook] of batch) add('webhook', id, redactUrl(webhook.url), webhook)
    return found
  }

  /**
   * Revokes tokens, and deletes webhooks and keys. Users keep their accounts, and the tokens that others have issued.
   *
   * @returns the objects of {@link list}
   * @throws ClusterError `ERR_RECORDS_INCOMPLETE` if this peer may have missed some
   */
  async revoke(creator: string): Promise<Creation[]> {
    await this.#tokens.checkRecords()
    const found = await this.list(creator)
    const ids = (kind: string): string[] => found.filter((each) => each.kind === kind).map(({ id }) => id)
    await this.#records.change([
      // Also covers the tokens that are being created on other peers.
      REVOKED_CREATORS.put(creator, { at: Time.now() }),
      ...ids('webhook').map((id) => WEBHOOKS.delete(id)),
      ...ids('keys').map((name) => PUBLIC_KEYS.delete(name))
    ])
    return found
  }
}
