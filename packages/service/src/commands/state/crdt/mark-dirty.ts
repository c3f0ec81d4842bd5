import { StateCommand } from '../../../state/state-command.ts'

export class CrdtMarkDirty extends StateCommand {
  static override summary = 'Marks the CRDT-store as dirty'
  static override description = `
Sets the datastore's dirty flag. The next time the peer starts, it checks the
entire change history of the pinset and fetches any missing changes from
other peers.
`

  async run(): Promise<void> {
    await this.whileLocked(async () => {
      await this.withCrdt('marking state', await this.load(), (consensus) => consensus.setDirty(true))
      this.context.stdout.write("Datastore marked 'dirty'\n")
    })
  }
}
