import { cidToText, FileInfo } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { openSnapshot } from '@ipfs-cluster/snapshots/run'
import { pathArg, readerFlags } from '../arguments/content.ts'
import { readContentPath } from '../arguments/parse.ts'
import { CtlCommand } from '../command.ts'
import { locate } from '../get/locate.ts'
import { sessionOf } from '../get/session.ts'
import type { Columns, Printer } from '../output/printer.ts'
import { shortTime, sizeOf } from '../output/text/humanize.ts'

const COLUMNS: Columns = { MODE: 'fixed', SIZE: 'fixed', MODIFIED: 'optional', NAME: 'id', CID: 'wide' }

const TYPE_LETTERS = { file: '-', directory: 'd', symlink: 'l' }

const filePrinter: Printer<FileInfo> = {
  json: FileInfo.toJSON,
  view({ name, cid, type, size, mode, mtime, target }) {
    const permissions = 'rwxrwxrwx'.replace(/./g, (letter, i: number) => ((mode & (0o400 >> i)) === 0 ? '-' : letter))
    const label = { file: name, directory: `${name}/`, symlink: `${name} -> ${target}` }[type]
    const row = [TYPE_LETTERS[type] + permissions, type === 'file' ? sizeOf(size) : '', shortTime(mtime), label]
    return [{ columns: COLUMNS, rows: [[...row, cid === undefined ? '' : cidToText(cid)]] }]
  }
}

export class LsCommand extends CtlCommand {
  static override summary = 'List the files of a directory in the cluster'
  static override description = `
Lists the entries of a directory with their modes, sizes and times, or describes
a single file. It decrypts the names in an encrypted directory with your key.
It warns if the version is incomplete. To include CIDs, use "--enc wide".
To list pins, use "pin ls".
`
  static override usage = '<CID>[/path]'
  static override flags = readerFlags
  static override args = { path: pathArg }

  async run(): Promise<number> {
    const { args, flags } = this.input(LsCommand)
    if (args.path === undefined) throw new ExitError('error : specify a CID or path')
    const path = readContentPath(args.path)
    return this.ask(async (client, output, hosts) => {
      const location = await locate(client, this.context, path, flags)
      const tree = await openSnapshot(client, { ...sessionOf(this.context, hosts), ...location })
      await output.printEach(filePrinter, tree.list(location.path, { lazyCids: true }))
    })
  }
}
