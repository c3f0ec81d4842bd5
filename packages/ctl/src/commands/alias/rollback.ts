import { LiveLine, string } from '@ipfs-cluster/cli-kit'
import { aliasArg, readAliasName, waitFlags } from '../../alias/arguments.ts'
import { aliasPrinter } from '../../alias/printers.ts'
import { waitForAlias } from '../../alias/wait.ts'
import { CtlCommand } from '../../command.ts'

export class AliasRollbackCommand extends CtlCommand {
  static override summary = 'Return an alias to an earlier version'
  static override description = `
Adds a version with the content of the previous one. A second rollback
therefore undoes the first. To go back further, pass a version from "alias log"
to --to. To cancel a pending deployment, pass the current version.

The alias switches at once if the content still has its minimum number of
replicas. It stops following a name.
`
  static override args = { alias: aliasArg }
  static override flags = { to: string({ summary: 'version to return to, such as 7' }), ...waitFlags }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(AliasRollbackCommand)
    const name = readAliasName(args.alias)
    return this.ask(async (client, output) => {
      const alias = await client.aliases.rollback(name, { to: given.has('to') ? flags.to : undefined })
      const wait = { timeout: flags['wait-timeout'], line: new LiveLine(this.context.stderr) }
      output.print(aliasPrinter, flags.wait ? await waitForAlias(client, name, alias.requested, wait) : alias)
    })
  }
}
