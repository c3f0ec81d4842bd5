import { Readable } from 'node:stream'
import { bool } from '@ipfs-cluster/cli-kit'
import { readUser, userArg } from '../../arguments/access.ts'
import { CtlCommand } from '../../command.ts'
import { creationPrinter, invitedPeersWarning } from '../../output/access.ts'

export class UserRmCommand extends CtlCommand {
  static override summary = 'Remove a user'
  static override description = `
Removes a user and invalidates all of their tokens. You cannot undo the
removal or reuse the name. If the user was a writer of an encrypted alias, its
owner must move to a new key file.

The command lists the tokens, users, public keys and webhooks that the user has
created for others, directly or with a token that they issued. An administrator
could keep access through those. To revoke them, pass --revoke. The listed users
keep their accounts and pins. The command also lists the peers that the user has
invited. Revoke those with "peers rm --revoke".

The content of the user stays pinned unless you pass --unpin. To use either
flag later, run the command again.
`
  static override flags = {
    unpin: bool({ summary: 'also remove the pin requests of the user' }),
    revoke: bool({ summary: 'also revoke the tokens, public keys and webhooks that the user has created' })
  }
  static override args = { name: userArg }

  async run(): Promise<number> {
    const { args, flags } = this.input(UserRmCommand)
    const name = readUser(args.name)
    const { unpin, revoke } = flags
    return this.ask(async (client, output) => {
      const created = await client.access.removeUser(name, { unpin, revoke })
      const pins = unpin ? ' and their pin requests' : '. To also remove their pin requests, add --unpin'
      this.context.stderr.write(`Removed ${name}${pins}.\n`)
      if (created.length === 0) return
      await output.printEach(creationPrinter, Readable.from(created.toSorted((a, b) => a.kind.localeCompare(b.kind))))
      output.flush()
      if (created.some(({ kind }) => kind !== 'user' && kind !== 'peer')) {
        this.context.stderr.write(
          revoke
            ? 'Revoked the listed entries, except for users and peers. Create new tokens for those who need them.\n'
            : `${name} created the listed entries, and may still have access through them. To revoke them, add --revoke.\n`
        )
      }
      if (created.some(({ kind }) => kind === 'user'))
        this.context.stderr.write(`The listed users keep the roles that ${name} gave them. Check each role.\n`)
      this.context.stderr.write(invitedPeersWarning(name, created))
    })
  }
}
