import { arg, ExitError, GoCommand } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'

export class ConfigSetCommand extends GoCommand<Globals> {
  static override summary = 'Set your default of a global option'
  static override description = `
Saves your default of a global option, such as host, timeout or basic-auth, in a file
that only you can read. The command line and the environment override it.
`
  static override usage = '<option> <value>'
  static override args = {
    option: arg({ required: true, description: 'name of the option' }),
    value: arg({ required: true, description: 'new default' })
  }

  async run(): Promise<void> {
    const { args } = this.input(ConfigSetCommand)
    const { option, value } = args
    if (option === undefined || value === undefined) throw new ExitError('error : need an option and its value')
    const { changeDefaults, checkValue, optionName } = await import('../../user-config.ts')
    const name = optionName(option)
    await checkValue(this.context, name, value)
    await changeDefaults(this.context, (config) => config.set(name, value))
  }
}
