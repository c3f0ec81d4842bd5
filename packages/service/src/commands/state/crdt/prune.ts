import { quote } from '@ipfs-cluster/api'
import { bool, writeOut } from '@ipfs-cluster/cli-kit'
import { StateCommand } from '../../../state/state-command.ts'

export class CrdtPrune extends StateCommand {
  static override summary = 'Removes entries that are no pins from the CRDT-store'
  static override flags = { 'dry-run': bool({ char: 'n', summary: 'only list them' }) }
  static override description = `
Removes entries of the replicated set whose key is not a CID, and lists their
keys, one JSON string per line. No peer treats them as pins, but all peers have to
store them until a trusted peer removes them. The removal is replicated when this
peer next runs.

Pins with a valid CID that cannot be decoded are kept: unpin them, or pin them
again.
`

  async run(): Promise<void> {
    const { flags } = this.input(CrdtPrune)
    const { stdout } = this.context
    await this.whileLocked(async () => {
      let count = 0
      await this.withCrdt('pruning state', await this.load(), async (consensus) => {
        for await (const keys of consensus.invalidKeys()) {
          if (!flags['dry-run']) await consensus.removeKeys(keys)
          await writeOut(stdout, keys.map((key) => `${quote(key)}\n`).join(''))
          count += keys.length
        }
      })
      this.info(`${count} entries that are no pins ${flags['dry-run'] ? 'found' : 'removed'}`)
    })
  }
}
