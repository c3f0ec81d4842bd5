import { escapeBytes, escapeControls } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { arg, ExitError } from '@ipfs-cluster/cli-kit'
import { openSnapshot } from '@ipfs-cluster/snapshots/run'
import type { Difference, Tree } from '@ipfs-cluster/snapshots/tree'
import { aliasArg, readAliasName } from '../../alias/arguments.ts'
import { readerFlags } from '../../arguments/content.ts'
import { CtlCommand } from '../../command.ts'
import { locateVersion } from '../../get/locate.ts'
import { sessionOf } from '../../get/session.ts'
import type { Printer } from '../../output/printer.ts'

const MARKS = { added: '+', removed: '-', modified: 'M' }

const differencePrinter: Printer<Difference> = {
  json: ({ change, path }) => ({ change, path: escapeBytes(path) }),
  text: ({ change, path }) => `${MARKS[change]} ${escapeControls(escapeBytes(path))}\n`
}

export class AliasDiffCommand extends CtlCommand {
  static override summary = 'List the paths that differ between two versions'
  static override description = `
Prints each path that was added (+), removed (-) or modified (M). A new mode or
time also modifies a file, but the rounding of a time by "get" does not. By
default, the command compares the current version with the one before it.
`
  static override usage = '<alias> [<from> [<to>]]'
  static override flags = readerFlags
  static override args = {
    alias: aliasArg,
    from: arg({ description: 'number or ID of the earlier version' }),
    to: arg({ description: 'number or ID of the later version. Defaults to the current one' })
  }

  async run(): Promise<number> {
    const { args, flags } = this.input(AliasDiffCommand)
    const name = readAliasName(args.alias)
    return this.ask(async (client, output, hosts) => {
      const from = args.from ?? previousOf(await client.aliases.get(name))
      const session = sessionOf(this.context, hosts)
      const open = (version: string | undefined): Promise<Tree> =>
        openSnapshot(client, { ...session, ...locateVersion(this.context, flags, name, version) })
      const before = await open(from)
      const after = await open(args.to)
      await output.printEach(differencePrinter, after.changesSince(before))
    })
  }
}

function previousOf({ name, versions }: Alias): string {
  const previous = versions.find(({ state }) => state === 'previous')
  if (previous === undefined) throw new ExitError(`error : the alias ${escapeControls(name)} has no previous version`)
  return previous.version
}
