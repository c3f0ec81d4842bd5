import { bool, LiveLine } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { codedItemArg, chosenItem } from '../../arguments/ec-item.ts'
import { EXIT } from '../../exit-status.ts'
import { checkTotals, shardCheckPrinter } from '../../output/erasure.ts'

export class EcCheckCommand extends CtlCommand {
  static override summary = 'Verify the shards of an item'
  static override description = `
Makes all peers read their shards and verify the hash of each block. Lists damaged blocks
with their peer: corrupt ones have wrong bytes, others are missing. The peer rebuilds them
within minutes, "ec repair" does so at once.

The exit status is 2 if there is damage, or a shard could not be checked.
`
  static override usage = '<CID>|--all'
  static override flags = { all: bool({ summary: 'check all erasure-coded items' }) }
  static override args = { cid: codedItemArg }

  async run(): Promise<number> {
    const { args, flags } = this.input(EcCheckCommand)
    const cid = chosenItem(args.cid, flags.all)
    const { stderr } = this.context
    return this.ask(async (client, output) => {
      await requireExtended(client, 'check shards')
      const line = new LiveLine(stderr)
      const totals = { count: 0, size: 0, damaged: 0, unread: 0 }
      for await (const check of client.checkShards(cid)) {
        line.clear()
        output.print(shardCheckPrinter, check)
        if (check.error === '') totals.count++
        else totals.unread++
        totals.size += check.size
        totals.damaged += check.damaged.length
        line.show(() => checkTotals(totals))
      }
      line.clear()
      stderr.write(`${checkTotals(totals)}\n`)
      return totals.damaged + totals.unread > 0 ? EXIT.refused : 0
    })
  }
}
