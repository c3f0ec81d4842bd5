import { escapeControls, SCOPES } from '@ipfs-cluster/api'
import { duration, string } from '@ipfs-cluster/cli-kit'
import { readChoice, readSize, readUser } from '../../arguments/access.ts'
import { CtlCommand } from '../../command.ts'
import { createdTokenPrinter } from '../../output/access.ts'

export class TokenAddCommand extends CtlCommand {
  static override summary = 'Create an access token'
  static override description = `
Creates a token and prints it. Save the token, because peers store only its
hash. To use it, set CLUSTER_TOKEN or pass --token.

A token has the role of its user. A scope restricts it further:

  - full: everything that the role permits (default)
  - read-only: no changes
  - add-only: only uploads. Requires the role "user"
  - deploy: uploads, pins and statuses of uploaded CIDs, and new versions of
    aliases. Requires the role "user"

A token cannot outlive the credentials that create it.
`
  static override flags = {
    user: string({ char: 'u', summary: 'create the token for this user instead of yourself (administrators only)' }),
    name: string({ char: 'n', summary: 'description of the token, such as "laptop"' }),
    scope: string({
      default: 'full',
      choices: SCOPES,
      summary: 'scope of the token: full, read-only, add-only or deploy'
    }),
    'expire-in': duration({ summary: 'lifetime, such as 720h. If omitted, the token expires with your credentials' }),
    'max-bytes': string({ summary: 'maximum size of each upload with an add-only token, such as 100MB' })
  }

  async run(): Promise<number> {
    const { flags, given } = this.input(TokenAddCommand)
    const settings = {
      name: flags.name,
      scope: readChoice('scope', flags.scope, SCOPES),
      ...(given.has('user') && { user: readUser(flags.user) }),
      ...(given.has('expire-in') && { expiresIn: Math.max(0, Math.ceil(flags['expire-in'] / 1000)) }),
      ...(given.has('max-bytes') && { maxBytes: readSize(flags['max-bytes']) })
    }
    return this.ask(async (client, output) => {
      const created = await client.access.createToken(settings)
      output.print(createdTokenPrinter, created)
      const { stdout, stderr } = this.context
      if (stdout.isTTY === true && output.encoding !== 'json')
        stderr.write(`Save this token for ${escapeControls(created.user)}. It cannot be shown again.\n`)
    })
  }
}
