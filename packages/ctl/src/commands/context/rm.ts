import { GoCommand } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'
import { contextArg, readContextName } from '../../arguments/context.ts'
import { SavedContexts } from '../../connection/contexts.ts'
import { changeDefaults, savedDefaults } from '../../user-config.ts'

export class ContextRmCommand extends GoCommand<Globals> {
  static override summary = 'Delete a context'
  static override description = `
Deletes a context from this machine. Its token stays valid until you run
"token rm".
`
  static override usage = '<name>'
  static override args = { name: contextArg }

  async run(): Promise<void> {
    const name = readContextName(this.input(ContextRmCommand).args.name)
    const contexts = new SavedContexts(this.context)
    await contexts.get(name)
    await contexts.delete(name)
    if ((await savedDefaults(this.context))['context'] !== name) return
    await changeDefaults(this.context, (defaults) => defaults.delete('context'))
    this.context.stderr.write('No context is selected now.\n')
  }
}
