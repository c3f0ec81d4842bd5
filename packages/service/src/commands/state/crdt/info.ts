import { StateCommand } from '../../../state/state-command.ts'

export class CrdtInfo extends StateCommand {
  static override summary = 'Print information about the CRDT store'
  static override description = `
Prints the heads (latest changes) and the height of the CRDT DAG, which is
the change history of the pinset. Also reports whether the datastore is
dirty, which means that some earlier changes may be missing.
`

  async run(): Promise<void> {
    await this.whileLocked(async () => {
      await this.withCrdt('reading state', await this.load(), async ({ heads, maxHeight, isDirty }) => {
        const counts = `Number of heads: ${heads.length}. Current max-height: ${maxHeight}. Dirty: ${isDirty}`
        this.context.stdout.write(`${counts}\nHeads: [${heads.join(' ')}]`)
      })
    })
  }
}
