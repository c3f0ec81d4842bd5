import type {
  Alias,
  AliasAccess,
  AliasEdit,
  AliasRollback,
  AliasRun,
  AliasSettings,
  ExportedIpnsKey,
  IpnsSettings,
  NewAliasVersion,
  UnpublishedAlias
} from '@ipfs-cluster/api'
import type { AddEntry } from '@ipfs-cluster/dag'
import type { AbortOptions, Account } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

export interface AliasChangeOptions extends AbortOptions {
  /** Changes nothing, and returns the alias as it would be. @default false */
  dryRun?: boolean | undefined
}

export interface PutPathOptions extends AbortOptions, Pick<AliasEdit, 'ifCid'> {
  /** The account that is charged for the memory of the upload. @default no limit */
  memory?: Account | undefined
  /** Adds the entries of the uploaded directory to the directory at the path, which can be empty. @default false */
  merge?: boolean | undefined
}

/**
 * The aliases of a cluster. A name has the form `NAME` or `USER:NAME`. Callers with the role `user` can access their
 * own aliases, for which they can omit their user name, and those that are shared with them. Methods throw
 * `ERR_BAD_REQUEST` for an invalid name.
 */
export interface ClusterAliases {
  /**
   * Returns the CID of the current version from memory, or the CID of another version for `NAME@VERSION`. Returns
   * undefined if there is none.
   */
  resolve(name: string): Promise<CID | undefined>
  /**
   * All aliases, sorted by name. Omits the sizes of the versions, and why they are kept or pending.
   *
   * @param cid - selects the aliases that have a version with this root
   */
  list(cid?: CID): Promise<Alias[]>
  /** @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist */
  get(name: string, options?: AbortOptions): Promise<Alias>
  /** Starts a run, which `AliasTarget.run` continues. Call it before reading the content. Changes nothing. */
  startRun(name: string, options?: AbortOptions): Promise<AliasRun>
  /**
   * Changes the rules of an alias at once.
   *
   * @returns the alias with the new rules. They remove the versions that have no `keptBy`
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist
   */
  change(name: string, settings: AliasSettings, options?: AliasChangeOptions): Promise<Alias>
  /**
   * Adds a version, and pins its content. The alias switches when the content reaches its minimum number of replicas.
   * If the newest version has the same content, that version gets the settings instead.
   *
   * @throws ClusterError `ERR_ALIAS_CONFLICT` if a condition is not met, or the alias cannot take another version;
   *   `ERR_QUOTA` if a quota of the owner is exceeded; `ERR_PLAINTEXT` if the content must be encrypted and is not; and
   *   the errors of `Cluster.pinPath`
   */
  set(name: string, version: NewAliasVersion, options?: AliasChangeOptions): Promise<Alias>
  /**
   * Imports one file or directory with the options of a plain alias, and adds a version that contains it at a path. The
   * name of its root is ignored. Creates the alias and the parents of the path if necessary.
   *
   * @throws ClusterError `ERR_PLAINTEXT` for an encrypted alias; `ERR_BAD_REQUEST` for a path through a file or link,
   *   and to replace a directory with a file or the reverse; `ERR_DENIED` for denied content; `ERR_ALIAS_CONFLICT` and
   *   `ERR_QUOTA` as for {@link set}
   */
  put(name: string, path: string, entries: AsyncIterable<AddEntry>, options?: PutPathOptions): Promise<Alias>
  /**
   * Adds a version in which one path of a plain alias is linked, moved or removed.
   *
   * @throws ClusterError `ERR_NO_FILE` if the path to move or remove does not exist, `ERR_CONTENT_UNAVAILABLE` if the
   *   version to edit cannot be read, and the errors of {@link put}
   */
  edit(name: string, edit: AliasEdit, options?: Omit<PutPathOptions, 'ifCid' | 'merge'>): Promise<Alias>
  /**
   * Adds a version with the content of an earlier one. The alias stops following a name.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist, `ERR_ALIAS_CONFLICT` if the version is
   *   missing, not replicated or ambiguous
   */
  rollback(name: string, options?: AbortOptions & AliasRollback): Promise<Alias>
  /**
   * Gives another user access to the alias of a user, or changes it.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist, `ERR_UNKNOWN_USER` if the user does not
   *   exist, `ERR_QUOTA` if the alias has too many shares
   */
  share(name: string, user: string, options?: AbortOptions & Partial<AliasAccess>): Promise<Alias>
  /**
   * Withdraws the access of a user to the alias.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist, `ERR_UNKNOWN_USER` if the user does not exist
   */
  unshare(name: string, user: string, options?: AbortOptions): Promise<Alias>
  /**
   * Publishes the alias under an IPNS name, which then follows its current version. Replaces a key that is not in use.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS`; `ERR_BAD_REQUEST` for an unsupported key; `ERR_ALIAS_CONFLICT` if the key
   *   is in use for another alias, or another key for this one
   */
  publish(name: string, options?: AbortOptions & IpnsSettings): Promise<Alias>
  /**
   * Stops publishing, and keeps the key. The last record stays valid until it expires.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist
   */
  unpublish(name: string, options?: AbortOptions): Promise<UnpublishedAlias>
  /** @throws ClusterError `ERR_UNKNOWN_ALIAS`, also if the alias has no key */
  exportKey(name: string, options?: AbortOptions): Promise<ExportedIpnsKey>
  /**
   * Returns the signed record of a published alias from memory, by its IPNS name in base36. Undefined if there is none.
   */
  ipnsRecord(ipnsName: string): Promise<Uint8Array | undefined>
  /**
   * Moves the alias to the trash, with all versions. Content without other requests is unpinned after the grace period.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS` if the alias does not exist
   */
  remove(name: string, options?: AbortOptions): Promise<void>
  /**
   * Moves one version to the trash.
   *
   * @param version - the number or ID of the version
   * @throws ClusterError `ERR_UNKNOWN_ALIAS`; `ERR_ALIAS_CONFLICT` for the current version
   */
  removeVersion(name: string, version: string, options?: AbortOptions): Promise<void>
}
