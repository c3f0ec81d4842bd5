import { bool, ExitError, formatTable, string } from '@ipfs-cluster/cli-kit'
import { displayServiceConfig, formatServiceConfig, loadPeerConfig, settingsOf } from '@ipfs-cluster/config'
import type { PeerConfig, Setting } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { ServiceCommand } from '../../command.ts'

const HIDDEN = '(hidden)'

export class ConfigShow extends ServiceCommand {
  static override summary = 'Shows the effective configuration'
  static override flags = {
    origin: bool({
      summary: 'show the source of each setting: service.json, an environment variable or the default'
    }),
    secrets: bool({ summary: 'include secrets and passwords in the output' }),
    enc: string({ default: 'text', summary: 'output format for --origin: "text" or "json"' })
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
    if (flags.enc !== 'text' && flags.enc !== 'json')
      throw new ExitError('error reading --enc: the value must be "text" or "json"')
    const loaded = await during('loading configurations', () => loadPeerConfig(this.directory, this.context.env))
    const { stdout } = this.context
    if (!flags.origin) {
      stdout.write(`${(flags.secrets ? formatServiceConfig : displayServiceConfig)(loaded.config)}\n`)
      return
    }
    const settings = this.#settings(loaded, flags.secrets)
    const text =
      flags.enc === 'json'
        ? settings.map((each) => JSON.stringify(each)).join('\n')
        : formatTable(settings.map(rowOf)).join('\n')
    stdout.write(`${text}\n`)
  }

  #settings({ config, document }: PeerConfig, withSecrets: boolean): Pick<Setting, 'key' | 'value' | 'origin'>[] {
    const settings = [...settingsOf(config, { document, env: this.context.env, withSecrets })]
    return settings.map(({ key, value, isSecret, origin }) => ({
      key,
      value: isSecret && !withSecrets ? HIDDEN : value,
      origin
    }))
  }
}

function rowOf({ key, value, origin }: Pick<Setting, 'key' | 'value' | 'origin'>): string[] {
  return [key, value, origin]
}
