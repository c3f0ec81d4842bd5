import { bool, ExitError, formatTable, string } from '@ipfs-cluster/cli-kit'
import { displayServiceConfig, formatServiceConfig, loadPeerConfig, settingsOf } from '@ipfs-cluster/config'
import type { PeerConfig, Setting } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { ServiceCommand } from '../../command.ts'

const HIDDEN = '(hidden)'

export class ConfigShow extends ServiceCommand {
  static override summary = 'Shows the configuration that a peer would run with'
  static override flags = {
    origin: bool({
      summary: 'list each setting with its origin: a line of the file, a variable or the default'
    }),
    secrets: bool({ summary: 'show secrets and passwords as well' }),
    enc: string({ default: 'text', summary: 'output of --origin: "text" or "json"' })
  }
  static override description = `
Shows the effective configuration in the format of service.json: the file, the
environment and the defaults combined. Secrets are hidden.

With --origin it shows where each setting comes from, to find out why a peer does
not behave as its file says.
`

  async run(): Promise<void> {
    const { flags } = this.input(ConfigShow)
    if (flags.enc !== 'text' && flags.enc !== 'json') throw new ExitError('error reading --enc: it is "text" or "json"')
    const loaded = await during('loading configurations', () => loadPeerConfig(this.directory, this.context.env))
    const { stdout } = this.context
    if (!flags.origin) {
      stdout.write(`${(flags.secrets ? formatServiceConfig : displayServiceConfig)(loaded.config)}\n`)
      return
    }
    const settings = this.#settings(loaded, flags.secrets)
    const text = flags.enc === 'json' ? JSON.stringify(settings, null, 2) : formatTable(settings.map(rowOf)).join('\n')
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
