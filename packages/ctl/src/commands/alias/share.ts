import { bool, ExitError } from '@ipfs-cluster/cli-kit'
import { isKey, splitAliasName, withStates } from '@ipfs-cluster/snapshots/trust'
import { aliasArg, readAliasName } from '../../alias/arguments.ts'
import { readUser, userArg } from '../../arguments/access.ts'
import { refuseTogether } from '../../arguments/flags.ts'
import { CtlCommand } from '../../command.ts'
import { LocalAlias } from '../../local-alias.ts'
import { aliasPrinter } from '../../output/alias.ts'

export class AliasShareCommand extends CtlCommand {
  static override summary = 'Share an alias with another user'
  static override description = `
Lets another user read all versions of your alias, as OWNER:NAME. With --write,
they can also add versions, which count toward your quota. Writers can use --if
to avoid overwriting each other.

From now on, "add --encrypt" on this machine also encrypts the alias for that
user. They cannot decrypt earlier versions, so add a new one. A change of
recipients uploads all files again, which needs quota for their full size.

Your key cannot authenticate the versions of another writer. To read them, pass
--allow-unauthenticated once. This machine remembers that until --cancel.

After --cancel, new versions are not encrypted for the user, even if you have
named them with --to. They can still pin and decrypt the earlier versions whose
CIDs they have.
`
  static override args = { alias: aliasArg, user: userArg }
  static override flags = {
    write: bool({ summary: 'also let the user add versions' }),
    cancel: bool({ summary: 'stop sharing the alias with the user' })
  }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(AliasShareCommand)
    const name = readAliasName(args.alias)
    const user = readUser(args.user)
    if (isKey(user) && !flags.cancel)
      throw new ExitError('error : that is a key, not a user. To encrypt for it, pass it to "add --to".')
    refuseTogether(given, 'cancel', ['write'])
    return this.ask(async (client, output, hosts) => {
      const alias = flags.cancel
        ? await client.aliases.unshare(name, user)
        : await client.aliases.share(name, user, { write: flags.write })
      // A job can use either form of the name. The name that the peer reports is untrusted, so it must not gain a
      // recipient.
      const names = flags.cancel ? [name, splitAliasName(name).name, alias.name] : [name]
      const access = flags.write ? 'writer' : 'reader'
      for (const each of new Set(names))
        await new LocalAlias(this.context, hosts, each).update((record) =>
          withStates(record, [[user, flags.cancel ? 'canceled' : access]])
        )
      output.print(aliasPrinter, alias)
    })
  }
}
