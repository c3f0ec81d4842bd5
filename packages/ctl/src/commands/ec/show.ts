import { arg } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { codedStatusPrinter } from '../../output/erasure.ts'
import { readCid } from '../../arguments/parse.ts'

export class EcShowCommand extends CtlCommand {
  static override summary = 'Show the shards and fault tolerance of an erasure-coded pin'
  static override description = `
Shows which peers store each shard, and how many peers or failure domains can
fail without data loss. The exit status is 2 if the pin is not healthy.
`
  static override usage = '<CID>'
  static override args = { cid: arg({ required: true, description: 'CID of an erasure-coded pin' }) }

  async run(): Promise<number> {
    const { args } = this.input(EcShowCommand)
    return this.ask(async (client, output) => {
      const cid = readCid(args.cid ?? '', 'parsing cid')
      await requireExtended(client, 'show erasure-coded pins')
      const status = await client.codedStatus(cid)
      output.print(codedStatusPrinter, status)
      return status.state === 'healthy' ? 0 : this.fail(`the state of the pin is ${status.state}`)
    })
  }
}
