import { GoCommand } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'
import { contextArg, readContextName } from '../../arguments/context.ts'
import { SavedContexts } from '../../connection/contexts.ts'
import { saveDefault } from '../../user-config.ts'

export class ContextUseCommand extends GoCommand<Globals> {
  static override summary = 'Select the context for later commands'
  static override description = `
Later commands use this context, unless you pass --context or --host. To use
no context, run "ipfs-cluster-ctl context defaults --cancel context".
`
  static override usage = '<name>'
  static override args = { name: contextArg }

  async run(): Promise<void> {
    const name = readContextName(this.input(ContextUseCommand).args.name)
    await new SavedContexts(this.context).get(name)
    await saveDefault(this.context, 'context', name)
  }
}
