import type { ComponentLogger } from '@ipfs-cluster/runtime'
import type { Records } from '../consensus/records/index.ts'
import { Creations } from './creations.ts'
import type { PeerList } from './creations.ts'
import { Denials } from './denylist/index.ts'
import type { DenialsInit } from './denylist/index.ts'
import { Identities } from './identities.ts'
import { Tokens } from './tokens.ts'
import { UserRates } from './user-rates.ts'
import { Users } from './users.ts'

/** Decides who can do what, and with which content. */
export interface AccessParts {
  readonly users: Users
  readonly tokens: Tokens
  readonly identities: Identities
  readonly creations: Creations
  readonly rates: UserRates
  readonly denials: Denials
}

export function createAccess(
  { logger, records, facts }: { logger: ComponentLogger; records: Records; facts: PeerList },
  init: { reservedUserNames?: readonly string[]; denylists?: DenialsInit | undefined }
): AccessParts {
  const users = new Users(records, init.reservedUserNames)
  const tokens = new Tokens(records, users)
  const denials = new Denials({ records, log: logger.forComponent('cluster') }, init.denylists)
  return {
    users,
    tokens,
    identities: new Identities(records, users, tokens),
    creations: new Creations(records, users, tokens, facts),
    rates: new UserRates(),
    denials
  }
}
