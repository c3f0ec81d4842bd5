import { Alias, AliasAccess, AliasRollback, AliasRun, AliasSettings, NewAliasVersion } from '@ipfs-cluster/api'
import type { AbortOptions } from './abort-options.ts'
import { listOf, nothing } from './decoders.ts'
import type { Requester } from './requester.ts'

/** Options of a change of an alias. */
export interface AliasChangeOptions extends AbortOptions {
  /** Changes nothing, and returns the alias as it would be. @default false */
  dryRun?: boolean | undefined
}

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
   * Returns an alias, with the sizes of its versions, and why they are kept or pending.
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
  async set(name: string, version: NewAliasVersion, { dryRun, ...options }: AliasChangeOptions = {}): Promise<Alias> {
    const content = NewAliasVersion.toJSON(version)
    return this.#requester.document('PUT', pathOf(name) + queryOf(dryRun), Alias, { ...options, content })
  }

  /**
   * Changes the retention or the encryption rule at once.
   *
   * @returns the alias with the new rules. They remove the versions whose `keptBy` is empty
   */
  async change(name: string, settings: AliasSettings, { dryRun, ...options }: AliasChangeOptions = {}): Promise<Alias> {
    const content = AliasSettings.toJSON(settings)
    return this.#requester.document('PATCH', pathOf(name) + queryOf(dryRun), Alias, { ...options, content })
  }

  /**
   * Starts a run. Call it before you read the content, and pass the result as `alias.run` to `ClusterClient.add`. A slow run
   * then does not replace the content of one that has started later.
   */
  async startRun(name: string, options: AbortOptions = {}): Promise<string> {
    return (await this.#requester.document('POST', `${pathOf(name)}/runs`, AliasRun, options)).run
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
   * Moves an alias with all versions to the trash.
   *
   * @throws ApiError with status 404 if it does not exist
   */
  async remove(name: string, options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('DELETE', pathOf(name), nothing, options)
  }

  /**
   * Moves one version to the trash.
   *
   * @param version - its number or ID
   * @throws ApiError with status 404 if it does not exist, or 409 if it is current
   */
  async removeVersion(name: string, version: string, options: AbortOptions = {}): Promise<void> {
    // A URL would drop these segments, and name the whole alias.
    if (/^\.*$/.test(version)) throw new RangeError('the version must be a number or an ID')
    await this.#requester.document(
      'DELETE',
      `${pathOf(name)}/versions/${encodeURIComponent(version)}`,
      nothing,
      options
    )
  }
}

function pathOf(name: string): string {
  return `/aliases/${encodeURIComponent(name)}`
}

function queryOf(dryRun = false): string {
  return dryRun ? '?dry-run=true' : ''
}

function sharePath(name: string, user: string): string {
  return `${pathOf(name)}/shares/${encodeURIComponent(user)}`
}
