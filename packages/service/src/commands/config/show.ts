import { bool, formatTable } from '@ipfs-cluster/cli-kit'
import { displayServiceConfig, formatServiceConfig, loadPeerConfig, settingsOf } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { ServiceCommand } from '../../command.ts'

const HIDDEN = '(hidden)'

export class ConfigShow extends ServiceCommand {
  static override summary = 'Shows the effective configuration'
  static override flags = {
    origin: bool({
      summary: 'show the source of each setting: service.json, an environment variable or the default'
    }),
    secrets: bool({ summary: 'include secrets and passwords in the output' })
  }
  static override description = `
Prints the configuration that the peer would use if you started it now. The
output combines service.json, environment variables and default values.
Secrets are hidden unless you pass --secrets.

Use --origin to see where each value comes from. This helps you find an
environment variable that overrides service.json.
`

  async run(): Promise<void> {
    const { flags } = this.input(ConfigShow)
    const loaded = await during('loading configurations', () => loadPeerConfig(this.directory, this.context.env))
    const { stdout } = this.context
    if (!flags.origin) {
      const format = flags.secrets ? formatServiceConfig : displayServiceConfig
      stdout.write(`${format(loaded.config)}\n`)
      return
    }
    const { config, document } = loaded
    const settings = [...settingsOf(config, { document, env: this.context.env, withSecrets: flags.secrets })]
    const rows = settings.map(({ key, value, isSecret, origin }) => [
      key,
      isSecret && !flags.secrets ? HIDDEN : value,
      origin
    ])
    stdout.write(`${formatTable(rows).join('\n')}\n`)
  }
}
