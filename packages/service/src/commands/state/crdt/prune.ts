import { quote } from '@ipfs-cluster/api'
import { bool, writeOut } from '@ipfs-cluster/cli-kit'
import { StateCommand } from '../../../state/state-command.ts'

export class CrdtPrune extends StateCommand {
  static override summary = 'Removes invalid entries from the CRDT store'
  static override flags = { 'dry-run': bool({ summary: 'list the invalid entries without removing them' }) }
  static override description = `
Removes pinset entries whose key is not a valid CID, and prints each removed
key as a JSON string. Such entries pin nothing and only waste disk space.
Stop a trusted peer and run the command there. When you restart that peer, the
other peers remove the entries too.

The command keeps entries that have a valid CID but corrupt pin data. To fix
such an entry, unpin the CID or pin it again.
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
      this.info(`${count} invalid entries ${flags['dry-run'] ? 'found' : 'removed'}`)
    })
  }
}
