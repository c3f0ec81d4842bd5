import { arg, ExitError, GoCommand } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'

export class ConfigGetCommand extends GoCommand<Globals> {
  static override summary = 'Show the saved default of a global option'
  static override usage = '<option>'
  static override args = { option: arg({ required: true, description: 'name of the option' }) }

  async run(): Promise<void> {
    const { args } = this.input(ConfigGetCommand)
    const { optionName, savedDefaults } = await import('../../user-config.ts')
    const name = optionName(args.option ?? '')
    const { [name]: value } = await savedDefaults(this.context)
    if (value === undefined) throw new ExitError(`error : no default is saved for ${name}`)
    this.context.stdout.write(`${value}\n`)
  }
}
