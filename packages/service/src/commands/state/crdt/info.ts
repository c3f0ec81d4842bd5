import { StateCommand } from '../../../state/state-command.ts'

export class CrdtInfo extends StateCommand {
  static override summary = 'Print information about the CRDT store'
  static override description = `
Summarizes the change history of the pinset (the CRDT DAG). Prints the latest
changes (heads) and the length of the history (height). Also reports whether
the datastore is dirty, which means that some earlier changes may be missing.
If old changes are deleted, it prints the size of the base that replaces them.
`

  async run(): Promise<void> {
    await this.whileLocked(async () => {
      await this.withCrdt('reading state', await this.load(), async ({ heads, maxHeight, isDirty, set }) => {
        const counts = `Number of heads: ${heads.length}. Current max-height: ${maxHeight}. Dirty: ${isDirty}`
        this.context.stdout.write(`${counts}\nHeads: [${heads.join(' ')}]`)
        const { isPruned, base } = await set.historyStatus()
        if (isPruned) this.context.stdout.write(`\nPruned: true. Base: ${base.blocks} changes, ${base.size} bytes\n`)
      })
    })
  }
}
