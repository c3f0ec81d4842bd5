import { bool } from '@ipfs-cluster/cli-kit'
import { readUser, userArg } from '../../arguments/access.ts'
import { CtlCommand } from '../../command.ts'

export class UserRmCommand extends CtlCommand {
  static override summary = 'Remove a user'
  static override description = `
Removes a user and invalidates all of their tokens. You cannot undo the
removal or reuse the name.

The content of the user stays pinned unless you pass --unpin. To unpin it
later, run the command again with that flag.
`
  static override flags = { unpin: bool({ summary: 'also remove the pin requests of the user' }) }
  static override args = { name: userArg }

  async run(): Promise<number> {
    const { args, flags } = this.input(UserRmCommand)
    const name = readUser(args.name)
    return this.ask(async (client) => {
      await client.access.removeUser(name, { unpin: flags.unpin })
      const pins = flags.unpin ? ' and their pin requests' : '. To also remove their pin requests, add --unpin'
      this.context.stderr.write(`Removed ${name}${pins}.\n`)
    })
  }
}
