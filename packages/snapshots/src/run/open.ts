import { escapeControls, tryParseCid } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { CommandContext, FlagValues } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { SnapshotError } from '@ipfs-cluster/snapshots/errors'
import { openTree } from '@ipfs-cluster/snapshots/tree'
import type { Protection, Tree } from '@ipfs-cluster/snapshots/tree'
import { acceptVersion, evidenceOf } from '@ipfs-cluster/snapshots/trust'
import type { Doubt } from '@ipfs-cluster/snapshots/trust'
import type { CID } from 'multiformats/cid'
import { describeDoubt, refusedVersion } from './doubts.ts'
import type { readerFlags } from '../arguments/content.ts'
import { EXIT } from '../exit-status.ts'
import type { Globals } from '../globals.ts'
import { LocalAlias } from '../local-alias.ts'
import { requireKeys } from './keys.ts'

type Context = CommandContext<Globals>

/** A path whose name is resolved, so that further requests get the same content. */
export interface Location {
  readonly tree: Tree
  /** The path below the root. */
  readonly steps: readonly string[]
  /** Set if the path begins with an alias. */
  readonly version?: AcceptedVersion | undefined
}

export interface AcceptedVersion {
  readonly alias: LocalAlias
  /** False if the path names a version. */
  readonly isCurrent: boolean
  readonly doubt: Doubt | undefined
}

export interface LocateOptions extends FlagValues<typeof readerFlags> {
  /** The addresses of the peers. */
  readonly hosts: readonly string[]
  /** Treats encrypted content as plain content, after verifying its writer. @default false */
  readonly isRaw?: boolean
  /** Receives warnings. By default, they are printed on standard error. */
  readonly onWarning?: (text: string) => void
  readonly signal?: AbortSignal
}

/**
 * Resolves a path to its content. Each command that reads an alias uses this function, so that none skips
 * `acceptVersion`.
 *
 * @param path - see `readContentPath`
 * @throws ExitError if no key can decrypt the content, or the version is not accepted
 */
export async function locate(
  client: ClusterClient,
  io: Context,
  path: string,
  options: LocateOptions
): Promise<Location> {
  const { hosts, isRaw = false, signal } = options
  const all = path.split('/')
  const name = all.splice(0, all[0] === 'ipns' ? 2 : 1).join('/')
  const steps = all.filter((step) => step !== '' && step !== '.')
  if (options.encrypt && name.startsWith('ipns/'))
    throw new ExitError('error : --encrypt cannot verify an IPNS name. Read the content by its alias or its CID.')
  const root = tryParseCid(name) ?? (await client.contentStat(name, { signal })).cid
  if (root === undefined) throw new ExitError(`error : the peer has not resolved ${name}`, EXIT.refused)
  // A denylist can block the path below the IPNS name, so the peer is asked for the whole path too.
  if (name.startsWith('ipns/') && steps.length > 0) await client.contentStat(path, { signal }).catch(onlyDenial)
  const onWarning = options.onWarning ?? ((text) => void io.stderr.write(`warning: ${escapeControls(text)}\n`))
  const tree = await openTree(client, root, { keys: isRaw ? undefined : keysOf(io), onWarning, signal })
  const inspect = (): Promise<Protection> => (isRaw ? inspectStored(client, io, root, signal) : tree.protection())
  const [, aliasName, version] = /^@(.+?)(?:@([^@:]+))?$/.exec(name) ?? []
  if (aliasName === undefined) {
    if (options.encrypt && (await inspect()).type === 'plain')
      throw new ExitError(`error : ${name} is not encrypted. To read it, omit --encrypt.`)
    return { tree, steps }
  }
  const selected = { alias: new LocalAlias(io, hosts, aliasName), isCurrent: version === undefined }
  const doubt = await checkVersion(io, selected, await inspect(), { ...options, onWarning })
  return { tree, steps, version: { ...selected, doubt } }
}

/** @throws ExitError unless the version is accepted */
async function checkVersion(
  io: Context,
  { alias, isCurrent }: Omit<AcceptedVersion, 'doubt'>,
  protection: Protection,
  options: LocateOptions & Required<Pick<LocateOptions, 'onWarning'>>
): Promise<Doubt | undefined> {
  const typed = {
    alias: alias.name,
    isCurrent,
    requiresEncryption: options.encrypt || io.given.has('key-file'),
    allowsUnauthenticated: options['allow-unauthenticated']
  }
  const inputs = { typed, ...evidenceOf(protection) }
  const recorded = await alias.read()
  const { isAccepted, isOwn, doubt } = acceptVersion({ ...inputs, recorded })
  if (doubt !== undefined && !isAccepted)
    throw refusedVersion(isCurrent ? 'the current version' : 'that version', alias.name, doubt)
  if (doubt !== undefined) options.onWarning(`this version ${describeDoubt(doubt)}`)
  // The time is printed, because only the user can notice that the peer withholds a later version from a new machine.
  const time = recorded.history === undefined ? inputs.reported.index?.time : undefined
  if (time !== undefined) {
    const date = new Date(1000 * time).toISOString().replace('.000', '')
    io.stderr.write(`This snapshot ${isOwn ? 'is' : 'claims to be'} from ${date}.\n`)
  }
  await alias.update((current) => acceptVersion({ ...inputs, recorded: current }).record)
  return doubt
}

/**
 * Determines the protection of content that is saved without decryption. That needs no key, but without one the writer
 * is unknown.
 */
async function inspectStored(client: ClusterClient, io: Context, root: CID, signal?: AbortSignal): Promise<Protection> {
  try {
    const tree = await openTree(client, root, { keys: keysOf(io), isExact: true, signal })
    return await tree.protection()
  } catch (error) {
    if (!(error instanceof SnapshotError || error instanceof ExitError) || signal?.aborted === true) throw error
    return { type: 'snapshot', index: undefined, isAuthentic: false }
  }
}

function keysOf(io: Context): (subject: string) => ReturnType<typeof requireKeys> {
  return (subject) => requireKeys(io, io.globals['key-file'], subject)
}

function onlyDenial(error: unknown): void {
  if (!(error instanceof ApiError) || error.code === 'ERR_DENIED') throw error
}
