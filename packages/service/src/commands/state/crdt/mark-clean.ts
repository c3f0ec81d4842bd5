import { StateCommand } from '../../../state/state-command.ts'

export class CrdtMarkClean extends StateCommand {
  static override summary = 'Marks the CRDT-store as clean'
  static override description = `
Removes the dirty mark, so that the peer does not check its DAG of changes at the
next start.
`

  async run(): Promise<void> {
    await this.whileLocked(async () => {
      await this.withCrdt('marking state', await this.load(), (consensus) => consensus.setDirty(false))
      this.context.stdout.write("Datastore marked 'clean'\n")
    })
  }
}
