import type { Alias, AliasAccess, AliasRollback, NewAliasVersion } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/**
 * The aliases of a cluster. A name has the form `NAME` or `USER:NAME`. Callers with the role `user` can access their own
 * aliases, for which they can omit their user name, and those that are shared with them. Methods throw `ERR_BAD_REQUEST` for an invalid name.
 */
export interface ClusterAliases {
  /** Returns the CID of the current version from memory, or with `NAME@VERSION` that of another. Undefined if there is none. */
  resolve(name: string): Promise<CID | undefined>
  /** All aliases, sorted by name. Does not explain pending versions. */
  list(): Promise<Alias[]>
  /** @throws ClusterError `ERR_UNKNOWN_ALIAS` */
  get(name: string, options?: AbortOptions): Promise<Alias>
  /**
   * Adds a version, and pins its content. The alias switches when the content has its minimum number of replicas.
   *
   * @throws ClusterError `ERR_ALIAS_CONFLICT`, `ERR_QUOTA`, and the errors of `Cluster.pinPath`
   */
  set(name: string, version: NewAliasVersion, options?: AbortOptions): Promise<Alias>
  /**
   * Adds a version with the content of an earlier one. The alias stops following a name.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS`, `ERR_ALIAS_CONFLICT`
   */
  rollback(name: string, options?: AbortOptions & AliasRollback): Promise<Alias>
  /**
   * Gives another user access to the alias of a user, or changes it.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS`, `ERR_UNKNOWN_USER`, `ERR_QUOTA`
   */
  share(name: string, user: string, options?: AbortOptions & Partial<AliasAccess>): Promise<Alias>
  /** Withdraws that access. @throws ClusterError `ERR_UNKNOWN_ALIAS`, `ERR_UNKNOWN_USER` */
  unshare(name: string, user: string, options?: AbortOptions): Promise<Alias>
  /**
   * Removes all versions. Content without other requests is unpinned after the grace period.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS`
   */
  remove(name: string, options?: AbortOptions): Promise<void>
}
