import { tryParseCid } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { CommandContext, FlagValues } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { OpenSnapshotInit } from '@ipfs-cluster/snapshots/run'
import type { readerFlags } from '../arguments/content.ts'
import { EXIT } from '../exit-status.ts'
import type { Globals } from '../globals.ts'

type Context = CommandContext<Globals>
export type ReaderFlags = FlagValues<typeof readerFlags>

/** The options of `openSnapshot` that a path and the flags select. */
export interface Location extends Pick<
  OpenSnapshotInit,
  'alias' | 'version' | 'cid' | 'encrypt' | 'allowsUnauthenticated'
> {
  /** The path below the root. */
  readonly path: readonly string[]
}

/** Selects a version of an alias. A key file on the command line rules out plaintext, as `--encrypt` does. */
export function locateVersion(io: Context, flags: ReaderFlags, alias: string, version?: string): Location {
  const encrypt = flags.encrypt || io.given.has('key-file')
  return { alias, version, encrypt, allowsUnauthenticated: flags['allow-unauthenticated'], path: [] }
}

/**
 * Parses a path, and resolves an IPNS name, so that further requests get the same content.
 *
 * @param text - see `readContentPath`
 * @throws ExitError if the name cannot be resolved or verified
 */
export async function locate(
  client: ClusterClient,
  io: Context,
  text: string,
  { signal, ...flags }: ReaderFlags & { readonly signal?: AbortSignal }
): Promise<Location> {
  const all = text.split('/')
  const name = all.splice(0, all[0] === 'ipns' ? 2 : 1).join('/')
  const path = all.filter((step) => step !== '' && step !== '.')
  const [, alias, version] = /^@(.+?)(?:@([^@:]+))?$/.exec(name) ?? []
  if (alias !== undefined) return { ...locateVersion(io, flags, alias, version), path }
  const isIpns = name.startsWith('ipns/')
  if (flags.encrypt && isIpns)
    throw new ExitError('error : --encrypt cannot verify an IPNS name. Read the content by its alias or its CID.')
  const cid = tryParseCid(name) ?? (await client.contentStat(name, { signal })).cid
  if (cid === undefined) throw new ExitError(`error : the peer has not resolved ${name}`, EXIT.refused)
  // A denylist can block the path below the IPNS name, so the peer is asked for the whole path too.
  if (isIpns && path.length > 0) await client.contentStat(text, { signal }).catch(onlyDenial)
  return { cid, encrypt: flags.encrypt, path }
}

function onlyDenial(error: unknown): void {
  if (!(error instanceof ApiError) || error.code === 'ERR_DENIED') throw error
}
