import { cidToText, escapeControls, tryParseCid } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { openTree } from '@ipfs-cluster/snapshots/tree'
import type { Tree } from '@ipfs-cluster/snapshots/tree'
import { EXIT } from '../exit-status.ts'
import { isRollback, LocalAlias } from '../local-alias.ts'
import { requireKeys } from './keys.ts'

/** A path whose name is resolved, so that further requests get the same content. */
export interface Location {
  readonly tree: Tree
  /** The path below the root. */
  readonly steps: readonly string[]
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
  if (root === undefined) throw new ExitError(`error : the peer has not resolved ${name}`, EXIT.refused)
  // A denylist can have the path below the name.
  if (name.startsWith('ipns/') && steps.length > 0) await client.contentStat(path, { signal }).catch(onlyDenial)
  const [, aliasName, version] = /^@(.+?)(?:@([^@:]+))?$/.exec(name) ?? []
  const alias = aliasName === undefined ? undefined : new LocalAlias(io, hosts, aliasName)
  const onWarning = options.onWarning ?? ((text) => void io.stderr.write(`warning: ${escapeControls(text)}\n`))
  const keys = keyFile === undefined ? undefined : (subject: string) => requireKeys(io, keyFile, subject)
  const tree = await openTree(client, root, { keys, onWarning, signal })
  if (alias !== undefined && keys !== undefined)
    await checkVersion(tree, alias, { ...options, warn: onWarning, isCurrent: version === undefined })
  return { tree, steps, alias }
}

async function checkVersion(
  tree: Tree,
  alias: LocalAlias,
  {
    isCurrent,
    isListed = false,
    force = false,
    warn
  }: LocateOptions & { isCurrent: boolean; warn: (text: string) => void }
): Promise<void> {
  const record = await alias.read()
  // Plain content needs no further request.
  if (!record.isEncrypted && !tree.isSnapshot) return
  const protection = await tree.protection()
  if (protection.type !== 'snapshot') {
    if (protection.type === 'age-file')
      return record.counter > 0
        ? warn(`the alias ${alias.name} had a snapshot, but this is a single age file, which anyone can have written`)
        : undefined
    const problem = `the alias ${alias.name} is encrypted, but ${cidToText(tree.root)} is plaintext, which anyone can have written`
    if (force || !(isCurrent || isListed)) return warn(problem)
    throw new ExitError(`error : ${problem}`, 1, {
      hints: [`Find your last version with "ipfs-cluster-ctl alias show ${alias.name}", or add --force.`]
    })
  }
  const { index, isAuthentic } = protection
  if (index === undefined) return warn('the index of this version is lost, so its writer is unknown')
  const bareName = (name: string): string => name.slice(name.indexOf(':') + 1)
  if (!isAuthentic) warn('another key has written this version')
  else if (bareName(index.alias) !== bareName(alias.name))
    warn(`this version was not written for the alias ${alias.name}`)
  else if (isCurrent && isRollback(record, index))
    warn(
      'this version is older than one that this machine has seen. The newer one is pending, or the alias was rolled back'
    )
  await (isAuthentic && index.alias === alias.name ? alias.onIndex(index) : alias.update(() => ({ isEncrypted: true })))
}

function onlyDenial(error: unknown): void {
  if (!(error instanceof ApiError) || error.code === 'ERR_DENIED') throw error
}
