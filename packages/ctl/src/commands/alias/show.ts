import { aliasArg, readAliasName } from '../../alias/arguments.ts'
import { aliasLogPrinter } from '../../output/alias.ts'
import { CtlCommand } from '../../command.ts'

export class AliasShowCommand extends CtlCommand {
  static override summary = 'List the snapshots or deployments that an alias keeps'
  static override description = `
Lists the versions, newest first, with the size of each, the bytes that it adds
to the one before it, and the retention rules that keep it. If a version is
pending or has failed, the command prints the reason.

An edit changes one path. A fork is an edit that the newest version lacks, as
after a partition. It is kept until you remove it.

To restore version 7, run "get @NAME@7".
`
  static override args = { alias: aliasArg }

  async run(): Promise<number> {
    const name = readAliasName(this.input(AliasShowCommand).args.alias)
    return this.ask(async (client, output) => output.print(aliasLogPrinter, await client.aliases.get(name)))
  }
}
