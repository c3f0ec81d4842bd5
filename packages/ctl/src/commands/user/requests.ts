import { arg, string } from '@ipfs-cluster/cli-kit'
import { readCid } from '../../arguments/parse.ts'
import { CtlCommand } from '../../command.ts'
import { requestPrinter } from '../../output/access.ts'

export class UserRequestsCommand extends CtlCommand {
  static override summary = 'List pin requests with their owners'
  static override description = `
Lists the pin requests of one user, or of all users. To find out who keeps a
CID pinned, use --cid. The role "user" can list only its own requests.
`
  static override flags = { cid: string({ summary: 'list only the requests for this CID' }) }
  static override args = { name: arg({ description: 'name of a user' }) }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(UserRequestsCommand)
    const cid = given.has('cid') ? readCid(flags.cid, 'parsing cid') : undefined
    return this.ask(async ({ access }, output) =>
      output.printEach(requestPrinter, access.requests({ user: args.name, cid }))
    )
  }
}
