import { REDUNDANCIES } from '@ipfs-cluster/api'
import type { AddedOutput } from '@ipfs-cluster/api'
import { arg, LiveLine, string } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { addedPrinter } from '../../output/pin.ts'
import { parseRedundancy, readCid } from '../../arguments/parse.ts'
import { TransferLine } from '../../transfer-line.ts'

const flags = {
  redundancy: string({
    default: 'standard',
    summary: `tolerated losses, as for add: ${REDUNDANCIES.join(', ')}; none replicates the content`
  })
}

export class EcConvertCommand extends CtlCommand {
  static override summary = 'Convert a pinned item to erasure coding, or back to replication'
  static override description = `
Keeps the CID, the name and all other options of the pin. The old form is removed when the
new one is complete, so there must be room for both. If the command is interrupted, the item
stays as it was.

Small content is replicated to tolerate the same losses.
`
  static override usage = '<CID>'
  static override flags = flags
  static override args = { cid: arg({ required: true, description: 'CID of a pin' }) }

  async run(): Promise<number> {
    const { args, flags } = this.input(EcConvertCommand)
    const { stderr } = this.context
    return this.ask(async (client, output) => {
      const cid = readCid(args.cid ?? '', 'parsing cid')
      const redundancy = parseRedundancy(flags.redundancy)
      await requireExtended(client, 'convert items')
      const line = new LiveLine(stderr)
      const transfer = new TransferLine(line, undefined)
      let item: AddedOutput | undefined
      try {
        for await (const output of client.convert(cid, redundancy)) {
          if (output.cid === null) transfer.show(output)
          else item = output
        }
      } finally {
        line.clear()
      }
      if (item === undefined) return
      output.print(addedPrinter, item)
      stderr.write(`${item.redundancy ?? 'stored in replicas'}\n`)
    })
  }
}
