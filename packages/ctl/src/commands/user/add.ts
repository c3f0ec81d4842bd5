import { givenSettings, ignoredSettingsWarning, readUser, userArg, userFlags } from '../../arguments/access.ts'
import { CtlCommand } from '../../command.ts'
import { userPrinter } from '../../output/access.ts'

export class UserAddCommand extends CtlCommand {
  static override summary = 'Add a user'
  static override description = `
Adds a user to the cluster. Users have no password, so run
"token add --user NAME" next. The role determines what the user can do:

  - user: manage their own pins within their quotas (default)
  - viewer: list all pins and peers, and check the health of the cluster
  - operator: also change any pin, read content and logs, and drain peers
  - admin: also manage users, and add and remove peers

Quotas and policies apply only to the role "user". By default, the user can have
100,000 pins of any size, with 100 of them in progress.
`
  static override flags = userFlags
  static override args = { name: userArg }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(UserAddCommand)
    const name = readUser(args.name)
    const settings = givenSettings(flags, given)
    return this.ask(async (client, output) => {
      const user = await client.access.addUser(name, settings)
      output.print(userPrinter, user)
      this.context.stderr.write(ignoredSettingsWarning(user, settings))
    })
  }
}
