import { bool, GoCommand } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'
import { openOutput } from '../../output/output.ts'
import type { Columns, Printer } from '../../output/printer.ts'

const COLUMNS: Columns = { OPTION: 'fixed', VALUE: 'id' }

const defaultPrinter: Printer<readonly [string, string]> = {
  json: ([option, value]) => ({ option, value }),
  view: ([option, value]) => [{ columns: COLUMNS, rows: [[option, value || '""']] }]
}

export class ConfigLsCommand extends GoCommand<Globals> {
  static override summary = 'List the saved defaults of global options'
  static override description = `
Lists the defaults that you saved with "config set". Credentials are hidden
unless you pass --secrets.
`
  static override flags = { secrets: bool({ summary: 'show credentials' }) }

  async run(): Promise<void> {
    const { flags } = this.input(ConfigLsCommand)
    const { savedDefaults, SECRETS } = await import('../../user-config.ts')
    const defaults = await savedDefaults(this.context)
    for (const name of SECRETS) if (name in defaults && !flags.secrets) defaults[name] = '<hidden>'
    const output = await openOutput(this.context, this.context.globals.encoding === 'json' ? 'json' : 'table')
    await output.printEach(defaultPrinter, Object.entries(defaults))
    output.end()
  }
}
