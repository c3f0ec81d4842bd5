import { aliasArg, readAliasName } from '../../alias/arguments.ts'
import { aliasLogPrinter } from '../../alias/printers.ts'
import { CtlCommand } from '../../command.ts'

export class AliasShowCommand extends CtlCommand {
  static override summary = 'Show the versions of an alias'
  static override description = `
Lists the versions, newest first. If a version is pending or has failed, the
command prints the reason.
`
  static override args = { alias: aliasArg }

  async run(): Promise<number> {
    const name = readAliasName(this.input(AliasShowCommand).args.alias)
    return this.ask(async (client, output) => output.print(aliasLogPrinter, await client.aliases.get(name)))
  }
}
