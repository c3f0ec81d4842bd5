import { arg, bool, ExitError, LiveLine, string } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { CtlCommand } from '../command.ts'
import { EXIT } from '../exit-status.ts'
import { readArchive } from '../get/archive.ts'
import { prepareTarget, saveFile, saveLink, unpackDirectory } from '../get/unpack.ts'
import { readContentPath } from '../arguments/parse.ts'
import { TransferLine } from '../transfer-line.ts'

const STDOUT = '-'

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

For erasure-coded content, the peer reconstructs missing shards during the
download. "ecget" is an alias for this command.
`
  static override usage = '<CID>[/path]'
  static override flags = {
    output: string({ char: 'o', summary: 'path to write to, or - for standard output' }),
    archive: bool({ char: 'a', summary: 'write a TAR archive' })
  }
  static override args = {
    path: arg({ required: true, description: 'CID or /ipns/NAME, with an optional path below it' })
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

  async #save(
    client: ClusterClient,
    path: string,
    { output, archive }: { output: string; archive: boolean },
    signal: AbortSignal
  ): Promise<void> {
    const name = path.split('/').at(-1) ?? path
    const line = new LiveLine(this.context.stderr)
    const bytes = withProgress(client.contentArchive(path, { signal }), name, line)
    try {
      if (archive) return await this.#write(output, `${name}.tar`, bytes)
      const entries = readArchive(bytes)[Symbol.asyncIterator]()
      const first = await entries.next()
      if (first.done === true) throw new ExitError('error : the peer sent an empty archive')
      const { header, body } = first.value
      const { type = 'file', mode, linkname = '' } = header
      if (type === 'file') return await this.#write(output, name, body, mode)
      if (type !== 'directory' && type !== 'symlink')
        throw new ExitError(`error : ${name} is not a file, directory or symbolic link`)
      if (output === STDOUT)
        throw new ExitError(`error : ${name} is not a file. To write it to standard output, add --archive.`)
      if (type === 'symlink') await saveLink(output, name, linkname)
      else await unpackDirectory(await prepareTarget(output, name, true), { [Symbol.asyncIterator]: () => entries })
    } finally {
      line.clear()
    }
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
