/** Opens content for reading. Each reader of an alias uses this module, so that none skips `acceptVersion`. */
import { resolve } from 'node:path'
import { cidToText } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { invalid, isSnapshotError, refusal, RESTORE_KEY, SnapshotError } from '../errors.ts'
import type { Remedy } from '../errors.ts'
import { aliasOfIncomplete, incompleteVersion } from '../tree/incomplete.ts'
import type { Tree } from '../tree/interface.ts'
import { splitAliasName } from '../trust/record.ts'
import type { TrustRecord } from '../trust/record.ts'
import { acceptVersion, canOverride, DOUBTS, evidenceOf, isUnauthenticatedFormat } from '../trust/versions.ts'
import type { Doubt, VersionInputs } from '../trust/versions.ts'
import { aliasesWith, callerOf, isOfOtherUser, listVersions } from './alias.ts'
import { aliasKey, readByCid } from './continuity.ts'
import { openTree } from './open-tree.ts'
import { Session } from './session.ts'
import type { SessionInit } from './session.ts'
import { WorkingCopy } from './working-copy.ts'

/** For each doubt that the user can override, the only situation in which that is right. */
const EXPECTED: Partial<Record<Doubt, string>> = {
  plaintext: 'you have added it without encryption',
  'other-key': 'it is an import, it was shared with you for reading, or you use a recovery key',
  'other-history': 'you have recreated the alias yourself'
}

export interface OpenSnapshotInit extends SessionInit {
  /** `NAME` or `OWNER:NAME`. @default the content is read by `cid`, and its writer is not verified */
  readonly alias?: string | undefined
  /** The number or the ID of a version. @default the current version */
  readonly version?: string | undefined
  /** The root of the content. With `alias`, it selects a version. */
  readonly cid?: CID | undefined
  /** Refuses plaintext. False still refuses it for an alias that is recorded as encrypted. @default true */
  readonly encrypt?: boolean | undefined
  /** Accepts a version of another key or history, or plaintext. The peer can forge those. @default false */
  readonly allowsUnauthenticated?: boolean | undefined
  /** Treats encrypted content as plain content, after verifying its writer. @default false */
  readonly isRaw?: boolean | undefined
}

export interface Opened {
  readonly tree: Tree
  /** False if the reader has named a version. */
  readonly isCurrent: boolean
  /** The doubt about an accepted version. */
  readonly doubt?: Doubt | undefined
}

/** `path` has the names of the entry that the reader wants, below the root. */
type OpenInit = OpenSnapshotInit & { readonly path?: readonly string[] | undefined }

type Evidence = Pick<VersionInputs, 'authenticated' | 'reported'>

/**
 * Opens a version of an alias that a key of the reader has written, or any content by its CID. An incomplete version
 * causes a warning.
 *
 * @throws SnapshotError with `remedies` for a refusal; and the errors of the client
 */
export async function openSnapshot(client: ClusterClient, init: OpenSnapshotInit): Promise<Tree> {
  const session = new Session(client, init)
  const [{ tree, isCurrent }, described] = await Promise.all([
    open(session, init),
    init.onWarning === undefined ? undefined : describeAlias(session, init)
  ])
  const incomplete = incompleteVersion(described, tree, isCurrent)
  if (incomplete !== undefined) warnOfIncomplete(session, incomplete)
  return tree
}

/**
 * Lists the versions of the alias that a reader has named. For a bare CID, it finds an alias that has it as a version,
 * because plain content does not record that it is incomplete.
 */
export async function describeAlias(
  { client, signal }: Session,
  { alias, cid }: OpenSnapshotInit
): Promise<Alias | undefined> {
  if (alias !== undefined) return listVersions(client, alias, signal)
  if (cid === undefined) return undefined
  const aliases = await aliasesWith(client, cid, signal)
  return aliasOfIncomplete(aliases, cid) ?? aliases[0]
}

export function warnOfIncomplete(session: Session, { message, advice = '' }: SnapshotError): void {
  session.warn(`${message}. ${advice}`.trim())
}

