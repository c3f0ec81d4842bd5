/** Saves content at the place that the user has chosen. Import this module dynamically. */
import { lstat, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { escapeBytes, escapeControls, explainSystemError } from '@ipfs-cluster/api'
import { ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { cacheWarning } from '@ipfs-cluster/snapshots/files'
import { asArchive, assertExclusive, resolveLinks, restore } from '@ipfs-cluster/snapshots/restorer'
import type { RestoreOptions } from '@ipfs-cluster/snapshots/restorer'
import { incompleteVersion } from '@ipfs-cluster/snapshots/tree'
import type { Selection, Sink } from '@ipfs-cluster/snapshots/tree'
import { downloadCopy } from './copy-download.ts'
import { findAlias } from '../find-alias.ts'
import { explain } from '../snapshot-errors.ts'
import { TransferLine } from '../transfer-line.ts'
import { cacheDirectory } from '../user-defaults.ts'
import { writeAtomically } from '../write-file.ts'
import type { Location } from './locate.ts'

const STDOUT = '-'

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
  readonly signal: AbortSignal
}

/**
 * @throws ExitError if the content cannot be saved there; SnapshotError after saving a directory of an incomplete
 *   version; and like `restore`
 */
export async function save(client: ClusterClient, io: Io, location: Location, options: SaveOptions): Promise<void> {
  const { tree, steps, version } = location
  const name = options.tar ? `${options.name}.tar` : options.name
  const described = await findAlias(client, version?.alias.name).catch(ignoreRefusal)
  const incomplete = incompleteVersion(described, tree.root, version?.isCurrent === true)
  const explainGaps = (error: unknown): never => {
    if (incomplete !== undefined)
      io.stderr.write(`warning: ${escapeControls(`${incomplete.message}. ${incomplete.advice}`)}\n`)
    throw error
  }
  const selection = await tree.select(steps, options).catch(explainGaps)
  const content = options.tar ? await asArchive(selection, options.name) : selection
  const line = new LiveLine(io.stderr)
  const print = (text: string): void => {
    line.clear()
    io.stderr.write(text)
  }
  const transfer = new TransferLine(line, content.size)
  let total = 0
  const onBytes = (path: string, bytes: number): void => {
    total += bytes
    transfer.show({ name: path || name, bytes: total })
  }
  try {
    const root = await findRoot(options.output, name, content.type).catch((error: unknown) => {
      const { syscall } = error as NodeJS.ErrnoException
      if (syscall === undefined) throw error
      throw ExitError.during('checking the output path', explainSystemError(error, syscall, options.output || name))
    })
    const restoreOptions: RestoreOptions = {
      ...options,
      root: root.path,
      cacheDirectory: cacheDirectory(io),
      onCacheFailure: cacheWarning((text) => print(`warning: ${escapeControls(text)}\n`)),
      onBytes,
      onFailure: (path, error) => print(`failed: ${escapeControls(escapeBytes(`${path}: ${explain(error)}`))}\n`),
      onKept: (path) =>
        print(`Kept ${escapeControls(escapeBytes(path))}. To resume the download, run the command again.\n`)
    }
    const copy = { described, isIncomplete: incomplete !== undefined, io, cid: tree.root, print }
    if (root.isStream) await content.restore(streamSink(io, root.path, onBytes))
    // A part of a version or its ciphertext is not a working copy, so it cannot be the base of the next version.
    else if (version === undefined || steps.length > 0 || options.isRaw) await restore(content, restoreOptions)
    else await downloadCopy({ ...version, ...copy }, content, restoreOptions)
  } catch (error) {
    line.clear()
    explainGaps(error)
  } finally {
    line.clear()
  }
  // A single file is whole in any version.
  if (incomplete !== undefined && selection.type === 'directory') throw incomplete
}

/** Ignores status 403, because a token may be allowed to read content but not to list versions. */
function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof ApiError && error.status === 403)) throw error
}

/** Ignores the errors of a path that leads nowhere. After any other error, the path may be a directory. */
function ignoreAbsence(error: NodeJS.ErrnoException): undefined {
  if (!['ENOENT', 'ENOTDIR', 'ELOOP'].includes(error.code ?? '')) throw error
}

/** Writes one file to standard output or a device. */
function streamSink(io: Io, path: string, onBytes: (path: string, bytes: number) => void): Sink {
  async function* counted(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    for await (const bytes of content) {
      onBytes('', bytes.length)
      yield bytes
    }
  }
  return {
    plan: () => 0,
    directory() {},
    symlink() {},
    async file({ content }) {
      if (path !== STDOUT) return writeAtomically(path, counted(content))
      for await (const bytes of counted(content)) io.stdout.writeBytes?.(bytes)
    },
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
