/** Saves content at the place that the user has chosen. Import this module dynamically. */
import { lstat, mkdir, realpath, stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { escapeBytes, escapeControls } from '@ipfs-cluster/api'
import { ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { CacheStore } from '../cache/store.ts'
import { isEncrypted, peek } from '../encryption/format.ts'
import { explainSystemError } from '../system-error.ts'
import { TransferLine } from '../transfer-line.ts'
import { writeAtomically } from '../write-file.ts'
import { Failures } from '../download/failures.ts'
import type { FileItem, Sink } from '../download/interface.ts'
import type { Location } from './locate.ts'
import { PlainTree } from './plain-tree.ts'
import { Target } from './target.ts'

const STDOUT = '-'

/** Permissions of a decrypted file that has none stored. */
const PRIVATE_FILE = 0o600

/** Bytes below which a single file is downloaded again, instead of loading the journal. */
const MIN_JOURNALED = 1 << 20

export interface SaveOptions {
  /** The name of the content in an existing directory. */
  readonly name: string
  /** The path that the user gave; empty for the name in the current directory. */
  readonly output: string
  readonly force: boolean
  readonly archive: boolean
  readonly tar: boolean
  /** Value of `--key-file`. Undefined to save an age file as it is. */
  readonly keyFile: string | undefined
  readonly signal: AbortSignal
}

/** Content, before it is known where it goes. */
interface Content {
  readonly type: 'file' | 'directory' | 'symlink'
  /** Bytes of a file. */
  readonly size?: number | undefined
  readonly needsJournal?: boolean
  restore(sink: Sink, target?: Target): Promise<void>
}

/**
 * @returns the path of the content
 * @throws ExitError with the status `EXIT.incomplete` if only some entries have failed, and the error that ends a download
 */
export async function save(io: Io, location: Location, options: SaveOptions): Promise<string> {
  const name = options.tar ? `${options.name}.tar` : options.name
  const content = await contentOf(io, location, options)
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
    using journal = content.needsJournal === true ? await openJournal(io, root.path) : undefined
    const failures = new Failures(print, options.signal)
    const onKept = (path: string): void =>
      print(`Kept ${escapeControls(escapeBytes(path))}. To resume the download, run the command again.\n`)
    const target = new Target({ ...options, root: root.path, journal, failures, onBytes, onKept })
    await content.restore(target, target).catch((error: unknown) => {
      const isOfSystem = ((error as Error).cause as NodeJS.ErrnoException | undefined)?.syscall !== undefined
      throw isOfSystem && error?.constructor === Error ? ExitError.during('writing output', error) : error
    })
    target.finish()
    failures.check()
    return root.path
  } finally {
    line.clear()
  }
}

async function contentOf(io: Io, location: Location, { name, tar, archive, keyFile }: SaveOptions): Promise<Content> {
  const { download, steps, encrypted, alias } = location
  if (encrypted !== undefined) {
    const row = await encrypted.find(steps)
    return {
      type: row.type,
      size: row.type === 'file' ? row.size : undefined,
      async restore(sink, target) {
        // Only the files of a whole version can be the basis of the next one.
        using cache = steps.length === 0 && target && alias ? encrypted.openCache(alias) : undefined
        await encrypted.restore(row, sink, {
          archive,
          onFile: (path, object) => cache?.saveFile(target?.pathOf(path) ?? '', undefined, object)
        })
      }
    }
  }
  const place = await download.resolve(steps)
  if (tar) {
    const { tarOf } = await import('./tar.ts')
    return { type: 'file', restore: (sink) => sink.file({ path: '', content: tarOf(download, place, name) }) }
  }
  const node = await download.node(place)
  const size = node.type === 'file' ? node.size : undefined
  const decrypts = node.type === 'file' && keyFile !== undefined
  return {
    type: node.type,
    size,
    needsJournal: node.type === 'directory' || (size ?? 0) >= MIN_JOURNALED,
    restore: (sink) => new PlainTree(download, decrypts ? decrypting(sink, io, keyFile, name) : sink).restore(place)
  }
}

/** Decrypts a single file if it is an age file. Its bytes then have another identity in the journal. */
function decrypting(sink: Sink, io: Io, keyFile: string, name: string): Sink {
  const marked = (cid: string | undefined): string => `plaintext:${cid}`
  async function file(item: FileItem): Promise<void> {
    const content = await peek(item.content)
    if (item.offset || !isEncrypted(content)) return sink.file({ ...item, cid: marked(item.cid), content })
    const { decrypt, requireKeyFile } = await import('../encryption/index.ts')
    const plaintext = await peek(decrypt(content, await requireKeyFile(io, keyFile, name)))
    return sink.file({ path: item.path, mode: PRIVATE_FILE, content: plaintext })
  }
  return {
    plan: (path, expected) => sink.plan(path, 'cid' in expected ? { cid: marked(expected.cid) } : expected),
    directory: (item) => sink.directory(item),
    symlink: (item) => sink.symlink(item),
    fail: (path, error) => sink.fail(path, error),
    file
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
  type: Content['type']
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

async function openJournal(io: Io, root: string): Promise<CacheStore> {
  const { CacheStore } = await import('../cache/store.ts')
  // One file for all downloads of a parent directory keeps their number small.
  return new CacheStore(io, `download ${dirname(root)}`)
}
