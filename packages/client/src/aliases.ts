import {
  Alias,
  AliasAccess,
  AliasEdit,
  AliasRollback,
  AliasRun,
  AliasSettings,
  cidToText,
  ExportedIpnsKey,
  IpnsSettings,
  NewAliasVersion,
  UnpublishedAlias
} from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { AbortOptions } from './abort-options.ts'
import type { AddEntry } from './add/multipart.ts'
import type { UploadProgress } from './add/upload.ts'
import { listOf, nothing } from './decoders.ts'
import { queryOf } from './query.ts'
import type { Requester } from './requester.ts'

/** Options of {@link AliasClient.list}. */
export interface ListAliasesOptions extends AbortOptions {
  /** Lists only the aliases that have a version with this root. Earlier releases list all. @default all aliases */
  cid?: CID | undefined
}

/** Options of a change of an alias. */
export interface AliasChangeOptions extends AbortOptions {
  /** Returns the resulting alias without applying the change. @default false */
  dryRun?: boolean | undefined
}

/** Options of {@link AliasClient.put}. */
export interface PutPathOptions extends AbortOptions, Pick<AliasEdit, 'ifCid'> {
  /**
   * Adds the entries of the uploaded directory to the directory at the path, and keeps its other entries. An empty path
   * is then the root. @default false
   */
  readonly merge?: boolean
  /** Called after each chunk that was sent. */
  readonly onProgress?: (progress: UploadProgress) => void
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
  async list({ cid, ...options }: ListAliasesOptions = {}): Promise<Alias[]> {
    return this.#requester.document('GET', `/aliases${queryOf({ cid: cid && cidToText(cid) })}`, listOf(Alias), options)
  }

  /**
   * Returns an alias, with the sizes of its versions, and why they are kept or pending.
   *
   * @throws ApiError with status 404 if the alias does not exist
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
    return this.#requester.document('PUT', pathOf(name) + dryRunQuery(dryRun), Alias, { ...options, content })
  }

  /**
   * Uploads one file or directory to a path of a plain alias, as a new version. The name of its root is ignored.
   * Creates the alias and the parents of the path if necessary.
   *
   * @throws ApiError with status 400 for a path through a file or link, 403 for an encrypted alias, or 409 if the alias
   * does not match `ifCid`
   */
  async put(
    name: string,
    path: string,
    entries: AsyncIterable<AddEntry> | Iterable<AddEntry>,
    { ifCid, merge = false, onProgress, ...options }: PutPathOptions = {}
  ): Promise<Alias> {
    const { createBoundary, encodeEntries, encodeWithBlobs, Upload } = await import('./add/index.ts')
    const boundary = createBoundary()
    const body = {
      type: `multipart/form-data; boundary=${boundary}`,
      bytes: encodeEntries(new Upload(onProgress).counted(entries), boundary),
      parts: encodeWithBlobs(entries, boundary)
    }
    const query = `?path=${encodeURIComponent(path)}${ifCid === undefined ? '' : `&if-cid=${cidToText(ifCid)}`}${merge ? '&merge=true' : ''}`
    return this.#requester.document('PUT', `${pathOf(name)}/files${query}`, Alias, { ...options, body })
  }

  /**
   * Links stored content to a path of a plain alias, or moves or removes a path, as a new version.
   *
   * @throws ApiError with status 404 if the path to move or remove does not exist, and like {@link put}
   */
  async edit(name: string, edit: AliasEdit, options: AbortOptions = {}): Promise<Alias> {
    const content = AliasEdit.toJSON(edit)
    return this.#requester.document('POST', `${pathOf(name)}/edits`, Alias, { ...options, content })
  }

  /**
   * Changes the retention or the encryption rule at once.
   *
   * @returns the alias with the new rules. They remove the versions whose `keptBy` is empty
   */
  async change(name: string, settings: AliasSettings, { dryRun, ...options }: AliasChangeOptions = {}): Promise<Alias> {
    const content = AliasSettings.toJSON(settings)
    return this.#requester.document('PATCH', pathOf(name) + dryRunQuery(dryRun), Alias, { ...options, content })
  }

  /**
   * Starts a run, which orders concurrent uploads to an alias. Call this method before you read the content, and pass
   * the result as `alias.run` to `ClusterClient.add`. A slow run then does not replace the content of a run that
   * started later.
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
   * Publishes an alias under an IPNS name, which then follows its current version. The result contains that name in
   * `ipns`.
   *
   * @throws ApiError with status 400 for an unsupported key, or 409 if the key is in use for another alias, or this
   * alias uses another key
   */
  async publish(name: string, { key, ...options }: AbortOptions & IpnsSettings = {}): Promise<Alias> {
    const content = IpnsSettings.toJSON({ key })
    return this.#requester.document('PUT', `${pathOf(name)}/ipns`, Alias, { ...options, content })
  }

  /** Stops publishing an alias, and keeps its key. The last record stays valid until it expires. */
  async unpublish(name: string, options: AbortOptions = {}): Promise<UnpublishedAlias> {
    return this.#requester.document('DELETE', `${pathOf(name)}/ipns`, UnpublishedAlias, options)
  }

  /**
   * Returns the private IPNS key of an alias.
   *
   * @throws ApiError with status 404 if the alias has no key
   */
  async exportKey(name: string, options: AbortOptions = {}): Promise<ExportedIpnsKey> {
    return this.#requester.document('POST', `${pathOf(name)}/ipns/export`, ExportedIpnsKey, options)
  }

  /**
   * Moves an alias with all versions to the trash.
   *
   * @throws ApiError with status 404 if the alias does not exist
   */
  async remove(name: string, options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('DELETE', pathOf(name), nothing, options)
  }

  /**
   * Moves one version to the trash.
   *
   * @param version - the number or ID of the version
   * @throws ApiError with status 404 if the version does not exist, or 409 if it is current
   */
  async removeVersion(name: string, version: string, options: AbortOptions = {}): Promise<void> {
    // Such a version is refused, because URL normalization would drop a dot segment, and the request would remove the
    // whole alias.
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

function dryRunQuery(dryRun = false): string {
  return dryRun ? '?dry-run=true' : ''
}

function sharePath(name: string, user: string): string {
  return `${pathOf(name)}/shares/${encodeURIComponent(user)}`
}
