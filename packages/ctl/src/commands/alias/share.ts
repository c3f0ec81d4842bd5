import { shellWord } from '@ipfs-cluster/api'
import { bool, ExitError } from '@ipfs-cluster/cli-kit'
import { findAlias } from '@ipfs-cluster/snapshots/run'
import { isKey, splitAliasName } from '@ipfs-cluster/snapshots/trust'
import { aliasArg, readAliasName } from '../../alias/arguments.ts'
import { readUser, userArg } from '../../arguments/access.ts'
import { refuseTogether } from '../../arguments/flags.ts'
import { CtlCommand } from '../../command.ts'
import { isPersonalKey } from '../../get/keys.ts'
import { aliasRecord } from '../../get/session.ts'
import { aliasPrinter } from '../../output/alias.ts'

export class AliasShareCommand extends CtlCommand {
  static override summary = 'Share an alias with another user'
  static override description = `
Lets another user read all versions of your alias, as OWNER:NAME. With --write,
they can also add versions, which count toward your quota. Writers can use --if
to avoid overwriting each other.

For a reader, "add --encrypt" on this machine also encrypts the alias for their
key from now on. They cannot decrypt earlier versions, so add a new one. A change
of recipients uploads all files again, which needs quota for their full size.

The writers of an encrypted alias share a key file instead, which is made for
that alias alone. Never give away your personal key. Once you cancel a writer or
make them a reader, "add" and edits refuse that key on every machine. Move to a
new key file, as the refusal describes.

After --cancel, new versions are not encrypted for a reader, even if you have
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
      const before = flags.write ? undefined : await findAlias(client, name)
      const alias = flags.cancel
        ? await client.aliases.unshare(name, user)
        : await client.aliases.share(name, user, { write: flags.write })
      const access = flags.write ? 'write' : 'read'
      const record = aliasRecord(this.context, hosts, name)
      const wasWriter = before?.writers.includes(user) === true
      await record.share(user, flags.cancel ? 'none' : access, alias.name, wasWriter)
      output.print(aliasPrinter, alias)
      output.end()
      if (alias.encrypt !== true || !(flags.write || wasWriter)) return
      const { keyFile } = await record.read()
      if (flags.write && keyFile !== undefined && !isPersonalKey(this.context, keyFile))
        return void this.context.stderr.write(
          `Give ${user} a copy of ${keyFile}, if you use it only for this alias. They pass it to --key-file.\n`
        )
      if (!flags.write && alias.formerWriters?.some((each) => each.name === user) !== true)
        this.context.stderr.write(
          'warning: the peer is too old to record that, so only this machine refuses the key.\n'
        )
      const file = `${splitAliasName(name).name}-${flags.write ? 'shared' : 'new'}.key`
      const steps = `After a successful "add", run "ipfs-cluster-ctl key add --key-file ${shellWord(file)}". Then run "add" with "--key-file ${shellWord(file)}" from now on, and once with --force.`
      this.context.stderr.write(
        flags.write
          ? `${user} needs a key file that is made for this alias, never your personal one. ${steps} Give that file to ${user}.\n`
          : `${user} has the key of this alias, so "add" is refused until you move to a new key file. Run "ipfs-cluster-ctl key add --key-file ${shellWord(file)}". Then run "add" with "--key-file ${shellWord(file)}" from now on. Give that file to the other writers.\n`
      )
    })
  }
}
