/**
 * Refuses encrypted content whose plaintext has collapsed (docs/reference/aliases.md#collapsed-sources). The peer sees
 * only compressed sizes, and must not learn the others. Import this module dynamically.
 */
import { cidToText, describeCollapse } from '@ipfs-cluster/api'
import type { Alias, AliasVersion } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { isFatal, isOtherFormat, shrunken } from '../errors.ts'
import { decryptSize } from '../format/encrypted-size.ts'
import { WholeFileTree } from '../legacy/index.ts'
import type { EncryptedTree } from '../tree/encrypted-tree.ts'
import { newestComplete } from '../tree/incomplete.ts'
import { splitAliasName } from '../trust/record.ts'
import type { TrustRecord } from '../trust/record.ts'
import { liveVersions } from './alias.ts'
import { inspect } from './previous.ts'
import type { Search, SearchInit } from './previous.ts'
import type { Session } from './session.ts'

/** The number of newest versions whose sizes a record keeps. It exceeds the number that can be pending. */
const MAX_RECORDED = 12

/** A version that new content must not collapse from. */
interface Baseline {
  readonly version: AliasVersion
  /** Bytes of plaintext. A lower bound if pages are lost. */
  readonly bytes: number
  readonly isUncompressed?: boolean
}

export interface SizeGuardInit extends SearchInit {
  readonly search: Search
  /** False if the user has confirmed the size, which is then only recorded. */
  readonly isEnabled: boolean
}

export class SizeGuard {
  readonly #versions: readonly AliasVersion[]
  readonly #init: SizeGuardInit
  /** The current version, and then the last complete one if that is another. Undefined for an unknown size. */
  readonly #baselines: readonly (Baseline | undefined)[]

  private constructor(init: SizeGuardInit, baselines: readonly (Baseline | undefined)[]) {
    this.#versions = liveVersions(init.described)
    this.#init = init
    this.#baselines = baselines
  }

  /** Takes the sizes from the record, or else from the pages of the versions, or else from their encrypted sizes. */
  static async open(session: Session, init: SizeGuardInit): Promise<SizeGuard> {
    const versions = init.isEnabled ? baselineVersions(init.described) : []
    const baselines = await Promise.all(versions.map((version) => baselineOf(session, version, init)))
    const [current] = versions
    // The peer compares the sizes of a plain version itself.
    const isEncrypted = init.described?.encrypt === true && init.search.newest !== 'plaintext'
    if (isEncrypted && current !== undefined && baselines[0] === undefined)
      session.warn(`cannot check whether the content has collapsed: the size of version ${current.version} is unknown`)
    return new SizeGuard(init, baselines)
  }

  /** True if the peer would take the first compressed version for a collapse, and this guard can do its check. */
  get replacesPeer(): boolean {
    return !this.#baselines.includes(undefined) && this.#baselines.some((each) => each?.isUncompressed)
  }

  /** @param added - the bytes of plaintext @throws SnapshotError `ERR_SHRUNKEN` */
  check(added: number, isIncomplete: boolean): void {
    const [newest] = this.#versions
    // The user has confirmed this size for the newest version, which may still be pending.
    if (newest !== undefined && added === declaredSize(this.#init, newest)) return
    // A complete version pushes out complete ones, however small the incomplete versions between them are.
    for (const baseline of this.#baselines.slice(0, isIncomplete ? 1 : 2)) {
      const problem = baseline && describeCollapse(baseline.version.version, { added, replaced: baseline.bytes })
      if (problem !== undefined) throw shrunken(problem)
    }
  }

  /** Returns the sizes to record after an upload. */
  sizesWith({ sizes }: TrustRecord, root: CID, bytes: number): TrustRecord['sizes'] {
    const measured = this.#baselines.flatMap((each) =>
      each === undefined || each.isUncompressed ? [] : [[cidToText(each.version.cid), each.bytes] as const]
    )
    const kept = [...this.#versions.slice(0, MAX_RECORDED), ...baselineVersions(this.#init.described)]
    const roots = new Set(kept.map(({ cid }) => cidToText(cid)))
    const earlier = [...measured, ...Object.entries(sizes ?? {})].filter(([each]) => roots.has(each))
    return { ...Object.fromEntries(earlier), [cidToText(root)]: bytes }
  }
}

/** Selects the same versions as the peer. */
function baselineVersions(alias: Alias | undefined): AliasVersion[] {
  const versions = liveVersions(alias)
  const current = versions.find(({ state }) => state === 'current') ?? versions[0]
  return [...new Set([current, newestComplete(alias)])].filter((version) => version !== undefined)
}

async function baselineOf(session: Session, version: AliasVersion, init: SizeGuardInit): Promise<Baseline | undefined> {
  const { described, record, search } = init
  const bytes = recordedSize(record, version)
  if (bytes !== undefined) return { version, bytes }
  const tree = version === search.version ? search.tree : await ownTree(session, version, search)
  if (tree !== undefined) return { version, bytes: await sizeOf(tree), isUncompressed: tree instanceof WholeFileTree }
  // An edit may have no size, so a token that cannot read content compares with the version before it.
  const versions = liveVersions(described)
  for (const earlier of versions.slice(versions.indexOf(version))) {
    const declared = declaredSize(init, earlier)
    if (declared !== undefined) return { version: earlier, bytes: declared }
  }
  return undefined
}

/** The size of a version, if it is known without reading the content. */
function declaredSize({ name, record, keyFile }: SizeGuardInit, version: AliasVersion): number | undefined {
  const { encryptedSize = '' } = version
  return (
    recordedSize(record, version) ?? decryptSize(encryptedSize, splitAliasName(name).name, keyFile?.privateKeys ?? [])
  )
}

function recordedSize({ sizes }: TrustRecord, { cid }: AliasVersion): number | undefined {
  return sizes?.[cidToText(cid)]
}

/** @returns undefined unless a key of the user has written the version, and it can be read */
async function ownTree(session: Session, { cid }: AliasVersion, search: Search): Promise<EncryptedTree | undefined> {
  // The search has failed for each recent version, which can take long.
  if (search.tree === undefined) return undefined
  try {
    const { tree } = await inspect(session, cid, () => session.requireKeys(cidToText(cid)))
    return tree?.directory.isAuthentic === true ? tree : undefined
  } catch (error) {
    if (isFatal(error) && !isOtherFormat(error) && !hasCode(error, 'ERR_FORBIDDEN')) throw error
    return undefined
  }
}

/** Sums the files of the pages that can be read. A damaged version must not block its successors. */
async function sizeOf({ directory }: EncryptedTree): Promise<number> {
  let bytes = 0
  for await (const page of directory.scan({ path: '' })) {
    if (Array.isArray(page)) for (const { row } of page) bytes += row.size
    else if (isFatal(page.error)) throw page.error
  }
  return bytes
}
