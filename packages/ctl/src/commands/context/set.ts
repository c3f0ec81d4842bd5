import type { SavedContext, SavedContexts } from '../../connection/contexts.ts'
import { ContextAddCommand } from './add.ts'

export class ContextSetCommand extends ContextAddCommand {
  static override summary = 'Change a context'
  static override description = `
Changes the --host, --token or --ca-file of a context. Settings that you omit
stay unchanged. To read the token from standard input, pass "--token -".
`

  protected override existing(contexts: SavedContexts, name: string): Promise<SavedContext> {
    return contexts.get(name)
  }
}
