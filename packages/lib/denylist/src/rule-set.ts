import { hash } from 'node:crypto'
import { digestByCode, IDENTITY } from '@ipfs-cluster/dag'
import { base58btc } from 'multiformats/bases/base58'
import { create as createDigest } from 'multiformats/hashes/digest'
import { RankTable } from './rank-table.ts'
import {
  keyOfMultihash,
  normalizePath,
  parseBase58Multihash,
  parseMultihash,
  rootOfName,
  toByteString
} from './subject.ts'
import type { Root } from './subject.ts'

const LEGACY_HASH = /^[0-9a-f]{64}$/i
/** Matches only SHA-256 multihashes. Nearly all rules use SHA-256, so the pattern saves decoding them. */
const SHA256_MULTIHASH = /^Qm[P-Za-e][1-9A-HJ-NP-Za-km-z]{43}$/
const SHA256 = { code: 0x12, size: 32 }
/** Maximum number of hash functions in a list. Each one slows down every lookup. */
const MAX_HASH_FUNCTIONS = 16

export type Verdict = 'deny' | 'allow'

/** The rules of one list. The last matching rule wins. */
export class RuleSet {
  /** A rank is twice the position of the rule, plus 1 if the rule is negated. */
  readonly #ranks = new RankTable()
  readonly #prefixLengths = new Set<number>()
  readonly #hashFunctions: { code: number; size: number }[] = []
  #hasLegacyHashes = false
  #size = 0

  /** Number of rules, including rules that later rules override. */
  get size(): number {
    return this.#size
  }

  /** Allocates memory for further rules at once. */
  reserve(rules: number): void {
    this.#ranks.reserve(rules)
  }

  /**
   * Adds a line of a list. Skips hints, because the specification defines none.
   *
   * @returns the problem, if the line is malformed
   */
  add(line: string): string | undefined {
    const item = /\S+/.exec(line)?.[0]
    if (item === undefined || item.startsWith('#')) return undefined
    // Kubo also accepts the signs of earlier drafts.
    const isNegated = '!+-'.includes(item.charAt(0))
    const rule = isNegated ? item.slice(1) : item
    const rank = (this.#size + 1) * 2 + (isNegated ? 1 : 0)
    const problem = rule.startsWith('//') ? this.#addDoubleHash(rule.slice(2), rank) : this.#addPath(rule, rank)
    if (problem === undefined) this.#size++
    return problem
  }

  /**
   * @param path - result of {@link normalizePath}
   * @returns undefined if no rule matches
   */
  match(root: Root, path: string): Verdict | undefined {
    let rank = 0
    for (const key of this.#keysOf(root, path)) rank = Math.max(rank, this.#ranks.get(key))
    if (rank === 0) return undefined
    return rank % 2 === 0 ? 'deny' : 'allow'
  }

  *#keysOf(root: Root, path: string): Generator<string> {
    const bytes = toByteString(path)
    yield `=${root.key}/${bytes}`
    for (const length of this.#prefixLengths) {
      if (length <= bytes.length) yield `*${root.key}/${bytes.slice(0, length)}`
    }
    if (this.#hasLegacyHashes) for (const text of root.legacy()) yield hash('sha256', `${text}/${path}`)
    for (const { code, size } of this.#hashFunctions) {
      const digest = digestByCode(code, Buffer.from(path === '' ? root.modern() : `${root.modern()}/${path}`), size)
      if (digest !== undefined) yield base58btc.baseEncode(createDigest(code, digest.subarray(0, size)).bytes)
    }
  }

  #addPath(rule: string, rank: number): string | undefined {
    const [, namespace, name, rest = ''] = /^\/(ipfs|ipld|ipns)\/([^/]+)(.*)$/.exec(rule) ?? []
    if (name === undefined) return 'a rule must have the form /ipfs/CID, /ipns/NAME or //HASH'
    const root = namespace === 'ipns' ? rootOfName(name).key : keyOfCid(name)
    if (root === undefined) return 'invalid CID'
    const isPrefix = rest.endsWith('*')
    const path = decodePath(rest, isPrefix)
    if (path === undefined) return 'invalid percent-encoding in the path'
    if (isPrefix) this.#prefixLengths.add(path.length)
    this.#ranks.set(`${isPrefix ? '*' : '='}${root}/${path}`, rank)
    return undefined
  }

  #addDoubleHash(text: string, rank: number): string | undefined {
    if (!LEGACY_HASH.test(text)) return this.#addModernHash(text, rank)
    this.#hasLegacyHashes = true
    this.#ranks.set(text.toLowerCase(), rank)
    // Text that is valid in both forms counts as both. The base58 alphabet lacks the digit 0.
    if (!text.includes('0')) this.#addModernHash(text, rank)
    return undefined
  }

  #addModernHash(text: string, rank: number): string | undefined {
    const multihash = SHA256_MULTIHASH.test(text) ? SHA256 : parseBase58Multihash(text)
    if (multihash === undefined) return 'a double hash must be a multihash in base58btc, or 64 hexadecimal digits'
    const { code, size } = multihash
    if (!this.#hashFunctions.some((known) => known.code === code && known.size === size)) {
      const available = code === IDENTITY ? 0 : (digestByCode(code, new Uint8Array(), size)?.length ?? 0)
      // A short digest would also match unrelated content.
      if (size < 16 || size > available) return 'unsupported hash function or digest size'
      if (this.#hashFunctions.length === MAX_HASH_FUNCTIONS) return `more than ${MAX_HASH_FUNCTIONS} hash functions`
      this.#hashFunctions.push({ code, size })
    }
    this.#ranks.set(text, rank)
    return undefined
  }
}

function keyOfCid(text: string): string | undefined {
  const multihash = parseMultihash(text)
  return multihash && keyOfMultihash(multihash)
}

function decodePath(text: string, isPrefix: boolean): string | undefined {
  try {
    // The wildcard is removed last, because the dot in `/.*` is not a dot segment.
    const path = normalizePath(decodeURIComponent(text))
    return toByteString(isPrefix ? path.replace(/\/?\*$/, '') : path)
  } catch {
    return undefined
  }
}
