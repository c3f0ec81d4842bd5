import type { Alias, AliasRollback, NewAliasVersion } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/**
 * The aliases of a cluster. A name has the form `NAME` or `USER:NAME`. Callers with the role `user` can access only their
 * own aliases, and can omit their user name. Methods throw `ERR_BAD_REQUEST` for an invalid name.
 */
export interface ClusterAliases {
  /** Returns the CID of the current version from memory, or undefined if there is none. */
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
   * Removes all versions. Content without other requests is unpinned after the grace period.
   *
   * @throws ClusterError `ERR_UNKNOWN_ALIAS`
   */
  remove(name: string, options?: AbortOptions): Promise<void>
}
