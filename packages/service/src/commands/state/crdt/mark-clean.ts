import { StateCommand } from '../../../state/state-command.ts'

export class CrdtMarkClean extends StateCommand {
  static override summary = 'Marks the CRDT-store as clean'
  static override description = `
Clears the datastore's dirty flag. The peer then skips the check for missing
pinset changes the next time it starts.
`

  async run(): Promise<void> {
    await this.whileLocked(async () => {
      await this.withCrdt('marking state', await this.load(), (consensus) => consensus.setDirty(false))
      this.context.stdout.write("Datastore marked 'clean'\n")
    })
  }
}
