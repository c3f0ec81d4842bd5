/**
 * Caches the DAGs that this machine has built for one alias, so that a run reads and sends only the changes.
 *
 * Invariant: the cache only proposes links. A holder proves that the whole DAG is complete before the run is
 * acknowledged. A link is *unconfirmed* from its write until such a proof, and a later run queries the holders before
 * it uses it.
 */
import { FingerprintSet } from '@ipfs-cluster/dag'
import { CID } from 'multiformats/cid'
import { absolutePath } from '../system-path.ts'
import { CacheStore, storedKey } from './store.ts'
import type { CacheFailureListener } from './warning.ts'

/** The root of a DAG, and the cumulative size of its blocks in bytes. */
export interface Link {
  readonly cid: CID
  readonly size: number
}

/** A link with extra fields (`details`), none of which contains a space. The CID is decoded on demand. */
export class CachedLink implements Link {
  readonly #words: readonly string[]

  constructor(text: string) {
    this.#words = text.split(' ')
  }

  static of({ cid, size }: Link, ...details: string[]): CachedLink {
    return new CachedLink([Buffer.from(cid.bytes).toString('base64url'), size, ...details].join(' '))
  }

  get cid(): CID {
    return CID.decode(Buffer.from(this.#words[0] ?? '', 'base64url'))
  }

  get size(): number {
    return Number(this.#words[1])
  }

  get details(): readonly string[] {
    return this.#words.slice(2)
  }

  toString(): string {
    return this.#words.join(' ')
  }
}

export interface UploadCacheInit {
  /** Absolute path of the directory of all caches; undefined for a temporary cache. */
  readonly directory: string | undefined
  /** Identifies the cluster and the alias. */
  readonly name: string
  /** A hash of all settings that determine the DAG of a file. Links from another scope are not used. */
  readonly scope: string
  /**
   * The roots that the cluster keeps for the alias. If the root of the last run is not among them, all links become
   * unconfirmed.
   *
   * @default the last root is not checked
   */
  readonly roots?: readonly string[]
  /** Drops all links. @default false */
  readonly isIgnored?: boolean
  readonly onFailure?: CacheFailureListener | undefined
}

/** The prefix of the value of a setting. The value of a link is `STAMP LINK`, where STAMP is `-` except for files. */
const SETTING = '='

const ANSWER = { missing: 1, stored: 2 }

export class UploadCache implements Disposable {
  readonly #store: CacheStore
  readonly #scope: string
  readonly #used = new FingerprintSet()
  /** The function of {@link fill}, and the losses of the store before its last call. */
  #filled: { readonly load: () => Promise<void>; readonly losses: number } | undefined

  constructor({ directory, name, scope, roots, isIgnored = false, onFailure }: UploadCacheInit) {
    this.#store = new CacheStore(directory, `upload ${name}`, onFailure)
    // Each key includes the scope, so that a concurrent run with another scope cannot mix its links in.
    this.#scope = scope.slice(0, 16)
    if (isIgnored) this.#store.clear()
    if (roots?.includes(this.setting('root') ?? '') === false) this.distrust()
  }

  get isEmpty(): boolean {
    return !['file', 'link'].some((kind) => this.#store.hasPrefix(this.#key(kind, '')))
  }

  setting(name: string): string | undefined {
    return this.#read(this.#key('setting', name))?.slice(SETTING.length)
  }

  saveSetting(name: string, value: string): void {
    this.#write(this.#key('setting', name), SETTING + value, false)
  }

  /** @param expected - the present stamp; undefined to get the link even if the file may have changed */
  file(path: string, expected?: string): CachedLink | undefined {
    const [stamp, link] = parse(this.#read(this.#key('file', absolutePath(path))))
    return expected === undefined || stamp === expected ? link : undefined
  }

  /** @param stamp - undefined if no stamp can prove that the file is unchanged */
  saveFile(path: string, stamp: string | undefined, link: CachedLink): void {
    const key = this.#key('file', absolutePath(path))
    this.#used.add(key)
    this.#store.setLater(key, `${stamp ?? '-'} ${link.toString()}`, true)
  }

  deleteFile(path: string): void {
    this.#store.delete(this.#key('file', absolutePath(path)))
  }

  link(key: string): CachedLink | undefined {
    return parse(this.#read(this.#key('link', key)))[1]
  }

  hasLinks(prefix: string): boolean {
    return this.#store.hasPrefix(this.#key('link', prefix))
  }

  saveLink(key: string, link: CachedLink): void {
    this.#write(this.#key('link', key), `- ${link.toString()}`, true)
  }

  /** Keeps a link beyond this run, without reading it. */
  touchLink(key: string): void {
    this.#used.add(this.#key('link', key))
  }

  /** Adds the links of a version that the cluster keeps. `commit` drops each one that this run has not used. */
  importLinks(links: readonly (readonly [key: string, link: CachedLink])[]): void {
    this.#store.batch(() =>
      links.forEach(([key, link]) => this.#store.set(this.#key('link', key), `- ${link.toString()}`))
    )
  }

  /** Calls a function that imports links. {@link withImports} calls it again if the store loses them. */
  async fill(load: () => Promise<void>): Promise<void> {
    this.#filled = { load, losses: this.#store.losses }
    await load()
  }

  /** Returns the result of a lookup that has seen the links of {@link fill}, even if the store has failed since. */
  async withImports<T>(lookUp: () => T): Promise<T> {
    for (;;) {
      const result = lookUp()
      if (this.#filled === undefined || this.#filled.losses === this.#store.losses) return result
      // A failure during an import leaves its second half, which could pass for a complete page.
      this.#store.clear()
      await this.fill(this.#filled.load)
    }
  }

  /** Returns the roots of up to `count` random links. */
  sample(count: number): CID[] {
    return this.#store.sample(count).flatMap((value) => parse(value)[1]?.cid ?? [])
  }

  /** Makes all links unconfirmed. */
  distrust(): void {
    this.#store.flagAll(true)
  }

  /**
   * Drops the unconfirmed links whose DAGs are incomplete.
   *
   * @param areStored - returns true for each root whose complete DAG a holder stores
   */
  async confirm(areStored: (roots: CID[]) => Promise<boolean[]>): Promise<void> {
    const answers = new FingerprintSet()
    for (const rows of this.#store.flagged()) {
      const links = rows.flatMap(({ key, value }) => {
        const cid = parse(value)[1]?.cid
        return cid === undefined ? [] : { key, cid }
      })
      const asked = links.map(({ cid }) => cid).filter((cid) => !answers.has(cid.bytes))
      const results = await areStored(asked)
      for (const [i, { bytes }] of asked.entries())
        answers.add(bytes, results[i] === true ? ANSWER.stored : ANSWER.missing)
      const missing = links.filter(({ cid }) => answers.get(cid.bytes) === ANSWER.missing)
      this.#store.batch(() => missing.forEach(({ key }) => this.#store.delete(key)))
    }
  }

  /** Keeps only the links of an acknowledged run. @param root - undefined to keep none */
  commit(root: string | undefined): void {
    if (root === undefined) return this.#store.clear()
    this.saveSetting('root', root)
    this.#store.retain((key) => this.#used.has(key))
    this.#store.flagAll(false)
  }

  [Symbol.dispose](): void {
    this.#store[Symbol.dispose]()
  }

  #key(kind: string, name: string): string {
    return storedKey(`${this.#scope} ${kind} ${name}`)
  }

  #read(key: string): string | undefined {
    const value = this.#store.get(key)
    if (value !== undefined) this.#used.add(key)
    return value
  }

  #write(key: string, value: string, isUnconfirmed: boolean): void {
    this.#used.add(key)
    this.#store.set(key, value, isUnconfirmed)
  }
}

function parse(value: string | undefined): [stamp?: string, link?: CachedLink] {
  if (value === undefined || value.startsWith(SETTING)) return []
  const end = value.indexOf(' ')
  return [value.slice(0, end), new CachedLink(value.slice(end + 1))]
}
