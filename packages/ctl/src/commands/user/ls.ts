import { arg } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { userPrinter } from '../../output/access.ts'

export class UserLsCommand extends CtlCommand {
  static override summary = 'List the users with their usage'
  static override description = `
Lists each user with their role, usage and quotas. SIZE counts each CID once,
and excludes content that is still being fetched. The administrators in
service.json are not listed.
`
  static override args = { name: arg({ description: 'name of a user' }) }

  async run(): Promise<number> {
    const { name = '' } = this.input(UserLsCommand).args
    return this.ask(async ({ access }, output) => {
      if (name === '') await output.printEach(userPrinter, access.users())
      else output.print(userPrinter, await access.user(name))
    })
  }
}
