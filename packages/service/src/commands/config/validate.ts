import { loadPeerConfig } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { ServiceCommand } from '../../command.ts'

export class ConfigValidate extends ServiceCommand {
  static override summary = 'Checks the configuration of a peer'
  static override description = `
Reads service.json, identity.json and the environment as the daemon does. An
error is reported with file, line, key, the value and the allowed values, and the
exit status is 1. Likely mistakes that the daemon accepts, such as unknown or
duplicate keys, are warnings; the exit status is 0.
`

  async run(): Promise<void> {
    const { notices, document } = await during('loading configurations', () =>
      loadPeerConfig(this.directory, this.context.env)
    )
    for (const notice of notices) this.context.stdout.write(`warning: ${notice}\n`)
    this.context.stdout.write(`${document.name} is valid\n`)
  }
}