/** @param target - the local path that the content is meant for, if that is known */
export async function open(session: Session, init: OpenInit, target?: string): Promise<Opened> {
  const { client, signal } = session
  const { alias, version, isRaw = false, encrypt = true } = init
  const name = version === undefined ? `@${alias}` : `@${alias}@${version}`
  const root = init.cid ?? (alias === undefined ? undefined : (await client.contentStat(name, { signal })).cid)
  if (root === undefined)
    throw invalid(alias === undefined ? 'specify an alias or a CID' : `the peer has not resolved ${name}`)
  const isCurrent = version === undefined && init.cid === undefined
  const keys = { keys: session.requireKeys, fileKeys: alias === undefined ? session.requireKeys : refuseAgeFile }
  const options = { ...(!isRaw && keys), onWarning: session.warn, signal }
  const tree = await openTree(client, root, options).catch((error: unknown) => explainKey(session, init, error))
  const inspect = async (): Promise<Evidence> =>
    isRaw ? inspectStored(session, root) : evidenceOf(await tree.protection())
  if (alias !== undefined)
    return {
      tree,
      isCurrent,
      doubt: await checkVersion(session, { ...init, alias, isCurrent, root, target }, await inspect())
    }
  if (encrypt && (await inspect()).reported.type === 'plain')
    throw refusal('ERR_NOT_AUTHENTIC', `${cidToText(root)} is not encrypted`, {
      text: 'To read it',
      omit: { encrypt: true }
    })
  return { tree, isCurrent }
}

interface Selected extends OpenInit {
  readonly alias: string
  readonly isCurrent: boolean
  readonly root: CID
  readonly target: string | undefined
}

/** @throws SnapshotError unless the version is accepted */
async function checkVersion(session: Session, selected: Selected, evidence: Evidence): Promise<Doubt | undefined> {
  const { alias, isCurrent, encrypt = true, allowsUnauthenticated = false } = selected
  const isForeign = evidence.authenticated === undefined && evidence.reported.type !== 'plain'
  const needsCaller = isForeign && splitAliasName(alias).owner !== undefined
  const caller = needsCaller ? await callerOf(session.client, session.signal) : undefined
  const typed = {
    alias,
    isOfOtherUser: isOfOtherUser(alias, caller),
    isCurrent,
    requiresEncryption: encrypt,
    allowsUnauthenticated
  }
  const local = session.recordOf(alias)
  const recorded = await local.read()
  const { isAccepted, isOwn, doubt } = acceptVersion({ typed, recorded, ...evidence })
  if (doubt !== undefined && !isAccepted) throw await refusedVersion(session, selected, recorded, doubt)
  if (doubt !== undefined) session.warn(`this version ${DOUBTS[doubt]}`)
  // The time is reported, because only the user can notice that the peer withholds a later version from a new machine.
  const time = recorded.history === undefined ? evidence.reported.index?.time : undefined
  if (time === 0) session.notify('This snapshot is from an earlier release, which has not stored its date.')
  else if (time !== undefined) {
    const date = new Date(1000 * time).toISOString().replace('.000', '')
    session.notify(`This snapshot ${isOwn ? 'is' : 'claims to be'} from ${date}.`)
  }
  const keyFile = isOwn && isCurrent && doubt === undefined ? await session.keys() : undefined
  await local.update((current) => ({
    ...acceptVersion({ typed, recorded: current, ...evidence }).record,
    ...(keyFile && { keyFile: resolve(keyFile.path) })
  }))
  return doubt
}

