import { SettingInfo } from '@ipfs-cluster/api'
import { arg, ExitError } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../command.ts'
import { requireExtended } from '../connection/extended.ts'
import type { Columns, Printer } from '../output/printer.ts'

const HIDDEN = '(hidden)'

const COLUMNS: Columns = { SETTING: 'id', ORIGIN: 'optional-text', VALUE: 'text' }

const settingPrinter: Printer<SettingInfo> = {
  json: SettingInfo.toJSON,
  view: ({ key, value, origin }) => [{ columns: COLUMNS, rows: [[key, origin, value || HIDDEN]] }]
}

export class SettingsCommand extends CtlCommand {
  static override summary = 'Show the effective configuration of a peer'
  static override description = `
Lists each setting of the running peer with its value and origin. The origin
is a line in service.json, an environment variable or the default. Secrets
are hidden. To change a setting, edit service.json and restart the peer.

If your terminal truncates the values or hides the origins, use "--enc wide".

You cannot use "settings set" to configure the peer. That command is an alias
for "config set", which saves your own defaults for ipfs-cluster-ctl.
`
  static override usage = '[set <option> <value>]'
  static override args = {
    action: arg({ description: 'set', choices: ['set'] }),
    option: arg({ description: 'name of a global option' }),
    value: arg({ description: 'new default' })
  }

  async run(): Promise<number | void> {
    const { action, option, value } = this.input(SettingsCommand).args
    if (action === 'set' && option !== undefined && value !== undefined) return this.#set(option, value)
    if (action !== undefined)
      throw new ExitError('error : invalid arguments. Use "settings" or "settings set OPTION VALUE".')
    return this.ask(async (client, output) => {
      await requireExtended(client, 'show its settings')
      output.printAll(settingPrinter, await client.config())
    })
  }

  async #set(option: string, value: string): Promise<void> {
    const { findOption, saveDefault } = await import('../user-config.ts')
    const name = findOption(option)
    if (name === undefined) {
      throw new ExitError(
        `error : cannot set ${JSON.stringify(option)}, because it is not a global option of ipfs-cluster-ctl`,
        1,
        { hints: ['To change a setting of a peer, edit its service.json and restart the peer.'] }
      )
    }
    await saveDefault(this.context, name, value)
    this.context.stderr.write(`Saved the default of --${name} for ipfs-cluster-ctl. The peer is unchanged.\n`)
  }
}
