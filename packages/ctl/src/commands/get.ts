import { arg, bool, ExitError, LiveLine, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { CtlCommand } from '../command.ts'
import { isEncrypted, isPackedDirectory, peek } from '../encryption/format.ts'
import { EXIT } from '../exit-status.ts'
import { readArchive } from '../get/archive.ts'
import { prepareTarget, saveFile, saveLink, unpackDirectory } from '../get/unpack.ts'
import { keyFileFlag } from '../arguments/flags.ts'
import { readContentPath } from '../arguments/parse.ts'
import { TransferLine } from '../transfer-line.ts'

const STDOUT = '-'

/** Permissions of decrypted content. */
const PRIVATE_FILE = 0o600
const PRIVATE_DIRECTORY = 0o700

const flags = {
  output: string({ char: 'o', summary: 'path to write to, or - for standard output' }),
  archive: bool({ char: 'a', summary: 'write a TAR archive. Implies --no-decrypt' }),
  'no-decrypt': bool({ summary: 'save encrypted content without decrypting it' }),
  'key-file': keyFileFlag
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
download fails, the partial result is removed.

For safety, the command removes setuid, setgid and sticky bits from downloaded
files. It creates symbolic links without checking their targets. However, it
never writes files through a symbolic link, except for a link that you pass as
--output.

Use a peer and a connection that you trust. The command does not verify that
the content matches its CID, because it leaves that check to the peer. The
command also does not limit the download size.

If the content is an age file, such as the result of "add --encrypt", the
command decrypts it with your key. Only you can read the saved file or
directory. With "--output -", an encrypted directory is written as a TAR
archive. Check the exit status, because standard output may be incomplete.

For erasure-coded content, the peer reconstructs missing shards during the
download. "ecget" is an alias for this command.
`
  static override usage = '<CID>[/path]'
  static override flags = flags
  static override args = {
    path: arg({ required: true, description: 'CID, @ALIAS or /ipns/NAME, with an optional path below it' })
  }

  async run(): Promise<number> {
    const { args, flags } = this.input(GetCommand)
    if (args.path === undefined) throw new ExitError('error : specify a CID or path')
    const path = readContentPath(args.path)
    return this.ask(async (client) => {
      const stop = new AbortController()
      const onInterrupt = (): void => stop.abort(new ExitError('', EXIT.interrupted))
      process.once('SIGINT', onInterrupt)
      try {
        await this.#save(client, path, flags, stop.signal)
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

  async #save(client: ClusterClient, path: string, flags: Flags, signal: AbortSignal): Promise<void> {
    const { output, archive } = flags
    const name = path.split('/').at(-1) ?? path
    const line = new LiveLine(this.context.stderr)
    const bytes = withProgress(client.contentArchive(path, { signal }), name, line)
    try {
      if (archive) return await this.#write(output, `${name}.tar`, bytes)
      const { root, descendants } = await readArchive(bytes)
      const { type = 'file', mode, linkname = '' } = root.header
      if (type === 'file') {
        const content = await peek(root.body)
        if (isEncrypted(content) && !flags['no-decrypt']) return await this.#decrypt(name, content, flags)
        return await this.#write(output, name, content, mode)
      }
      if (type !== 'directory' && type !== 'symlink')
        throw new ExitError(`error : ${name} is not a file, directory or symbolic link`)
      if (output === STDOUT)
        throw new ExitError(`error : ${name} is not a file. To write it to standard output, add --archive.`)
      if (type === 'symlink') await saveLink(output, name, linkname)
      else await unpackDirectory(await prepareTarget(output, name, true), descendants)
    } finally {
      line.clear()
    }
  }

  async #decrypt(name: string, ciphertext: AsyncIterable<Uint8Array>, flags: Flags): Promise<void> {
    const { output, 'key-file': keyFile } = flags
    const { decrypt, hasKeyFile, readKeyFile } = await import('../encryption/index.ts')
    if (!hasKeyFile(this.context, keyFile)) {
      throw new ExitError(`error : ${name} is encrypted, but you have no key file`, 1, {
        hints: ['Select a key with --key-file, or save the encrypted file with --no-decrypt.']
      })
    }
    const plaintext = await peek(decrypt(ciphertext, await readKeyFile(this.context, keyFile)))
    if (output === STDOUT || !isPackedDirectory(plaintext)) return this.#write(output, name, plaintext, PRIVATE_FILE)
    const { root, descendants } = await readArchive(plaintext)
    if (root.header.type !== 'directory') {
      throw new ExitError('error : the encrypted archive has no root directory. To inspect it, use "--output -".')
    }
    await unpackDirectory(await prepareTarget(output, name, true), descendants, PRIVATE_DIRECTORY)
  }

  async #write(output: string, name: string, content: AsyncIterable<Uint8Array>, mode?: number): Promise<void> {
    if (output !== STDOUT) return saveFile(output, name, content, mode)
    for await (const bytes of content) this.context.stdout.writeBytes?.(bytes)
  }
}

async function* withProgress(
  source: AsyncIterable<Uint8Array>,
  name: string,
  line: LiveLine
): AsyncGenerator<Uint8Array> {
  const transfer = new TransferLine(line, undefined)
  let bytes = 0
  for await (const chunk of source) {
    bytes += chunk.length
    transfer.show({ name, bytes })
    yield chunk
  }
}
