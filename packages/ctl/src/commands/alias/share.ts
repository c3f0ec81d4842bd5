import { bool } from '@ipfs-cluster/cli-kit'
import { aliasArg, memberFlag, readAliasName, readMember } from '../../alias/arguments.ts'
import { aliasPrinter } from '../../alias/printers.ts'
import { CtlCommand } from '../../command.ts'

export class AliasShareCommand extends CtlCommand {
  static override summary = 'Share an alias with another user'
  static override description = `
Lets another user read all versions of your alias, as OWNER:NAME. With --write,
they can also add versions, which count toward your quota. Writers can use --if
to avoid overwriting each other.

From now on, "add --encrypt" on this machine also encrypts the alias for that
user. They cannot decrypt earlier versions, so add a new one. A change of
recipients uploads all files again, which needs quota for their full size.
`
  static override args = { alias: aliasArg }
  static override flags = { with: memberFlag, write: bool({ summary: 'also let the user add versions' }) }

  async run(): Promise<number> {
    const { args, flags } = this.input(AliasShareCommand)
    const [name, user] = [readAliasName(args.alias), readMember(flags.with)]
    const { confirmRecipient } = await import('../../encryption/index.ts')
    return this.ask(async (client, output) => {
      const alias = await client.aliases.share(name, user, { write: flags.write })
      await confirmRecipient(this.context, alias, name, user)
      output.print(aliasPrinter, alias)
    })
  }
}
