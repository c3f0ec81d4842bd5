import { aliasArg, memberFlag, readAliasName, readMember } from '../../alias/arguments.ts'
import { aliasPrinter } from '../../alias/printers.ts'
import { CtlCommand } from '../../command.ts'

export class AliasUnshareCommand extends CtlCommand {
  static override summary = 'Stop sharing an alias with another user'
  static override description = `
Withdraws the access of a user, and stops encrypting new versions for them.
They can still pin and decrypt the earlier versions whose CIDs they have.
`
  static override args = { alias: aliasArg }
  static override flags = { with: memberFlag }

  async run(): Promise<number> {
    const { args, flags } = this.input(AliasUnshareCommand)
    const [name, user] = [readAliasName(args.alias), readMember(flags.with)]
    const { forgetRecipient } = await import('../../encryption/index.ts')
    return this.ask(async (client, output) => {
      const alias = await client.aliases.unshare(name, user)
      await forgetRecipient(this.context, alias.name, user)
      output.print(aliasPrinter, alias)
    })
  }
}
