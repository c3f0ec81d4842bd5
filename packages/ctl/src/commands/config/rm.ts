import { arg, GoCommand } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'

export class ConfigRmCommand extends GoCommand<Globals> {
  static override summary = 'Remove the saved default of a global option'
  static override usage = '<option>'
  static override args = { option: arg({ required: true, description: 'name of the option' }) }

  async run(): Promise<void> {
    const { args } = this.input(ConfigRmCommand)
    const { changeDefaults, optionName } = await import('../../user-config.ts')
    const name = optionName(args.option ?? '')
    await changeDefaults(this.context, (config) => config.delete(name))
  }
}
