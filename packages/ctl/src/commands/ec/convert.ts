import { escapeControls, REDUNDANCIES } from '@ipfs-cluster/api'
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
    summary: `erasure coding level: ${REDUNDANCIES.join(', ')}. Use none to convert to replication`
  })
}

export class EcConvertCommand extends CtlCommand {
  static override summary = 'Convert a pin between replication and erasure coding'
  static override description = `
Changes how pinned content is stored. The pin keeps its CID, name and other
options. If the conversion is interrupted, the pin is unchanged.

The cluster needs enough disk space for both the replicas and the shards
until the conversion completes. Content that is too small for erasure coding
is replicated instead, with the same fault tolerance.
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
      await requireExtended(client, 'convert pins')
      const line = new LiveLine(stderr)
      const transfer = new TransferLine(line)
      let converted: AddedOutput | undefined
      try {
        for await (const output of client.convert(cid, redundancy)) {
          if (output.cid === null) transfer.show(output)
          else converted = output
        }
      } finally {
        line.clear()
      }
      if (converted === undefined) return
      output.print(addedPrinter, converted)
      output.end()
      stderr.write(`${escapeControls(converted.redundancy ?? 'stored as replicas')}\n`)
    })
  }
}
