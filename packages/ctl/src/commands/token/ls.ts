import { string } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { tokenPrinter } from '../../output/access.ts'

export class TokenLsCommand extends CtlCommand {
  static override summary = 'List access tokens'
  static override description = `
Lists your tokens without their secrets. For an administrator, the command
lists the tokens of all users, and the unused invitations for peers, which have
the scope join. Creating a token removes the user's revoked tokens from the
list, and those that expired more than a day ago.
`
  static override flags = { user: string({ char: 'u', summary: 'list only the tokens of this user' }) }

  async run(): Promise<number> {
    const user = this.input(TokenLsCommand).flags.user || undefined
    return this.ask(async ({ access }, output) => output.printEach(tokenPrinter, access.tokens({ user })))
  }
}
