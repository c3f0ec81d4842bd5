import { bool } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { EXIT } from '../../exit-status.ts'
import { requireExtended } from '../../connection/extended.ts'
import { codedItemPrinter } from '../../output/erasure.ts'

export class EcLsCommand extends CtlCommand {
  static override summary = 'List erasure-coded items'
  static override description = `
Shows the code of each item (data and parity shards), its size, and how many further shards
may be lost, according to the shards that the IPFS nodes hold. States:

  - healthy: all shards are held, and the item tolerates the losses that its add promised
  - crowded: all shards are held, but on too few peers for that
  - repairing: missing shards are being rebuilt on other peers
  - endangered: shards are lost, but the item can be read
  - lost: the item cannot be read until peers come back
  - unknown: the list of its shards cannot be read, or some of its peers do not respond

With --at-risk the exit status is 2 if any item is listed, for use in scripts.
`
  static override flags = { 'at-risk': bool({ summary: 'leave out items that are whole' }) }

  async run(): Promise<number> {
    const { flags } = this.input(EcLsCommand)
    const atRisk = flags['at-risk']
    return this.ask(async (client, output) => {
      await requireExtended(client, 'list erasure-coded items')
      let count = 0
      for await (const item of client.codedItems({ atRisk })) {
        output.print(codedItemPrinter, item)
        count++
      }
      return atRisk && count > 0 ? EXIT.refused : 0
    })
  }
}
