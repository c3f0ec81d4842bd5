import { string } from '@ipfs-cluster/cli-kit'
import { readCid } from '../../arguments/parse.ts'
import { CtlCommand } from '../../command.ts'
import { requestPrinter, userPrinter } from '../../output/access.ts'

export class UserLsCommand extends CtlCommand {
  static override summary = 'List the users with their usage'
  static override description = `
Lists each user with their role, usage and quotas. SIZE counts each CID once,
and excludes content that is still being fetched. The administrators in
service.json are not listed.
`
  static override flags = { cid: string({ summary: 'list the users who keep this CID pinned, with their requests' }) }

  async run(): Promise<number> {
    const { flags, given } = this.input(UserLsCommand)
    const cid = given.has('cid') ? readCid(flags.cid, 'parsing cid') : undefined
    return this.ask(async ({ access }, output) =>
      cid === undefined
        ? output.printEach(userPrinter, access.users())
        : output.printEach(requestPrinter, access.requests({ cid }))
    )
  }
}
