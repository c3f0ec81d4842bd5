import { hasCode } from '@ipfs-cluster/client'
import { CtlCommand } from '../command.ts'
import { savedLogin } from '../connection/session.ts'

export class LogoutCommand extends CtlCommand {
  static override summary = 'Revoke the saved login'
  static override description = `
Revokes the token that "login" saved for --host, and deletes it from this
machine. If the peer is unreachable, the token stays saved so that you can
try again.
`

  async run(): Promise<number> {
    this.input(LogoutCommand)
    const saved = await savedLogin(this.context)
    const login = await saved.read()
    if (login === undefined) {
      this.context.stderr.write('No login is saved for this host.\n')
      return 0
    }
    return this.ask(async ({ access }) => {
      try {
        const { token } = await access.whoami()
        if (token !== undefined) await access.revokeToken(token.id)
      } catch (error) {
        // These codes are ignored: the token is already invalid, or a Go peer has taken over the address.
        if (!hasCode(error, 'ERR_UNAUTHORIZED', 'ERR_UNKNOWN_TOKEN', 'ERR_NO_ROUTE')) throw error
      }
      await saved.remove(login.token)
      this.context.stderr.write('Logged out.\n')
    })
  }
}
