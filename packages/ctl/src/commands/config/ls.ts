import { bool, GoCommand } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'

export class ConfigLsCommand extends GoCommand<Globals> {
  static override summary = 'List your defaults of the global options'
  static override description = `
Lists the options that were set with "config set", one per line. Credentials are
hidden unless --secrets is given.
`
  static override flags = { secrets: bool({ summary: 'show credentials' }) }

  async run(): Promise<void> {
    const { flags } = this.input(ConfigLsCommand)
    const { savedDefaults, SECRETS } = await import('../../user-config.ts')
    for (const [name, value] of Object.entries(await savedDefaults(this.context))) {
      const shown = SECRETS.includes(name) && !flags.secrets ? '<hidden>' : value
      this.context.stdout.write(`${name}=${shown}\n`)
    }
  }
}
