import { PinRequest, UserInfo } from '@ipfs-cluster/api'
import { readUser, userArg } from '../../arguments/access.ts'
import { CtlCommand } from '../../command.ts'
import { requestPrinter, userPrinter } from '../../output/access.ts'

export class UserShowCommand extends CtlCommand {
  static override summary = 'Show a user with their pin requests'
  static override description = `
Shows the role, usage and quotas of a user, and the content that they keep
pinned.
`
  static override args = { name: userArg }

  async run(): Promise<number> {
    const name = readUser(this.input(UserShowCommand).args.name)
    return this.ask(async ({ access }, output) => {
      const user = await access.user(name)
      const requests = access.requests({ user: name })
      if (!output.isTable) {
        const all = await Array.fromAsync(requests, (request) => PinRequest.toJSON(request))
        return output.print({ json: () => ({ ...UserInfo.toJSON(user), requests: all }) }, user)
      }
      output.print(userPrinter, user)
      output.end()
      output.raw('\n')
      await output.printEach(requestPrinter, requests)
    })
  }
}
