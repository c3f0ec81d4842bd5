import { SettingInfo } from '@ipfs-cluster/api'
import { CtlCommand } from '../command.ts'
import { requireExtended } from '../connection/extended.ts'
import { oneLine } from '../output/text/sanitize.ts'
import type { Printer } from '../output/printer.ts'

const HIDDEN = '(hidden)'

const settingPrinter: Printer<SettingInfo> = {
  text: (setting) => `${rowOf(setting).join('  ')}\n`,
  json: SettingInfo.toJSON,
  table: { head: ['SETTING', 'VALUE', 'ORIGIN'], rows: (setting) => [rowOf(setting)] }
}

export class SettingsCommand extends CtlCommand {
  static override summary = 'Show the settings that the peer runs with'
  static override description = `
Shows each setting with its value and its origin: a line of service.json, an environment variable
or the default. Secrets are hidden. "config" has the defaults of this program instead.
`

  async run(): Promise<number> {
    return this.ask(async (client, output) => {
      await requireExtended(client, 'show its settings')
      output.printAll(settingPrinter, await client.config())
    })
  }
}

function rowOf({ key, value, origin }: SettingInfo): string[] {
  return [key, value === '' ? HIDDEN : value, origin].map(oneLine)
}
