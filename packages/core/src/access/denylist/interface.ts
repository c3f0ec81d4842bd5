import type { Denial, DenyResult } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/** The denylist files of a peer. */
export interface DenialsInit {
  /**
   * Directories with `.deny` files. Later ones override earlier ones.
   *
   * @default none
   */
  directories?: readonly string[]
  /**
   * File that the peer keeps equal to the cluster's denylist, for its embedded IPFS node.
   *
   * @default none
   */
  mirror?: string | undefined
}

export interface DenyOptions extends AbortOptions {
  /**
   * Note for operators, of at most 1,024 characters.
   *
   * @default the reason of the existing entry
   */
  reason?: string | undefined
  /**
   * Also removes the pins of the content, and fails the requests of users for it.
   *
   * @default false
   */
  unpin?: boolean
}

/** The denylist that the trusted peers share. An entry applies to all CIDs with the same multihash. */
export interface ClusterDenylist {
  /**
   * Denies a CID. Resolves when the entry is on the disk of this peer. It is safe to repeat the call.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` if the reason or the digest is too long, or the block is empty;
   *   `ERR_FOLLOWER_MODE` on a follower; and the errors of unpinning, which leave the CID denied
   */
  add(cid: CID, options?: DenyOptions): Promise<DenyResult>
  /** @throws ClusterError `ERR_NOT_DENIED` if the CID is not on the denylist */
  remove(cid: CID, options?: AbortOptions): Promise<void>
  /** The entries, sorted by multihash. Excludes the rules of `.deny` files. */
  list(options?: AbortOptions): AsyncIterable<Denial>
  /**
   * The entries as the text of a `.deny` file, in pieces.
   *
   * @param options - `hashed` writes double hashes, which do not reveal the CIDs
   * @throws ClusterError `ERR_RECORDS_INCOMPLETE`, so that an incomplete list does not replace a complete one
   */
  export(options?: AbortOptions & { hashed?: boolean }): AsyncIterable<string>
  /**
   * Checks a content path, such as `/ipns/NAME/a`, against the entries and the `.deny` files, without resolving it.
   *
   * @throws ClusterError `ERR_DENIED` if the path is denied
   */
  checkPath(path: string): Promise<void>
}
