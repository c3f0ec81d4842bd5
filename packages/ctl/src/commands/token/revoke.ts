import { TOKEN_PREFIX } from '@ipfs-cluster/api'
import { arg, ExitError } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { tokenPrinter } from '../../output/access.ts'

export class TokenRevokeCommand extends CtlCommand {
  static override summary = 'Revoke access tokens'
  static override description = `
Revokes tokens on all peers, and ends their running requests. Pass the IDs
from "token ls", or the tokens themselves.

Tokens that were created with a revoked token stay valid. If a token was
stolen, also check "token ls" for tokens that you do not recognize.
`
  static override usage = '<ID|token>...'
  static override strict = false
  static override args = { id: arg({ required: true, description: 'ID of a token, or the token' }) }

  async run(): Promise<number> {
    const { argv } = this.input(TokenRevokeCommand)
    // Secrets must stay out of the URL, which proxies log.
    const ids = argv.map((word) => word.replace(TOKEN_PREFIX, '').replace(/_.*/s, ''))
    if (ids.length === 0 || ids.includes('')) throw new ExitError('error : specify a token ID from "token ls"')
    return this.ask(async ({ access }, output) => {
      for (const id of ids) output.print(tokenPrinter, await access.revokeToken(id))
    })
  }
}
