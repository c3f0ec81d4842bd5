import { arg } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { EXIT } from '../../exit-status.ts'
import { requireExtended } from '../../connection/extended.ts'
import { codedStatusPrinter } from '../../output/erasure.ts'
import { readCid } from '../../arguments/parse.ts'

export class EcStatusCommand extends CtlCommand {
  static override summary = 'Show the shards of an item and the losses that it tolerates'
  static override description = `
Shows the peers of each shard of an erasure-coded item, and how many peers and failure
domains may be lost at once. The exit status is 2 unless the item is whole.
`
  static override usage = '<CID>'
  static override args = { cid: arg({ required: true, description: 'CID of an erasure-coded item' }) }

  async run(): Promise<number> {
    const { args } = this.input(EcStatusCommand)
    return this.ask(async (client, output) => {
      const cid = readCid(args.cid ?? '', 'parsing cid')
      await requireExtended(client, 'show erasure-coded items')
      const status = await client.codedStatus(cid)
      output.print(codedStatusPrinter, status)
      return status.state === 'healthy' ? 0 : EXIT.refused
    })
  }
}
