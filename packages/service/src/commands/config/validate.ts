import { loadPeerConfig } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { ServiceCommand } from '../../command.ts'

export class ConfigValidate extends ServiceCommand {
  static override summary = 'Validates the configuration'
  static override description = `
Validates service.json, identity.json and the environment variables without
starting the peer. If a setting is invalid, the command prints its location
and the allowed values, and exits with status 1.

Likely mistakes, such as unknown or duplicate keys, produce warnings.
Warnings do not change the exit status.
`

  async run(): Promise<void> {
    const { notices, document } = await during('loading configurations', () =>
      loadPeerConfig(this.directory, this.context.env)
    )
    for (const notice of notices) this.context.stdout.write(`warning: ${notice}\n`)
    this.context.stdout.write(`${document.name} is valid\n`)
  }
}
