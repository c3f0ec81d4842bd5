import { Readable } from 'node:stream'
import { INVITATION_PREFIX, TOKEN_PREFIX } from '@ipfs-cluster/api'
import { arg, ExitError, string } from '@ipfs-cluster/cli-kit'
import { readUser } from '../../arguments/access.ts'
import { CtlCommand } from '../../command.ts'
import { creationPrinter, invitedPeersWarning, tokenPrinter } from '../../output/access.ts'

export class TokenRmCommand extends CtlCommand {
  static override summary = 'Revoke access tokens'
  static override description = `
Revokes tokens on all peers, and ends their running requests. Pass the IDs
from "token ls", or the tokens themselves.

Tokens that were created with a revoked token stay valid, so that you can
rotate tokens. If a token was stolen, use --all-of instead. It also lists the
peers that the user has invited.

An unused invitation for a peer is a token too. Revoke it by its ID.
`
  static override usage = '[ID|token]...'
  static override strict = false
  static override flags = { 'all-of': string({ summary: 'revoke all tokens of this user (administrators only)' }) }
  static override args = { id: arg({ description: 'ID of a token, or the token' }) }

  async run(): Promise<number> {
    const { argv, flags, given } = this.input(TokenRmCommand)
    const user = given.has('all-of') ? readUser(flags['all-of']) : undefined
    if (argv.some((word) => word.startsWith(INVITATION_PREFIX)))
      throw new ExitError('error : specify the ID of the invitation, which "token ls" shows with the scope join')
    // A whole token is reduced to its ID, because its secret must stay out of the URL, which proxies log.
    const ids = argv.map((word) => word.replace(TOKEN_PREFIX, '').replace(/_.*/s, ''))
    if ((ids.length === 0 && user === undefined) || ids.includes(''))
      throw new ExitError('error : specify a token ID from "token ls"')
    return this.ask(async ({ access }, output) => {
      for (const id of ids) output.print(tokenPrinter, await access.revokeToken(id))
      if (user === undefined) return
      const peers = await access.revokeUserTokens(user)
      output.flush()
      if (peers.length > 0) await output.printEach(creationPrinter, Readable.from(peers))
      output.flush()
      this.context.stderr.write(`Revoked all tokens of ${user}.\n${invitedPeersWarning(user, peers)}`)
    })
  }
}
