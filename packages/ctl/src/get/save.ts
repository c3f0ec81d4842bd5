/** Saves content at the place that the user has chosen. Import this module dynamically. */
import { realpathSync } from 'node:fs'
import { lstat, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { explainSystemError } from '@ipfs-cluster/api'
import { ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import type { CommandContext, Io } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { assertExclusive, resolveLinks } from '@ipfs-cluster/snapshots/files'
import { restoreSnapshot } from '@ipfs-cluster/snapshots/run'
import type { Change } from '@ipfs-cluster/snapshots/run'
import type { Selection, Sink } from '@ipfs-cluster/snapshots/tree'
import type { Globals } from '../globals.ts'
import { explain } from '../snapshot-errors.ts'
import { TransferLine } from '../transfer-line.ts'
import { userFile } from '../user-defaults.ts'
import { writeAtomically } from '../write-file.ts'
import type { Location } from './locate.ts'
import { sessionOf } from './session.ts'

const STDOUT = '-'

const LABELS: Readonly<Record<Change, string>> = {
  updated: 'updated',
  'changed here': 'kept your change',
  'deleted here': 'kept your deletion',
  'added here': 'kept your addition',
  'removed there': 'removed from the alias'
}

export interface SaveOptions {
  /** The name of the content in an existing directory. */
  readonly name: string
  /** The path that the user gave; empty for the name in the current directory. */
  readonly output: string
  readonly force: boolean
  readonly archive: boolean
  readonly tar: boolean
  /** True if encrypted content is saved as it is stored. */
  readonly isRaw: boolean
  /** The addresses of the peers. */
  readonly hosts: readonly string[]
  readonly signal: AbortSignal
}

/** @throws ExitError if the content cannot be saved there; and like `restoreSnapshot` */
export async function save(
  client: ClusterClient,
  io: CommandContext<Globals>,
  location: Location,
  options: SaveOptions
): Promise<void> {
  const { output, force, archive, isRaw, signal } = options
  const name = options.tar ? `${options.name}.tar` : options.name
  const line = new LiveLine(io.stderr)
  const session = sessionOf(io, options.hosts, line)
  const print = session.onNotice
  const transfer = new TransferLine(line)
  async function redirect({ type, size }: Selection): Promise<string | Sink> {
    const root = await checkedRoot(output, name, type)
    return root.isStream ? streamSink(io, root.path, (bytes) => transfer.show({ name, bytes, total: size })) : root.path
  }
  await restoreSnapshot(client, {
    ...session,
    ...location,
    target: output || name,
    redirect,
    force,
    archive,
    isRaw,
    signal,
    tarName: options.tar ? options.name : undefined,
    preserved: settingsDirectory(io),
    onPreserved: (path) => print(`kept the settings of this machine: ${path}`),
    onProgress: (progress) => transfer.show({ ...progress, name: progress.name || name }),
    onChange: (path, change) => print(`${LABELS[change]}: ${path}`),
    onFailure: (path, error) => print(`failed: ${path}: ${explain(error)}`),
    onKept: (path) => print(`Kept ${path}. To resume the download, run the command again.`)
  }).finally(() => line.clear())
}

/** Like {@link findRoot}, but also explains the errors of the system. */
export async function checkedRoot(output: string, name: string, type: Selection['type']): ReturnType<typeof findRoot> {
  return findRoot(output, name, type).catch((error: unknown) => {
    const { syscall } = error as NodeJS.ErrnoException
    if (syscall === undefined) throw error
    throw ExitError.during('checking the output path', explainSystemError(error, syscall, output || name))
  })
}

/** Returns the configuration directory without symbolic links, even if it does not exist yet. */
function settingsDirectory(io: Io): string | undefined {
  const withoutLinks = (path: string): string => {
    try {
      return realpathSync(path)
    } catch {
      return path === dirname(path) ? path : join(withoutLinks(dirname(path)), basename(path))
    }
  }
  const directory = userFile(io, '')
  return directory && withoutLinks(resolve(directory))
}

/** Ignores the errors of a path that leads nowhere. After any other error, the path may be a directory. */
function ignoreAbsence(error: NodeJS.ErrnoException): undefined {
  if (!['ENOENT', 'ENOTDIR', 'ELOOP'].includes(error.code ?? '')) throw error
}

/** Writes to standard output, a device, or atomically to a file. @param onProgress - receives the bytes so far */
export async function writeStream(
  io: Io,
  path: string,
  content: AsyncIterable<Uint8Array>,
  onProgress: (bytes: number) => void
): Promise<void> {
  async function* counted(): AsyncGenerator<Uint8Array, void, void> {
    let count = 0
    for await (const bytes of content) {
      count += bytes.length
      onProgress(count)
      yield bytes
    }
  }
  if (path !== STDOUT) return writeAtomically(path, counted())
  for await (const bytes of counted()) io.stdout.writeBytes?.(bytes)
}

/** Passes one file to {@link writeStream}. */
function streamSink(io: Io, path: string, onProgress: (bytes: number) => void): Sink {
  return {
    plan: () => 0,
    directory() {},
    symlink() {},
    file: ({ content }) => writeStream(io, path, content, onProgress),
    fail(_path, error) {
      throw error
    }
  }
}

/**
 * Determines the path of the content, without symbolic links in its parents. In an existing directory, a file keeps its
 * name. An earlier `get` can have left a symbolic link, so a link is followed only if `output` names it.
 *
 * @throws ExitError if the content cannot be saved there
 */
async function findRoot(
  output: string,
  name: string,
  type: Selection['type']
): Promise<{ path: string; isStream?: boolean }> {
  if (output === STDOUT && type !== 'file')
    throw new ExitError(`error : ${name} is not a file. To write it to standard output, add --tar.`)
  if (output === STDOUT) return { path: STDOUT, isStream: true }
  const named = output === '' ? undefined : await stat(output).catch(ignoreAbsence)
  if (type === 'symlink' && output !== '' && named?.isDirectory() !== true)
    // This is refused, because the next `get` with the same --output would write through the link.
    throw new ExitError(`error : ${name} is a symbolic link. Omit --output, or set it to an existing directory.`)
  if (type === 'file' && named !== undefined && !named.isFile() && !named.isDirectory()) {
    // A device is opened by its path, which must therefore stay the same.
    assertExclusive(dirname(resolveLinks(resolve(output))))
    return { path: output, isStream: true }
  }
  const isLink = named !== undefined && (await lstat(resolve(output))).isSymbolicLink()
  const typed = resolve(output || name)
  const chosen = isLink ? resolveLinks(typed) : join(resolveLinks(dirname(typed)), basename(typed))
  // The runtime replaces invalid UTF-8 in the arguments and in the working directory with U+FFFD, so such a path is
  // refused.
  if ((output === '' ? dirname(chosen) : chosen).includes('\ufffd'))
    throw new ExitError(`error : the path ${chosen} is not valid UTF-8. Choose another one with --output.`)
  return { path: type !== 'directory' && named?.isDirectory() === true ? join(chosen, name) : chosen }
}