/** Builds the refusal of a version. No remedy decrypts content of another alias into a directory. */
async function refusedVersion(
  session: Session,
  selected: Selected,
  record: TrustRecord,
  doubt: Doubt
): Promise<SnapshotError> {
  const { alias, isCurrent, root, target } = selected
  const { findPrevious } = await import('./previous.ts')
  const described = await listVersions(session.client, alias, session.signal)
  const keyFile = await session.keys()
  // The refused version can have an authentic index, if it has further entries.
  const others = described && { ...described, versions: described.versions.filter(({ cid }) => !cid.equals(root)) }
  // The search only improves the advice, so its failure must not hide the refusal.
  const search = await findPrevious(session, { name: alias, described: others, keyFile, record }).catch(() => undefined)
  const version = search?.version?.version
  const isCopy = target !== undefined && (await new WorkingCopy(session, target).find(described)) !== undefined
  const useKey = aliasKey(record, keyFile)
  const expected: Remedy = canOverride(doubt)
    ? {
        text: `The peer could have forged this version. Read it only if ${EXPECTED[doubt]}. To do so`,
        add: { allowsUnauthenticated: true }
      }
    : {
        text: `It can be read only by its CID, ${cidToText(root)}. Download it into a new directory, and keep that out of your uploads.`
      }
  // No release writes an unauthenticated format after format 3, so a single age file is then more likely private bait.
  const isDowngrade = isCurrent && (search?.tree?.directory.format ?? 0) >= 3
  const isBait = doubt === 'age-file' && isDowngrade
  const byCid = isUnauthenticatedFormat(doubt) && !isBait && readByCid(doubt, root, selected.path)
  return refusal(
    'ERR_NOT_AUTHENTIC',
    `${isCurrent ? 'the current version' : 'that version'} of ${alias} ${DOUBTS[doubt]}`,
    doubt === 'other-key' && useKey.add?.keyFile !== '' && useKey,
    !isDowngrade && byCid,
    // A working copy has that version already, and its job needs an alias that ends with it.
    version !== undefined &&
      isCurrent &&
      isCopy && {
        text: 'To return to the last version that your key has written',
        command: ['alias', 'rollback', '--wait', alias, version]
      },
    version !== undefined && { text: 'To read the last version that your key has written', add: { alias, version } },
    byCid === false ? expected : isDowngrade && byCid
  )
}

/** Any writer of a plain alias could link a private age file of the reader, so no such file is decrypted. */
async function refuseAgeFile(name: string): Promise<never> {
  throw refusal(
    'ERR_NOT_AUTHENTIC',
    `${name} ${DOUBTS['age-file']}`,
    { text: 'To save it as it is stored', add: { isRaw: true } },
    { text: 'It can be decrypted only by its CID. Keep the result out of each directory that you share.' }
  )
}

/** Names the key file of the alias in the refusal for a missing or wrong key. */
async function explainKey(session: Session, { alias, version }: OpenInit, error: unknown): Promise<never> {
  const isWrong = isSnapshotError(error, 'ERR_WRONG_KEY')
  if (alias === undefined || !(isWrong || isSnapshotError(error, 'ERR_NO_KEY'))) throw error
  const useKey = aliasKey(await session.recordOf(alias).read(), await session.keys())
  if (isWrong && version !== undefined) {
    const earlier = 'After a key change, the earlier versions need the earlier key file. To read this one'
    const remedy = useKey.add?.keyFile ? useKey : { text: earlier, add: { keyFile: '' } }
    throw refusal('ERR_WRONG_KEY', (error as Error).message, { ...remedy, isOnce: true })
  }
  const wait = { text: 'If the alias was shared with you for reading, its owner must add a version first.' }
  throw refusal(
    isWrong ? 'ERR_WRONG_KEY' : 'ERR_NO_KEY',
    (error as Error).message,
    useKey,
    isWrong ? wait : RESTORE_KEY
  )
}

/**
 * Determines the protection of content that is saved without decryption. That needs no key, but without one the writer
 * is unknown.
 */
async function inspectStored({ client, signal, requireKeys }: Session, root: CID): Promise<Evidence> {
  try {
    const tree = await openTree(client, root, { keys: requireKeys, isExact: true, signal })
    return evidenceOf(await tree.protection())
  } catch (error) {
    if (!(error instanceof SnapshotError)) throw error
    return { authenticated: undefined, reported: { type: 'ciphertext' } }
  }
}
