import { bool, ExitError, string } from '@ipfs-cluster/cli-kit'
import { pathArg, readerFlags } from '../arguments/content.ts'
import { refuseTogether } from '../arguments/flags.ts'
import { readContentPath } from '../arguments/parse.ts'
import { CtlCommand } from '../command.ts'
import { EXIT } from '../exit-status.ts'

export class GetCommand extends CtlCommand {
  static override summary = 'Download or restore a file or directory'
  static override description = `
Downloads content through the contacted peer, and verifies it against its CID.
By default, the content is saved in the current directory and named after its
CID, its alias or the last path segment. Use --output to choose another path,
or "--output -" to write a file to standard output.

The command writes into an existing directory, and keeps its owner, its mode and
its other files. It deletes nothing. If a file differs or cannot be restored,
the command prints its path, goes on with the others, and exits with status 5.
Run it again to download only what is missing. Until it has written every path
of a complete version, "add --alias" refuses the directory.

If you have added an alias from the directory or downloaded it there, a newer
version updates the files that have changed only in the alias. The command keeps
your own changes and deletions, and lists both kinds. In a directory that was
replaced, it writes each missing file. It keeps the files of its own
configuration directory.

The command restores stored modes and times. If it cannot set one, it keeps the
file, reports the count, and exits with status 5. Without --archive, it applies
your umask, and keeps directories writable. With --archive, it also restores the
sticky and setgid bits of directories. It restores no other special bits, and no
ACLs. If the file system cannot tell two names apart, one of them fails, even
with --force.

The command creates symbolic links without checking their targets. However, it
never writes through a symbolic link, except for one that you pass as --output.
It does not limit the download size.

The command decrypts with your key. To decrypt a single age file, name it by its
CID. Only you can read the result, unless the directory was added
with --archive. With "--output -", check the exit status, because standard
output may be incomplete. The command refuses an encrypted version of an alias
unless your key has written it for that alias.

With --car, the content can have any codec, such as dag-cbor. The command checks
that the DAG is complete. "add --format car" and "ipfs dag import" read the file.

For erasure-coded content, the peer reconstructs missing shards during the
download.
`
  static override usage = '<CID>[/path]'
  static override flags = {
    output: string({ char: 'o', summary: 'path to write to, or - for standard output' }),
    archive: bool({ summary: 'restore exact modes, and as root the numeric owners of an encrypted snapshot' }),
    force: bool({ summary: 'replace files that differ, even if no version has their content' }),
    ...readerFlags,
    tar: bool({ summary: 'write a TAR archive. Implies --no-decrypt' }),
    car: bool({ summary: 'write the blocks of any DAG as a CAR file. Implies --no-decrypt' }),
    'no-decrypt': bool({ summary: 'save encrypted content without decrypting it' })
  }
  static override args = { path: pathArg }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(GetCommand)
    if (args.path === undefined) throw new ExitError('error : specify a CID or path')
    if (flags.car) refuseTogether(given, 'car', ['tar', 'archive', 'encrypt'])
    const path = readContentPath(args.path)
    const { locate } = await import('../get/locate.ts')
    const save = flags.car ? (await import('../get/car.ts')).saveCar : (await import('../get/save.ts')).save
    return this.ask(async (client, _output, hosts) => {
      const stop = new AbortController()
      const onInterrupt = (): void => stop.abort(new ExitError('', EXIT.interrupted))
      process.once('SIGINT', onInterrupt)
      try {
        const options = { ...flags, hosts, isRaw: flags.tar || flags['no-decrypt'], signal: stop.signal }
        const location = await locate(client, this.context, path, options)
        await save(client, this.context, location, { ...options, name: location.path.at(-1) ?? rootName(path) })
      } catch (error) {
        // Ctrl-C takes precedence over the error that it causes.
        stop.signal.throwIfAborted()
        throw error
      } finally {
        process.off('SIGINT', onInterrupt)
        stop.abort()
      }
    })
  }
}

/** The name for a whole CID, IPNS name or alias: `@alice:photos@7` is saved as `photos@7`. */
function rootName(path: string): string {
  const [first = path, second = path] = path.split('/')
  return first === 'ipns' ? second : first.replace(/^@(.*:)?/, '')
}
