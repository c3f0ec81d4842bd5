import { StateCommand } from '../../../state/state-command.ts'

export class CrdtMarkDirty extends StateCommand {
  static override summary = 'Marks the CRDT-store as dirty'
  static override description = `
Sets the dirty mark: at the next start the peer checks its whole DAG of changes,
and fetches missing ones from other peers.
`

  async run(): Promise<void> {
    await this.whileLocked(async () => {
      await this.withCrdt('marking state', await this.load(), (consensus) => consensus.setDirty(true))
      this.context.stdout.write("Datastore marked 'dirty'\n")
    })
  }
}
