import { CtlCommand } from '../command.ts'
import { whoamiPrinter } from '../output/access.ts'

export class WhoamiCommand extends CtlCommand {
  static override summary = 'Show your role, quotas and usage'
  static override description = `
Shows the user and the permissions that your credentials grant. For the role
"user", the command also shows how much of each quota is in use.
`

  async run(): Promise<number> {
    return this.ask(async (client, output) => output.print(whoamiPrinter, await client.access.whoami()))
  }
}
