import { SettingInfo } from '@ipfs-cluster/api'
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
`

  async run(): Promise<number> {
    this.input(SettingsCommand)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'show its settings')
      await output.printEach(settingPrinter, await client.config())
    })
  }
}
