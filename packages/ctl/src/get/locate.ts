import { cidToText, escapeControls, INDEX_NAME, tryParseCid } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { DAG_PB } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import { LocalAlias } from '../local-alias.ts'
import { isEncrypted, peek } from '../encryption/format.ts'
import type { EncryptedDirectory } from '../encryption/index.ts'
import { Download, invalid } from '../download/download.ts'
import { isFatal } from '../download/failures.ts'

/** A path whose name is resolved, so that further requests get the same content. */
export interface Location {
  readonly download: Download
  /** The path below the root. */
  readonly steps: readonly string[]
  /** Set if the root is an encrypted directory. */
  readonly encrypted?: EncryptedDirectory | undefined
  /** Set if the path begins with an alias. */
  readonly alias?: LocalAlias | undefined
}

export interface LocateOptions {
  /** The addresses of the peers. */
  readonly hosts: readonly string[]
  /** Value of `--key-file`. Undefined to take an encrypted directory for a plain one. */
  readonly keyFile: string | undefined
  /** Accepts plaintext from an alias that was encrypted. @default false */
  readonly force?: boolean
  /** True if a list of the peer, not the user, has named the version. Plaintext then needs `force` too. @default false */
  readonly isListed?: boolean
  /** Defaults to printing the text on standard error. */
  readonly onWarning?: (text: string) => void
  readonly signal?: AbortSignal
}

/**
 * Finds out what a path names, and compares a version of an alias with what this machine knows of it.
 *
 * @param path - see `readContentPath`
 * @throws ExitError without a key for it, and for plaintext in place of an encrypted alias
 */
export async function locate(client: ClusterClient, io: Io, path: string, options: LocateOptions): Promise<Location> {
  const { hosts, keyFile, signal } = options
  const all = path.split('/')
  const name = all.splice(0, all[0] === 'ipns' ? 2 : 1).join('/')
  const steps = all.filter((step) => step !== '' && step !== '.')
  const root = tryParseCid(name) ?? (await client.contentStat(name, { signal })).cid
  if (root === undefined) throw invalid(`the peer has not resolved ${name}`)
  // A denylist can have the path below the name.
  if (name.startsWith('ipns/') && steps.length > 0) await client.contentStat(path, { signal }).catch(onlyDenial)
  const download = new Download(client, root, signal)
  const [, aliasName, version] = /^@(.+?)(?:@([^@:]+))?$/.exec(name) ?? []
  const alias = aliasName === undefined ? undefined : new LocalAlias(io, hosts, aliasName)
  if (keyFile === undefined) return { download, steps, alias }
  const encrypted = await openEncrypted(download, io, keyFile)
  if (alias !== undefined)
    await checkVersion(io, { download, encrypted }, alias, { ...options, isCurrent: version === undefined })
  return { download, steps, encrypted, alias }
}

/** @returns undefined for a plain directory, and for a file */
async function openEncrypted(download: Download, io: Io, keyFile: string): Promise<EncryptedDirectory | undefined> {
  // The other shards of the root can still be restored.
  const onLostShard = (error: unknown): undefined => {
    if (isFatal(error) || messageOf(error).includes(cidToText(download.root))) throw error
  }
  const place = download.root.code === DAG_PB ? await download.find([INDEX_NAME]).catch(onLostShard) : undefined
  if (place === undefined) return undefined
  const { EncryptedDirectory } = await import('../encryption/index.ts')
  return EncryptedDirectory.open(download, place, { io, keyFile })
}

async function checkVersion(
  io: Io,
  { download, encrypted }: Omit<Location, 'steps'>,
  alias: LocalAlias,
  { isCurrent, isListed = false, force = false, onWarning }: LocateOptions & { isCurrent: boolean }
): Promise<void> {
  const record = await alias.read()
  const warn = onWarning ?? ((text: string): void => void io.stderr.write(`warning: ${escapeControls(text)}\n`))
  if (encrypted === undefined) {
    if (!record.isEncrypted) return
    if (await isAgeFile(download))
      return record.counter > 0
        ? warn(`the alias ${alias.name} had a directory, but this is a single file, which anyone can have written`)
        : undefined
    const problem = `the alias ${alias.name} is encrypted, but ${cidToText(download.root)} is plaintext, which anyone can have written`
    if (force || !(isCurrent || isListed)) return warn(problem)
    throw new ExitError(`error : ${problem}`, 1, {
      hints: [`Find your last version with "ipfs-cluster-ctl alias show ${alias.name}", or add --force.`]
    })
  }
  const { index, isAuthentic } = encrypted
  if (index === undefined) return warn('the index of this version is lost, so its writer is unknown')
  const bareName = (name: string): string => name.slice(name.indexOf(':') + 1)
  if (!isAuthentic) warn('another key has written this version')
  else if (bareName(index.alias) !== bareName(alias.name))
    warn(`this version was not written for the alias ${alias.name}`)
  else if (isCurrent && index.counter < record.counter)
    warn(
      'this version is older than one that this machine has seen. The newer one is pending, or the alias was rolled back'
    )
  await (isAuthentic && index.alias === alias.name ? alias.onIndex(index) : alias.update(() => ({ isEncrypted: true })))
}

/** True if the root is a single age file. */
export async function isAgeFile(download: Download): Promise<boolean> {
  using stream = download.open({})
  const node = await stream.node(download.root)
  return node.type === 'file' && isEncrypted(await peek(stream.content(node)))
}

function onlyDenial(error: unknown): void {
  if (!(error instanceof ApiError) || error.code === 'ERR_DENIED') throw error
}
