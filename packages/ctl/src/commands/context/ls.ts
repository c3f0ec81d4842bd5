import { GoCommand } from '@ipfs-cluster/cli-kit'
import { SavedContexts } from '../../connection/contexts.ts'
import type { SavedContext } from '../../connection/contexts.ts'
import type { Globals } from '../../globals.ts'
import { openOutput } from '../../output/output.ts'
import type { Columns, Printer } from '../../output/printer.ts'

const COLUMNS: Columns = { NAME: 'text', CURRENT: 'fixed', HOST: 'text', TOKEN: 'fixed', CA: 'fixed' }

function contextPrinter(current: string): Printer<readonly [string, SavedContext]> {
  return {
    json: ([name, { host, token, ca }]) => ({
      name,
      current: name === current,
      host,
      has_token: token !== undefined,
      has_ca: ca !== undefined
    }),
    view: ([name, { host, token = '', ca = '' }]) => [
      { columns: COLUMNS, rows: [[name, name === current ? 'yes' : '', host, token && 'saved', ca && 'saved']] }
    ]
  }
}

export class ContextLsCommand extends GoCommand<Globals> {
  static override summary = 'List the saved contexts'
  static override description = `
Lists the contexts that you saved with "context add". Tokens are not shown.
`

  async run(): Promise<void> {
    this.input(ContextLsCommand)
    const { encoding, context } = this.context.globals
    const output = await openOutput(this.context, encoding === 'json' ? 'json' : 'table')
    await output.printEach(contextPrinter(context), [...(await new SavedContexts(this.context).all())])
    output.end()
  }
}
