import type { ComponentLogger } from '@ipfs-cluster/runtime'
import type { Records } from '../consensus/records/index.ts'
import type { LedgerStore } from '../state/index.ts'
import { Creations } from './creations.ts'
import type { PeerList } from './creations.ts'
import { Denials } from './denylist/index.ts'
import type { DenialsInit } from './denylist/index.ts'
import { Identities } from './identities.ts'
import { TokenUse } from './token-use.ts'
import { Tokens } from './tokens.ts'
import { UserRates } from './user-rates.ts'
import { Users } from './users.ts'

/** The components that decide who can do what, and with which content. */
export interface AccessParts {
  readonly users: Users
  readonly tokens: Tokens
  readonly tokenUse: TokenUse
  readonly identities: Identities
  readonly creations: Creations
  readonly rates: UserRates
  readonly denials: Denials
}

export interface AccessDependencies {
  logger: ComponentLogger
  datastore: LedgerStore
  records: Records
  facts: PeerList
}

export function createAccess(
  { logger, datastore, records, facts }: AccessDependencies,
  init: { reservedUserNames?: readonly string[]; denylists?: DenialsInit | undefined }
): AccessParts {
  const users = new Users(records, init.reservedUserNames)
  const log = logger.forComponent('cluster')
  const tokenUse = new TokenUse(datastore, log)
  const tokens = new Tokens(records, users, tokenUse)
  const denials = new Denials({ records, log }, init.denylists)
  return {
    users,
    tokens,
    tokenUse,
    identities: new Identities(records, users, tokens),
    creations: new Creations(records, users, tokens, facts),
    rates: new UserRates(),
    denials
  }
}
