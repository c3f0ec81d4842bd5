import { aliasArg, readAliasName } from '../../alias/arguments.ts'
import { CtlCommand } from '../../command.ts'

export class AliasRmCommand extends CtlCommand {
  static override summary = 'Remove an alias with all of its versions'
  static override description = `
Removes an alias. Its content is unpinned after a grace period, unless another
alias, a user or an operator has pinned it too.
`
  static override args = { alias: aliasArg }

  async run(): Promise<number> {
    const name = readAliasName(this.input(AliasRmCommand).args.alias)
    return this.ask(async (client) => {
      await client.aliases.remove(name)
      this.context.stderr.write(`Removed the alias "${name}".\n`)
    })
  }
}
