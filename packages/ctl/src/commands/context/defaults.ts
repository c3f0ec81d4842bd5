import { arg, bool, ExitError, GoCommand } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'
import { openOutput } from '../../output/output.ts'
import type { Columns, Printer } from '../../output/printer.ts'
import { changeDefaults, optionName, saveDefault, savedDefaults, SECRETS } from '../../user-config.ts'

const COLUMNS: Columns = { OPTION: 'fixed', VALUE: 'id' }

const defaultPrinter: Printer<readonly [string, string]> = {
  json: ([option, value]) => ({ option, value }),
  view: ([option, value]) => [{ columns: COLUMNS, rows: [[option, value || '""']] }]
}

export class ContextDefaultsCommand extends GoCommand<Globals> {
  static override summary = 'List or change the defaults of global options'
  static override description = `
Saves a default for a global option, such as host, enc or basic-auth, in a
file that only you can read. Without arguments, lists the saved defaults. For
example, to print tables by default, and to undo that:

  ipfs-cluster-ctl context defaults enc table
  ipfs-cluster-ctl context defaults --cancel enc

Flags and environment variables override saved defaults. A context overrides
the saved host and credentials.
`
  static override usage = '[<option> [<value>]]'
  static override args = {
    option: arg({ description: 'name of the option' }),
    value: arg({ description: 'new default' })
  }
  static override flags = {
    cancel: bool({ summary: 'remove the saved default of the option' }),
    secrets: bool({ summary: 'show credentials in the list' })
  }

  async run(): Promise<void> {
    const { args, flags } = this.input(ContextDefaultsCommand)
    const { option, value } = args
    if (option === undefined && !flags.cancel) return this.#list(flags.secrets)
    if (flags.secrets) throw new ExitError('error : --secrets applies only to the list of defaults')
    if (option === undefined || flags.cancel !== (value === undefined))
      throw new ExitError('error : specify an option and its value, or --cancel and an option')
    const name = optionName(option)
    if (value === undefined) await changeDefaults(this.context, (defaults) => defaults.delete(name))
    else await saveDefault(this.context, name, value)
  }

  async #list(withSecrets: boolean): Promise<void> {
    const defaults = await savedDefaults(this.context)
    for (const name of SECRETS) if (name in defaults && !withSecrets) defaults[name] = '<hidden>'
    const output = await openOutput(this.context, this.context.globals.encoding === 'json' ? 'json' : 'table')
    await output.printEach(defaultPrinter, Object.entries(defaults))
    output.end()
  }
}
