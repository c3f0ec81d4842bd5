import { aliasPrinter } from '../../output/alias.ts'
import { CtlCommand } from '../../command.ts'

export class AliasLsCommand extends CtlCommand {
  static override summary = 'List the aliases'
  static override description = `
Lists each alias with its current version. The alias of a user is listed as
USER:NAME.
`

  async run(): Promise<number> {
    this.input(AliasLsCommand)
    return this.ask(async (client, output) => output.printEach(aliasPrinter, await client.aliases.list()))
  }
}
