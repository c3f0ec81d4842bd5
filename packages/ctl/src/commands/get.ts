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
  static override summary = 'Save a file or directory of the cluster'
  static override description = `
Any peer can send the content, whichever peers have it. The file or directory is saved in the
current directory, with the last name of the path or the CID as its name, or at --output.
"--output -" writes a file to standard output.

Incomplete files and directories are removed. A file replaces an existing one; a directory must not
exist, or be empty. Setuid, setgid and sticky bits are dropped. Symbolic links are created as
they are stored, and can point anywhere. They are not followed, unless --output names one.

The peer verifies each block against its CID. This command does not verify the content again,
so use a peer and a connection that you trust. It does not limit the size of the content.

Lost shards of erasure-coded content are rebuilt on the way. "ecget" is an alias.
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
    const { argv, flags } = this.input(GetCommand)
    const [text] = argv
    if (text === undefined || argv.length > 1) throw new ExitError('error : need one CID or path')
    const path = readContentPath(text)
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
        throw new ExitError(`error : ${name} is not a file: add --archive to write it to standard output`)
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
