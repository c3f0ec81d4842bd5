import { escapeControls, explainSystemError, isLoopback } from '@ipfs-cluster/api'
import { bool, ExitError, string } from '@ipfs-cluster/cli-kit'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { fileOrStdin, readUserText } from '@ipfs-cluster/runtime'
import { CtlCommand } from '../command.ts'
import { deviceFlow } from '../connection/device-flow.ts'
import { readSettings, savedLogin } from '../connection/session.ts'
import type { Host } from '../connection/session.ts'

export class LoginCommand extends CtlCommand {
  static override summary = 'Log in with OpenID Connect'
  static override description = `
Prints a URL, and waits until you confirm the login in a browser on any
device. In a CI job or a Kubernetes pod, pass the JWT of the workload with
--jwt-file instead.

The peer returns a token that is valid for up to 12 hours. The command saves
it in ~/.config/ipfs-cluster-ctl/logins.json. Later commands with the same
--host use that token, unless you pass other credentials.
`
  static override flags = {
    'jwt-file': string({ summary: 'file with a JWT to exchange, or - for standard input' }),
    issuer: string({ summary: 'issuer URL of the provider, if the peer has several' }),
    'print-only': bool({ summary: 'print the token instead of saving it' })
  }

  async run(): Promise<number> {
    const { flags } = this.input(LoginCommand)
    const saved = flags['print-only'] ? undefined : await savedLogin(this.context)
    const { hosts } = await readSettings(this.context)
    if (!this.context.globals['force-http'] && hosts.some(isUnencrypted)) {
      throw new ExitError(
        'error : the login would cross the network unencrypted. Use an HTTPS address or --force-http.'
      )
    }
    return this.ask(async (client, output) => {
      const file = flags['jwt-file']
      const { token, user, expires } =
        file === ''
          ? await deviceFlow(client, await this.#selectIssuer(client, flags.issuer), this.context.stderr)
          : await client.access.exchangeToken(await this.#read(file))
      if (saved === undefined) return output.raw(`${escapeControls(token)}\n`)
      await saved.save(token)
      this.context.stderr.write(`Logged in as ${escapeControls(user)} until ${expires.truncate().toString()}.\n`)
    })
  }

  async #read(file: string): Promise<string> {
    try {
      return (await readUserText(fileOrStdin(file, this.context))).trim()
    } catch (error) {
      throw ExitError.during('reading the JWT', explainSystemError(error, 'open', file))
    }
  }

  async #selectIssuer(client: ClusterClient, issuer: string): Promise<string> {
    const providers = await client.access.oidcProviders().catch((error: unknown) => {
      // Go peers do not have this public route, so their refusal means that there are no providers.
      if (hasCode(error, 'ERR_UNAUTHORIZED', 'ERR_NO_ROUTE')) return []
      throw error
    })
    if (providers.length === 0) {
      throw new ExitError('error : this peer has no login provider. Add an issuer with a client_id to access.oidc.')
    }
    const [provider, ...others] = providers.filter((each) => issuer === '' || each.issuer === issuer)
    if (provider === undefined || others.length > 0) {
      const choices = escapeControls(providers.map((each) => each.issuer).join(', '))
      throw new ExitError(`error : no provider is selected. Set --issuer to one of: ${choices}`)
    }
    return provider.issuer
  }
}

function isUnencrypted(host: Host): boolean {
  return !('address' in host) && host.scheme === 'http' && host.unixPath === undefined && !isLoopback(host.host)
}
