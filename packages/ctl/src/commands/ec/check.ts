import { bool, LiveLine } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { codedItemArg, chosenItem } from '../../arguments/ec-item.ts'
import { EXIT } from '../../exit-status.ts'
import { checkTotals, shardCheckPrinter } from '../../output/erasure.ts'

export class EcCheckCommand extends CtlCommand {
  static override summary = 'Verify the shards of erasure-coded content'
  static override description = `
Makes the peers read their shards and verify the hash of each block. The
command lists every corrupt or missing block and the affected peer. Peers
rebuild these blocks within minutes. To rebuild them immediately, run
"ec repair".

The exit status is 2 if a block is damaged or a shard could not be checked.
`
  static override usage = '<CID>|--all'
  static override flags = { all: bool({ summary: 'check all erasure-coded pins' }) }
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
        output.flush()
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
