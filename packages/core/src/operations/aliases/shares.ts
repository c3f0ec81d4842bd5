import { unknownRestrictionsOf } from '@ipfs-cluster/api'
import type { Alias, AliasAccess, ShareRecord } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { REVOKED_SHARES, SHARES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'

interface ShareState {
  share?: ShareRecord | undefined
  revocation?: ShareRecord | undefined
}

const KINDS = [
  ['revocation', REVOKED_SHARES],
  ['share', SHARES]
] as const

/** The access of users to the aliases of other users, kept in memory. Aliases are identified by their full names. */
export class Shares {
  readonly #records: Records
  /** The states by alias, and then by user. */
  readonly #states = new Map<string, Map<string, ShareState>>()

  constructor(records: Records) {
    this.#records = records
    records.events.on('change', ({ key, after }) => {
      for (const [field, kind] of KINDS) {
        const id = kind.idOf(key)
        if (id !== undefined) this.#stateOf(id)[field] = kind.decode(key, after)
      }
    })
  }

  /** Loads the shares. A change during the start is newer than the record that is read, and takes precedence. */
  async start(): Promise<void> {
    for (const [field, kind] of KINDS)
      for await (const batch of this.#records.list(kind, {}))
        for (const [id, record] of batch) this.#stateOf(id)[field] ??= record
  }

  /** Returns the access of a user, or undefined if the alias is not shared with the user. */
  accessOf(alias: string, user: string): AliasAccess | undefined {
    const share = this.#inForce(alias, user)
    return unknownRestrictionsOf(share).length === 0 ? share : undefined
  }

  /** Ends all shares of an alias, including shares with a restriction from a newer release. */
  revokeAll(alias: string): Change[] {
    const users = [...(this.#states.get(alias)?.keys() ?? [])]
    return users.filter((user) => this.#inForce(alias, user) !== undefined).map((user) => this.revoke(alias, user))
  }

  #inForce(alias: string, user: string): ShareRecord | undefined {
    const { share, revocation } = this.#states.get(alias)?.get(user) ?? {}
    return share !== undefined && share.generation > (revocation?.generation ?? 0) ? share : undefined
  }

  /** The aliases that are shared with a user. */
  aliasesOf(user: string): string[] {
    return [...this.#states.keys().filter((alias) => this.accessOf(alias, user) !== undefined)]
  }

  describe(alias: string): Pick<Alias, 'readers' | 'writers'> {
    const users = [...(this.#states.get(alias)?.keys() ?? [])].sort()
    const having = (write: boolean): string[] => users.filter((user) => this.accessOf(alias, user)?.write === write)
    return { readers: having(false), writers: having(true) }
  }

  grant(alias: string, user: string, { write }: AliasAccess): Change {
    const { share } = this.#states.get(alias)?.get(user) ?? {}
    return SHARES.put(`${alias}:${user}`, { ...share, write, generation: this.#generation(alias, user) })
  }

  /** Returns the change that revokes a share, even a share that has not reached this peer yet. */
  revoke(alias: string, user: string): Change {
    return REVOKED_SHARES.put(`${alias}:${user}`, { write: false, generation: this.#generation(alias, user) })
  }

  /** Returns the generation of the share in force, or else of the next share. */
  #generation(alias: string, user: string): number {
    const { share, revocation } = this.#states.get(alias)?.get(user) ?? {}
    return Math.max(share?.generation ?? 0, (revocation?.generation ?? 0) + 1)
  }

  #stateOf(id: string): ShareState {
    const alias = id.slice(0, id.lastIndexOf(':'))
    const user = id.slice(id.lastIndexOf(':') + 1)
    const users = this.#states.get(alias) ?? new Map<string, ShareState>()
    const state = users.get(user) ?? {}
    this.#states.set(alias, users.set(user, state))
    return state
  }
}
