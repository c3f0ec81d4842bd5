import { arg, ExitError, GoCommand } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'

export class ConfigSetCommand extends GoCommand<Globals> {
  static override summary = 'Save a default for a global option'
  static override description = `
Saves a default for a global option, such as host, enc or basic-auth, in a
file that only you can read. Command-line flags and environment variables
override saved defaults. For example, to print tables by default:

  ipfs-cluster-ctl config set enc table
`
  static override usage = '<option> <value>'
  static override args = {
    option: arg({ required: true, description: 'name of the option' }),
    value: arg({ required: true, description: 'new default' })
  }

  async run(): Promise<void> {
    const { args } = this.input(ConfigSetCommand)
    const { option, value } = args
    if (option === undefined || value === undefined) throw new ExitError('error : specify an option and its value')
    const { optionName, saveDefault } = await import('../../user-config.ts')
    await saveDefault(this.context, optionName(option), value)
  }
}
