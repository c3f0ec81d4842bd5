import { bool, ExitError, LiveLine, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { FileInfo } from '@ipfs-cluster/api'
import { recordSeen } from '../alias/seen.ts'
import { CtlCommand } from '../command.ts'
import { isAgeFile, isEncrypted, peek } from '../encryption/format.ts'
import { EXIT } from '../exit-status.ts'
import { readArchive } from '../get/archive.ts'
import type { Archive } from '../get/archive.ts'
import { locate, pathArg } from '../get/locate.ts'
import { MIN_RESUMABLE } from '../get/resume.ts'
import { mtimeOf, prepareTarget, resumeFile, saveFile, saveLink, unpackDirectory } from '../get/unpack.ts'
import { readContentPath } from '../arguments/parse.ts'
import { TransferLine } from '../transfer-line.ts'
import type { WriteOptions } from '../write-file.ts'

const STDOUT = '-'

/** Permissions of decrypted content. */
const PRIVATE_FILE = 0o600

const flags = {
  output: string({ char: 'o', summary: 'path to write to, or - for standard output' }),
  tar: bool({ summary: 'write a TAR archive. Implies --no-decrypt' }),
  'no-decrypt': bool({ summary: 'save encrypted content without decrypting it' })
}

type Flags = FlagValues<typeof flags>

export class GetCommand extends CtlCommand {
  static override summary = 'Download a file or directory from the cluster'
  static override description = `
Downloads content through the contacted peer, which fetches it from other
peers if necessary. By default, the content is saved in the current directory
and named after its CID or the last path segment. Use --output to choose
another path, or "--output -" to write a file to standard output.

If you download a file, it overwrites any file at the output path. If you
download a directory, the output path must be a new or empty directory. If the
download fails, the partial result is removed, except for a large unencrypted
file: run the command again to resume it.

The command restores stored modes and times, but not owners. For safety, it
applies your umask, removes setuid, setgid and sticky bits, and keeps directories
writable. It creates symbolic links without checking their targets. However, it
never writes through a symbolic link, except for one that you pass as --output.

Use a peer and a connection that you trust. The command does not verify that
the content matches its CID, because it leaves that check to the peer. The
command also does not limit the download size, or check the part that it resumes.

The command decrypts an age file, an encrypted directory or a path inside it
with your key. Only you can read the result, unless the directory was added
with --archive. With "--output -", check the exit status, because standard
output may be incomplete.

For erasure-coded content, the peer reconstructs missing shards during the
download.
`
  static override usage = '<CID>[/path]'
  static override flags = flags
  static override args = { path: pathArg }

  async run(): Promise<number> {
    const { args, flags } = this.input(GetCommand)
    if (args.path === undefined) throw new ExitError('error : specify a CID or path')
    const path = readContentPath(args.path)
    return this.ask(async (client) => {
      const stop = new AbortController()
      const onInterrupt = (): void => stop.abort(new ExitError('', EXIT.interrupted))
      process.once('SIGINT', onInterrupt)
      try {
        const saved = await this.#save(client, path, flags, stop.signal)
        // A part of a version is no basis for the next one.
        const [, alias] = /^@([^/]+?)(?:@[^@:/]+)?$/.exec(path) ?? []
        if (alias !== undefined && saved !== undefined) await recordSeen(client, this.context, alias, saved)
      } catch (error) {
        // Ctrl-C takes precedence over the error that it causes. Incomplete files are removed by now.
        stop.signal.throwIfAborted()
        throw error
      } finally {
        process.off('SIGINT', onInterrupt)
        stop.abort()
      }
    })
  }

  /** @returns the path with its name resolved to a CID, unless the content was saved as an archive */
  async #save(client: ClusterClient, path: string, flags: Flags, signal: AbortSignal): Promise<string | undefined> {
    const name = path.split('/').at(-1) ?? path
    const line = new LiveLine(this.context.stderr)
    const track = progressTracker(name, line)
    try {
      if (flags.tar) {
        await this.#write(flags.output, `${name}.tar`, track(client.contentArchive(path, { signal })))
        return undefined
      }
      const location = await locate(client, path, { decrypts: !flags['no-decrypt'], signal })
      if (location.isEncrypted) {
        const { EncryptedPath } = await import('../encryption/index.ts')
        const opened = await EncryptedPath.open(client, this.context, {
          ...location,
          keyFile: this.context.globals['key-file'],
          signal
        })
        await this.#unpack(name, opened.archive(track), { ...flags, 'no-decrypt': true })
        return location.root
      }
      if (!(await this.#resume(client, location, { ...flags, name, line, signal })))
        await this.#unpack(name, await readArchive(track(client.contentArchive(location.path, { signal }))), flags)
      return location.path
    } finally {
      line.clear()
    }
  }

  /** @returns false if the content cannot be resumed */
  async #resume(
    client: ClusterClient,
    { path, info }: { path: string; info: FileInfo },
    { output, name, line, signal, ...flags }: Flags & { name: string; line: LiveLine; signal: AbortSignal }
  ): Promise<boolean> {
    const { size, mode, mtime } = info
    if (size < MIN_RESUMABLE || output === STDOUT) return false
    if (!flags['no-decrypt'] && (await isAgeFile(client, path, signal))) return false
    return resumeFile(output, name, {
      cid: String(info.cid),
      size,
      mode,
      mtime: mtime.isZero ? undefined : String(Number(mtime.toUnixNanoseconds() / 1000n) / 1e6),
      read: (offset) => progressTracker(name, line, size - offset)(client.content(path, { offset, signal })),
      onInterrupted: (partial) => {
        line.clear()
        this.context.stderr.write(`Kept ${partial}. To resume the download, run the command again.\n`)
      }
    })
  }

  async #unpack(name: string, archive: Archive, flags: Flags): Promise<void> {
    const { output } = flags
    const { header, body } = archive.root
    const { type = 'file', mode, linkname = '' } = header
    if (type === 'file') {
      const content = await peek(body)
      if (!isEncrypted(content) || flags['no-decrypt'])
        return this.#write(output, name, content, { mode, mtime: mtimeOf(header) })
      const { decrypt, requireKeyFile } = await import('../encryption/index.ts')
      const plaintext = await peek(
        decrypt(content, await requireKeyFile(this.context, this.context.globals['key-file'], name))
      )
      return this.#write(output, name, plaintext, { mode: PRIVATE_FILE })
    }
    if (type !== 'directory' && type !== 'symlink')
      throw new ExitError(`error : ${name} is not a file, directory or symbolic link`)
    if (output === STDOUT)
      throw new ExitError(`error : ${name} is not a file. To write it to standard output, add --tar.`)
    if (type === 'symlink') await saveLink(output, name, linkname)
    else await unpackDirectory(await prepareTarget(output, name, true), archive)
  }

  async #write(
    output: string,
    name: string,
    content: AsyncIterable<Uint8Array>,
    metadata?: WriteOptions
  ): Promise<void> {
    if (output !== STDOUT) return saveFile(output, name, content, metadata)
    for await (const bytes of content) this.context.stdout.writeBytes?.(bytes)
  }
}

/** Returns a function that adds the bytes of a stream to the progress. */
function progressTracker(
  name: string,
  line: LiveLine,
  total?: number
): (source: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array> {
  const transfer = new TransferLine(line, total)
  let bytes = 0
  return async function* (source) {
    for await (const chunk of source) {
      bytes += chunk.length
      transfer.show({ name, bytes })
      yield chunk
    }
  }
}
