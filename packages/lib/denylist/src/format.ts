import { hash } from 'node:crypto'
import { base58btc } from 'multiformats/bases/base58'
import type { CID } from 'multiformats/cid'
import { create as createDigest } from 'multiformats/hashes/digest'
import { sha256 } from 'multiformats/hashes/sha2'
import { rootOfCid } from './subject.ts'

/** Returns the header of a list, including the separator. */
export function formatHeader(name: string): string {
  return `version: 1\nname: ${JSON.stringify(name)}\n---\n`
}

/**
 * Returns the line that denies a CID, with its newline.
 *
 * @param options - `hashed` writes a double hash, which does not reveal the CID
 */
export function formatRule(cid: CID, { hashed = false }: { hashed?: boolean } = {}): string {
  if (!hashed) return `/ipfs/${cid.toString()}\n`
  const digest = createDigest(sha256.code, hash('sha256', rootOfCid(cid).modern(), 'buffer'))
  return `//${base58btc.baseEncode(digest.bytes)}\n`
}
