import { hash } from 'node:crypto'
import { ClusterError, LIMITS, quote } from '@ipfs-cluster/api'
import type { CreatedToken } from '@ipfs-cluster/api'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import { IDENTITIES, IDENTITY_SUFFIX_LENGTH, REMOVED_USERS, USERS } from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'
import type { ClusterAccess, IdentityGrant } from './interface.ts'
import { OIDC_TOKEN_PREFIX } from './token-use.ts'
import type { Tokens } from './tokens.ts'
import type { Users } from './users.ts'

/** The maximum length of the label that starts the name of a personal account. */
const LABEL_LENGTH = 48

type Changes = Pick<ClusterAccess, 'addUser' | 'changeUser' | 'createToken'>

/** Maps the identities of OpenID Connect providers to users. See docs/dev/decisions/0058-openid-connect.md. */
export class Identities {
  readonly #records: Records
  readonly #users: Users
  readonly #tokens: Tokens
  readonly #logins = new KeyedQueue<string>()

  constructor(records: Records, users: Users, tokens: Tokens) {
    this.#records = records
    this.#users = users
    this.#tokens = tokens
  }

  /** @param changes - admits and audits each change */
  async logIn(grant: IdentityGrant, changes: Changes): Promise<CreatedToken> {
    await this.#tokens.checkRecords()
    const { issuer, subject, account, role, scope, expiresIn } = grant
    const id = hash('sha256', JSON.stringify([issuer, subject]))
    return this.#logins.run(id, async () => {
      const isPersonal = 'label' in account
      const name = isPersonal ? await this.#bind(id, grant, account.label) : account.user
      if (await this.#records.has(REMOVED_USERS, name)) throw refusal(name, 'was removed')
      const user = await this.#users.find(name)
      if (user === undefined) {
        if (!isPersonal) throw refusal(name, 'does not exist')
        await changes.addUser(name, { role, maxBytes: account.maxBytes })
      } else if (user.role !== role) {
        if (!isPersonal) throw refusal(name, `has the role "${user.role}", but the rule has the role "${role}"`)
        await changes.changeUser(name, { role })
      }
      return changes.createToken({
        user: name,
        name: (OIDC_TOKEN_PREFIX + subject).slice(0, LIMITS.tokenName),
        scope,
        expiresIn
      })
    })
  }

  /** Returns the name of the personal account of an identity, which the first login determines. */
  async #bind(id: string, { issuer, subject }: IdentityGrant, label: string): Promise<string> {
    const known = await this.#records.get(IDENTITIES, id)
    if (known !== undefined) return known.user
    const prefix = label
      .toLowerCase()
      .replaceAll(/[^a-z0-9._@-]+/g, '-')
      .replace(/^[._@-]+/, '')
    // People can edit the label, and a partitioned peer cannot check that a name is free. The suffix keeps the names
    // unique.
    const user = `${prefix.slice(0, LABEL_LENGTH) || 'user'}+${id.slice(0, IDENTITY_SUFFIX_LENGTH)}`
    if (await this.#records.has(USERS, user)) throw refusal(user, 'does not belong to this identity')
    await this.#records.change([IDENTITIES.put(id, { issuer, subject, user })])
    return user
  }
}

function refusal(user: string, problem: string): ClusterError {
  return new ClusterError(
    'ERR_FORBIDDEN',
    `cannot log in: the user ${quote(user)} ${problem}. Contact an administrator`
  )
}
