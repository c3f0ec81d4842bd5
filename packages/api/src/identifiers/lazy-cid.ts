import { CID } from 'multiformats/cid'
import type { MultibaseEncoder } from 'multiformats/cid'
import { isCanonicalCid, KNOWN_TEXT } from './cid-text.ts'
import { parseCid } from './cid.ts'

/**
 * Like {@link parseCid}, but the usual kinds of CIDs keep their text, and are decoded on first use. Use it for CIDs
 * that are most likely only printed: decoding and encoding them takes half the time of a listing.
 *
 * The result has the members and methods of a CID. It has other own properties, so compare it with `equals`, and do not
 * spread or clone it.
 *
 * @throws ClusterError `ERR_BAD_CID` if the text is not a CID. A later use never throws
 */
export function parseCidLazily(text: string): CID {
  return isCanonicalCid(text) ? (new LazyCid(text) as unknown as CID) : parseCid(text)
}

/** The constructor of CID needs the decoded fields, so this class inherits its methods without calling it. */
class LazyCid {
  static {
    Object.setPrototypeOf(this.prototype, CID.prototype)
  }

  readonly [KNOWN_TEXT]: string
  #cid: CID | undefined

  constructor(text: string) {
    this[KNOWN_TEXT] = text
  }

  get version(): CID['version'] {
    return this.#decoded.version
  }

  get code(): number {
    return this.#decoded.code
  }

  get multihash(): CID['multihash'] {
    return this.#decoded.multihash
  }

  get bytes(): CID['bytes'] {
    return this.#decoded.bytes
  }

  get '/'(): CID['bytes'] {
    return this.#decoded.bytes
  }

  toString(base?: MultibaseEncoder<string>): string {
    return base === undefined ? this[KNOWN_TEXT] : this.#decoded.toString(base)
  }

  get #decoded(): CID {
    return (this.#cid ??= parseCid(this[KNOWN_TEXT]))
  }
}
