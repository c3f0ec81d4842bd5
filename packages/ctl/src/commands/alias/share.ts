import { bool } from '@ipfs-cluster/cli-kit'
import { aliasArg, readAliasName } from '../../alias/arguments.ts'
import { LocalAlias } from '../../local-alias.ts'
import { aliasPrinter } from '../../output/alias.ts'
import { readUser, userArg } from '../../arguments/access.ts'
import { refuseTogether } from '../../arguments/flags.ts'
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

After --cancel, new versions are not encrypted for the user. They can still
pin and decrypt the earlier versions whose CIDs they have.
`
  static override args = { alias: aliasArg, user: userArg }
  static override flags = {
    write: bool({ summary: 'also let the user add versions' }),
    cancel: bool({ summary: 'stop sharing the alias with the user' })
  }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(AliasShareCommand)
    const [name, user] = [readAliasName(args.alias), readUser(args.user)]
    refuseTogether(given, 'cancel', ['write'])
    return this.ask(async (client, output, hosts) => {
      const alias = flags.cancel
        ? await client.aliases.unshare(name, user)
        : await client.aliases.share(name, user, { write: flags.write })
      // A job can use the other form of the name. The one that the peer reports must not gain a recipient.
      const bare = name.slice(name.indexOf(':') + 1)
      for (const each of new Set(flags.cancel ? [name, bare, alias.name] : [name]))
        await new LocalAlias(this.context, hosts, each).share(user, !flags.cancel)
      output.print(aliasPrinter, alias)
    })
  }
}
