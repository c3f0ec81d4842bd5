import { Alias, AliasAccess, AliasRollback, NewAliasVersion } from '@ipfs-cluster/api'
import type { AbortOptions } from './abort-options.ts'
import { listOf, nothing } from './decoders.ts'
import type { Requester } from './requester.ts'

/**
 * Manages aliases, which are names with a current CID and a history. Use `USER:NAME` for the alias of another user. To
 * upload a version, pass `alias` to `ClusterClient.add`. Go peers respond to these requests with status 404.
 */
export class AliasClient {
  readonly #requester: Requester

  /** Use `ClusterClient.aliases` instead of this constructor. */
  constructor(requester: Requester) {
    this.#requester = requester
  }

  /** Lists the aliases by name. */
  async list(options: AbortOptions = {}): Promise<Alias[]> {
    return this.#requester.document('GET', '/aliases', listOf(Alias), options)
  }

  /**
   * Returns an alias, and the reason why its newest version is pending.
   *
   * @throws ApiError with status 404 if it does not exist
   */
  async get(name: string, options: AbortOptions = {}): Promise<Alias> {
    return this.#requester.document('GET', pathOf(name), Alias, options)
  }

  /**
   * Pins content as a new version. The alias switches when the content has its minimum number of replicas.
   *
   * @throws ApiError with status 409 if the alias does not match `ifCid`
   */
  async set(name: string, version: NewAliasVersion, options: AbortOptions = {}): Promise<Alias> {
    return this.#requester.document('PUT', pathOf(name), Alias, {
      ...options,
      content: NewAliasVersion.toJSON(version)
    })
  }

  /**
   * Adds a version with the content of an earlier one.
   *
   * @throws ApiError with status 409 if there is no such version
   */
  async rollback(name: string, { to, ...options }: AbortOptions & AliasRollback = {}): Promise<Alias> {
    const content = AliasRollback.toJSON({ to })
    return this.#requester.document('POST', `${pathOf(name)}/rollback`, Alias, { ...options, content })
  }

  /** Lets another user read the alias of a user. With `write`, they can also add versions. */
  async share(
    name: string,
    user: string,
    { write = false, ...options }: AbortOptions & Partial<AliasAccess> = {}
  ): Promise<Alias> {
    return this.#requester.document('PUT', sharePath(name, user), Alias, {
      ...options,
      content: AliasAccess.toJSON({ write })
    })
  }

  /** Withdraws the access of another user. They can still decrypt the versions that were encrypted for them. */
  async unshare(name: string, user: string, options: AbortOptions = {}): Promise<Alias> {
    return this.#requester.document('DELETE', sharePath(name, user), Alias, options)
  }

  /**
   * Removes an alias with all versions.
   *
   * @throws ApiError with status 404 if it does not exist
   */
  async remove(name: string, options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('DELETE', pathOf(name), nothing, options)
  }
}

function pathOf(name: string): string {
  return `/aliases/${encodeURIComponent(name)}`
}

function sharePath(name: string, user: string): string {
  return `${pathOf(name)}/shares/${encodeURIComponent(user)}`
}
