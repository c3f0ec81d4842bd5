/** Saves content at the place that the user has chosen. Import this module dynamically. */
import { lstat, mkdir, realpath, stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { escapeBytes, escapeControls, explainSystemError } from '@ipfs-cluster/api'
import { ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { asArchive, restore } from '@ipfs-cluster/snapshots/restorer'
import type { Selection, Sink } from '@ipfs-cluster/snapshots/tree'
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
  readonly signal: AbortSignal
}

/**
 * @returns the path of the content
 * @throws ExitError if the content cannot be saved there, and like `restore`
 */
export async function save(io: Io, { tree, steps }: Location, options: SaveOptions): Promise<string> {
  const name = options.tar ? `${options.name}.tar` : options.name
  const selection = await tree.select(steps, options)
  const content = options.tar ? await asArchive(selection, options.name) : selection
  const line = new LiveLine(io.stderr)
  const print = (text: string): void => {
    line.clear()
    io.stderr.write(text)
  }
  const transfer = new TransferLine(line, content.size)
  let total = 0
  const onBytes = (path: string, bytes: number): void => transfer.show({ name: path || name, bytes: (total += bytes) })
  try {
    const root = await findRoot(options.output, name, content.type)
    if (root.isStream) {
      await content.restore(streamSink(io, root.path, onBytes))
      return root.path
    }
    await restore(content, {
      ...options,
      root: root.path,
      cacheDirectory: cacheDirectory(io),
      onBytes,
      onFailure: (path, error) => print(`failed: ${escapeControls(escapeBytes(`${path}: ${explain(error)}`))}\n`),
      onKept: (path) =>
        print(`Kept ${escapeControls(escapeBytes(path))}. To resume the download, run the command again.\n`)
    })
    return root.path
  } finally {
    line.clear()
  }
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
 * Determines the path of the content, and creates its parent. In an existing directory, a file keeps its name. An earlier `get`
 * can have left a symbolic link, so one is followed only if `output` names it.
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
  const named = output === '' ? undefined : await stat(output).catch(() => undefined)
  if (type === 'symlink' && output !== '' && named?.isDirectory() !== true)
    // The next `get` with that option would write through it.
    throw new ExitError(`error : ${name} is a symbolic link. Omit --output, or set it to an existing directory.`)
  if (type === 'file' && named !== undefined && !named.isFile() && !named.isDirectory())
    return { path: output, isStream: true }
  const isLink = named !== undefined && (await lstat(resolve(output))).isSymbolicLink()
  const chosen = isLink ? await realpath(output) : resolve(output || name)
  // The runtime has replaced such bytes in the arguments and in the working directory.
  if ((output === '' ? dirname(chosen) : chosen).includes('\ufffd'))
    throw new ExitError(`error : the path ${chosen} is not valid UTF-8. Choose another one with --output.`)
  const path = type !== 'directory' && named?.isDirectory() === true ? join(chosen, name) : chosen
  await mkdir(dirname(path), { recursive: true }).catch((error: unknown) => {
    throw ExitError.during('creating directory', explainSystemError(error, 'mkdir', dirname(path)))
  })
  return { path }
}
