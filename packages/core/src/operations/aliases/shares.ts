import { unknownRestrictionsOf } from '@ipfs-cluster/api'
import type { Alias, AliasAccess, FormerWriter, ShareRecord } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { REVOKED_SHARES, SHARES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { joinFormerWriters } from './former-writers.ts'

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

  /** The users who share an alias, including those with a restriction from a newer release. */
  usersOf(alias: string): string[] {
    return [...(this.#states.get(alias)?.keys() ?? [])].filter((user) => this.#inForce(alias, user) !== undefined)
  }

  /** True for a share with write access, even with a restriction from a newer release. */
  isWriter(alias: string, user: string): boolean {
    return this.#inForce(alias, user)?.write === true
  }

  #inForce(alias: string, user: string): ShareRecord | undefined {
    const { share, revocation } = this.#states.get(alias)?.get(user) ?? {}
    return share !== undefined && share.generation > (revocation?.generation ?? 0) ? share : undefined
  }

  /** The aliases that are shared with a user. */
  aliasesOf(user: string): string[] {
    return [...this.#states.keys().filter((alias) => this.accessOf(alias, user) !== undefined)]
  }

  describe(alias: string): Pick<Alias, 'readers' | 'writers' | 'formerWriters'> {
    const users = [...(this.#states.get(alias)?.keys() ?? [])].sort()
    const having = (write: boolean): string[] => users.filter((user) => this.accessOf(alias, user)?.write === write)
    const formerWriters = users.flatMap((user) =>
      this.isWriter(alias, user) ? [] : (this.#asFormer(alias, user) ?? [])
    )
    return { readers: having(false), writers: having(true), ...(formerWriters.length > 0 && { formerWriters }) }
  }

  /** @param ended - set if the change takes the write access away */
  grant(alias: string, user: string, { write }: AliasAccess, ended?: FormerWriter): Change {
    const { share } = this.#states.get(alias)?.get(user) ?? {}
    const formerWriter = this.#asFormer(alias, user, ended)
    return SHARES.put(`${alias}:${user}`, { ...share, write, generation: this.#generation(alias, user), formerWriter })
  }

  /**
   * Returns the change that revokes a share, even a share that has not reached this peer yet.
   *
   * @param ended - set if the change takes the write access away
   */
  revoke(alias: string, user: string, ended?: FormerWriter): Change {
    const formerWriter = this.#asFormer(alias, user, ended)
    return REVOKED_SHARES.put(`${alias}:${user}`, {
      write: false,
      generation: this.#generation(alias, user),
      formerWriter
    })
  }

  #asFormer(alias: string, user: string, ended?: FormerWriter): FormerWriter | undefined {
    const { share, revocation } = this.#states.get(alias)?.get(user) ?? {}
    const [later, earlier] = this.#inForce(alias, user) === undefined ? [revocation, share] : [share, revocation]
    return joinFormerWriters(ended, later?.formerWriter, earlier?.formerWriter)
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
