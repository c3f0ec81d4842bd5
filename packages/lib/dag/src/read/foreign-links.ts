/** Links in the formats of Kubo's bundled plugins. */
import { CID } from 'multiformats/cid'
import { create as createDigest } from 'multiformats/hashes/digest'
import { decodeCbor } from './cbor.ts'

export const GIT_RAW = 0x78
export const DAG_JOSE = 0x85

const SHA1 = 0x11
const JWS_FIELDS = new Set(['payload', 'signatures'])
const JWE_FIELDS = new Set(['aad', 'ciphertext', 'iv', 'protected', 'recipients', 'tag', 'unprotected'])

/**
 * Returns the links of a DAG-JOSE block: a signature links to its payload, and an encrypted object links to nothing.
 * The package `dag-jose` also accepts JSON payloads, which Kubo cannot pin.
 *
 * @see https://ipld.io/specs/codecs/dag-jose/spec/
 */
export function joseLinks(bytes: Uint8Array): CID[] {
  const value = (decodeCbor(bytes) ?? {}) as { payload?: unknown; ciphertext?: unknown }
  const hasOnly = (fields: Set<string>): boolean => Object.keys(value).every((key) => fields.has(key))
  if (value.payload instanceof Uint8Array && hasOnly(JWS_FIELDS)) return [CID.decode(value.payload)]
  if (value.ciphertext instanceof Uint8Array && hasOnly(JWE_FIELDS)) return []
  throw new Error('the block is neither a JWS nor a JWE')
}

/** @see https://git-scm.com/book/en/v2/Git-Internals-Git-Objects */
export function gitLinks(bytes: Uint8Array): CID[] {
  const text = Buffer.from(bytes).toString('latin1')
  const start = text.indexOf('\0') + 1
  const [, type, size] = /^(blob|tree|commit|tag) (\d+)$/.exec(text.slice(0, Math.max(0, start - 1))) ?? []
  const body = text.slice(start)
  if (type === undefined || body.length < Number(size)) throw new Error('the block is not a complete Git object')
  if (type === 'blob') return []
  if (type === 'tree') return treeLinks(body)
  const [headers = ''] = body.split('\n\n', 1)
  const links = headers.matchAll(/(?:^|\n)(?:tree|parent|object|mergetag object) ([\da-fA-F]{40})/g)
  return Array.from(links, ([, hash = '']) => gitCid(Buffer.from(hash, 'hex')))
}

function treeLinks(body: string): CID[] {
  // An entry consists of the mode, the name and the hash.
  const entry = /\d+ [^\0]*\0(.{20})/sy
  const links: CID[] = []
  while (entry.lastIndex < body.length) {
    const hash = entry.exec(body)?.[1]
    if (hash === undefined) throw new Error('the Git tree has a malformed entry')
    links.push(gitCid(Buffer.from(hash, 'latin1')))
  }
  return links
}

function gitCid(hash: Uint8Array): CID {
  return CID.createV1(GIT_RAW, createDigest(SHA1, hash))
}
