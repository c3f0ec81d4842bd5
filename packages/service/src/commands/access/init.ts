import { randomBytes } from 'node:crypto'
import { ExitError, string } from '@ipfs-cluster/cli-kit'
import { loadPeerConfig, settingsOf, withAdministrator } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { fileOrStdin, readUserText } from '@ipfs-cluster/runtime'
import { ServiceCommand } from '../../command.ts'
import { editConfig, lockConfig } from '../../edit-config.ts'

const USER = 'admin'

export class AccessInit extends ServiceCommand {
  static override summary = 'Creates an administrator and requires credentials on all APIs'
  static override description = `
Adds the administrator "admin" to the REST API, the Pinning Service API and the
IPFS proxy in service.json, and enables the audit log. After you restart the
peer, these APIs require a password or a token.

The command generates a password and prints it. If the administrator already
has a password for the REST API, the command uses that password instead.
Other existing passwords stay valid.

The requirement then spreads to the other trusted peers, except those that run
the Go release. The password works only where you have run this command. To
use one password on several peers, pass it with --password-file. Add users
with "ipfs-cluster-ctl user add": their tokens work on every peer.

A cluster that was created with "init --production" does not need this command.
`
  static override flags = {
    'password-file': string({ summary: 'read the password from this file (- for standard input)' })
  }

  async run(): Promise<void> {
    const { 'password-file': file } = this.input(AccessInit).flags
    const { directory } = this
    const { env, stdout, stderr } = this.context
    const loaded = await during('loading configurations', () => loadPeerConfig(directory, env))
    this.#refuseOverride(loaded)
    const existing = new Map(Object.entries(loaded.config.api.restapi?.basicAuthCredentials ?? {})).get(USER)
    const known = file === '' ? existing : await during('reading the password', () => this.#readPassword(file))
    const password = known ?? randomBytes(16).toString('hex')
    await using _lock = await during('waiting for another configuration change', () => lockConfig(directory))
    const isChanged = await during('adding the administrator', () =>
      editConfig(directory.service, (text) => withAdministrator(text, USER, password, directory.service))
    )
    stderr.write(
      isChanged
        ? `added the administrator "${USER}" to ${directory.service}\nrestart the peer to require credentials on its APIs\n`
        : `"${USER}" is already an administrator of all APIs; nothing was changed\n`
    )
    if (known !== undefined) return
    stderr.write('generated password:\n')
    stdout.write(`${password}\n`)
  }

  async #readPassword(file: string): Promise<string> {
    const password = (await readUserText(fileOrStdin(file, this.context))).trim()
    if (/^.+$/.test(password)) return password
    throw new Error('the file must contain the password on a single line')
  }

  #refuseOverride({ config, document }: PeerConfig): void {
    for (const { key, origin } of settingsOf(config, { document, env: this.context.env })) {
      if (key.endsWith('.basic_auth_credentials') && origin.startsWith('environment')) {
        throw new ExitError(`error : the ${origin} would override the administrator in service.json. Unset it`)
      }
    }
  }
}
