import type { CID } from 'multiformats/cid'

/** Decides from memory which content is denied. A path is relative to its CID or name, and is not percent-encoded. */
export interface Denylist {
  /**
   * True if the block is denied or, with a path, that path below it. A rule for a block does not match the paths below
   * or to the block, so also check each block that you read.
   */
  denies(cid: CID, path?: string): boolean
  /** Like {@link denies} for a block whose codec is unknown, or is chosen by the requester. */
  deniesMultihash(multihash: Uint8Array): boolean
  /** True if an IPNS key in any encoding or a DNSLink domain is denied, or that path below it. */
  deniesName(name: string, path?: string): boolean
}

export interface DenylistFilesInit {
  /**
   * Directories to search for `*.deny` files. They need not exist. Later directories and files override earlier ones.
   */
  directories: readonly string[]
  /** Path of a further list, which need not exist. It neither overrides the other files nor is overridden by them. */
  independentFile?: string
  /**
   * Milliseconds between checks for changes that the operating system does not report.
   *
   * @default 2000
   */
  interval?: number
  /** Receives each problem when it appears or changes. */
  onProblem?: (problem: string) => void
  /** Receives a message for each rule that names a well-known empty block, after the rules have changed. */
  onIgnored?: (message: string) => void
  /** Called after the rules have changed. */
  onChange?: () => void
}

/** Content is on a denylist. Gateways respond with status 410. */
export class DeniedError extends Error {
  override readonly name = 'DeniedError'

  /** @param subject - CID or content path */
  constructor(subject: CID | string) {
    // Clients match Kubo's wording.
    super(`${subject.toString()} is blocked and cannot be provided`)
  }
}
