import { ExitError } from '@ipfs-cluster/cli-kit'
import { givenSettings, ignoredSettingsWarning, readUser, userArg, userFlags } from '../../arguments/access.ts'
import { CtlCommand } from '../../command.ts'
import { userPrinter } from '../../output/access.ts'

export class UserSetCommand extends CtlCommand {
  static override summary = 'Change the role, quotas or policies of a user'
  static override description = `
Changes only the settings that you specify. The change also applies to
existing tokens. Lowering a quota below the current usage removes no pins.
A new policy applies only to new pins.
`
  static override flags = userFlags
  static override args = { name: userArg }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(UserSetCommand)
    const name = readUser(args.name)
    const settings = givenSettings(flags, given)
    if (Object.keys(settings).length === 0)
      throw new ExitError('error : specify --role, --policy or a quota, such as --max-bytes')
    return this.ask(async (client, output) => {
      const user = await client.access.changeUser(name, settings)
      output.print(userPrinter, user)
      this.context.stderr.write(ignoredSettingsWarning(user, settings))
    })
  }
}
